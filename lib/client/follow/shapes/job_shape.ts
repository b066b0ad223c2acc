/** Defines what differs between a single task, a pair's models, a sweep's runs and a video's shards. */

import type { JobId } from "../../../base/id.ts";
import type { ProgressWatcher, SubmissionEvent } from "../../../remote/run/event.ts";
import type { JobContext } from "../../connection/job_context.ts";
import type { ResultTarget } from "../../local/local_tasks.ts";
import type { FollowResult } from "../../view/follow_result.ts";
import type { SubmittedTask } from "../../../results/submission_record.ts";
import type { JobFollower } from "../job_follower.ts";
import type { FollowSettings, TaskDriver } from "../task_driver.ts";

/** A job whose tasks make one result, and the command that follows it. */
export interface JoinedJob {
  readonly id: JobId;
  readonly context: JobContext;
  readonly follower: JobFollower;
  readonly emit: ProgressWatcher;
  readonly target: ResultTarget;
  readonly settings: FollowSettings;
}

/** Delivers one shape of job. It begins with either `add` or `load`. */
export interface ShapeDelivery {
  /** Follows the tasks that this command submits. Returns the first one's follower, if it has one. */
  add(entries: readonly SubmittedTask[]): TaskDriver | undefined;
  /**
   * Follows the tasks of an earlier job.
   *
   * @param entries Empty if the job was submitted from another computer.
   * @throws {Failure} If the job cannot be followed or downloaded now.
   */
  load(entries: readonly SubmittedTask[]): void | Promise<void>;
  /** Reports an event of the submission. */
  report(event: SubmissionEvent): void;
  /** Called whenever a task's record may have changed. */
  step?(): Promise<void>;
  /**
   * Returns the results, once every task has an outcome.
   *
   * @throws {Failure} If the job has no usable results.
   */
  conclude(): Promise<FollowResult>;
  /** Called when the command stops following the job. */
  close?(): void;
}
