/** Stops or cancels a job that is running, queued or moving between workers, and waits for the outcome. */

import { Failure, isWorkerLoss, LostRun, stillQueued, StopRefusal } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import { JobState } from "../../remote/core/job_state.ts";
import { driveJob } from "../../remote/run/job_driver.ts";
import { eligibleWorkers } from "../../remote/run/queue_status.ts";
import { runRefusalBy } from "../../remote/run/run_refusal.ts";
import { withdrawJob } from "../../remote/run/withdrawal.ts";
import { wasStopped } from "../../keeper/core/job_summary.ts";
import { isPresumedLost, mayContinue } from "../../keeper/core/presumed_loss.ts";
import { type RunSource, sourcesOf } from "../../keeper/core/run_sources.ts";
import {
  failureReason,
  hasRunEnded,
  newestRun,
  resultRuns,
  runChange,
  type Task,
  taskState,
} from "../../keeper/core/task_record.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import { systemClock } from "../../os/clock.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import { type EndRequest, jobOfRunId, stopRefusal } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { type JobContext, type Observer, operationSignal } from "../connection/job_context.ts";
import { findModel, type JobModel, type MissingModels } from "../view/job_models.ts";
import { findTasks, knownTasks } from "../tasks/job_tasks.ts";
import { releaseShards } from "../tasks/task_reports.ts";
import { canRun, isBatch, isShard, mayRestart, taskIds } from "../tasks/task_traits.ts";
import { findJobModels, findMissingModels } from "../tasks/missing_models.ts";
import { waitLikeFollower } from "./worker_wait.ts";
import {
  awaitEndings,
  cancelTasks,
  endBatch,
  type EndedBatch,
  ENDING_MS,
  endUnknownTasks,
  keepsFrames,
} from "../tasks/job_ending.ts";

/**
 * The outcome of stopping or cancelling a task. `withdrawn`: it was removed from the queue. `repeated`:
 * it had been cancelled before.
 */
export type Ending =
  | { readonly type: "cancelled" | "withdrawn" | "repeated" }
  | { readonly type: "done"; readonly isStoppedEarly: boolean };

/** The outcome of stopping or cancelling a task, and the worker that confirmed it. */
export interface EndedTask {
  readonly worker: PeerId;
  readonly ending: Ending;
}

/** The outcome of stopping or cancelling a job. */
export type EndReport =
  | { readonly type: "job"; readonly missing: MissingModels | undefined } & EndedTask
  | { readonly type: "batch"; readonly tasks: EndedBatch }
  /** One model was stopped. Unless it `isLast`, the job continues with the others. */
  | {
    readonly type: "model";
    readonly name: string;
    readonly worker: PeerId;
    readonly isLast: boolean;
  };

/** How a job is ended. */
export interface EndOptions extends Pick<Observer, "signal"> {
  /** Stops only the model with this name or number. */
  readonly model?: string | undefined;
  /** Called once if a job can stop only after it has restarted. */
  waits?(): void;
}

/**
 * Stops or cancels a subscribed job, or one of its tasks. `stop` ends the running tasks early,
 * keeping their results, and cancels the others.
 *
 * @throws {UsageError} If `model` names no model of the job.
 * @throws {Failure} If it has ended in another way or has no results to keep, or no worker is reachable.
 */
export async function endJob(
  id: JobId,
  how: EndRequest,
  context: JobContext,
  options: EndOptions,
): Promise<EndReport> {
  const tasks = await findTasks(id, context);
  if (tasks.length === 0) {
    // An earlier release has queued this job, so it has only a request.
    const worker = how === "cancel" ? await withdrawJob(id, context.options) : undefined;
    if (worker === undefined) throw stillQueued(id);
    return { type: "job", worker, ending: { type: "withdrawn" }, missing: undefined };
  }
  if (options.model !== undefined) {
    const models = await findJobModels(id, context);
    const model = models[findModel(options.model, models.map(({ name }) => name), id)];
    if (model && models.length > 1) return await stopModel(model, models, context, options);
  }
  if (isBatch(id, tasks)) {
    return { type: "batch", tasks: await endBatch(id, how, context, options) };
  }
  const ended = how === "cancel" && isCancelled(tasks)
    ? await cancelAgain(tasks, context, operationSignal(context, options))
    : await endParts(id, tasks, how, context, options);
  // A stop leaves every shard to predict its first frames.
  if (how === "cancel" || !tasks.some(isShard)) {
    await context.keeper.confirm(endUnknownTasks(id, how, context.keeper));
  }
  // A keeper's confirmation may bring the news that the job had finished.
  const isOnlyRecorded = ended.ending.type === "withdrawn" || ended.ending.type === "repeated";
  if (isOnlyRecorded && tasks.every((task) => taskState(task) === "succeeded")) {
    throw new Failure("job_refused", `${id} has already succeeded`);
  }
  const isStopped = ended.ending.type === "done" && ended.ending.isStoppedEarly;
  const missing = await findMissingModels(jobOfRunId(id), context, undefined, { isStopped });
  return { type: "job", ...ended, missing };
}

