/** Wakes a pure state machine at the time that it names. */

import { FAR_FUTURE, type Instant, msBetween } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";

/**
 * Most inputs only postpone the time, so it is cheap to `set` after each of them: a later time
 * replaces no timer, and is looked up when the earlier one fires.
 */
export class Alarm {
  readonly #wakeAt: () => Instant;
  readonly #wake: () => void;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #setFor: Instant = FAR_FUTURE;

  /** @param wake Called once `wakeAt` has come. It must call `set` if it wants to be called again. */
  constructor(wakeAt: () => Instant, wake: () => void) {
    this.#wakeAt = wakeAt;
    this.#wake = wake;
  }

  /** Call it whenever `wakeAt` may have changed. */
  set(): void {
    const at = this.#wakeAt();
    if (at >= this.#setFor) return;
    this.stop();
    this.#setFor = at;
    this.#timer = setTimeout(() => this.#ring(), Math.max(0, msBetween(systemClock.now(), at)));
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#setFor = FAR_FUTURE;
  }

  #ring(): void {
    this.#setFor = FAR_FUTURE;
    if (systemClock.now() >= this.#wakeAt()) this.#wake();
    else this.set();
  }
}
