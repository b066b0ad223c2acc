/** Decides which changes to a task's record may wait for the journal's next flush. */

import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import { durableCopies } from "./run_copies.ts";
import { isClosedTask, type Task, taskState } from "./task_record.ts";

/** The longest wait. Higher: a worker must read more verdicts again after a power cut. */
export const DEFERRED_FLUSH_MS = 5 * SECOND_MS;

/**
 * Returns whether a worker can do without the latest record of a batch's task after a power cut. It
 * then reads the success from its own run's folder, and asks the other keeper for the rest. Nothing can
 * restore which results a dependent task has used.
 */
export function isRecoverable(task: Task, self: PeerId, isAwaited: boolean): boolean {
  const { info, record: { runs: [run, ...others] } } = task;
  return info.count > 1 && !isAwaited && info.after.every(isPublicationId) &&
    !hasOwnerFacts(task) && taskState(task) === "succeeded" && others.length === 0 &&
    run?.worker === self && durableCopies(run).includes(self);
}

/**
 * A worker's record acknowledges what the owner has said, and a laptop never repeats an acknowledged
 * fact. As with a Raft follower's log, it must be durable before the reply. Otherwise a power cut
 * would reopen a downloaded task, or leave a job waiting for tasks that were withdrawn.
 */
function hasOwnerFacts(task: Task): boolean {
  const { request, is_acknowledged, job_size, job_rejected, job_withdrawn } = task.record;
  return isClosedTask(task) ||
    [request, is_acknowledged, job_size, job_rejected, job_withdrawn].some(Boolean);
}