/** Whether all tasks have ended, some by a cancellation and none by a failure or a stop. */
function isCancelled(tasks: readonly Task[]): boolean {
  const states = tasks.map(taskState);
  return states.includes("cancelled") && !wasStopped(tasks) &&
    states.every((state) => state === "cancelled" || state === "succeeded");
}

/** Repeats a cancellation unless it has ended all runs, because it may have reached no worker. */
async function cancelAgain(
  tasks: readonly Task[],
  context: JobContext,
  signal: AbortSignal,
): Promise<EndedTask> {
  const cancelled = tasks.filter((task) => taskState(task) === "cancelled");
  const runs = cancelled.map(({ record }) => newestRun(record));
  const ending = { type: "repeated" } as const;
  const [first] = runs;
  if (first !== undefined && runs.every((run) => run?.end?.state === "cancelled")) {
    return { worker: first.worker, ending };
  }
  const worker = await cancelTasks(taskIds(cancelled), context);
  await awaitEndings(taskIds(cancelled), context.keeper, signal, ENDING_MS);
  return { worker, ending };
}

async function endParts(
  id: JobId,
  tasks: readonly Task[],
  how: EndRequest,
  context: JobContext,
  options: EndOptions,
): Promise<EndedTask> {
  const open = tasks.filter(mayContinue);
  const running = open.filter(mayBeRunning);
  const end = (task: Task) => endTask(task, how, context, { ...options, name: id });
  const [subject] = [...running, ...open, ...tasks.toReversed()];
  if (subject === undefined) throw new Error(`${id} has no tasks`);
  const awaitsMerge = tasks.some(isShard) && open.length > 0 && running.length === 0;
  const hasBegun = tasks.some(({ record }) => record.runs.length > 0);
  if (how === "stop" && (open.some(isShard) || awaitsMerge) && hasBegun) {
    return await stopShards(id, tasks, context, operationSignal(context, options));
  }
  if (open.length === 0 || (how === "stop" && running.length === 0)) return await end(subject);
  const queued = taskIds(open.filter((task) => !running.includes(task)));
  const keeper = queued.length > 0 ? await cancelTasks(queued, context) : undefined;
  // A part may finish by itself meanwhile.
  const settled = await Promise.allSettled(running.map(end));
  releaseShards(tasks, context.keeper);
  const ended = settled.flatMap((one) => one.status === "fulfilled" ? one.value : []);
  const failure = settled.find((one) => one.status === "rejected");
  if (failure && (ended.length === 0 || tasks.some(mayContinue))) throw failure.reason;
  const result = ended.find(({ ending }) => ending.type !== "done" || ending.isStoppedEarly) ??
    ended[0] ?? (keeper && { worker: keeper, ending: { type: "withdrawn" } as const });
  if (result === undefined) throw new Error(`No part of ${id} was ended`);
  return result;
}

/** Shards that have yet to start predict nothing, and neither does the merge, which joins the frames so far. */
async function stopShards(
  id: JobId,
  tasks: readonly Task[],
  context: JobContext,
  signal: AbortSignal,
): Promise<EndedTask> {
  const { keeper } = context;
  const shards = tasks.filter(mayContinue).filter(isShard);
  const merge = tasks.find((task) => !isShard(task));
  if (merge === undefined) {
    throw new Failure(
      "job_refused",
      `${id} is one shard of a video. To stop them all, run \`sleap-rtc stop ${parentJobId(id)}\`.`,
    );
  }
  // A worker of 0.7.0 would fail its shard, and so the job.
  for (const { peer_id } of eligibleWorkers(keeper.list, merge.info.needs)) {
    requireKeptFrames(id, peer_id, keeper);
  }
  // A refusal must leave no request behind. Keepers stop the shards that are queued or out of reach.
  const record = () => keeper.recordAll(taskIds([...shards, merge]), { request: "stop" });
  const answers = await Promise.allSettled(
    shards.flatMap((task) =>
      sourcesOf(task, keeper).map((source) =>
        endRun(task.info.id, source, "stop", context, { signal, accepted: record })
      )
    ),
  );
  for (const { reason } of answers.filter((answer) => answer.status === "rejected")) {
    if (!(reason instanceof Failure) || reason instanceof StopRefusal) throw reason;
  }
  record();
  return await awaitStop(merge, { name: id, parts: shards }, context, signal);
}

