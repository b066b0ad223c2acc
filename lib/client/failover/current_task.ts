/** One piece of work at a time: tried until it succeeds, and given up for the next. */

import { SECOND_MS } from "../../base/time.ts";
import { pause } from "../../runtime/system/pause.ts";

/** After the first failure; twice as long after each further one. */
const RETRY_MS = 2 * SECOND_MS;
const RETRY_MS_MAX = 60 * SECOND_MS;

/** The work of one owner. */
export class CurrentTask {
  readonly #failed: (reason: string) => void;
  #name: string | undefined;
  #replaced = new AbortController();
  #done = Promise.resolve();

  /** @param failed Told of each failure whose reason is new. */
  constructor(failed: (reason: string) => void) {
    this.#failed = failed;
  }

  /** Does `work` as soon as the work before has ended, unless that has the same name. */
  set(name: string, work: (signal: AbortSignal) => Promise<void>): void {
    if (name === this.#name) return;
    const before = this.stop();
    const { signal } = this.#replaced = new AbortController();
    this.#name = name;
    this.#done = before.then(() => this.#try(work, signal));
  }

  /** Gives the work up. Resolves when it has ended. */
  stop(): Promise<void> {
    this.#name = undefined;
    this.#replaced.abort();
    return this.#done;
  }

  async #try(work: (signal: AbortSignal) => Promise<void>, signal: AbortSignal): Promise<void> {
    let told: string | undefined;
    for (let waitMs = RETRY_MS; !signal.aborted; waitMs = Math.min(2 * waitMs, RETRY_MS_MAX)) {
      try {
        return await work(signal);
      } catch (error) {
        const reason = error instanceof Error ? error.message : String(error);
        if (!signal.aborted && reason !== told) this.#failed(reason);
        told = reason;
      }
      await pause(waitMs, signal);
    }
  }
}
