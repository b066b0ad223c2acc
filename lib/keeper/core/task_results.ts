/** Decides which of a task's results count, given the results that it was made from. */

import type { PeerId } from "../../base/id.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import type { Run, TaskState } from "../../protocol/job/task.ts";
import { fetchedRun, keepersOf, resultRuns, type Task, taskState } from "./task_record.ts";

/** The tasks in a task's `after`, in that order. A keeper may lack some. */
export type Dependencies = readonly (Task | undefined)[];

/** Returns the successful runs that did not read other results than those their owner has downloaded. */
export function validResults(task: Task, dependencies: Dependencies): Run[] {
  return resultRuns(task.record).filter((run) => !isOutdated(run, dependencies));
}

/**
 * Returns the results that a worker must keep: the valid ones, or else those that may turn out to be valid.
 * Only the keeper that has started a run knows what it has read, so the run's own worker may not.
 */
export function resultsToKeep(task: Task, dependencies: Dependencies): Run[] {
  const valid = validResults(task, dependencies);
  if (valid.length > 0) return valid;
  return resultRuns(task.record).filter(({ origins }) => origins === undefined);
}

/**
 * Returns a task's state, given the results that its owner has downloaded. A success overrides a
 * cancellation or a failure in the record, but only while its result is not outdated.
 */
export function effectiveState(task: Task, dependencies: Dependencies): TaskState {
  const state = taskState(task);
  if (state !== "succeeded" || isPublicationId(task.info.id)) return state;
  if (validResults(task, dependencies).length > 0) return state;
  if (task.record.request === "cancel") return "cancelled";
  return task.record.failure === undefined ? state : "failed";
}

/** Returns whether a run has read other results than those that its owner has downloaded. */
export function isOutdated(run: Run, dependencies: Dependencies): boolean {
  const settled = dependencies.map((one) => one && fetchedRun(one.record)?.end?.digest);
  return !run.is_fetched &&
    settled.some((digest, at) => digest !== undefined && digest !== run.origins?.[at]);
}

/**
 * Returns the result of each dependency that `self` would pass to a run, or `undefined` if one is
 * missing. A laptop has no results, so it never starts such a task. A publication has no run.
 */
export function originRuns(
  dependencies: Dependencies,
  self: PeerId | undefined,
): Run[] | undefined {
  const runs: Run[] = [];
  for (const task of dependencies) {
    if (task === undefined || self === undefined || taskState(task) !== "succeeded") {
      return undefined;
    }
    if (lacksModel(task, self)) return undefined;
    if (isPublicationId(task.info.id)) continue;
    const run = resultRuns(task.record).find(({ copies }) => copies.includes(self));
    if (run === undefined) return undefined;
    runs.push(run);
  }
  return runs;
}

/** Returns whether a task is a publication of which the worker has at most the record. */
export function lacksModel(task: Task | undefined, worker: PeerId): boolean {
  return task !== undefined && isPublicationId(task.info.id) && !keepersOf(task).includes(worker);
}
