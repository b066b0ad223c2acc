/** Limits the number of concurrent dials. */

/** Higher: handshakes start to fail (docs/design/connections.md#dialing). */
const DIALS_MAX = 3;

/** A first-in, first-out semaphore for one client's dials. */
export class DialLimiter {
  readonly #waiting: (() => void)[] = [];
  #dials = 0;

  /** Runs `dial` once a slot is free. */
  async take<T>(dial: () => Promise<T>): Promise<T> {
    if (++this.#dials > DIALS_MAX) await new Promise<void>((turn) => this.#waiting.push(turn));
    try {
      return await dial();
    } finally {
      this.#dials--;
      this.#waiting.shift()?.();
    }
  }
}
