/** Combines changes to a worker's slots and description, since each update of the room state is costly. */

import type { SlotWork } from "../protocol/worker/worker.ts";

/**
 * How long a reservation waits for its job to start, so that both are one update. Higher: more clients
 * ask for a slot that is taken.
 */
const RESERVATION_WAIT_MS = 100;

export class EntryPublisher {
  readonly #publish: () => void;
  #work: readonly SlotWork[] | undefined;
  #isDue = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  /** @param publish Publishes the current slots and description. */
  constructor(publish: () => void) {
    this.#publish = publish;
  }

  /** The description has changed. It is published before the next event is handled. */
  changed(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    queueMicrotask(() => this.#isDue && this.#flush());
  }

  /** The slots have changed. A free one is published at once, because the queue decides who gets it. */
  workChanged(work: readonly SlotWork[]): void {
    const before = this.#work;
    this.#work = work;
    const changed = work.filter(({ status }, slot) => status !== before?.[slot]?.status)
      .map(({ status }) => status);
    if (changed.includes("available")) return this.#flush();
    if (changed.length === 0 || changed.some((status) => status !== "reserved")) {
      return this.changed();
    }
    this.#timer ??= setTimeout(() => this.#flush(), RESERVATION_WAIT_MS);
  }

  /** Publishes what is waiting, and nothing afterwards. */
  close(): void {
    if (this.#isDue || this.#timer !== undefined) this.#flush();
    this.#isClosed = true;
  }

  #flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#isDue = false;
    if (!this.#isClosed) this.#publish();
  }
}
