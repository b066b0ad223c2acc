/** Tracks when a room without workers expires, and whether its peers have been warned. */

import { addMs, type Instant, MINUTE_MS, msBetween } from "../../lib/base/time.ts";
import type { LiveRoomSnapshot } from "./snapshot.ts";

/** How long before the expiry the peers are warned. */
const WARNING_MS = 10 * MINUTE_MS;

export type ExpiryAction = "nothing" | "warning" | "end";

/** One room's expiry, updated whenever the stored room is read or extended. */
export class Expiry {
  #expiresAt: number | null = null;
  #endsAt: Instant | undefined;
  #warned = false;

  /** Unix time in seconds. Null if the room never expires, or its expiry is not known yet. */
  get expiresAt(): number | null {
    return this.#expiresAt;
  }

  /** Sets the expiry to `expiresAt`, which is `restMs` after `now`. Null means never. */
  update(expiresAt: number | null, restMs: number | null, now: Instant): void {
    // A stored expiry only moves forward, so an earlier one is a stale read.
    if ((expiresAt ?? Infinity) < (this.#expiresAt ?? 0)) return;
    const endsAt = restMs === null ? undefined : addMs(now, restMs);
    const wasMoved = expiresAt !== this.#expiresAt;
    this.#expiresAt = expiresAt;
    this.#endsAt = endsAt;
    if (wasMoved) this.#warned = false;
  }

  snapshot(now: Instant): LiveRoomSnapshot["expiry"] {
    const restMs = this.#endsAt === undefined ? null : msBetween(now, this.#endsAt);
    return { expiresAt: this.#expiresAt, restMs, isWarned: this.#warned };
  }

  restore({ expiresAt, restMs, isWarned }: LiveRoomSnapshot["expiry"], now: Instant): void {
    this.update(expiresAt, restMs, now);
    this.#warned = isWarned;
  }

  /** Returns the action that is due at `now`. Each expiry gets one warning. */
  due(now: Instant): ExpiryAction {
    if (this.#endsAt === undefined) return "nothing";
    if (now >= this.#endsAt) return "end";
    if (this.#warned || now < addMs(this.#endsAt, -WARNING_MS)) return "nothing";
    this.#warned = true;
    return "warning";
  }
}
