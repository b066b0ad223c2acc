/** Tests which removals and passes a process accepts. */

import { deepEqual, equal } from "node:assert/strict";
import { RoomMembership } from "../../../lib/net/room/room_membership.ts";
import { signPass } from "../../../lib/protocol/member/pass.ts";
import { signRemoval } from "../../../lib/protocol/member/removal.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { roomOf } from "../link/hello_self.ts";

const ROOM = { roomId: roomOf("room12345"), token: "t".repeat(26) };

/** Builds a removal signed with `token`. It calls `looked` whenever its `staying` list is read. */
function removalBy(token: string, at: number, looked = () => {}) {
  const info = { room_id: ROOM.roomId, key: null, at, staying: [] };
  const removal = signRemoval(info, roomKeyOf(token));
  return Object.defineProperty({ ...removal }, "staying", {
    get: () => {
      looked();
      return info.staying;
    },
  });
}

Deno.test("removals: those signed by the room's key are accepted once, and reading stops at a forgery", () => {
  const membership = new RoomMembership(ROOM);
  let looks = 0;
  const first = removalBy(ROOM.token, 1);
  const second = removalBy(ROOM.token, 2);
  const lies = [3, 4, 5].map((at) => removalBy("another", at, () => looks++));
  deepEqual(membership.learn([first, first, second, ...lies]), [first, second]);
  equal(looks, 1);
  deepEqual(membership.learn([second, first]), []);
});

Deno.test("the server cannot put another name on our invite", () => {
  const room = roomKeyOf("room");
  const own = roomKeyOf(ROOM.token);
  const other = roomKeyOf("other");
  const membership = new RoomMembership({ ...ROOM, roomKey: room.publicKey });
  const info = { room_id: ROOM.roomId, name: "eve", uses: null, expires_at: null, made_at: 0 };
  const cases = [[own, room, "eve"], [other, room, null], [own, other, null]] as const;
  for (const [invite, signer, name] of cases) {
    membership.entered({ pass: signPass({ ...info, key: invite.publicKey }, signer) });
    equal(membership.inviteName, name);
  }
});
