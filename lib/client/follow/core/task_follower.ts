/**
 * Decides where one task is followed and downloaded, and when the command stops waiting for it. It is
 * pure: `step(input, now)` returns effects, which `../task_driver.ts` performs.
 *
 * Invariants:
 * 1. There is at most one attempt at a time. Each ends with `finished` or `failed`.
 * 2. The task's record says which run counts, and whether it is lost. The follower records only the
 *    end that a worker has reported, and otherwise just remembers what has failed here.
 * 3. A source that has refused is not asked again. One that was unreachable is asked again once the
 *    room has had time to declare it dead, or as soon as it or this computer is back. Unless retries
 *    are turned off, a worker is given up only just after a failed attempt that counts against it
 *    (invariant 3 in docs/dev/liveness.md).
 * 4. Once faults end, it reaches an outcome, which agrees with the record. If they never end, it stops
 *    at the deadline of the task's next step.
 * 5. It never waits for the events of a run whose last event it has received.
 */

import { errorMessage } from "../../../base/error_message.ts";
import {
  Failure,
  type FailureKind,
  isOutage,
  LostRun,
  RESUME_ADVICE,
  stillQueued,
  TrainerFailure,
  UnknownRun,
} from "../../../base/failure.ts";
import type { JobId, PeerId, Sha256 } from "../../../base/id.ts";
import {
  addMs,
  FAR_FUTURE,
  FAR_PAST,
  type Instant,
  latest,
  msBetween,
} from "../../../base/time.ts";
import { LISTING_MS } from "../../../keeper/core/laptop_policy.ts";
import type { LaptopView } from "../../../keeper/core/laptop_view.ts";
import { areResultsMissing, isAbandoned } from "../../../keeper/core/next_step.ts";
import { nextStepText, offlineText } from "../../../keeper/core/next_step_text.ts";
import { removersOf, workersWith } from "../../../keeper/core/run_copies.ts";
import {
  type KnownTasks,
  type RunSource,
  sourcesOf,
  workersToAsk,
} from "../../../keeper/core/run_sources.ts";
import type { KeptTask } from "../../../keeper/core/task_decision.ts";
import {
  failureReason,
  fetchedRun,
  hasRunEnded,
  isClosedTask,
  isFinished,
  isLostTask,
  isOutdated,
  keepersOf,
  mayRunAgain,
  newestRun,
  openRuns,
  runChange,
  runKey,
  type Task,
  taskState,
  validResults,
} from "../../../keeper/core/task_record.ts";
import { areResultsGone } from "../../../keeper/core/task_results.ts";
import { LIVENESS_TIMING } from "../../../net/core/liveness_timing.ts";
import {
  parentJobId,
  RECORDED_REASON_MAX,
  type Run,
  type RunOutcome,
  type TaskRecord,
} from "../../../protocol/job/task.ts";
import { workerName } from "../../../protocol/name/peer_name.ts";
import type { JobState } from "../../../remote/core/job_state.ts";
import { lossVerdict, waitVerdict } from "./loss_rules.ts";
import { taskFailure } from "./task_failure.ts";

/** Failures that are specific to one source, so that another is worth trying. */
const SOURCE_FAULTS: readonly FailureKind[] = ["corrupt", "job_refused"];

/** How long a command waits for a task. */
export interface FollowRules {
  /** Whether to download only what exists now, including the files of a failed run. */
  readonly isFetchOnly: boolean;
  /** How long to keep reconnecting to a lost worker. */
  readonly reattachMs: number;
  /** Whether to wait while the room has no worker that could restart a lost run. */
  readonly waitsForWorkers: boolean;
  /** Until this time, in ms since 1970, outages and lost workers are retried. */
  readonly persistsUntilMs?: number | undefined;
}

/** What a follower reads, and never changes. */
export interface FollowedRoom extends KnownTasks {
  readonly view: Pick<LaptopView, "reachOf" | "returnedAt">;
  /** Returns whether a task gets another run if its worker is lost. */
  mayRestart(task: Task): boolean;
  /** Returns whether a live worker other than `except` is suitable for a task. */
  canRun(task: Task, except: PeerId | undefined): boolean;
  /** Returns whether workers may withhold a task's results, because it has another computer and invite. */
  mayBeWithheld?(task: Task): boolean;
}

