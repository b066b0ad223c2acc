/** Shares the relay's bandwidth fairly, so that no room starves the others. */

import type { RoomId } from "../../lib/base/id.ts";
import { addMs, type Instant, msBetween, SECOND_MS } from "../../lib/base/time.ts";

/** The burst allowed after a pause, as time at the room's rate. Higher: rates fluctuate more. */
const BURST_MS = 250;

/** Divides a rate equally among the currently active rooms. */
export class RelayShare {
  readonly #bytesPerSecond: number;
  /** Until when each room has used its share. */
  readonly #usedUntil = new Map<RoomId, Instant>();

  constructor(bytesPerSecond: number) {
    this.#bytesPerSecond = bytesPerSecond;
  }

  /**
   * Charges a room for `bytes`, and returns how many milliseconds it must wait before sending more.
   */
  take(roomId: RoomId, bytes: number, now: Instant): number {
    for (const [id, until] of this.#usedUntil) if (until <= now) this.#usedUntil.delete(id);
    const from = this.#usedUntil.getOrInsert(roomId, now);
    const tookMs = bytes * this.#usedUntil.size / this.#bytesPerSecond * SECOND_MS;
    this.#usedUntil.set(roomId, addMs(from, tookMs));
    return Math.max(0, msBetween(now, addMs(from, tookMs)) - BURST_MS);
  }
}
