/** Computes the differences between two worker lists of one room. */

import type { PeerId } from "../../base/id.ts";
import { matches } from "../../protocol/worker/match.ts";
import type { Filters, WorkerList } from "../../protocol/worker/query.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";

/** One difference. */
export type RoomChange =
  | { readonly type: "worker_came"; readonly worker: WorkerView }
  /** Its incarnation, status, job, metadata, slots or liveness has changed. */
  | { readonly type: "worker_changed"; readonly before: WorkerView; readonly worker: WorkerView }
  | { readonly type: "worker_left"; readonly worker: WorkerView }
  | {
    readonly type: "admin_changed";
    readonly before: PeerId | null;
    readonly admin: PeerId | null;
    readonly term: number;
  }
  /** The source of the list has been cut off for `staleMs`, or has recovered. */
  | { readonly type: "staleness_changed"; readonly stale: boolean; readonly staleMs: number };

/** The list before anything is known about a room. */
export const BLANK_LIST: WorkerList = {
  workers: [],
  total_count: 0,
  admin_peer_id: null,
  term: 0,
  stale: false,
  stale_ms: 0,
};

/**
 * Returns the changes between two unfiltered lists. A worker's change is included only if it
 * matches `filters` before or after.
 */
export function roomChanges(
  before: WorkerList,
  after: WorkerList,
  filters: Filters,
): RoomChange[] {
  const changes: RoomChange[] = [];
  if (before.admin_peer_id !== after.admin_peer_id) {
    const { admin_peer_id: admin, term } = after;
    changes.push({ type: "admin_changed", before: before.admin_peer_id, admin, term });
  }
  if (before.stale !== after.stale) {
    const { stale, stale_ms: staleMs } = after;
    changes.push({ type: "staleness_changed", stale, staleMs });
  }
  const known = new Map(before.workers.map((worker) => [worker.peer_id, worker]));
  for (const worker of after.workers) {
    const former = known.get(worker.peer_id);
    known.delete(worker.peer_id);
    const isRelevant = matches(worker, filters) || former !== undefined && matches(former, filters);
    if (!isRelevant) continue;
    if (former === undefined) changes.push({ type: "worker_came", worker });
    else if (comparedFields(former) !== comparedFields(worker)) {
      changes.push({ type: "worker_changed", before: former, worker });
    }
  }
  for (const worker of known.values()) {
    if (matches(worker, filters)) changes.push({ type: "worker_left", worker });
  }
  return changes;
}

/** Serializes the fields to compare. Omits ages, and the admin flag, which has its own event. */
function comparedFields(worker: WorkerView): string {
  const { incarnation, status, current_job, metadata, slots, alive } = worker;
  return JSON.stringify([incarnation, status, current_job, metadata, slots, alive]);
}
