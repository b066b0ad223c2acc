/** Decides which changes to a task's record may wait for the journal's next flush. */

import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import { durableCopies } from "./run_copies.ts";
import { type Task, taskState } from "./task_record.ts";

/** The longest wait. Higher: a power cut makes a worker forget more downloads until it hears of them again. */
export const DEFERRED_FLUSH_MS = 5 * SECOND_MS;

/**
 * Returns whether a worker can do without the latest record of a batch's task after a power cut. It
 * then reads the success from its own run's folder, and hears the rest from the laptop or the other
 * keeper. Nothing can restore a request, or which results a dependent task has used.
 */
export function isRecoverable(task: Task, self: PeerId, isAwaited: boolean): boolean {
  const { info, record: { request, runs: [run, ...others] } } = task;
  return info.count > 1 && !isAwaited && info.after.every(isPublicationId) &&
    request === undefined && taskState(task) === "succeeded" && others.length === 0 &&
    run?.worker === self && durableCopies(run).includes(self);
}
