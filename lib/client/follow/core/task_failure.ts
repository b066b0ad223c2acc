/** Converts the record of a failed task into an error. */

import { Failure } from "../../../base/failure.ts";
import { failureReason, newestRun, type Task } from "../../../keeper/core/task_record.ts";

/** Returns the error, whose message starts with `lead`. */
export function taskFailure(task: Task, lead = "The job failed"): Failure {
  const hasNoResult = newestRun(task.record)?.end?.has_no_result;
  return new Failure("job_failed", `${lead}: ${failureReason(task)}`, { hasNoResult });
}
