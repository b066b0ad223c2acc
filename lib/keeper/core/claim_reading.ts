/**
 * Turns what a worker claims in the room state into facts for a task's record. Claims reveal the last
 * state of a worker that has left.
 */

import type { PeerId } from "../../base/id.ts";
import type { RunState } from "../../protocol/job/run_claim.ts";
import type { TaskRecord } from "../../protocol/job/task.ts";
import { lastStartMs } from "./task_expiry.ts";
import { isSameRecord, mergeRecords, runChange, type Task } from "./task_record.ts";

/** An authentic claim of a worker about its own run. */
export interface OwnRunClaim {
  readonly worker: PeerId;
  readonly number: number;
  readonly state: RunState;
  readonly isOnline: boolean;
}

/** Returns what a claim adds to the record, if anything. It may add more once the run's end is known. */
export function claimedChange(
  task: Task,
  claim: OwnRunClaim,
  wallMs: number,
): Partial<TaskRecord> | undefined {
  const { record } = task;
  const change = factsOf(task, claim, wallMs);
  return change && !isSameRecord(record, mergeRecords(record, change)) ? change : undefined;
}

function factsOf(
  task: Task,
  { worker, number, state, isOnline }: OwnRunClaim,
  wallMs: number,
): Partial<TaskRecord> | undefined {
  const known = task.record.runs.find((run) => run.number === number && run.worker === worker);
  // A run that died without a trace must not replace the only one that is left.
  if (state === "moved" || (known === undefined && !isOnline)) return undefined;
  // A claim has no date, and one about a run that has ended may be weeks old.
  const run = known ?? { number, worker, at_ms: state === "running" ? wallMs : lastStartMs(task) };
  if (state === "lost" && known?.end === undefined) {
    return runChange(run, { end: { state, at_ms: wallMs, reason: "its worker stopped" } });
  }
  // `closed` stands for a download or a cancellation, so it is no receipt until the run's end tells
  // which. Only if that cannot be asked does it close the task, which must not run again either way.
  const isFetched = state === "closed" &&
    (known?.end?.state === "succeeded" || (known?.end === undefined && !isOnline));
  return runChange(run, isFetched ? { is_fetched: true } : {});
}
