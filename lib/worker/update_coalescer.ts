/** Combines changes to a worker's slots and description, since each update of the room state is costly. */

import type { SlotWork } from "../protocol/worker/worker.ts";

export class UpdateCoalescer {
  readonly #publish: () => void;
  #work: readonly SlotWork[] | undefined;
  #isDue = false;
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
    const isFreed = ({ status }: SlotWork, slot: number) =>
      status === "available" && before?.[slot]?.status !== status;
    if (work.some(isFreed)) this.#flush();
    else this.changed();
  }

  /** Publishes what is waiting, and nothing afterwards. */
  close(): void {
    if (this.#isDue) this.#flush();
    this.#isClosed = true;
  }

  #flush(): void {
    this.#isDue = false;
    if (!this.#isClosed) this.#publish();
  }
}
