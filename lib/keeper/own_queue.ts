/** Puts the requests of a worker's keeper into the room's queue, through that worker's own mesh node. */

import type { JobId, LinkId } from "../base/id.ts";
import { SECOND_MS } from "../base/time.ts";
import { unlessAborted } from "../os/deadline.ts";
import type { QueuedRun } from "../remote/run/queue_place.ts";
import { holderOf } from "../remote/run/queue_status.ts";
import { newLinkId } from "../os/random_ids.ts";
import type { Needs } from "../protocol/worker/queue_message.ts";
import type { WorkerView } from "../protocol/worker/worker.ts";
import type { QueueEntry } from "./run_start.ts";

/** Between two renewals of a request, which also update its backlog. */
const RENEW_MS = SECOND_MS;
/** Refusals of a request before one is reported. The row of an earlier attempt takes a moment to go. */
const QUIET_REFUSALS = 2;

/** The mesh node, as the queue uses it. */
export interface QueueNode {
  /** Adds or updates a request. `place` identifies it within this process. */
  joinQueue(place: LinkId, jobId: JobId, needs: Needs, refused: (reason: string) => void): void;
  leaveQueue(place: LinkId, jobId: JobId): void;
}

/** The requests of one keeper. */
export class OwnQueue {
  readonly #node: QueueNode;
  readonly #workers: () => readonly WorkerView[];
  #changed = Promise.withResolvers<void>();

  constructor(node: QueueNode, workers: () => readonly WorkerView[]) {
    this.#node = node;
    this.#workers = workers;
  }

  /** The room looks different, so it may be somebody's turn. */
  wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  /** Joins the queue until the result is disposed of. Each renewal retries a refused request. */
  join({ runId: jobId, needs, report, signal }: QueueEntry): QueuedRun {
    const place = newLinkId();
    const workers = this.#workers;
    let refusals = 0;
    const refused = (reason: string) => {
      if (++refusals > QUIET_REFUSALS) queueMicrotask(() => signal.aborted || report(reason));
    };
    const renew = () => this.#node.joinQueue(place, jobId, needs(), refused);
    const timer = setInterval(renew, RENEW_MS);
    renew();
    return {
      get workers() {
        return workers();
      },
      change: renew,
      turn: async (isNew) => {
        for (;;) {
          signal.throwIfAborted();
          const holder = holderOf({ workers: workers() }, jobId);
          if (holder !== undefined || isNew(workers())) return holder;
          await unlessAborted(this.#changed.promise, signal);
        }
      },
      [Symbol.asyncDispose]: () => {
        clearInterval(timer);
        return Promise.resolve(this.#node.leaveQueue(place, jobId));
      },
    };
  }
}
