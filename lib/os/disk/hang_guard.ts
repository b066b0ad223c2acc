/** Puts a deadline on calls to file systems that may hang, such as network mounts. */

import { DiskTurns } from "./thread_share.ts";

/** A file system has not answered in time. */
export class UnresponsiveDisk extends Error {}

/**
 * A hung call cannot be cancelled, and occupies one of the runtime's few file system threads. While one
 * is overdue, further calls to the same place therefore fail at once.
 */
export class HangGuard {
  readonly #limitMs: number;
  /** The calls that have missed their deadline, and have not returned yet. */
  readonly #overdue = new Set<{ readonly place: string }>();
  readonly #turns = new DiskTurns();

  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  /**
   * Returns the result of `call`, which accesses the mount or folder named `place`.
   *
   * @throws {UnresponsiveDisk} If it or an earlier call is overdue.
   */
  run<T>(place: string, call: () => Promise<T>): Promise<T> {
    return this.runAtOnce(place, () => this.#turns.run(place, call));
  }

  /** Like {@linkcode HangGuard.run}, for a caller that limits its concurrent calls itself. */
  async runAtOnce<T>(place: string, call: () => Promise<T>): Promise<T> {
    const message = `${place} is not responding`;
    if (this.#overdue.values().some((one) => one.place === place)) {
      throw new UnresponsiveDisk(message);
    }
    const work = call();
    const deadline = Promise.withResolvers<never>();
    const timer = setTimeout(() => {
      const overdue = { place };
      this.#overdue.add(overdue);
      void Promise.allSettled([work]).then(() => this.#overdue.delete(overdue));
      deadline.reject(new UnresponsiveDisk(message));
    }, this.#limitMs);
    try {
      return await Promise.race([work, deadline.promise]);
    } finally {
      clearTimeout(timer);
    }
  }
}
