/** Finds workers for a run that needs no GPU. The room's queue is for GPUs, so it does not wait there. */

import type { PeerId } from "../base/id.ts";
import type { QueuedRun } from "../remote/run/queue_place.ts";
import { eligibleWorkers } from "../remote/run/queue_status.ts";
import { isPool } from "../protocol/worker/pool.ts";
import type { Needs } from "../protocol/worker/queue_message.ts";
import { cpuJobsOf } from "../protocol/worker/slots.ts";
import type { WorkerView } from "../protocol/worker/worker.ts";

/** The room, as such a run sees it. */
export interface CpuTurnsParts {
  needs(): Needs;
  workers(): Promise<readonly WorkerView[]>;
  /** Joins the room's queue. */
  join(): Promise<QueuedRun>;
}

/**
 * Gives each worker a turn, the least loaded first. The worker itself refuses if its CPU slots are
 * taken. Only a run without any worker joins the queue, so that a pool starts one.
 */
export function cpuTurns({ needs, workers: look, join }: CpuTurnsParts): QueuedRun {
  const turns = new Map<PeerId, number>();
  const turnsOf = ({ peer_id }: WorkerView) => turns.get(peer_id) ?? 0;
  const next = (workers: readonly WorkerView[]) =>
    eligibleWorkers({ workers }, needs()).filter((worker) => !isPool(worker))
      .toSorted((one, other) =>
        turnsOf(one) - turnsOf(other) || cpuJobsOf(one).length - cpuJobsOf(other).length
      )[0];
  let seen: readonly WorkerView[] = [];
  let queued: QueuedRun | undefined;
  return {
    get workers() {
      return seen;
    },
    change: (changed) => queued?.change(changed),
    async turn(isNew) {
      seen = await look();
      if (next(seen) === undefined) {
        queued ??= await join();
        await queued.turn((workers) => next(workers) !== undefined || isNew(workers));
        seen = queued.workers;
      }
      const worker = next(seen);
      if (worker !== undefined) turns.set(worker.peer_id, turnsOf(worker) + 1);
      return worker;
    },
    async [Symbol.asyncDispose]() {
      await queued?.[Symbol.asyncDispose]();
    },
  };
}
