/** Provides the operating system's randomness, and generates IDs from it. */

import { randomBytes, randomInt } from "node:crypto";
import { base32nopad } from "@scure/base";
import {
  isJobId,
  isLinkId,
  isRequestId,
  type JobId,
  type LinkId,
  type RequestId,
} from "../base/id.ts";
import type { Random } from "../base/random.ts";

/** A cryptographically secure generator. */
export const systemRandom: Random = { next: () => randomInt(2 ** 47) / 2 ** 47 };

/** Returns `length` random base32 characters (a-z, 2-7), with five bits each. */
export function randomName(length: number): string {
  return base32nopad.encode(randomBytes(Math.ceil((length * 5) / 8))).toLowerCase().slice(
    0,
    length,
  );
}

/** Generates a job ID with 60 random bits. */
export function newJobId(): JobId {
  return checkedId(`job-${randomName(12)}`, isJobId);
}

export function newRequestId(): RequestId {
  return checkedId(`r${randomName(12)}`, isRequestId);
}

export function newLinkId(): LinkId {
  return checkedId(randomName(12), isLinkId);
}

function checkedId<Name extends string>(
  text: string,
  isValid: (text: string) => text is Name,
): Name {
  if (!isValid(text)) throw new Error(`Generated an invalid name: ${text}`);
  return text;
}
