/**
 * Decides whether an admin that a worker has reported as unreachable is silent to the server too
 * (docs/dev/mesh.md#partitions). It needs no timer, because the worker asks every second.
 */

import { FAR_PAST, type Instant, msBetween } from "../../lib/base/time.ts";

/** The shortest interval between pings, however many workers ask. */
const PING_MS = 500;
/** How long a ping may go unanswered. Higher: later failover; lower: a slow admin is deposed. */
const ANSWER_MS = 1_500;
/**
 * The silence that workers tolerate among themselves. A worker that is cut off for good asks all the
 * time, and must not depose an admin that training stalls for less.
 */
const SILENCE_MS = 5_500;

export class AdminCheck {
  #pingedAt: Instant = FAR_PAST;

  /** Returns the next step for the admin. A claim counts as hearing it, so a new admin starts anew. */
  next({ heardAt }: { readonly heardAt: Instant }, now: Instant): "ping" | "wait" | "depose" {
    if (heardAt < this.#pingedAt) {
      const isSilent = msBetween(this.#pingedAt, now) >= ANSWER_MS &&
        msBetween(heardAt, now) >= SILENCE_MS;
      return isSilent ? "depose" : "wait";
    }
    if (msBetween(this.#pingedAt, now) < PING_MS) return "wait";
    this.#pingedAt = now;
    return "ping";
  }
}
