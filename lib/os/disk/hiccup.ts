/** Waits out the brief errors of a network file system, as during its server's failover. */

import { errorMessage } from "../../base/error_message.ts";
import { SECOND_MS } from "../../base/time.ts";
import { isSystemError } from "../platform/platform.ts";

/** How long an error may last. Higher: a job on a broken disk moves later; lower: a failover ends it. */
export const HICCUP_MS = 30 * SECOND_MS;
export const HICCUP_RETRY_MS = 250;

/** Returns whether the same call may succeed in a moment. Such an error says nothing about the file. */
export function isHiccup(error: unknown): boolean {
  const code = error instanceof Error && "code" in error ? error.code : undefined;
  return code === "EIO" || code === "ESTALE" || isSystemError(error, "hiccup");
}

/**
 * Returns an error's message with the system's own phrase for a hiccup, by which people and the review of a
 * failed run recognize a disk's fault. `node:fs` has another phrase for EIO, and none for ESTALE.
 */
export function diskErrorMessage(error: unknown): string {
  const message = errorMessage(error).replace(/^EIO: i\/o error/, "EIO: Input/output error");
  if (!isSystemError(error, "stale_file")) return message;
  return message.replace(/^UNKNOWN: unknown error/, "ESTALE: Stale file handle");
}

/**
 * Repeats `work` while it fails with a hiccup. Only the pauses count towards the limit, so a call that
 * hangs for minutes before it fails is repeated too. Never pass a flush: after a failed one, Linux
 * drops the data and lets the next succeed.
 *
 * @throws The error of `work`, if it is of another kind or lasts for {@linkcode HICCUP_MS}.
 */
export async function outlastHiccup<T>(work: () => T | Promise<T>): Promise<T> {
  for (let waitedMs = 0;; waitedMs += HICCUP_RETRY_MS) {
    try {
      return await work();
    } catch (error) {
      if (!isHiccup(error) || waitedMs >= HICCUP_MS) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, HICCUP_RETRY_MS));
  }
}
