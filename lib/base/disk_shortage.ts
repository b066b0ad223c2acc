/** Tells a full disk from an exceeded quota in the output of another program, and words both. */

/** Why a write has found no space. With `quota`, the disk itself may have plenty. */
export type DiskShortage = "full" | "quota";

/**
 * Frees space after a write has exceeded the user's quota. Returns whether it freed any space.
 *
 * @param missingBytes What running work has yet to write, or 0 if that is little or unknown. Only if it
 * is given may the inputs of waiting tasks be evicted.
 */
export type QuotaRelief = (missingBytes?: number) => Promise<boolean>;

/** How Linux, macOS, Windows and Rust programs word each error. */
export const SHORTAGE_ERRORS: Readonly<Record<DiskShortage, RegExp>> = {
  full: /No space left on device|not enough space on the disk/i,
  quota:
    /(Dis[kc]|Filesystem|Errno 122\]) quota exceeded|quota exceeded \(os error|storage quota was exceeded/i,
};

/** The advice for the owner of a worker that has exceeded its quota. */
export const QUOTA_ADVICE = "free some space within the worker's disk quota, or start it with a " +
  "--folder on another disk";

/**
 * Returns the shortage that a program's output reports, if any.
 *
 * @example
 * ```ts
 * import { equal } from "node:assert/strict";
 * equal(shortageIn("OSError: [Errno 122] Disk quota exceeded: 'best.ckpt'"), "quota");
 * equal(shortageIn("HTTP 429: API quota exceeded"), undefined);
 * ```
 */
export function shortageIn(output: string): DiskShortage | undefined {
  return (["quota", "full"] as const).find((shortage) => SHORTAGE_ERRORS[shortage].test(output));
}

/** Returns the words that follow "the disk" in a message. */
export function diskState(shortage: DiskShortage): string {
  return shortage === "quota" ? "has reached its quota" : "is full";
}
