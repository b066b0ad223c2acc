/** Builds peer identities that can complete the link handshake. */

import { isLinkId, isRoomId, type LinkId, type RoomId } from "../../../lib/base/id.ts";
import type { HelloSelf } from "../../../lib/net/link/hello.ts";
import { RoomMembership } from "../../../lib/net/room/room_membership.ts";
import { encodeTerms, type InviteRole } from "../../../lib/protocol/member/invite_role.ts";
import { signPass } from "../../../lib/protocol/member/pass.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { peerIdOf } from "../../../lib/protocol/name/identity.ts";

export function roomOf(text: string): RoomId {
  if (!isRoomId(text)) throw new Error(`Invalid room ID: ${text}`);
  return text;
}

export function linkOf(text: string): LinkId {
  if (!isLinkId(text)) throw new Error(`Expected a link id, got ${text}`);
  return text;
}

/** The room of {@linkcode selfOf}. */
const ROOM = { roomId: roomOf("room12345"), token: "t".repeat(26) };

/** Returns `self` as the holder of a personal invite for `name`. */
export function invitedAs(name: string, self: HelloSelf, role: InviteRole = "worker"): HelloSelf {
  const { roomId: room_id, token: roomToken } = ROOM;
  const roomKey = roomKeyOf(roomToken);
  const token = name.padEnd(26, "i");
  const membership = new RoomMembership({ ...ROOM, token, roomKey: roomKey.publicKey });
  const { publicKey: key } = roomKeyOf(token);
  const expires_at = encodeTerms({ role, expires_at: null });
  const info = { room_id, name, key, uses: null, expires_at, made_at: 1 };
  membership.entered({ pass: signPass(info, roomKey) });
  return { ...self, membership };
}

/** Builds a peer called `name`, with a key derived from `letter`. */
export function selfOf(
  name: string,
  letter: string,
  role: HelloSelf["role"] = "worker",
): HelloSelf {
  const { publicKey, sign } = roomKeyOf(letter);
  return {
    roomId: ROOM.roomId,
    secret: "s".repeat(26),
    sign,
    peerId: peerIdOf(name, publicKey),
    role,
    incarnation: 3,
    publicKey,
    membership: new RoomMembership(ROOM),
    metadata: { tags: [], properties: { gpu_memory_mb: 24_000 } },
  };
}