/** The monotonic clock, and the milliseconds since 1970 in which records are dated. */
export interface Moment {
  readonly at: Instant;
  readonly wallMs: number;
}

/** The last run that was followed, and the status that its worker has reported. */
export interface FollowedRun {
  readonly key: string;
  readonly status: JobState["standing"];
}

/** A task's downloaded results, or the error that prevented them. */
export type FollowOutcome<Result> =
  | { readonly result: Result; readonly error?: never }
  | { readonly result?: never; readonly error: unknown };

/** Where the follower is. `downloading` saves the model or the frames that a failed run has left. */
export type FollowerState<Result> =
  | { readonly name: "waiting" }
  | { readonly name: "attached"; readonly source: RunSource }
  | { readonly name: "reconnecting"; readonly source: RunSource; readonly since: Instant }
  | { readonly name: "downloading"; readonly source: RunSource; readonly failure: TrainerFailure }
  | { readonly name: "ended"; readonly outcome: FollowOutcome<Result> };

/** What happens to a follower. */
export type FollowerInput<Result> =
  /** The job has room for another attempt. */
  | { readonly type: "due" }
  /** The record or the view of the room may have changed during an attempt. */
  | { readonly type: "tick" }
  | { readonly type: "link_up" | "link_down" | "run_started" | "run_advanced" }
  /** The files are in place. `success` is absent if the run's end was not replayed. */
  | {
    readonly type: "saved";
    readonly success: { readonly digest: Sha256; readonly isStoppedEarly: boolean } | undefined;
  }
  | {
    readonly type: "finished";
    readonly result: Result;
    /** Whether a model is among the downloaded files. */
    readonly hasModel: boolean;
    /** The path of the poses among them, if they are those of a job that has not finished. */
    readonly unfinished?: string | undefined;
  }
  | {
    readonly type: "failed";
    readonly error: unknown;
    /** Whether the worker did not take the request. */
    readonly isRefused: boolean;
    readonly last: FollowedRun | undefined;
    /** Whether the run's output says that it has trained a model. */
    readonly hasModel: boolean;
  };

/** What a follower wants done. */
export type FollowerEffect =
  /** Replays and follows a run, or only fetches its files. `salvage` does so without any output. */
  | {
    readonly type: "attach";
    readonly source: RunSource;
    readonly aim: "follow" | "fetch" | "salvage";
  }
  /** Aborts the attempt, which then fails with `reason`. */
  | { readonly type: "leave"; readonly reason: Failure }
  | { readonly type: "record"; readonly change: Partial<TaskRecord> }
  /** Tells the view that an attempt to reach a worker has failed. */
  | { readonly type: "missed"; readonly worker: PeerId; readonly startedAt: Instant }
  /** Reports that the task moves off a worker. `keeper` restarts it, unless it has restarted. */
  | {
    readonly type: "moving";
    readonly from: PeerId;
    readonly keeper: PeerId | undefined;
  }
  /** Reports a run that will be restarted, an outage that is waited out, or a failed salvage. */
  | { readonly type: "lost" | "outage" | "warning"; readonly reason: string };

/** A source that has failed. */
interface Avoidance {
  readonly at: Instant;
  readonly until: Instant;
  readonly refusal?: Failure;
  /** Set if the worker was not reached at all. */
  readonly isMiss?: boolean;
}

/** A run or worker that was lost. */
interface Loss {
  readonly failure: Failure;
  readonly worker: PeerId;
  readonly at: Instant;
  /** Set until the user is told, which waits until a restart is due. */
  isNews?: boolean;
}

