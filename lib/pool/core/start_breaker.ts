/**
 * Pauses a pool after repeated failed starts, so that a broken setup cannot use up a lab's quota.
 */

import { addMs, FAR_PAST, HOUR_MS, type Instant, MINUTE_MS } from "../../base/time.ts";

/** Consecutive failures that pause a pool. Higher: more waste. Lower: one bad node pauses it. */
export const FAILED_STARTS_MAX = 3;
/** The first pause, which each further failure doubles. Higher: a short outage costs more time. */
export const FIRST_PAUSE_MS = 10 * MINUTE_MS;
const PAUSE_MAX_MS = 2 * HOUR_MS;

/** A circuit breaker that counts the failed starts since the last success. */
export class StartBreaker {
  #failures = 0;
  #lastReason = "";
  #pauseMs = 0;
  #pausedUntil: Instant = FAR_PAST;

  /** Records a successful start. */
  succeed(): void {
    this.#failures = 0;
    this.#pauseMs = 0;
    this.#pausedUntil = FAR_PAST;
  }

  /** Records a failed start. `reason` follows "failed with" in messages. */
  fail(reason: string, now: Instant): void {
    this.#lastReason = reason;
    // Starts that were already in progress do not lengthen the pause.
    if (++this.#failures < FAILED_STARTS_MAX || now < this.#pausedUntil) return;
    this.#pauseMs = Math.min(PAUSE_MAX_MS, Math.max(FIRST_PAUSE_MS, 2 * this.#pauseMs));
    this.#pausedUntil = addMs(now, this.#pauseMs);
  }

  /** Returns how many starts may be in progress at once. */
  startsMax(now: Instant): number {
    if (this.#failures === 0) return Infinity;
    return now < this.#pausedUntil ? 0 : Math.max(1, FAILED_STARTS_MAX - this.#failures);
  }

  /** Returns why the pool is paused, or `undefined` if it is not. */
  pauseReason(now: Instant): string | undefined {
    if (now >= this.#pausedUntil) return undefined;
    return `${this.#failures} starts failed, the last with ${this.#lastReason}`;
  }
}
