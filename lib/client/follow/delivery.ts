/**
 * Defines how a job's results are saved and reported, the only difference between kinds of job
 * after submission.
 */

import type { SubmissionEvent } from "../../remote/run/event.ts";
import type { FollowResult } from "../view/follow_result.ts";
import type { Note } from "../view/job_event.ts";
import type { SubmittedTask } from "../../results/submission_record.ts";
import type { TaskDriver } from "./task_driver.ts";

/** Delivers the results of one job. `input` is an index into the job's plan. */
export interface Delivery extends AsyncDisposable {
  /** Reports an event of an input's submission. */
  watch(input: number, event: SubmissionEvent | Note): void;
  /**
   * Follows the tasks that were created for an input. Returns the first one's follower, if it has
   * one.
   */
  add(input: number, entries: readonly SubmittedTask[]): TaskDriver | undefined;
  /**
   * Handles an input that could not be submitted.
   *
   * @throws The error, unless the job continues with its other inputs.
   */
  reject(input: number, error: unknown): void;
  /**
   * Reports the current state of the task records. Returns whether all tasks to follow were added.
   */
  step(): Promise<boolean>;
  /**
   * Returns how the job has ended, once every task has an outcome.
   *
   * @throws {Failure} If it has no usable results.
   */
  conclude(): Promise<FollowResult>;
}