export class TaskFollower<Result extends { readonly folder: string }> {
  readonly #id: JobId;
  readonly #room: FollowedRoom;
  readonly #rules: FollowRules;
  readonly #effects: FollowerEffect[] = [];
  #state: FollowerState<Result> = { name: "waiting" };
  /** Sources that have failed, and until when they are skipped (invariant 3). */
  readonly #avoided = new Map<string, Avoidance>();
  /** Why the last run or its worker was lost, until another run is reached. */
  #loss: Loss | undefined;
  /** Since when the current attempt has had no link. */
  #unlinkedAt: Instant | undefined;
  /** Whether the follower itself is aborting the current attempt. */
  #isLeaving = false;
  /** When a worker last said itself that it has lost the run. */
  #lossReportedAt: Instant = FAR_PAST;
  #last: FollowedRun | undefined;
  /** What the user was last told about the run. */
  #reported: "nothing" | "started" | "moving" = "nothing";

  constructor(id: JobId, room: FollowedRoom, rules: FollowRules) {
    this.#id = id;
    this.#room = room;
    this.#rules = rules;
  }

  get state(): FollowerState<Result> {
    return this.#state;
  }

  /** Handles one input, and returns the effects to perform, in order. */
  step(input: FollowerInput<Result>, now: Moment): FollowerEffect[] {
    this.#handle(input, now);
    return this.#effects.splice(0);
  }