/** @throws {Failure} If the worker would discard the frames of a stopped prediction. */
function requireKeptFrames(id: JobId, worker: PeerId, keeper: LocalKeeper): void {
  if (keepsFrames(worker, keeper)) return;
  const obstacle = `${workerName(worker)} runs an older version of sleap-rtc`;
  throw new Failure("job_refused", stopRefusal(id, obstacle));
}

/** A model with a task of its own ends with that task. Otherwise its worker moves on to the next one. */
async function stopModel(
  model: JobModel,
  models: readonly JobModel[],
  context: JobContext,
  options: EndOptions,
): Promise<EndReport> {
  const { keeper } = context;
  const { name, taskId } = model;
  const [task] = knownTasks(taskId, keeper);
  if (task === undefined) throw new Error(`${taskId} is not known`);
  if (task.info.part !== undefined) {
    const { worker } = await endTask(task, "stop", context, options);
    const others = models.flatMap((one) => one === model ? [] : knownTasks(one.taskId, keeper));
    return { type: "model", name, worker, isLast: !others.some(mayContinue) };
  }
  const signal = operationSignal(context, options);
  const isAnswerable = () => !mayBeRunning(task) || sourcesOf(task, keeper).length > 0;
  try {
    await waitLikeFollower(taskId, isAnswerable, context, signal);
  } catch (error) {
    if (!isSilence(error, task)) throw error;
    const message = `${absenceText(task)}, so ${name} was not stopped. Try again when it is back.`;
    throw new Failure("worker_lost", message);
  }
  const [source] = taskState(task) === "running" ? sourcesOf(task, keeper) : [];
  if (source === undefined) {
    throw new Failure(
      "job_refused",
      `${taskId} is not training now, so ${name} cannot be stopped. Run \`sleap-rtc why ${taskId}\`.`,
    );
  }
  const { run, worker } = source;
  await keeper.sessions.withLink(
    worker,
    signal,
    (link) => link.stopModel(keeper.store.runId(taskId, run), models.indexOf(model)),
  );
  return { type: "model", name, worker, isLast: model === models.at(-1) };
}

/** Ends one task, and waits until its worker or keeper has confirmed that. `name` is the ID that the user gave. */
async function endTask(
  task: Task,
  how: EndRequest,
  context: JobContext,
  { waits, name = task.info.id, ...observer }: EndOptions & { readonly name?: JobId },
): Promise<EndedTask> {
  const { keeper } = context;
  const { id } = task.info;
  const signal = operationSignal(context, observer);
  const { trains, predicts } = kindTraits(task.info.kind);
  const state = taskState(task);
  const isOver = !mayContinue(task);
  // A pool serves the runs of its workers, but cannot end them.
  const source = sourcesOf(task, keeper).find(({ run, worker }) => isOver || worker === run.worker);
  const isResumed = how === "stop" && trains && (source?.run.number ?? 2) > 1;
  const savesFrames = how === "stop" && predicts && !isOver;
  if (savesFrames && source) requireKeptFrames(id, source.worker, keeper);
  if (source !== undefined && (isOver || !isResumed)) {
    try {
      // Tracking the frames so far may take hours. If the run is lost meanwhile, the next must stop too.
      const accepted = () => savesFrames && keeper.record(id, { request: "stop" });
      return await endRun(id, source, how, context, { signal, accepted });
    } catch (error) {
      // The room lists a dead worker for a while.
      const mayGoOn = isWorkerLoss(error) || (savesFrames && error instanceof LostRun);
      if (!mayGoOn || isOver) throw error;
    }
  }
  if (isOver) {
    const what = state === "cancelled" ? "was already cancelled" : `has already ${state}`;
    throw new Failure(state === "cancelled" ? "job_cancelled" : "job_refused", `${name} ${what}`);
  }
  if (how === "cancel") {
    const worker = await cancelTasks([id], context);
    return { worker, ending: { type: "withdrawn" } };
  }
  if (task.record.runs.length === 0) {
    throw new Failure(
      "no_worker",
      `${id} is still queued, so it has no results to keep. To cancel it, run \`sleap-rtc cancel ${id}\`.`,
    );
  }
  if (source === undefined && mayRestart(task) && canRun(task, keeper.list)) waits?.();
  // Keepers stop the run when its worker is back. Only a trainer turns checkpoints into results, so if
  // the task moves instead, they stop the next run once it has begun.
  keeper.record(id, { request: "stop" });
  return await awaitStop(task, { name }, context, signal);
}

