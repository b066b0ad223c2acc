/** Creates and checks the secrets in a dashboard's address. */

import { timingSafeEqual } from "node:crypto";
import { randomName } from "../os/random_ids.ts";

/** 130 bits. */
const TOKEN_LENGTH = 26;

/** Returns a new secret. */
export function newPageToken(): string {
  return randomName(TOKEN_LENGTH);
}

/** Compares in constant time. Nothing matches a missing secret. */
export function matchesToken(given: string, secret: string | undefined): boolean {
  if (secret === undefined) return false;
  const encoder = new TextEncoder();
  const one = encoder.encode(given);
  const other = encoder.encode(secret);
  return one.length === other.length && timingSafeEqual(one, other);
}
