/** Lets a few dials run at a time, in the order in which they come. */

/** Higher: handshakes start to fail (docs/design/connections.md#dialing). */
const DIALS_MAX = 3;

/** The dials of one client. */
export class DialTurns {
  readonly #waiting: (() => void)[] = [];
  #dials = 0;

  /** Runs `dial` when it is its turn, and returns or throws what it does. */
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
