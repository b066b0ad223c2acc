/**
 * Remembers deleted rooms, so that a worker that was off can tell a deletion from lost data. Each marker is
 * stored as a room that nobody has a key for, so every store and earlier release can hold it.
 */

import { createHash } from "node:crypto";
import { base32nopad } from "@scure/base";
import { isRoomId, type RoomId } from "../../lib/base/id.ts";
import { DAY_MS, SECOND_MS } from "../../lib/base/time.ts";
import { roomKeyOf } from "../../lib/protocol/member/room_key.ts";
import { newToken, type RandomBytes } from "../identity/credential.ts";
import type { Store, StoredRoom } from "../store/store.ts";

/** The owner of every marker. No sign-in has this subject. */
export const DELETED_OWNER = "sleap-rtc deleted room";
/** Higher: more markers are stored. Lower: a worker that was off for longer waits in vain. */
const REMEMBERED_SECONDS = 90 * DAY_MS / SECOND_MS;

export async function markDeleted(
  room: StoredRoom,
  { store, randomBytes }: { readonly store: Store; readonly randomBytes: RandomBytes },
  nowSeconds: number,
): Promise<void> {
  await store.createRoom({
    room_id: markerId(room.room_id, room.token_key),
    name: "deleted",
    owner: DELETED_OWNER,
    token_key: roomKeyOf(newToken(randomBytes)).publicKey,
    created_at: nowSeconds,
    expires_at: nowSeconds + REMEMBERED_SECONDS,
    members: "",
    max_workers: 1,
  }, nowSeconds);
}

/** Whether the room with that ID and key was deleted. A stranger's room with the same ID does not count. */
export async function wasDeleted(
  { roomId, roomKey }: { readonly roomId: RoomId; readonly roomKey: string },
  store: Store,
  nowSeconds: number,
): Promise<boolean> {
  return await store.findRoom(markerId(roomId, roomKey), nowSeconds) !== undefined;
}

/** Counts the unexpired rooms, without the markers. */
export async function countStoredRooms(
  store: Store,
  nowSeconds: number,
  ageSecondsMax?: number,
): Promise<number> {
  return await store.countRooms(nowSeconds, undefined, ageSecondsMax) -
    await store.countRooms(nowSeconds, DELETED_OWNER, ageSecondsMax);
}

function markerId(roomId: RoomId, roomKey: string): RoomId {
  const digest = createHash("sha256").update(`sleap-rtc/deleted/1\n${roomId}\n${roomKey}`).digest();
  const id = base32nopad.encode(digest).toLowerCase().slice(0, 32);
  if (!isRoomId(id)) throw new Error(`Invalid room ID: ${JSON.stringify(id)}`);
  return id;
}