/** @param accepted Called once the worker has taken the request, which may be long before the run ends. */
async function endRun(
  id: JobId,
  { run, worker }: RunSource,
  how: EndRequest,
  { keeper, store }: JobContext,
  { signal, accepted }: { readonly signal: AbortSignal; readonly accepted: () => void },
): Promise<EndedTask> {
  const jobId = keeper.store.runId(id, run);
  const state = new JobState();
  try {
    const end = await keeper.sessions.withSession(signal, ({ options, ...reach }) => {
      const job = { jobId, aim: { type: "end", how }, state, settled: accepted } as const;
      return driveJob(worker, { ...reach, options: { ...options, watch() {} }, ...job });
    });
    if (end.type !== "rejected") {
      return { worker, ending: { type: "done", isStoppedEarly: state.outcome.isStoppedEarly } };
    }
    const { failure } = runRefusalBy(worker, end.cause);
    const message = `${workerName(worker)}: ${failure.message}`;
    if (failure instanceof StopRefusal) throw new StopRefusal(message);
    throw new Failure(failure.kind, message, { cause: failure });
  } catch (error) {
    if (state.standing !== "cancelled") throw error;
    const end = { state: "cancelled", at_ms: systemClock.wallMs() } as const;
    keeper.record(id, { ...runChange(run, { end }), request: "cancel" });
    return { worker, ending: { type: "cancelled" } };
  } finally {
    if (state.standing !== "running") store.tasks.recordEnd(id, state.standing, jobId);
  }
}

/**
 * Waits until keepers have brought a task to its end, after its stop was recorded.
 *
 * @param name The ID that the user gave.
 * @param parts The tasks that must end before it.
 */
async function awaitStop(
  subject: Task,
  { name, parts = [] }: { readonly name: JobId; readonly parts?: readonly Task[] },
  context: JobContext,
  signal: AbortSignal,
): Promise<EndedTask> {
  for (const task of [...parts, subject]) {
    const isOver = () => !mayContinue(task) || !mayContinue(subject);
    try {
      await waitLikeFollower(task.info.id, isOver, context, signal);
    } catch (error) {
      if (!isSilence(error, task)) throw error;
      // Another keeper may reach the worker, or start the next run, after this command has ended.
      await context.keeper.confirm(taskIds([...parts, subject]));
      const advice = mayRestart(task)
        ? `To restart it, run \`sleap-rtc follow ${name}\` when a worker is back. It then stops.`
        : `To make sure that it arrives, run \`sleap-rtc stop ${name}\` when that worker is back.`;
      const message = `${
        absenceText(task)
      }, so ${name} has not stopped yet. The request is recorded. ${advice}`;
      // The follower's error would be printed as the cause, and may say that the job has failed.
      throw new Failure("worker_lost", message);
    }
  }
  const state = taskState(subject);
  const [run] = resultRuns(subject.record);
  if (state === "succeeded" && run !== undefined) {
    const isStoppedEarly = run.end?.stopped_early === true;
    return { worker: run.worker, ending: { type: "done", isStoppedEarly } };
  }
  if (state === "failed") throw new Failure("job_failed", failureReason(subject));
  throw new Failure("job_cancelled", "Another command has cancelled the job");
}

/** Returns whether a follower has given a task up only because no worker answers for it. */
function isSilence(error: unknown, task: Task): boolean {
  return isWorkerLoss(error) || (error instanceof Failure && isPresumedLost(task));
}

function absenceText({ record }: Task): string {
  const run = newestRun(record);
  if (run === undefined || hasRunEnded(run)) return "No worker can resume the run";
  return `${workerName(run.worker)} is not responding`;
}

/** Returns whether a task has a run that is going on, or may be. */
function mayBeRunning(task: Task): boolean {
  return taskState(task) === "running" || isPresumedLost(task);
}
