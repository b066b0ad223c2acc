/** Follows one task through its runs, and downloads its result from any worker that has it intact. */

import { resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import {
  Failure,
  type FailureKind,
  LostRun,
  TrainerFailure,
  UnknownRun,
} from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import { type Instant, SECOND_MS } from "../../base/time.ts";
import { JobState } from "../../client/core/job_state.ts";
import type { SubmissionEvent } from "../../client/job/event.ts";
import { followToEnd, type JobResult } from "../../client/job/following.ts";
import type { DrivenJob } from "../../client/job/job_driver.ts";
import type { JobRecord } from "../../client/job/job_records.ts";
import { eligibleWorkers, queueStatusOf, waitingJob } from "../../client/job/queue_status.ts";
import { isRejection, type Rejection } from "../../client/job/rejection.ts";
import { ResultFolder } from "../../client/job/result_folder.ts";
import type { KeptTask } from "../../keeper/core/task_decision.ts";
import {
  currentTrouble,
  failureReason,
  fetchedRun,
  hasRunEnded,
  isClosedTask,
  keepersOf,
  newestRun,
  runChange,
  runKey,
  type Task,
  taskState,
} from "../../keeper/core/task_record.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import type { RunRequest } from "../../keeper/run_start.ts";
import { resultsDigest } from "../../keeper/task_order.ts";
import { systemClock } from "../../os/clock.ts";
import { parentJobId, type Run, type RunOutcome } from "../../protocol/job/task.ts";
import { isOver } from "../../protocol/link/job_message.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { showsTrainedModel } from "../../sleap/runner/stage_title.ts";
import { askOldKeepers } from "../compat/old_keepers.ts";
import type { JobContext } from "../connection/job_context.ts";
import type { ResultTarget } from "../connection/local_store.ts";
import { VideoPlace } from "../requests/video_place.ts";
import { mayRestart, type RunSource, sourcesOf, stillQueued } from "../tasks/job_tasks.ts";
import { runRecord } from "../tasks/run_record.ts";
import type { SubmittedTask } from "../view/submission_record.ts";
import { backUpCheckpoints } from "./checkpoint_backup.ts";
import { VideoFolder } from "./video_folder.ts";

/**
 * The time that the room needs to detect a dead worker. If it still lists the worker after that,
 * only this client cannot reach it.
 */
const NOTICE_MS = 12 * SECOND_MS;
/** Connectivity failures, which imply nothing about the task. */
const OUTAGES: readonly FailureKind[] = ["server_unreachable", "room_full"];
/** Failures that are specific to one source, so that another is worth trying. */
const SOURCE_FAULTS: readonly FailureKind[] = ["corrupt", "job_refused"];
/** The events of the run itself, which are suppressed if only a download is wanted. */
const RUN_EVENTS: readonly SubmissionEvent["type"][] = ["started", "epoch", "output", "trained"];

/** How the tasks of a job are followed. */
export interface FollowSettings {
  /** Whether to download only what exists now, including the files of a failed run. */
  readonly isFetchOnly: boolean;
  /** Whether to repeat what an earlier command has shown. */
  readonly isFromStart: boolean;
  /** How long to keep reconnecting to a lost worker. */
  readonly reattachMs: number;
  /** Whether to wait while the room has no worker that could restart a lost run. */
  readonly waitsForWorkers: boolean;
  /** Until this time, in ms since 1970, outages and lost workers are retried. */
  readonly persistsUntilMs?: number | undefined;
  /** Called with the reason for each such retry. */
  readonly onOutage?: ((reason: string) => void) | undefined;
  readonly signal: AbortSignal;
}

/** A task, the destination of its results, and its observer. */
export interface FollowedTask {
  readonly id: JobId;
  /** Its submission entry, if it was submitted from this computer. */
  readonly entry: SubmittedTask | undefined;
  /** A `VideoPlace` gets no job record: its path needs none, and a batch would have too many. */
  readonly target: ResultTarget | VideoPlace;
  /** Whether the events that an earlier command has shown are wanted too, marked as replayed. */
  readonly wantsReplay?: boolean;
  watch(event: SubmissionEvent, facts: { worker: PeerId | undefined; isReplayed: boolean }): void;
  /** Called when its run is lost and will be restarted. */
  lost?(reason: string): void;
}

/** A task's downloaded results, or the error that prevented them. */
export type TaskOutcome =
  | { readonly result: JobResult; readonly error?: never }
  | { readonly result?: never; readonly error: unknown };

export class TaskFollower {
  /** Set once there is nothing more to wait for. */
  outcome: TaskOutcome | undefined;
  /** Whether a run is being followed. */
  isBusy = false;
  readonly #task: FollowedTask;
  readonly #context: JobContext;
  readonly #settings: FollowSettings;
  /** Why the last run or its worker was lost, until another run is reached. */
  #loss: { readonly failure: Failure; readonly worker: PeerId; readonly at: Instant } | undefined;
  /** When a worker last said itself that it has lost the run. */
  #lossReportedAt: Instant = -Infinity;
  /** Sources that have failed, and until when they are skipped. */
  readonly #avoided = new Map<string, { until: Instant; refusal?: Failure; at: Instant }>();
  #followed: { key: string; state: JobState; shown: number; folder: ResultFolder } | undefined;
  #chosen: PeerId | undefined;
  /** Epochs that a resumed run has yet to repeat from its checkpoint's log. */
  #repeated = 0;
  #wasQueued = false;
  #hasStarted = false;
  #hasModel = false;
  #isMoving = false;
  #reportedQueue = "";

  constructor(task: FollowedTask, context: JobContext, settings: FollowSettings) {
    this.#task = task;
    this.#context = context;
    this.#settings = settings;
  }

  /** The best source that has not just failed. */
  get source(): RunSource | undefined {
    return this.#sources()
      .find((source) => (this.#avoided.get(sourceKey(source))?.until ?? 0) <= systemClock.now());
  }

  /** Forwards an event of the task's upload, wait or run. */
  readonly watch = (event: SubmissionEvent): void => {
    if (event.type === "worker_chosen") this.#chosen = event.worker.peer_id;
    if (event.type === "started") this.#isMoving = false;
    this.#task.watch(event, { worker: this.#chosen, isReplayed: false });
  };

  /** Notes that the task has to wait, so that its start is announced. */
  wait(): void {
    this.#wasQueued = true;
  }

  /** Reports the task's place in the queue, if that has changed. */
  reportQueue(): void {
    // The room may still list the request of a task that has just failed.
    if (this.isBusy || this.outcome !== undefined) return;
    const event = queueEventOf(this.#kept, this.#context.keeper);
    if (event === undefined || JSON.stringify(event) === this.#reportedQueue) return;
    this.#reportedQueue = JSON.stringify(event);
    this.watch(event);
  }

  /** Follows a new run on the link that starts it, so that a job on a free worker needs only one. */
  readonly attend: NonNullable<RunRequest["attend"]> = (worker, job) => {
    const run = { number: 1, worker, at_ms: systemClock.wallMs(), copies: [] };
    return this.#settle({ run, worker }, () => this.#drive({ run, worker }, job));
  };

  /**
   * Follows a run at one source, until it ends or the source fails.
   *
   * @throws The signal's reason, if it is aborted.
   */
  async attempt(source: RunSource): Promise<void> {
    const { keeper } = this.#context;
    const { run, worker } = source;
    await this.#settle(source, async () => {
      const isNext = this.#followed !== undefined && this.#followed.key !== runKey(run);
      if (isNext && this.#hasStarted) await this.announceMove(run);
      const view = keeper.list.workers.find(({ peer_id }) => peer_id === worker);
      const shouldAnnounce = isNext || this.#wasQueued || this.#task.target instanceof VideoPlace;
      if (view !== undefined && this.#chosen !== worker && shouldAnnounce) {
        this.watch({ type: "worker_chosen", worker: view, available: 1 });
        if (run.number === 1) this.watch({ type: "leased", jobId: this.#runId(run) });
      }
      // Even a download replays the log, for its losses, unless it was already read to the end.
      const isReplayComplete = !isNext && this.#followed?.state.standing === "done";
      const isPartial = this.#settings.isFetchOnly && taskState(this.#kept) !== "succeeded";
      return await this.#driveAt(source, isReplayComplete || isPartial ? "fetch" : "follow");
    });
  }

  /** Call while the task has no source. Sets the outcome if waiting for one is pointless. */
  checkWaiting(): void {
    const failure = this.#settings.isFetchOnly ? this.#fetchFailure() : this.#finalFailure();
    if (failure !== undefined && !this.#waitsOut(failure)) this.outcome = { error: failure };
  }

  /** Reports once that the task is moving off its worker, and which keeper restarts it. */
  async announceMove(next?: Run): Promise<void> {
    const { keeper } = this.#context;
    const { presence } = keeper.scheduler;
    const task = this.#kept;
    const from = this.#loss?.worker ?? task.record.runs.findLast((run) => run !== next)?.worker;
    const isDue = next !== undefined || taskState(task) === "queued" ||
      (from !== undefined && presence.isWatching && !presence.isAlive(from));
    if (this.#isMoving || from === undefined || !isDue || !mayRestart(task)) return;
    this.#isMoving = true;
    const { signal } = this.#settings;
    const [old] = next ? [] : await askOldKeepers(task.info.id, "restart", keeper, signal);
    const holder = keepersOf(task).find((worker) => presence.isAlive(worker));
    this.watch({ type: "moving", from, keeper: holder ?? old });
  }

  /** Converts the result of `work` into the outcome, or into a reason to try another source. */
  async #settle(
    source: RunSource,
    work: () => Promise<JobResult | Rejection>,
  ): Promise<Rejection | undefined> {
    const { keeper } = this.#context;
    const isPlaced = () => keeper.scheduler.get(this.#task.id) !== undefined;
    this.isBusy = true;
    try {
      const end = await work();
      if (!isRejection(end)) this.outcome = { result: end };
      else if (isPlaced()) this.#avoid(source, end.failure);
      else return end;
    } catch (error) {
      if (this.#settings.signal.aborted || !isPlaced()) throw error;
      const isRetried = error instanceof Failure &&
        (error.kind === "worker_lost" || this.#followed?.state.standing === "lost" ||
          SOURCE_FAULTS.includes(error.kind) || this.#waitsOut(error));
      if (isRetried) this.#avoid(source, error);
      else this.outcome = { error: await this.#saveModel(source, error) };
    } finally {
      this.isBusy = false;
      keeper.wake();
    }
    return undefined;
  }

  #driveAt(source: RunSource, type: "follow" | "fetch"): Promise<JobResult | Rejection> {
    return this.#context.keeper.sessions.withSession(
      this.#settings.signal,
      (reach) =>
        this.#drive(source, {
          ...reach,
          options: { ...reach.options, watch: this.watch },
          jobId: this.#runId(source.run),
          aim: { type },
        }),
      source.worker,
    );
  }

  async #drive(source: RunSource, job: Omit<DrivenJob, "state">): Promise<JobResult | Rejection> {
    const { keeper, store, options: { log } } = this.#context;
    const { id, target } = this.#task;
    const { run, worker } = source;
    const { record, known, state, folder } = await this.#resume(source, job);
    const left = new AbortController();
    let isReceived = false;
    let lostAt: Instant | undefined;
    let mirroring: Promise<void> | undefined;
    let looking: Promise<void> | undefined;
    const leaveIfReplaced = () => {
      const task = keeper.scheduler.get(id);
      const sources = task === undefined ? [] : sourcesOf(task, keeper);
      const isReplaced = sources.length > 0 &&
        !sources.some((one) =>
          runKey(one.run) === runKey(run) && (lostAt === undefined || one.worker === worker)
        );
      const isOver = task !== undefined && lostAt !== undefined && taskState(task) === "cancelled";
      if (isReplaced || isOver) {
        left.abort(new Failure("worker_lost", `${workerName(worker)} no longer has the job`));
      }
    };
    const watchRoom = async () => {
      for (; lostAt !== undefined; leaveIfReplaced()) await keeper.next(left.signal);
    };
    const watch = (event: SubmissionEvent) => {
      if (event.type === "linked") lostAt = undefined;
      if (event.type === "worker_lost") {
        lostAt ??= systemClock.now();
        looking ??= watchRoom().catch((error: unknown) => left.abort(error))
          .finally(() => looking = undefined);
      }
      if (event.type === "started" || event.type === "epoch") {
        this.#loss = undefined;
        mirroring ??= backUpCheckpoints(id, run, this.#context, left.signal);
      }
      this.#onEvent(event, run.worker);
    };
    using _listening = keeper.onChange(({ info }) => info.id === id && leaveIfReplaced());
    const signal = AbortSignal.any([job.options.signal, left.signal]);
    try {
      return await followToEnd(worker, {
        ...job,
        options: { ...job.options, signal, watch },
        state,
        reattachMs: this.#settings.reattachMs,
        folder,
        record,
        records: target instanceof VideoPlace ? undefined : store.runs,
        ranOn: run.worker,
        log,
        isLinkReusable: () => isReceived && target instanceof VideoPlace,
        received: ({ results }) => {
          isReceived = true;
          const end = { state: "succeeded", digest: resultsDigest(results) } as const;
          const isStopped = state.outcome.isStoppedEarly && { stopped_early: true } as const;
          if (state.standing === "done") this.#ended(run, { ...end, ...isStopped }, true);
          else if (run.end?.state !== "lost") {
            keeper.record(id, runChange(run, { is_fetched: true }));
          }
          // A fetch without the log receives no events, so nothing else saves the record.
          if (state.heard.sequence === 0 && known?.job_id === job.jobId) {
            store.runs.save({ ...known, home: results, ...fetchedTo(target) });
          }
          return Promise.resolve();
        },
      });
    } catch (error) {
      if (this.#settings.signal.aborted || keeper.scheduler.get(id) === undefined) throw error;
      const { standing } = state;
      const reason = errorMessage(error).slice(0, 1_000);
      const suspect = error instanceof LostRun ? error.suspect : undefined;
      if (standing === "lost") this.#lossReportedAt = systemClock.now();
      if (standing === "cancelled") this.#ended(run, { state: standing });
      // The record keeps the earliest report of a run's end, which may be this one.
      if (standing === "failed" || standing === "lost") {
        this.#ended(run, { state: standing, reason, ...(suspect && { suspect }) });
      }
      if (error instanceof Failure && lostAt !== undefined && this.#loss?.worker !== worker) {
        this.#lose(error, worker, lostAt);
      }
      throw error;
    } finally {
      left.abort(new Error("The run is no longer followed"));
      await Promise.all([mirroring, looking]);
    }
  }

  /** Returns the run's record, its progress so far, and its results folder. */
  async #resume({ run, worker }: RunSource, { jobId, aim }: Pick<DrivenJob, "jobId" | "aim">) {
    const { id, entry, target, wantsReplay } = this.#task;
    const { isFromStart, isFetchOnly, signal } = this.#settings;
    const isNew = aim.type === "run";
    const known = isNew || target instanceof VideoPlace
      ? undefined
      : await this.#context.store.runs.find(id);
    const isSameRun = known?.job_id === jobId;
    if (isNew || this.#followed?.key !== runKey(run)) {
      const isResumed = isSameRun && !isFromStart && !isFetchOnly && this.#followed === undefined;
      const heard = isResumed ? JobState.after(known) : new JobState();
      this.#followed = {
        key: runKey(run),
        state: wantsReplay ? new JobState() : heard,
        shown: heard.heard.sequence,
        folder: target instanceof VideoPlace
          ? new VideoFolder(target, jobId)
          : await prepareFolder(target, jobId, known),
      };
    }
    const { folder } = this.#followed;
    // Downloading into another folder does not change the job's default destination.
    const place = isFetchOnly && isSameRun
      ? { folder: known.output_folder, layout: known.layout }
      : { folder: folder.path, layout: target instanceof VideoPlace ? undefined : target.layout };
    const facts = { id, runId: jobId, worker, startedAtMs: run.at_ms, ...place, entry, known };
    const record = {
      ...await runRecord(facts, this.#context, signal),
      ...(isFetchOnly && fetchedTo(target)),
    };
    return { ...this.#followed, record, known };
  }

  #onEvent(event: SubmissionEvent, worker: PeerId): void {
    const { isFromStart, isFetchOnly } = this.#settings;
    if (!RUN_EVENTS.includes(event.type)) return this.watch(event);
    if (isFetchOnly) return;
    const { state, shown = 0 } = this.#followed ?? {};
    let isReplayed = (state?.heard.sequence ?? Infinity) <= shown;
    if (event.type === "started") {
      [this.#hasStarted, this.#isMoving] = [true, false];
      this.#repeated = isFromStart ? 0 : event.resumed?.epochs ?? 0;
    } else if (event.type === "output") this.#hasModel ||= showsTrainedModel(event.text);
    else if (event.type === "epoch" && this.#repeated > 0) {
      isReplayed = true;
      if (isOver(event.epoch)) this.#repeated--;
    }
    if (!isReplayed || this.#task.wantsReplay) this.#task.watch(event, { worker, isReplayed });
  }

  /** If evaluation, prediction or a second training fails, the task's files are downloaded first. */
  async #saveModel(source: RunSource, failure: unknown): Promise<unknown> {
    if (!(failure instanceof TrainerFailure) || !this.#hasModel) return failure;
    const settings = { ...this.#settings, isFetchOnly: true, persistsUntilMs: undefined };
    const fetcher = new TaskFollower({ ...this.#task, watch() {} }, this.#context, settings);
    await fetcher.attempt(source);
    if (fetcher.outcome === undefined) fetcher.checkWaiting();
    const { result, error } = fetcher.outcome ?? {};
    if (result === undefined) {
      this.#context.options.log.write(
        "warning",
        `Cannot download the model: ${errorMessage(error)}`,
      );
    }
    const place = result === undefined ? "still on the worker" : `saved in ${result.folder}`;
    return new TrainerFailure(
      `A step after training failed. The trained model is ${place}. ${failure.message}`,
      failure.exitCode,
    );
  }

  #avoid(source: RunSource, failure: Failure): void {
    const now = systemClock.now();
    const isRefusal = failure.kind !== "worker_lost" && !OUTAGES.includes(failure.kind) &&
      this.#followed?.state.standing !== "lost";
    const isFinal = isRefusal || this.#settings.isFetchOnly;
    this.#avoided.set(sourceKey(source), {
      at: now,
      until: isFinal ? Infinity : now + NOTICE_MS + SECOND_MS,
      ...(isFinal && { refusal: failure }),
    });
    if (isRefusal) return;
    if (failure.kind === "worker_lost") this.#context.keeper.suspect(source.worker);
    if (this.#loss?.worker !== source.worker) this.#lose(failure, source.worker, now);
  }

  #lose(failure: Failure, worker: PeerId, at: Instant): void {
    this.#loss = { failure, worker, at };
    if (mayRestart(this.#kept)) this.#task.lost?.(withoutAdvice(failure));
  }

  #sources(): RunSource[] {
    const sources = sourcesOf(this.#kept, this.#context.keeper);
    const run = newestRun(this.#kept.record);
    // Try the worker of a lost run anyway: it may have the files, or the error names it.
    const isWorthAsking = this.#settings.isFetchOnly && sources.length === 0 && run !== undefined;
    return isWorthAsking ? [{ run, worker: run.worker }] : sources;
  }

  /** Returns the first refusal, if every source has refused. Only the record knows of a download. */
  #refusal() {
    const avoided = this.#sources().map((source) => this.#avoided.get(sourceKey(source)));
    const [first] = avoided.every((one) => one?.refusal !== undefined) ? avoided : [];
    const { info, record } = this.#kept;
    const isDeleted = fetchedRun(record) !== undefined &&
      avoided.every((one) => one?.refusal instanceof UnknownRun);
    return first && isDeleted ? { ...first, refusal: deletedAfterDownload(info.id) } : first;
  }

  #fetchFailure(): Failure {
    const task = this.#kept;
    const { id } = task.info;
    const refusal = this.#refusal()?.refusal;
    if (refusal !== undefined) return refusal;
    if (taskState(task) === "failed") {
      return new Failure("job_failed", `${id} never ran: ${failureReason(task)}`);
    }
    if (taskState(task) !== "cancelled") return stillQueued(id);
    return new Failure("job_cancelled", `${id} was cancelled before it ran`);
  }

  /** Returns a failure if waiting for a source is pointless. */
  #finalFailure(): Failure | undefined {
    const { keeper } = this.#context;
    const { reattachMs, waitsForWorkers } = this.#settings;
    const task = this.#kept;
    const state = taskState(task);
    const run = newestRun(task.record);
    if (state === "cancelled") {
      const what = run === undefined ? "queued job" : "job";
      return new Failure("job_cancelled", `The ${what} was cancelled with \`sleap-rtc cancel\``);
    }
    if (state === "failed") {
      const isLost = task.record.failure === undefined && run?.end?.state === "lost";
      return (isLost ? this.#loss?.failure : undefined) ??
        new Failure("job_failed", `The job failed: ${failureReason(task)}`);
    }
    if (run === undefined || !keeper.scheduler.presence.isWatching) return undefined;
    const refused = this.#refusal();
    if (refused !== undefined) {
      // A keeper needs some time to detect that the worker has lost the run.
      const mayMove = run.end === undefined && run.number < task.info.runs_max;
      if (mayMove && systemClock.now() - refused.at < NOTICE_MS) return undefined;
      return (run.end === undefined ? this.#loss?.failure : undefined) ?? refused.refusal;
    }
    const { failure, worker, at } = this.#loss ??= {
      failure: run.end?.suspect === undefined
        ? new Failure("worker_lost", `${workerName(run.worker)} is not responding`)
        : new Failure("job_failed", `${workerName(run.worker)} has a fault: ${run.end.reason}`),
      worker: run.worker,
      at: systemClock.now(),
    };
    const lostForMs = systemClock.now() - at;
    const isRunLost = run.end?.state === "lost";
    if (!isRunLost && sourcesOf(task, keeper).length > 0) {
      return lostForMs > Math.max(NOTICE_MS, reattachMs) ? failure : undefined;
    }
    if (!isRunLost && lostForMs < reattachMs) return undefined;
    if (!mayRestart(task) || isClosedTask(task)) return failure;
    const others = keeper.list.workers.filter(({ peer_id }) => isRunLost || peer_id !== worker);
    const needs = { ...task.info.needs, worker: null };
    if (waitsForWorkers || eligibleWorkers({ workers: others }, needs).length > 0) return undefined;
    // A worker that has just restarted reports its lost run before the list shows it again.
    const isListed = keeper.list.workers.some(({ peer_id, alive }) => peer_id === worker && alive);
    if (!isListed && systemClock.now() - this.#lossReportedAt < NOTICE_MS) return undefined;
    const jobId = parentJobId(task.info.id);
    const next = `When one is available, run \`sleap-rtc follow ${jobId}\` to resume it.`;
    const message = `${withoutAdvice(failure)}. No other worker can run the job. ${next}`;
    return new Failure(failure.kind, message, { cause: failure.cause });
  }

  /**
   * Returns whether to keep retrying after a failure: until the deadline, unless the record makes
   * it final.
   */
  #waitsOut({ kind, message }: Failure): boolean {
    const { persistsUntilMs = 0, reattachMs, onOutage } = this.#settings;
    const task = this.#kept;
    const run = newestRun(task.record);
    // A worker that is only presumed lost may return with the result.
    const mayReturn = run?.end !== undefined && !hasRunEnded(run) &&
      task.record.failure === undefined && systemClock.wallMs() < run.end.at_ms + reattachMs;
    const mayPass = OUTAGES.includes(kind) || !isClosedTask(task) &&
        (taskState(task) === "failed" ? mayReturn : kind === "worker_lost" || kind === "no_worker");
    if (!mayPass || systemClock.wallMs() >= persistsUntilMs) return false;
    onOutage?.(message);
    return true;
  }

  #ended(run: Run, end: Omit<RunOutcome, "at_ms">, isFetched = false): void {
    const known = this.#kept.record.runs.find((one) => runKey(one) === runKey(run));
    // Prefer the end that workers recorded, which has the digest and the exact time.
    const facts = {
      ...(known?.end === undefined && { end: { ...end, at_ms: systemClock.wallMs() } }),
      ...(isFetched && { is_fetched: true } as const),
    };
    this.#context.keeper.record(this.#task.id, runChange(known ?? run, facts));
  }

  #runId(run: Run): JobId {
    return this.#context.keeper.store.runId(this.#task.id, run);
  }

  get #kept(): KeptTask {
    const task = this.#context.keeper.scheduler.get(this.#task.id);
    if (task === undefined) throw new Error(`${this.#task.id} is not known`);
    return task;
  }
}

/** Returns a task's queue status as an event, if a worker has queued it. */
export function queueEventOf(task: Task, keeper: LocalKeeper): SubmissionEvent | undefined {
  const { info: { id }, record } = task;
  // The local keeper reports its own request.
  if (keeper.scheduler.operationsOf(id).some(({ type }) => type === "start")) return undefined;
  const number = (newestRun(record)?.number ?? 0) + 1;
  if (number > task.info.runs_max) return undefined;
  const jobId = keeper.store.runId(id, { number });
  const request = waitingJob(keeper.list, jobId);
  if (request === undefined && (currentTrouble(task) === undefined || number > 1)) return undefined;
  const status = queueStatusOf(keeper.list, jobId, request?.needs ?? task.info.needs);
  const trouble = keeper.outage?.message ?? (request ? undefined : currentTrouble(task));
  return { type: "waiting", jobId, queueStatus: { ...status, ...(trouble && { trouble }) } };
}

async function prepareFolder(
  { outputFolder, layout }: ResultTarget,
  jobId: JobId,
  known: JobRecord | undefined,
): Promise<ResultFolder> {
  try {
    return await ResultFolder.prepare(outputFolder, jobId, layout);
  } catch (cause) {
    if (!(cause instanceof Failure) || known?.standing !== "done") throw cause;
    const message =
      `${jobId} has finished, and its results may already be downloaded: ${cause.message}`;
    throw new Failure(cause.kind, message, { cause });
  }
}

function fetchedTo(target: FollowedTask["target"]): Pick<JobRecord, "fetched_to"> {
  if (target instanceof VideoPlace) return {};
  return { fetched_to: { folder: resolve(target.outputFolder), layout: target.layout } };
}

function deletedAfterDownload(id: JobId): Failure {
  return new Failure(
    "job_refused",
    `The results of ${id} were downloaded earlier, and the workers have since deleted them. ` +
      "Copy them from the computer that downloaded them, or submit the job again.",
  );
}

function withoutAdvice({ message }: Failure): string {
  return message.replace(/\. Submit the job again\.$/, "");
}

function sourceKey({ run, worker }: RunSource): string {
  return `${runKey(run)} ${worker}`;
}
