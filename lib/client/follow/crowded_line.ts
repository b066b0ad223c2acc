/**
 * Decides which tasks are followed at once on a slow line, where each further link takes a large share
 * for its handshake and its pings (invariant 4 in docs/dev/liveness.md).
 */

import { newestRun, type Task } from "../../keeper/core/task_record.ts";

/**
 * Returns whether `task` must wait for one of the `followed` tasks. A worker's tasks are followed one
 * after another, over one link, but a result does not wait for a task that is still running.
 */
export function isCrowdedOut(task: Task, followed: readonly Task[]): boolean {
  const run = newestRun(task.record);
  if (run === undefined) return false;
  return followed.some(({ record }) => {
    const other = newestRun(record);
    return other?.worker === run.worker && (run.end === undefined || other.end !== undefined);
  });
}
