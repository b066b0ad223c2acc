/**
 * Delivers a job whose tasks make one result: a single task, the models of a pair, the runs of a sweep,
 * or the shards of a video and their merge. The job is reported as if one worker ran it.
 */

import { errorMessage } from "../../base/error_message.ts";
import { Failure, TrainerFailure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import type { ProgressWatcher, SubmissionEvent } from "../../remote/run/event.ts";
import type { FinishedRun } from "../../remote/run/following.ts";
import type { RequestInfo } from "../../remote/run/provenance.ts";
import { wasStopped } from "../../keeper/core/job_summary.ts";
import type { KeptTask } from "../../keeper/core/task_decision.ts";
import {
  failureReason,
  isFinished,
  newestRun,
  type Task,
  taskState,
} from "../../keeper/core/task_record.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import { parentJobId, type TaskInfo, type TaskState } from "../../protocol/job/task.ts";
import { PREDICTION_TITLE, trainingTitle } from "../../sleap/runner/stage_title.ts";
import type { JobContext } from "../connection/job_context.ts";
import type { ResultTarget } from "../local/local_tasks.ts";
import { awaitParts, isStored } from "../tasks/hand_over.ts";
import { withdrawTasks } from "../tasks/job_ending.ts";
import { isShard, knownTasks, releaseShards, taskIds, unfinished } from "../tasks/job_tasks.ts";
import { findMissingModels } from "../tasks/missing_models.ts";
import { recordedInfo } from "../tasks/run_record.ts";
import type { FollowResult } from "../view/follow_result.ts";
import type { Note } from "../view/job_event.ts";
import { type JobModel, jobModels, type MissingModels, missingText } from "../view/job_models.ts";
import { ModelTracker } from "../view/model_tracker.ts";
import { PartEvents, type PartTitle } from "../view/part_events.ts";
import type { SubmittedTask } from "../view/submission_record.ts";
import type { Delivery } from "./delivery.ts";
import type { JobFollower } from "./job_follower.ts";
import { joinResults, partTarget, saveSweep } from "./part_results.ts";
import {
  type FollowSettings,
  queueEventOf,
  type TaskDriver,
  type TaskOutcome,
} from "./task_driver.ts";

export class JoinedDelivery implements Delivery {
  readonly #id: JobId;
  readonly #context: JobContext;
  readonly #follower: JobFollower;
  readonly #emit: ProgressWatcher;
  readonly #target: ResultTarget;
  readonly #settings: FollowSettings;
  /** In task order. Shards are omitted, because they have no results to deliver. */
  readonly #outcomes = new Map<JobId, TaskOutcome | undefined>();
  readonly #listening: Disposable;
  #info: RequestInfo | undefined;
  #models: JobModel[] = [];
  #tracker: ModelTracker | undefined;
  #parts: PartEvents;
  /** Whether this command has just submitted the parts of a split job. */
  #hasNewParts = false;
  #isReplayed = false;
  #reportedShards = "";
  #shardFailure: Promise<void> | undefined;

  constructor(
    id: JobId,
    context: JobContext,
    follower: JobFollower,
    given: {
      readonly watch: ProgressWatcher;
      readonly target: ResultTarget;
      readonly settings: FollowSettings;
    },
  ) {
    this.#id = id;
    this.#context = context;
    this.#follower = follower;
    this.#emit = given.watch;
    this.#target = given.target;
    this.#settings = given.settings;
    this.#parts = new PartEvents(id, [], given.watch, () => this.#isStored);
    this.#listening = context.keeper.onChange(() => this.#parts.reportHandOver());
  }

  /**
   * Follows the tasks of an earlier job, except those whose results are already downloaded.
   *
   * @throws {Failure} If some parts are unknown, or if only a download is wanted and some are
   *   unfinished.
   */
  async load(): Promise<void> {
    const { store } = this.#context;
    const { isFetchOnly, isFromStart, signal } = this.#settings;
    const tasks = this.#tasks;
    if (this.#isSplit) this.#requireParts(tasks);
    const entries = (await store.submission(parentJobId(this.#id)))?.tasks;
    const isTraining = !this.#isSplit && kindTraits(tasks[0]?.info.kind).trains;
    this.#begin(
      taskIds(tasks),
      entries?.[0]?.request_facts ??
        (isTraining ? await recordedInfo(this.#id, this.#context, signal) : undefined),
    );
    for (const task of tasks.filter(({ info }) => this.#outcomes.has(info.id))) {
      const { id } = task.info;
      const result = this.#isSplit && (isFetchOnly || !isFromStart)
        ? await store.tasks.results(id, this.#targetOf(id), { hasSucceeded: !isFetchOnly })
        : undefined;
      const hasFiles = taskState(task) === "succeeded" ||
        (!this.#isSweep && newestRun(task.record)?.end?.state === "failed");
      if (result !== undefined) await this.#ended(id, { result });
      else if (isFetchOnly && this.#isSplit && !hasFiles) {
        await this.#ended(id, { error: this.#failureOf(task) });
      } else this.#follow(id, entries?.find((entry) => entry.id === id));
    }
  }

  watch(_input: number, event: SubmissionEvent | Note): void {
    // The notes of a single input are reported when its plan is prepared.
    if (event.type === "note") return;
    if (this.#isSplit) this.#parts.report(event);
    else this.#emit(event);
  }

  add(_input: number, entries: readonly SubmittedTask[]): TaskDriver | undefined {
    this.#begin(entries.map(({ id }) => id), entries[0]?.request_facts);
    this.#hasNewParts = this.#isSplit;
    return entries.map((entry) =>
      this.#outcomes.has(entry.id) ? this.#follow(entry.id, entry) : undefined
    )[0];
  }

  reject(_input: number, error: unknown): void {
    throw error;
  }

  async step(): Promise<boolean> {
    if (this.#hasNewParts) await this.#awaitHandOver();
    const shards = this.#isSplit && !this.#settings.isFetchOnly ? this.#tasks.filter(isShard) : [];
    const inState = (state: TaskState) => shards.filter((task) => taskState(task) === state);
    const [ended] = [...inState("failed"), ...inState("cancelled")];
    if (ended !== undefined) await (this.#shardFailure ??= this.#failShard(ended));
    if (ended !== undefined || shards.length === 0) return true;
    const done = inState("succeeded").length;
    const running = inState("running").length;
    const [waiting] = running > 0
      ? []
      : shards.flatMap((one) => queueEventOf(one, this.#context.keeper) ?? []);
    const event = waiting ?? { type: "shards", done, running, total: shards.length };
    if (done + running > 0) {
      this.watch(0, { type: "started", jobId: this.#id, epochsMax: undefined });
    }
    const hasChanged = JSON.stringify(event) !== this.#reportedShards;
    if (hasChanged && (waiting || done + running > 0)) this.watch(0, event);
    this.#reportedShards = JSON.stringify(event);
    return true;
  }

  async conclude(): Promise<FollowResult> {
    const outcomes = [...this.#outcomes].map(([id, outcome]) => ({
      id,
      result: outcome?.result,
      error: outcome?.error,
    }));
    const results = outcomes.flatMap(({ result }) => result ?? []);
    // `stop` cancels the parts that have not started. That is intended, and not a failure.
    const isLeftOut = (id: JobId) => this.#partState(id) === "cancelled" && wasStopped(this.#tasks);
    const failed = outcomes.filter(({ id, result }) => result === undefined && !isLeftOut(id))
      .toSorted((one, other) =>
        Number(isCancellation(one.error)) - Number(isCancellation(other.error))
      );
    const missing = await findMissingModels(this.#id, this.#context, this.#info);
    const [result] = results;
    const { error } = failed[0] ?? outcomes[0] ?? {};
    if (result === undefined) throw withIncomplete(error, [], missing);
    if (!this.#isSplit) return { type: "results", result, missing };
    // `results` also downloads a failed job's files, but half of a cancelled job is an error.
    const isFailure = failed.length > 0 && !this.#isSweep &&
      (!this.#settings.isFetchOnly || missing !== undefined && !this.#hasFailedTask);
    if (isFailure) throw withIncomplete(error, results, missing);
    const joined = this.#isSweep ? await this.#rank(outcomes) : joinResults(this.#id, results);
    this.#parts.finish(joined);
    if (failed.length === 0 || this.#settings.isFetchOnly) {
      return { type: "results", result: joined, missing };
    }
    throw new Failure(
      "job_failed",
      `${failed.length} of ${outcomes.length} runs have no model. The others are in ${joined.folder}.`,
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#listening[Symbol.dispose]();
    return Promise.resolve(releaseShards(this.#tasks, this.#context.keeper));
  }

  get #tasks(): KeptTask[] {
    return knownTasks(this.#id, this.#context.keeper);
  }

  get #isSplit(): boolean {
    return this.#context.keeper.tasksOf(this.#id).some(({ info }) => info.id !== this.#id);
  }

  get #isStored(): boolean {
    const tasks = this.#tasks;
    return tasks.length === tasks[0]?.info.count && tasks.every(isStored);
  }

  get #isSweep(): boolean {
    return this.#isSplit && this.#tasks[0]?.info.part?.role === "variant";
  }

  get #hasFailedTask(): boolean {
    return this.#tasks.some((task) => taskState(task) === "failed");
  }

  #partState(id: JobId): TaskState | undefined {
    const task = this.#context.keeper.scheduler.get(id);
    return task && taskState(task);
  }

  /** People close their laptops once a job has started, so no part is followed before all are stored. */
  async #awaitHandOver(): Promise<void> {
    const { keeper, options: { log } } = this.#context;
    this.#hasNewParts = false;
    if (await awaitParts(taskIds(this.#tasks), keeper, this.#settings.signal)) return;
    const message = `Workers have stored only some parts of ${this.#id}. ` +
      "Keep this command running, so that it can send them the others.";
    log.write("warning", message, { event: "job_partly_stored" });
  }

  #requireParts(tasks: readonly Task[]): void {
    const follow = `sleap-rtc follow ${this.#id}`;
    if (tasks.length !== tasks[0]?.info.count) {
      throw new Failure(
        "no_worker",
        `Some parts of ${this.#id} are on no worker that is online. ` +
          `Run \`${follow}\` on the computer that submitted it.`,
      );
    }
    const isOver = unfinished(tasks).length === 0 || (!this.#isSweep && this.#hasFailedTask);
    if (!this.#settings.isFetchOnly || isOver) return;
    throw new Failure(
      "job_refused",
      `${this.#id} has not finished yet. To wait for it, run \`${follow}\`.`,
    );
  }

  #begin(ids: readonly JobId[], details: RequestInfo | undefined): void {
    const parts = this.#isSplit ? this.#tasks.filter((task) => !isShard(task)) : [];
    this.#info = details;
    this.#models = jobModels(this.#id, this.#tasks, details);
    for (const id of this.#isSplit ? taskIds(parts) : ids) this.#outcomes.set(id, undefined);
    const titleOf = ({ id, kind, name }: TaskInfo): PartTitle | undefined => {
      const index = this.#models.findIndex(({ taskId }) => taskId === id);
      if (kindTraits(kind).trains) {
        const text = trainingTitle(index, this.#models.length, name);
        return { text, stage: { code: "training", model: index } };
      }
      return this.#models.length > 0
        ? { text: PREDICTION_TITLE, stage: { code: "prediction" } }
        : undefined;
    };
    const titled = parts.map(({ info }) => ({ id: info.id, title: titleOf(info) }));
    this.#parts = new PartEvents(this.#id, titled, this.#emit, () => this.#isStored);
    if (this.#models.length < 2 || this.#settings.isFetchOnly) return;
    this.#tracker = new ModelTracker(
      this.#models,
      (model) => this.#emit({ type: "model", model, isReplayed: this.#isReplayed }),
    );
  }

  #follow(id: JobId, entry: SubmittedTask | undefined): TaskDriver {
    const isSplit = this.#isSplit;
    return this.#follower.add({
      id,
      entry,
      target: this.#targetOf(id),
      wantsReplay: this.#tracker !== undefined,
      watch: (event, { worker, isReplayed }) => {
        if (!isReplayed && isSplit) this.#parts.watch(id, event);
        else if (!isReplayed) this.#emit(event);
        this.#isReplayed = isReplayed;
        this.#tracker?.watch(id, event, worker);
        this.#isReplayed = false;
      },
      ended: (outcome) => this.#ended(id, outcome),
    });
  }

  #targetOf(id: JobId): ResultTarget {
    const info = this.#context.keeper.scheduler.get(id)?.info;
    return info ? partTarget(info, this.#target, this.#outcomes.size) : this.#target;
  }

  async #ended(id: JobId, outcome: TaskOutcome): Promise<void> {
    const { result, error } = outcome;
    const state = this.#partState(id) ?? "failed";
    const hasEnded = error instanceof Failure && (state === "failed" || state === "cancelled");
    // The task is still running, or its results cannot be saved. Later parts could wait forever.
    if (result === undefined && !hasEnded && !this.#settings.isFetchOnly) throw error;
    this.#outcomes.set(id, outcome);
    const info = result && { worker: result.worker, epochs: result.epochs };
    this.#tracker?.finish(id, result ? "succeeded" : state, info);
    // As on a single worker, no later part is reported after a failed or cancelled model.
    if (result !== undefined || this.#isSweep || wasStopped(this.#tasks)) this.#parts.end(id);
    if (state !== "failed" || this.#isSweep || this.#settings.isFetchOnly) return;
    // Let running trainings finish, because the failed model can be retrained by itself.
    const queued = this.#tasks.filter((task) => taskState(task) === "queued");
    await withdrawTasks(taskIds(queued), this.#context);
  }

  /**
   * Replays a failed shard, so that its output and exit code are reported as for an unsplit job.
   */
  async #failShard(shard: Task): Promise<void> {
    const fail = async (error: Failure) => {
      await withdrawTasks(taskIds(unfinished(this.#tasks)), this.#context);
      throw error;
    };
    if (newestRun(shard.record)?.end?.state !== "failed") return await fail(this.#failureOf(shard));
    for (const id of this.#outcomes.keys()) this.#follower.remove(id);
    this.#follower.add({
      id: shard.info.id,
      entry: undefined,
      target: { outputFolder: this.#context.options.jobsFolder, layout: [{ from: "", to: "" }] },
      watch: (event) => this.watch(0, event),
      ended: ({ error }) => fail(error instanceof TrainerFailure ? error : this.#failureOf(shard)),
    });
  }

  #failureOf(task: Task): Failure {
    const cause = this.#tasks.find((one) => isShard(one) && taskState(one) === "failed") ?? task;
    if (!isFinished(taskState(cause))) {
      return new Failure("job_refused", `${cause.info.name} has not finished`);
    }
    return taskState(cause) === "failed"
      ? new Failure("job_failed", `The job failed in ${cause.info.name}: ${failureReason(cause)}`)
      : new Failure("job_cancelled", "The job was cancelled with `sleap-rtc cancel`");
  }

  async #rank(
    outcomes: readonly { id: JobId; result: FinishedRun | undefined; error: unknown }[],
  ): Promise<FinishedRun> {
    const runs = outcomes.map(({ id, result, error }) => ({
      setting: this.#models.find(({ taskId }) => taskId === id)?.name ?? id,
      job_id: id,
      results: result,
      failure: result === undefined ? errorMessage(error) : null,
    }));
    const { rows, table } = await saveSweep(
      this.#id,
      runs,
      this.#target,
      this.#context.options.log,
    );
    this.#emit({ type: "ranked", rows });
    // The job reports the losses of its last model, so put the best one last.
    const isBest = ({ folder }: FinishedRun) => Number(folder === rows[0]?.folder);
    const results = runs.flatMap(({ results }) => results ?? []);
    return joinResults(
      this.#id,
      results.toSorted((one, other) => isBest(one) - isBest(other)),
      table,
    );
  }
}

function isCancellation(error: unknown): boolean {
  return error instanceof Failure && error.kind === "job_cancelled";
}

/**
 * Extends a job's failure with the location of its finished models, and how to train the others.
 */
function withIncomplete(
  error: unknown,
  results: readonly FinishedRun[],
  missing: MissingModels | undefined,
): unknown {
  if (!(error instanceof Failure)) return error;
  const folders = results.map(({ folder }) => folder).join(" and ");
  const cause = isCancellation(error) ? "The job is incomplete." : "A step after training failed.";
  const before = folders && `${cause} The trained model is saved in ${folders}. `;
  const after = missing ? `${error.message.endsWith(".") ? "" : "."} ${missingText(missing)}` : "";
  error.message = `${before}${error.message}${after}`;
  return error;
}
