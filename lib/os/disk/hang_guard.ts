/** Puts a deadline on calls to file systems that may hang, such as network mounts. */

import { withinOr } from "./deadline.ts";
import { DiskTurns } from "./disk/thread_share.ts";

/** A file system has not answered in time. */
export class UnresponsiveDisk extends Error {}

/**
 * A hung call cannot be cancelled, and occupies one of the runtime's few file system threads. While one
 * is overdue, further calls to the same place therefore fail at once.
 */
export class HangGuard {
  readonly #limitMs: number;
  readonly #overdue = new Set<string>();
  readonly #turns = new DiskTurns();

  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  /**
   * Returns the result of `call`, which accesses the mount or folder named `place`.
   *
   * @throws {UnresponsiveDisk} If it or an earlier call is overdue.
   */
  async run<T>(place: string, call: () => Promise<T>): Promise<T> {
    const message = `${place} is not responding`;
    if (this.#overdue.has(place)) throw new UnresponsiveDisk(message);
    const work = this.#turns.run(place, call);
    const settled = Promise.allSettled([work]);
    if (await withinOr<unknown>(settled, this.#limitMs, undefined) !== undefined) return await work;
    this.#overdue.add(place);
    void settled.then(() => this.#overdue.delete(place));
    throw new UnresponsiveDisk(message);
  }
}