  #handle(input: FollowerInput<Result>, now: Moment): void {
    const state = this.#state;
    if (state.name === "ended") return;
    if (state.name === "waiting") {
      if (input.type === "due") this.#chooseSource(now);
      return;
    }
    const { source } = state;
    switch (input.type) {
      case "due":
        return;
      case "tick":
        return this.#leaveIfReplaced(source, state.name === "reconnecting");
      case "link_up":
        this.#unlinkedAt = undefined;
        if (state.name === "reconnecting") this.#state = { name: "attached", source };
        return;
      case "link_down":
        this.#unlinkedAt ??= now.at;
        if (state.name === "attached") {
          this.#state = { name: "reconnecting", source, since: now.at };
        }
        return;
      case "run_started":
        if (!this.#rules.isFetchOnly) this.#reported = "started";
        this.#loss = undefined;
        return;
      case "run_advanced":
        this.#loss = undefined;
        return;
      case "saved":
        return this.#recordDownload(source.run, input.success, now);
      case "finished":
        if (state.name !== "downloading") return this.#end({ result: input.result });
        if (state.failure.hasFrames) {
          const { unfinished = input.result.folder } = input;
          return this.#end({ error: withFrames(state.failure, `in ${unfinished}`) });
        }
        // sleap-nn also reports a finished training if it was stopped before its first checkpoint.
        if (!input.hasModel) return this.#end({ error: state.failure });
        return this.#end({
          error: afterTraining(state.failure, `saved in ${input.result.folder}`),
        });
      case "failed": {
        if (state.name !== "downloading") return this.#onFailure(state, input, now);
        const { hasFrames } = state.failure;
        const what = hasFrames ? "frames so far" : "model";
        const reason = `Cannot download the ${what}: ${errorMessage(input.error)}`;
        this.#effects.push({ type: "warning", reason });
        const explain = hasFrames ? withFrames : afterTraining;
        return this.#end({ error: explain(state.failure, "still on the worker") });
      }
      default:
        input satisfies never;
    }
  }

  /** Attaches to the best source that has not just failed, or ends if waiting is pointless. */
  #chooseSource(now: Moment): void {
    const source = this.#sources().filter(({ run }) => !this.#hasReceivedLoss(run))
      .find((one) => this.#isDue(one, now));
    if (source !== undefined) return this.#attach(source, now);
    const failure = this.#rules.isFetchOnly ? this.#fetchFailure(now) : this.#finalFailure(now);
    if (failure === undefined || this.#waitsOut(failure, now)) return this.#reportMove(now);
    const untried = failure.kind === "worker_lost" ? this.#lastChance(now) : undefined;
    if (untried === undefined) this.#end({ error: failure });
    else if (untried !== "wait") this.#attach(untried, now);
  }

  /** A source rests after a failure, unless that has turned out to say nothing about its worker. */
  #isDue(source: RunSource, now: Moment): boolean {
    const avoided = this.#avoided.get(sourceKey(source));
    if (avoided === undefined || avoided.until <= now.at) return true;
    return avoided.isMiss === true && this.#rules.reattachMs > 0 &&
      this.#room.view.reachOf(source.worker, now.at) === "untried";
  }

  /**
   * Returns the source to try before the command gives up (invariant 3), or `wait` if the last attempt
   * may have failed for a fault of this computer. It includes workers that the room no longer lists.
   */
  #lastChance(now: Moment): RunSource | "wait" | undefined {
    const { isFetchOnly, reattachMs } = this.#rules;
    if (isFetchOnly || reattachMs === 0) return undefined;
    const task = this.#task;
    const hasResults = taskState(task) === "succeeded";
    const runs = hasResults ? validResults(task) : openRuns(task).slice(0, 1);
    const unlisted = runs.flatMap((run) => workersWith(run).map((worker) => ({ run, worker })));
    const listed = this.#sources().filter(({ run }) => run.end?.state !== "lost");
    // The list comes from one side of a partition, and the newest run may be on the other.
    const sources = (hasResults && listed.length > 0 ? listed : [...listed, ...unlisted])
      .filter((source) => this.#avoided.get(sourceKey(source))?.refusal === undefined);
    const reaches = sources.map(({ worker }) => this.#room.view.reachOf(worker, now.at));
    if (reaches.includes("untried")) return sources[reaches.indexOf("untried")];
    if (reaches.includes("unconfirmed")) return "wait";
    return reaches.includes("unreachable") ? undefined : sources[0];
  }

  #attach(source: RunSource, now: Moment): void {
    const isNext = this.#last !== undefined && this.#last.key !== runKey(source.run);
    if (isNext && this.#reported === "started") this.#reportMove(now, source.run);
    // Even a download replays the log, for its losses, unless it was already read to the end.
    const isReplayed = !isNext && this.#last?.status === "done";
    const isPartial = this.#rules.isFetchOnly && taskState(this.#task) !== "succeeded";
    this.#state = { name: "attached", source };
    this.#unlinkedAt = now.at;
    this.#isLeaving = false;
    this.#effects.push({
      type: "attach",
      source,
      aim: isReplayed || isPartial ? "fetch" : "follow",
    });
  }

  /** A lost run has no further events and no files, so the record decides what follows (invariant 5). */
  #hasReceivedLoss(run: Run): boolean {
    return run.end?.state === "lost" && this.#last?.status === "lost" &&
      this.#last.key === runKey(run);
  }

  /** Reports once that the task is moving off its worker. */
  #reportMove(now: Moment, next?: Run): void {
    const { presence } = this.#room.scheduler;
    const task = this.#task;
    const from = this.#loss?.worker ?? task.record.runs.findLast((run) => run !== next)?.worker;
    if (from === undefined || !this.#room.mayRestart(task)) return;
    if (next === undefined && !this.#isRestartDue(now)) return;
    this.#reportLoss();
    if (this.#reported === "moving") return;
    this.#reported = "moving";
    const keeper = keepersOf(task).find((worker) => presence.isAlive(worker));
    this.#effects.push({ type: "moving", from, keeper });
  }

  /** A keeper waits for a missing worker, which may well return, and starts nothing meanwhile. */
  #isRestartDue({ at }: Moment): boolean {
    const { presence } = this.#room.scheduler;
    const task = this.#task;
    const results = taskState(task) === "succeeded" ? validResults(task) : [];
    return mayRunAgain(task) && [...openRuns(task), ...results]
      .flatMap((run) => workersWith(run))
      .every((worker) => presence.goneAt(worker, task.info.grace_ms) <= at);
  }

  #reportLoss(): void {
    const loss = this.#loss;
    if (loss?.isNews !== true || !this.#room.mayRestart(this.#task)) return;
    loss.isNews = false;
    this.#effects.push({ type: "lost", reason: problemOf(loss.failure) });
  }

  /** Leaves a run that no longer counts, and an unreachable worker once another has the run. */
  #leaveIfReplaced({ run, worker }: RunSource, isUnreachable: boolean): void {
    const task = this.#room.scheduler.get(this.#id);
    if (task === undefined) return;
    const sources = sourcesOf(task, this.#room);
    const known = task.record.runs.find((one) => runKey(one) === runKey(run)) ?? run;
    const isListed = sources.some((one) =>
      runKey(one.run) === runKey(run) && (!isUnreachable || one.worker === worker)
    );
    const isOutdatedRun = !this.#rules.isFetchOnly && this.#isOutdated(known);
    const isNewest = !isUnreachable && known.end === undefined && known === openRuns(task)[0] &&
      !isFinished(taskState(task));
    const isCurrent = (isListed || isNewest || sources.length === 0) && !isOutdatedRun;
    if (isCurrent && !(isUnreachable && taskState(task) === "cancelled")) return;
    const problem = isOutdatedRun
      ? `The run on ${workerName(worker)} has read results that were since replaced`
      : `${workerName(worker)} no longer has the job`;
    this.#isLeaving = true;
    this.#effects.push({ type: "leave", reason: new Failure("worker_lost", problem) });
  }

  #recordDownload(
    run: Run,
    success: Extract<FollowerInput<Result>, { type: "saved" }>["success"],
    now: Moment,
  ): void {
    if (success !== undefined) {
      const stopped = success.isStoppedEarly && { stopped_early: true } as const;
      const end = { state: "succeeded", digest: success.digest, ...stopped } as const;
      this.#recordEnd(run, end, now, { is_fetched: true });
    } else if (run.end?.state !== "lost") {
      this.#effects.push({ type: "record", change: runChange(run, { is_fetched: true }) });
    }
  }

  /** Prefers the end that workers have recorded, which has the digest and the exact time. */
  #recordEnd(run: Run, end: Omit<RunOutcome, "at_ms">, now: Moment, facts?: Partial<Run>): void {
    const known = this.#task.record.runs.find((one) => runKey(one) === runKey(run));
    const ended = !(known && hasRunEnded(known)) && { end: { ...end, at_ms: now.wallMs } };
    this.#effects.push({ type: "record", change: runChange(known ?? run, { ...ended, ...facts }) });
  }

  /** Turns a failed attempt into a reason to try another source, or into the outcome. */
  #onFailure(
    state: Extract<FollowerState<Result>, { name: "attached" | "reconnecting" }>,
    { error, isRefused, last, hasModel }: Extract<FollowerInput<Result>, { type: "failed" }>,
    now: Moment,
  ): void {
    const { source } = state;
    const status = last?.key === runKey(source.run) ? last.status : undefined;
    this.#last = last;
    this.#state = { name: "waiting" };
    if (status === "lost") this.#lossReportedAt = now.at;
    if (status === "cancelled") this.#recordEnd(source.run, { state: status }, now);
    if (status === "failed" || status === "lost") {
      const reason = errorMessage(error).slice(0, RECORDED_REASON_MAX);
      const suspect = error instanceof LostRun && error.suspect;
      this.#recordEnd(source.run, { state: status, reason, ...(suspect && { suspect }) }, now);
    }
    if (!(error instanceof Failure)) return this.#end({ error });
    if (state.name === "reconnecting") {
      // The worker has answered during this attempt, so an earlier loss no longer counts.
      this.#loss = undefined;
      this.#lose(error, source.worker, state.since);
    }
    const isRetried = isRefused || error.kind === "worker_lost" || last?.status === "lost" ||
      SOURCE_FAULTS.includes(error.kind) || this.#waitsOut(error, now) ||
      (error.kind === "server_unreachable" && this.#rules.reattachMs > 0);
    if (isRetried) {
      this.#avoid(source, error, now.at);
      return status === "lost" ? this.#reportLoss() : undefined;
    }
    const hasLeftFiles = error instanceof TrainerFailure && (hasModel || error.hasFrames);
    if (!hasLeftFiles) return this.#end({ error });
    this.#state = { name: "downloading", source, failure: error };
    this.#effects.push({ type: "attach", source, aim: "salvage" });
  }

  #avoid(source: RunSource, failure: Failure, at: Instant): void {
    const isRefusal = failure.kind !== "worker_lost" && !isOutage(failure) &&
      this.#last?.status !== "lost";
    const isFinal = isRefusal || this.#rules.isFetchOnly;
    const isMiss = !this.#isLeaving &&
      (failure.kind === "worker_lost" || failure.kind === "server_unreachable");
    this.#avoided.set(
      sourceKey(source),
      isFinal
        ? { at, until: FAR_FUTURE, refusal: failure }
        : { at, until: addMs(at, LIVENESS_TIMING.retryMs), isMiss },
    );
    if (isRefusal) return;
    const { worker } = source;
    if (isMiss) this.#effects.push({ type: "missed", worker, startedAt: this.#unlinkedAt ?? at });
    this.#lose(failure, worker, at);
  }

  #lose(failure: Failure, worker: PeerId, at: Instant): void {
    if (this.#loss?.worker !== worker) this.#loss = { failure, worker, at, isNews: true };
  }

  #sources(): RunSource[] {
    // A run that is only presumed lost may still deliver a result, so its origins matter too.
    const sources = sourcesOf(this.#task, this.#room).filter(({ run }) =>
      hasRunEnded(run) ? !this.#isOutdated(run) : !isOutdated(run, this.#task)
    );
    const run = newestRun(this.#task.record);
    // Try the worker of a lost run anyway: it may have the files, or the error names it.
    const isWorthAsking = this.#rules.isFetchOnly && sources.length === 0 && run !== undefined;
    return isWorthAsking ? [{ run, worker: run.worker }] : sources;
  }

  /**
   * Returns whether a run's result would not match its downloaded dependencies. It is then repeated. A run
   * that is known only from a claim has no origins yet, and does not count until its keeper tells them.
   */
  #isOutdated(run: Run): boolean {
    const mayCount = run.end === undefined || run.end.state === "succeeded";
    return mayCount && isOutdated(run, this.#task);
  }

  /** Returns the first refusal, if every source has refused. Only the record knows of a download. */
  #refusal(): { readonly at: Instant; readonly refusal?: Failure | undefined } | undefined {
    const avoided = this.#sources().map((source) => this.#avoided.get(sourceKey(source)));
    const [first] = avoided.every((one) => one?.refusal !== undefined) ? avoided : [];
    if (first === undefined || !avoided.every((one) => one?.refusal instanceof UnknownRun)) {
      return first;
    }
    return {
      ...first,
      refusal: deletedResults(this.#task, first.refusal, this.#room.mayBeWithheld?.(this.#task)) ??
        first.refusal,
    };
  }

  #fetchFailure({ wallMs }: Moment): Failure {
    const task = this.#task;
    const refusal = this.#refusal()?.refusal;
    if (refusal?.kind === "worker_lost") return this.#offlineFailure(wallMs) ?? refusal;
    // A worker that has lost the results cannot tell that from a wrong ID.
    if (refusal?.kind === "job_refused" && isRepeated(task)) {
      return deletedResults(task, refusal) ?? refusal;
    }
    if (refusal !== undefined) return refusal;
    if (taskState(task) === "failed") {
      return new Failure("job_failed", `${this.#id} never ran: ${failureReason(task)}`);
    }
    if (taskState(task) !== "cancelled") return stillQueued(this.#id);
    return new Failure("job_cancelled", `${this.#id} was cancelled before it ran`);
  }

  /** Explains a failed connection if the room has no worker with the run. That is no network fault. */
  #offlineFailure(wallMs: number): Failure | undefined {
    const { scheduler } = this.#room;
    const task = this.#task;
    const run = validResults(task)[0] ?? newestRun(task.record);
    if (run === undefined || !scheduler.presence.isWatching) return undefined;
    if (workersToAsk(run, scheduler.presence).length > 0) return undefined;
    if (workersWith(run).length === 0) return deletedResults(task, undefined);
    const step = scheduler.nextStep(task);
    if (areResultsMissing(task, step)) {
      const problem = "No worker has its results any more. Submit the job again.";
      return new Failure("worker_lost", `Cannot download ${this.#id}. ${problem}`);
    }
    const have = run.end?.state === "succeeded" ? "results" : "run";
    const text = step.actor === "offline_workers"
      ? nextStepText(this.#id, step, wallMs)
      : offlineText(have, workersWith(run));
    const other = fetchedRun(task.record) === undefined
      ? ""
      : " They were downloaded earlier, so you can also copy them from that computer.";
    return new Failure("worker_lost", `Cannot download ${this.#id}. ${text}${other}`);
  }

  /** Returns a failure if waiting for a source is pointless, by the rules in `loss_rules.ts`. */
  #finalFailure(now: Moment): Failure | undefined {
    const { scheduler } = this.#room;
    const task = this.#task;
    const refused = this.#refusal();
    const run = newestRun(task.record);
    const step = scheduler.nextStep(task);
    const verdict = waitVerdict({
      task,
      run,
      isRoomInView: scheduler.presence.isWatching,
      isPastDeadline: isAbandoned(step, now.wallMs),
      awaitsRun: run === undefined || this.#isOutdated(run) || isRepeated(task),
      areResultsGone: areResultsGone(task, (worker) => scheduler.presence.poolOf(worker)),
      isRunnerOnline: run !== undefined && scheduler.presence.isAlive(run.worker),
      isRunNews: run !== undefined && this.#loss === undefined &&
        scheduler.presence.get(run.worker) === undefined &&
        msBetween(task.runSeenAt, now.at) < LISTING_MS,
      refusal: refused && { failure: refused.refusal, ageMs: msBetween(refused.at, now.at) },
    });
    switch (verdict) {
      case "wait":
        return undefined;
      case "cancelled": {
        const what = run === undefined ? "queued job" : "job";
        return new Failure("job_cancelled", `The ${what} was cancelled with \`sleap-rtc cancel\``);
      }
      case "failed":
        return (isLostTask(task) ? this.#loss?.failure : undefined) ??
          taskFailure(task);
      case "overdue": {
        const reason = nextStepText(this.#id, step, now.wallMs);
        return new Failure("job_failed", `${this.#id} has waited too long. ${reason}`);
      }
      case "results_gone":
        return refused?.refusal ?? deletedResults(task, undefined);
      case "run_denied":
        return this.#loss?.failure ?? refused?.refusal;
      case "refused":
        return refused?.refusal;
      case "lost":
        return run && this.#failureAfterLoss(run, !refused && this.#sources().length > 0, now);
      default:
        return verdict satisfies never;
    }
  }

  #failureAfterLoss(run: Run, isListed: boolean, { at: now, wallMs }: Moment): Failure | undefined {
    const { reattachMs, waitsForWorkers } = this.#rules;
    const task = this.#task;
    const { failure, worker, at } = this.#loss ??= {
      failure: run.end?.suspect === undefined
        ? new Failure("worker_lost", `${workerName(run.worker)} is not responding`)
        : new Failure("job_failed", `${workerName(run.worker)} has a fault: ${run.end.reason}`),
      worker: run.worker,
      at: now,
    };
    const { returnedAt } = this.#room.view;
    const isRunLost = run.end?.state === "lost";
    const verdict = lossVerdict({
      isRunLost,
      isListed,
      waitedMs: msBetween(latest(at, returnedAt), now),
      sinceOutageMs: msBetween(returnedAt, now),
      reattachMs,
      mayRestart: this.#room.mayRestart(task) && mayRunAgain(task) && !isClosedTask(task) &&
        !areResultsMissing(task, this.#room.scheduler.nextStep(task)),
      expectsWorker: waitsForWorkers || this.#room.canRun(task, isRunLost ? undefined : worker),
      sinceReportMs: msBetween(this.#lossReportedAt, now),
    });
    if (verdict === "wait") return undefined;
    if (verdict === "unreachable") return failure;
    const offline = taskState(task) === "succeeded" ? this.#offlineFailure(wallMs) : undefined;
    if (verdict === "last_run") return offline ?? failure;
    const follow = `sleap-rtc follow ${parentJobId(this.#id)}`;
    const message = `${problemOf(failure)}. No other worker can run the job. ` +
      `When one is available, run \`${follow}\` to resume it.`;
    return offline ?? new Failure(failure.kind, message, { cause: failure.cause });
  }

  /** Returns whether to retry after a failure: until the deadline, unless the record makes it final. */
  #waitsOut(failure: Failure, { wallMs }: Moment): boolean {
    const { kind, message } = failure;
    const { persistsUntilMs = 0, reattachMs } = this.#rules;
    const task = this.#task;
    const run = newestRun(task.record);
    // A worker that is only presumed lost may return with the result.
    const mayReturn = run?.end !== undefined && !hasRunEnded(run) &&
      task.record.failure === undefined && wallMs < run.end.at_ms + reattachMs;
    const mayPass = isOutage(failure) || !isClosedTask(task) &&
        (taskState(task) === "failed" ? mayReturn : kind === "worker_lost" || kind === "no_worker");
    if (!mayPass || wallMs >= persistsUntilMs) return false;
    this.#effects.push({ type: "outage", reason: message });
    return true;
  }

  #end(outcome: FollowOutcome<Result>): void {
    this.#state = { name: "ended", outcome };
  }

  get #task(): KeptTask {
    const task = this.#room.scheduler.get(this.#id);
    if (task === undefined) throw new Error(`${this.#id} is not known`);
    return task;
  }
}

