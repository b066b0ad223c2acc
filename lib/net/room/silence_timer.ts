/** A timeout that is cheap to restart at every message. */

import { addMs, FAR_PAST, type Instant, msBetween } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";

/** A restart with the same duration only records the time. The timer checks it when it fires. */
export class SilenceTimer {
  readonly #onSilence: (silenceMs: number) => void;
  #running: { readonly silenceMs: number; readonly id: ReturnType<typeof setTimeout> } | undefined;
  #startedAt: Instant = FAR_PAST;

  constructor(onSilence: (silenceMs: number) => void) {
    this.#onSilence = onSilence;
  }

  /** Reports silence after `silenceMs`, unless it is restarted or stopped first. */
  restart(silenceMs: number): void {
    this.#startedAt = systemClock.now();
    if (this.#running?.silenceMs !== silenceMs) this.#checkIn(silenceMs, silenceMs);
  }

  stop(): void {
    clearTimeout(this.#running?.id);
    this.#running = undefined;
  }

  #checkIn(waitMs: number, silenceMs: number): void {
    this.stop();
    const id = setTimeout(() => {
      const restMs = msBetween(systemClock.now(), addMs(this.#startedAt, silenceMs));
      if (restMs > 0) return this.#checkIn(restMs, silenceMs);
      this.stop();
      this.#onSilence(silenceMs);
    }, waitMs);
    this.#running = { silenceMs, id };
  }
}
