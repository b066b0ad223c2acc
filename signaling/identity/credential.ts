/** What lets one into a room: how it is made, kept and compared. Knows no store and no request. */

import { createHash, timingSafeEqual } from "node:crypto";
import { base32nopad } from "@scure/base";
import { isRoomId, type RoomId } from "../../lib/base/id.ts";

/** A source of bytes that nobody can guess. */
export type RandomBytes = (length: number) => Uint8Array;

const ROOM_ID_LENGTH = 12;
/** 128 bits (docs/design/server.md#rooms); 26 characters of base32. */
const TOKEN_BYTES = 16;

/** A new room's public name: 60 random bits. */
export function newRoomId(randomBytes: RandomBytes): RoomId {
  const id = base32nopad.encode(randomBytes(8)).toLowerCase().slice(0, ROOM_ID_LENGTH);
  if (!isRoomId(id)) throw new Error(`Invalid room ID: ${JSON.stringify(id)}`);
  return id;
}

/** A new room's token. */
export function newToken(randomBytes: RandomBytes): string {
  return base32nopad.encode(randomBytes(TOKEN_BYTES)).toLowerCase();
}

/** Whether two secrets are the same. Takes the same time where they begin alike. */
export function isSame(one: string, other: string): boolean {
  const [first, second] = [one, other].map((text) => createHash("sha256").update(text).digest());
  return first !== undefined && second !== undefined && timingSafeEqual(first, second);
}
