/**
 * Presumes a silent worker's run lost, and withdraws that when the worker returns.
 *
 * Records only grow, so a presumption cannot simply be deleted: the next merge would bring it back. As
 * with an incarnation number in SWIM, a run counts the `returns` of its worker, and a presumption holds
 * only for the count under which it was made.
 */

import type { PeerId } from "../../base/id.ts";
import { OFFLINE } from "../../protocol/compat/sentences.ts";
import type { Run, TaskRecord } from "../../protocol/job/task.ts";
import {
  isFinished,
  isLostTask,
  newestRun,
  openRuns,
  runChange,
  type Task,
  taskState,
} from "./task_record.ts";

/** Returns the change that presumes a run lost. Nobody knows when it has ended, so it has the start's date. */
export function presumption(run: Run): Partial<TaskRecord> {
  const { at_ms, returns } = run;
  const end = { state: "lost", at_ms, reason: OFFLINE, is_presumed: true } as const;
  return runChange(run, { end, ...(returns !== undefined && { returns }) });
}

/** Returns the change that reopens a task which is only presumed lost, if the worker of a run is back. */
export function withdrawal(
  task: Task,
  isOnline: (worker: PeerId) => boolean,
): Partial<TaskRecord> | undefined {
  const run = newestRun(task.record);
  if (run === undefined || !isPresumedLost(task)) return undefined;
  if (!openRuns(task).some(({ worker }) => isOnline(worker))) return undefined;
  return runChange(run, { returns: (run.returns ?? 0) + 1 });
}

/** Returns the withdrawals in a record, without its other facts. */
export function withdrawalsIn({ runs }: TaskRecord): Partial<TaskRecord> {
  return {
    runs: runs.flatMap(({ number, worker, at_ms, returns }) =>
      returns === undefined ? [] : { number, worker, at_ms, copies: [], returns }
    ),
  };
}

/** Returns whether a task has failed only because its worker is silent. Its run may still be going on. */
export function isPresumedLost(task: Task): boolean {
  return newestRun(task.record)?.end?.is_presumed === true && isLostTask(task);
}

/** Returns whether a task is queued, running or may still be running, so that its owner can end it. */
export function mayContinue(task: Task): boolean {
  return !isFinished(taskState(task)) || isPresumedLost(task);
}
