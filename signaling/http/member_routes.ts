/** Serves the routes that invite, list, restore and remove a room's members. */

import type { Hono } from "hono";
import type { PeerId, RoomId } from "../../lib/base/id.ts";
import { SECOND_MS } from "../../lib/base/time.ts";
import { HOST_HEADER } from "../../lib/protocol/member/contact.ts";
import { type MemberList, missingMembers } from "../../lib/protocol/member/member_list.ts";
import { isPassOf } from "../../lib/protocol/member/pass.ts";
import { isRemovalOf, isRevoked, type Removal } from "../../lib/protocol/member/removal.ts";
import { labelOf } from "../../lib/protocol/name/identity.ts";
import { type Authority, orServerBusy } from "../guard/authority.ts";
import { HttpRefusal } from "../guard/http_refusal.ts";
import { readMembers, withPass, withRemoval, writeMembers } from "../guard/member_list.ts";
import { classifySender, withCopy } from "../guard/member_merge.ts";
import type { StoredRoom } from "../store/store.ts";
import type { AppPorts } from "./app_ports.ts";
import { type AppEnv, decodeBody, requestCredentials } from "./request.ts";
import {
  addPassSchema,
  membersSchema,
  mergeMembersSchema,
  removeMembersSchema,
} from "./request_body.ts";

/** Compare-and-set attempts for one change to the member list. */
const WRITES_MAX = 5;

export function addMemberRoutes(
  app: Hono<AppEnv>,
  { rooms, store, contacts, clock, log }: AppPorts,
  authority: Authority,
): void {
  const nowSeconds = () => Math.floor(clock.wallMs() / SECOND_MS);

  app.post("/add-pass", async (c) => {
    const { pass } = await decodeBody(c, addPassSchema);
    const room = await authority.requireOwner(pass.room_id, await requestCredentials(c, undefined));
    requireSigned(isPassOf(room.token_key, pass));
    await updateMembers(room, (list) => withPass(list, pass, nowSeconds()), "invites in use");
    return c.json({ status: `The room lets in ${pass.name}` });
  });

  app.post("/members", async (c) => {
    const { room_id } = await decodeBody(c, membersSchema);
    const credentials = await requestCredentials(c, undefined);
    const room = await authority.requireMember(room_id, credentials);
    // A command that reaches a worker's port makes no other contact with the server.
    const host = labelOf(c.req.header(HOST_HEADER) ?? "");
    const asker = credentials.signedRequest && authority.inviteHolder(credentials);
    if (asker?.machineKey !== undefined) {
      contacts.note(room_id, {
        key: asker.machineKey,
        workers: [],
        hosts: host === "" ? [] : [host],
        ...(asker.memberKey === room.token_key && { is_owner: true }),
      });
    }
    const { passes, removals } = readMembers(room.members);
    return c.json({ passes, removals, present: await orServerBusy(rooms.presentIn(room_id)) });
  });

  app.post("/contacts", async (c) => {
    const { room_id } = await decodeBody(c, membersSchema);
    await authority.requireMember(room_id, await requestCredentials(c, undefined));
    return c.json({ contacts: await orServerBusy(contacts.read(room_id)) });
  });

  app.post("/remove-members", async (c) => {
    const { removal } = await decodeBody(c, removeMembersSchema);
    const { room_id } = removal;
    const room = await authority.requireOwner(room_id, await requestCredentials(c, undefined));
    requireSigned(isRemovalOf(room.token_key, removal));
    const list = await updateMembers(room, (list) => withRemoval(list, removal), "removals");
    return c.json({ removed: await disconnect(room_id, list, [removal]) });
  });

  app.post("/merge-members", async (c) => {
    const { room_id, pass: shown, ...copy } = await decodeBody(c, mergeMembersSchema);
    const asker = authority.inviteHolder(await requestCredentials(c, undefined));
    const room = await orServerBusy(store.findRoom(room_id, nowSeconds()));
    const before = readMembers(room?.members ?? "");
    const sender = room && asker && classifySender(room, before, { ...asker, shown });
    if (room === undefined || sender === undefined) {
      const text = "The room does not exist, has expired, or has different credentials";
      throw new HttpRefusal(403, "ROOM_REFUSED", text);
    }
    const list = await updateMembers(
      room,
      (list) => withCopy(room, list, { copy, sender }),
      "members",
    );
    const { removals } = missingMembers(before, list);
    return c.json({
      removed: removals.length > 0 ? await disconnect(room_id, list, removals) : [],
    });
  });

  /** Announces the removals in `newRemovals`, disconnects the removed peers and returns their IDs. */
  async function disconnect(
    room_id: RoomId,
    { passes, removals }: MemberList,
    newRemovals: readonly Removal[],
  ): Promise<PeerId[]> {
    const present = await orServerBusy(rooms.presentIn(room_id));
    const out = present.filter(({ machine_key, member_key }) => {
      const pass = passes.find((each) => each.pass.key === member_key)?.pass;
      return isRevoked(machine_key, pass, removals);
    }).map(({ peer_id }) => peer_id);
    for (const removal of newRemovals) rooms.removeMembers(room_id, out, [removal]);
    log.write("info", "Members were removed from a room", { room_id, peers: out.length });
    return out;
  }

  /**
   * Updates the list by compare-and-set.
   *
   * @throws {HttpRefusal} If the list is full, or every attempt meets a concurrent change.
   */
  async function updateMembers(
    room: StoredRoom,
    update: (list: MemberList) => MemberList | undefined,
    what: string,
  ): Promise<MemberList> {
    let current: StoredRoom | undefined = room;
    for (let write = 0; write < WRITES_MAX && current !== undefined; write++) {
      const list = update(readMembers(current.members));
      if (list === undefined) {
        const text = `The room has reached its limit of ${what}; create a new room`;
        throw new HttpRefusal(400, "BAD_REQUEST", text);
      }
      const members = writeMembers(list);
      if (members === current.members) return list;
      if (await orServerBusy(store.replaceMembers(room.room_id, members, current.members))) {
        return list;
      }
      current = await orServerBusy(store.findRoom(room.room_id, nowSeconds()));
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
