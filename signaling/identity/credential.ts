/** Generates room IDs and tokens, and compares secrets. */

import { createHash, timingSafeEqual } from "node:crypto";
import { base32nopad } from "@scure/base";
import { isRoomId, type RoomId } from "../../lib/base/id.ts";

/** A cryptographically secure source of random bytes. */
export type RandomBytes = (length: number) => Uint8Array;

const ROOM_ID_LENGTH = 12;
/** 128 bits (docs/dev/security.md#rooms); 26 characters of base32. */
const TOKEN_BYTES = 16;

/** Generates a public room ID with 60 random bits. */
export function newRoomId(randomBytes: RandomBytes): RoomId {
  const id = base32nopad.encode(randomBytes(8)).toLowerCase().slice(0, ROOM_ID_LENGTH);
  if (!isRoomId(id)) throw new Error(`Invalid room ID: ${JSON.stringify(id)}`);
  return id;
}

export function newToken(randomBytes: RandomBytes): string {
  return base32nopad.encode(randomBytes(TOKEN_BYTES)).toLowerCase();
}

/** Compares two secrets in constant time. */
export function isSameSecret(one: string, other: string): boolean {
  const [first, second] = [one, other].map((text) => createHash("sha256").update(text).digest());
  return first !== undefined && second !== undefined && timingSafeEqual(first, second);
}