function afterTraining({ message, exitCode }: TrainerFailure, place: string): TrainerFailure {
  return new TrainerFailure(
    `A step after training failed. The trained model is ${place}. ${message}`,
    exitCode,
  );
}

function withFrames({ message, exitCode }: TrainerFailure, place: string): TrainerFailure {
  const problem = message.replace(/\.$/, "");
  const text = `${problem}. The frames so far are ${place}. ${RESUME_ADVICE}`;
  return new TrainerFailure(text, exitCode, { hasFrames: true });
}

/** Returns whether a task waits for another run, although its last one has succeeded. */
function isRepeated(task: Task): boolean {
  return taskState(task) === "queued" && newestRun(task.record)?.end?.state === "succeeded";
}

/** Explains why no worker in reach knows a run that has left results. */
function deletedResults(
  task: Task,
  cause: Failure | undefined,
  mayBeWithheld = false,
): Failure | undefined {
  const results = `The results of ${task.info.id}`;
  const advice = "Copy them from the computer that downloaded them, or submit the job again.";
  if (mayBeWithheld && taskState(task) === "succeeded") {
    // A worker answers a client without access as if it did not have the job.
    const problem = "are not available to this computer. The workers have deleted them, or keep " +
      "them for the invite that the job was submitted with.";
    return new Failure("job_refused", `${results} ${problem} ${advice}`, { cause });
  }
  if (fetchedRun(task.record) !== undefined) {
    const problem = "were downloaded earlier, and the workers have since deleted them.";
    return new Failure("job_refused", `${results} ${problem} ${advice}`);
  }
  if (isRepeated(task)) {
    const follow = `\`sleap-rtc follow ${parentJobId(task.info.id)}\``;
    const remedy = `To make them again, run ${follow} on the computer that submitted the job.`;
    return new Failure("job_refused", `${results} were lost. ${remedy}`);
  }
  if (taskState(task) !== "succeeded") return undefined;
  // A worker that has removed them has said why.
  if (cause && validResults(task).some((run) => removersOf(run).length > 0)) return cause;
  const problem = "are no longer on any worker that is online. " +
    "They may have been downloaded elsewhere, or discarded.";
  return new Failure("job_refused", `${results} ${problem} ${advice}`, { cause });
}

function problemOf(failure: Failure): string {
  return failure instanceof LostRun ? failure.problem : failure.message;
}

/** A pool learns of its worker's run only when that ends, so it is then a new source. */
function sourceKey({ run, worker }: RunSource): string {
  const isEarly = worker !== run.worker && run.end === undefined;
  return `${runKey(run)} ${worker}${isEarly ? " early" : ""}`;
}
