/**
 * Delivers a job whose tasks make one result, as if one worker ran it. Whether a job is split is
 * decided during its submission, so this class chooses the delivery once the tasks are known.
 */

import type { SubmissionEvent } from "../../remote/run/event.ts";
import type { RequestInfo } from "../../results/provenance.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { knownTasks } from "../tasks/job_tasks.ts";
import { isShard } from "../tasks/task_traits.ts";
import { recordedInfo } from "../tasks/run_record.ts";
import type { FollowResult } from "../view/follow_result.ts";
import type { Note } from "../view/job_event.ts";
import type { SubmittedTask } from "../../results/submission_record.ts";
import type { Delivery } from "./delivery.ts";
import type { JoinedJob, ShapeDelivery } from "./shapes/job_shape.ts";
import { ShardDelivery } from "./shapes/shard_delivery.ts";
import { SingleDelivery } from "./shapes/single_delivery.ts";
import { StageDelivery } from "./shapes/stage_delivery.ts";
import { SweepDelivery } from "./shapes/sweep_delivery.ts";
import type { TaskDriver } from "./task_driver.ts";

export class JoinedDelivery implements Delivery {
  readonly #job: JoinedJob;
  #shape: ShapeDelivery | undefined;

  constructor(job: JoinedJob) {
    this.#job = job;
  }

  /**
   * Follows the tasks of an earlier job, except those whose results are already downloaded.
   *
   * @throws {Failure} If some parts are unknown, or if only a download is wanted and some are
   *   unfinished.
   */
  async load(): Promise<void> {
    const { id, context } = this.#job;
    const entries = (await context.store.submission(parentJobId(id)))?.tasks ?? [];
    this.#shape = deliveryFor(this.#job, entries[0]?.request_facts ?? await this.#askForDetails());
    await this.#shape.load(entries);
  }

  watch(_input: number, event: SubmissionEvent | Note): void {
    // The notes of a single input are reported when its plan is prepared.
    if (event.type === "note") return;
    if (this.#shape === undefined) this.#job.emit(event);
    else this.#shape.report(event);
  }

  add(_input: number, entries: readonly SubmittedTask[]): TaskDriver | undefined {
    this.#shape = deliveryFor(this.#job, entries[0]?.request_facts);
    return this.#shape.add(entries);
  }

  reject(_input: number, error: unknown): void {
    throw error;
  }

  async step(): Promise<boolean> {
    await this.#shape?.step?.();
    return true;
  }

  async conclude(): Promise<FollowResult> {
    if (this.#shape === undefined) throw new Error(`${this.#job.id} has no tasks`);
    return await this.#shape.conclude();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#shape?.close?.();
    return Promise.resolve();
  }

  /** An unsplit training from another computer has left the names of its models with its keepers. */
  async #askForDetails(): Promise<RequestInfo | undefined> {
    const { id, context, settings } = this.#job;
    const isTraining = kindTraits(knownTasks(id, context.keeper)[0]?.info.kind).trains;
    if (isSplit(this.#job) || !isTraining) return undefined;
    return await recordedInfo(id, context, settings.signal);
  }
}

function deliveryFor(job: JoinedJob, details: RequestInfo | undefined): ShapeDelivery {
  if (!isSplit(job)) return new SingleDelivery(job, details);
  const tasks = knownTasks(job.id, job.context.keeper);
  if (tasks[0]?.info.part?.role === "variant") return new SweepDelivery(job, details);
  return tasks.some(isShard) ? new ShardDelivery(job, details) : new StageDelivery(job, details);
}

function isSplit({ id, context }: JoinedJob): boolean {
  return context.keeper.tasksOf(id).some(({ info }) => info.id !== id);
}
