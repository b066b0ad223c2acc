/** The routes by which a room's owner lets people in and puts them out. Knows no port, no socket and no file. */

import type { Hono } from "hono";
import { SECOND_MS } from "../../lib/base/time.ts";
import type { MemberList } from "../../lib/protocol/member/member_list.ts";
import { isPassOf } from "../../lib/protocol/member/pass.ts";
import { isOut, isRemovalOf } from "../../lib/protocol/member/removal.ts";
import { answered, type Authority } from "../guard/authority.ts";
import { HttpRefusal } from "../guard/http_refusal.ts";
import { readMembers, withPass, withRemoval, writeMembers } from "../guard/member_list.ts";
import type { StoredRoom } from "../store/store.ts";
import type { AppPorts } from "./app_ports.ts";
import { type AppEnv, bodyOf, credentialsOf } from "./request.ts";
import { addPassSchema, membersSchema, removeMembersSchema } from "./request_body.ts";

/** Attempts to write down a change while others write, too. */
const WRITES_MAX = 5;

/** Adds the routes to `app`. */
export function addMemberRoutes(
  app: Hono<AppEnv>,
  { rooms, store, clock, log }: AppPorts,
  authority: Authority,
): void {
  const nowSeconds = () => Math.floor(clock.wallMs() / SECOND_MS);

  app.post("/add-pass", async (c) => {
    const { pass } = await bodyOf(c, addPassSchema);
    const room = await authority.owned(pass.room_id, await credentialsOf(c, undefined));
    requireSigned(isPassOf(room.token_key, pass));
    await change(room, (list) => withPass(list, pass, nowSeconds()), "invites in use");
    return c.json({ status: `The room lets in ${pass.name}` });
  });

  app.post("/members", async (c) => {
    const { room_id } = await bodyOf(c, membersSchema);
    const room = await authority.room(room_id, await credentialsOf(c, undefined));
    const { passes, removals } = readMembers(room.members);
    return c.json({ passes, removals, present: await answered(rooms.presentIn(room_id)) });
  });

  app.post("/remove-members", async (c) => {
    const { removal } = await bodyOf(c, removeMembersSchema);
    const { room_id } = removal;
    const room = await authority.owned(room_id, await credentialsOf(c, undefined));
    requireSigned(isRemovalOf(room.token_key, removal));
    const { passes, removals } = await change(
      room,
      (list) => withRemoval(list, removal),
      "removals",
    );
    const present = await answered(rooms.presentIn(room_id));
    const out = present.filter(({ machine_key, member_key }) => {
      const pass = passes.find((each) => each.pass.key === member_key)?.pass;
      return isOut(machine_key, pass, removals);
    }).map(({ peer_id }) => peer_id);
    rooms.removeMembers(room_id, out, [removal]);
    log.write("info", "Members were removed from a room", { room_id, peers: out.length });
    return c.json({ removed: out });
  });

  /** @throws {HttpRefusal} Where the list is full, or others write all the time. */
  async function change(
    room: StoredRoom,
    changed: (list: MemberList) => MemberList | undefined,
    what: string,
  ): Promise<MemberList> {
    let current: StoredRoom | undefined = room;
    for (let write = 0; write < WRITES_MAX && current !== undefined; write++) {
      const list = changed(readMembers(current.members));
      if (list === undefined) {
        const text = `The room has reached its limit of ${what}; create a new room`;
        throw new HttpRefusal(400, "BAD_REQUEST", text);
      }
      const members = writeMembers(list);
      if (await answered(store.keepMembers(room.room_id, members, current.members))) return list;
      current = await answered(store.findRoom(room.room_id, nowSeconds()));
    }
    throw new HttpRefusal(
      503,
      "SERVER_BUSY",
      "Another request is changing the room's members; try again",
    );
  }
}

function requireSigned(isSigned: boolean): void {
  if (isSigned) return;
  throw new HttpRefusal(400, "BAD_REQUEST", "The request was not signed with the room's key");
}
