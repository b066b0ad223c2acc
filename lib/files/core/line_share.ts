/**
 * Decides which of a computer's transfers in one direction may move. On a slow line they take turns, so
 * that a batch finishes one file after another (invariant 4 in docs/dev/liveness.md).
 *
 * 1. Every transfer moves for at least one measurement, because its worker may be on a faster route.
 * 2. If the line is slow, all but the oldest are then held.
 * 3. If that halves the rate, the line was not the limit. All move again, and none is held for a while.
 */

import { SECOND_MS } from "../../base/time.ts";

/** The length of one measurement. Lower: pauses of the sender look like a slow line. */
export const MEASURE_MS = 2 * SECOND_MS;
/** Below this total rate, a line is slow. Higher: transfers take turns on lines that could share. */
const SLOW_BYTES_PER_SECOND = 250_000;
/** Consecutive measurements below half the shared rate that end the turns. */
const POOR_MEASUREMENTS_MAX = 3;
/** The measurements for which nothing is held after that. */
const FREE_MEASUREMENTS = 30;

interface Member {
  /** Since the last measurement. */
  bytes: number;
  /** Whether any of its bytes moved before that. */
  hasMoved: boolean;
  isHeld: boolean;
}

export class LineShare<Transfer> {
  /** Oldest first. */
  readonly #members = new Map<Transfer, Member>();
  #bytes = 0;
  /** The bytes of the last measurement before the turns began. */
  #sharedBytes = 0;
  #poorMeasurements = 0;
  #freeMeasurements = 0;

  get transfers(): readonly Transfer[] {
    return [...this.#members.keys()];
  }

  isHeld(transfer: Transfer): boolean {
    return this.#members.get(transfer)?.isHeld ?? false;
  }

  /** Counts bytes that have crossed the line. A transfer joins with its first ones. */
  moved(transfer: Transfer, bytes: number): void {
    const member = this.#members.getOrInsert(transfer, {
      bytes: 0,
      hasMoved: false,
      isHeld: false,
    });
    member.bytes += bytes;
    this.#bytes += bytes;
  }

  /** Removes a transfer, and passes its turn on. */
  leave(transfer: Transfer): void {
    this.#members.delete(transfer);
    const [oldest] = this.#members.values();
    if (oldest === undefined) this.#bytes = 0;
    else oldest.isHeld = false;
  }

  /** Ends a measurement, which is due every {@linkcode MEASURE_MS}, and returns its result. */
  measure(): "slow" | "fast" | "unknown" {
    const members = [...this.#members.values()];
    const isFast = this.#bytes >= SLOW_BYTES_PER_SECOND * MEASURE_MS / SECOND_MS;
    // Many small files have a low rate on any line, but none of them takes long.
    const isSlow = !isFast && members.some(({ bytes, hasMoved }) => hasMoved && bytes > 0);
    const isTakingTurns = members.some(({ isHeld }) => isHeld);
    if (!isTakingTurns) this.#sharedBytes = this.#bytes;
    const isPoor = 2 * this.#bytes < this.#sharedBytes;
    this.#poorMeasurements = isPoor ? this.#poorMeasurements + 1 : 0;
    if (this.#poorMeasurements >= POOR_MEASUREMENTS_MAX) this.#freeMeasurements = FREE_MEASUREMENTS;
    const isFree = isFast || this.#freeMeasurements > 0;
    this.#freeMeasurements = Math.max(0, this.#freeMeasurements - 1);
    for (const [place, member] of members.entries()) {
      member.isHeld = !isFree && (member.isHeld || (isSlow && place > 0 && member.hasMoved));
      member.hasMoved = true;
      member.bytes = 0;
    }
    this.#bytes = 0;
    if (isFast) return "fast";
    return isSlow ? "slow" : "unknown";
  }
}
