/** Decides what one keeper should do about one task now, from its record and the room. */

import type { JobId, PeerId } from "../../base/id.ts";
import { addMs, earliest, FAR_FUTURE, FAR_PAST, type Instant, SECOND_MS } from "../../base/time.ts";
import { isPresumedEnd, OFFLINE } from "../../protocol/compat/sentences.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import {
  HOLDERS_MAX,
  parentJobId,
  type Run,
  type TaskRecord,
  type TaskState,
} from "../../protocol/job/task.ts";
import { type Departure, Handover, type HandoverState } from "./handover.ts";
import { chooseKeeper, KEEPERS_WANTED } from "./keeper_choice.ts";
import type { TaskOperation } from "./operation_queue.ts";
import type { RoomPresence } from "./presence.ts";
import {
  fetchedRun,
  hasRunEnded,
  isClosedTask,
  keepersOf,
  newestRun,
  resultRuns,
  runChange,
  runKey,
  type Task,
  taskState,
} from "./task_record.ts";

/** Why and when a keeper found that its copy of a task's inputs is unusable. */
export interface InputLoss {
  readonly reason: string;
  readonly at: Instant;
}

/** A task as one keeper has it. */
export interface KeptTask extends Task {
  /** Whether this keeper could start a run. */
  readonly hasInputs: boolean;
  readonly inputLoss: InputLoss | undefined;
  /** Whether it was submitted by this process, and no other keeper can know more about it. */
  readonly isNew: boolean;
  /** Whether this keeper has been off or cut off since it got the task. */
  readonly wasAway: boolean;
  /** Workers that did not take a copy, and until when they are not asked again. */
  readonly passedOver: ReadonlyMap<PeerId, Instant>;
  /** When this keeper first heard of the newest run. */
  readonly runSeenAt: Instant;
  /** The copies of results, by {@linkcode copyKey}, that their workers have said they no longer have. */
  readonly missingCopies?: ReadonlySet<string>;
}

/** What a decision depends on besides the task. */
export interface DecisionInfo {
  /** This worker; undefined on the owner's computer, which acts only if no worker does. */
  readonly self: PeerId | undefined;
  readonly presence: RoomPresence;
  readonly now: Instant;
  /** The tasks in `info.after`, as far as this keeper has them. */
  readonly dependencies: readonly (KeptTask | undefined)[];
  /** Whether a task that may still run needs this one's results. */
  readonly isAwaited: boolean;
  /** Whether a worker of an earlier release keeps a copy, and restarts the task by itself. */
  readonly isKeptByOldWorker: boolean;
  /** Set while this worker is leaving. */
  readonly departure?: Departure | undefined;
  /** Whether its job had an open task when this worker began to leave. */
  readonly isOfOpenJob?: boolean;
}

/** What a keeper should do about a task. */
export interface NextSteps {
  readonly operations: readonly TaskOperation[];
  /** A fact to add to the record. The decision is made again afterwards. */
  readonly change?: Partial<TaskRecord>;
  /** Whether the inputs and checkpoints can be deleted here. */
  readonly isReleased: boolean;
  /** The workers whose records this keeper needs. */
  readonly peers: readonly PeerId[];
  /** When time alone may change the decision. */
  readonly wakeAt: Instant;
  /** Set if this worker is leaving, and the task lacks copies on the workers that stay. */
  readonly handover?: HandoverState | undefined;
}

/**
 * The delay from a run's start until its task is replicated. Lower: jobs that fail at once are
 * copied needlessly.
 */
export const COPY_AFTER_MS = 3 * SECOND_MS;
/**
 * The time that a restarted keeper takes to find the other holders, however short the grace period
 * is.
 */
export const SETTLE_MS = 10 * SECOND_MS;
/** The time that the owner's computer has to send lost inputs again, before the task fails. */
export const RESEND_MS = 15 * SECOND_MS;
/** The time for a new run to appear in a client's view, which is polled. */
const LISTING_MS = 5 * SECOND_MS;

/** Identifies one worker's copy of a run's results. */
export function copyKey(run: Run, worker: PeerId): string {
  return `${runKey(run)} ${worker}`;
}

export function decideTask(task: KeptTask, info: DecisionInfo): NextSteps {
  return new TaskDecision(task, info).decide();
}

/**
 * Returns whether a keeper still has to look after a task. Nobody can ask a client, so it looks after
 * a closed task until every holder has heard of that.
 */
export function isOpenTask(
  task: Task,
  { self, isAwaited }: Pick<DecisionInfo, "self" | "isAwaited">,
): boolean {
  const { runs, holders } = task.record;
  if (isPublicationId(task.info.id)) return self !== undefined;
  return !isClosedTask(task) || isAwaited || !runs.every(hasRunEnded) ||
    (self === undefined && holders.some(({ has }) => has !== "nothing"));
}

/**
 * Returns the result of each dependency that `self` would pass to a run, or `undefined` if one is
 * missing. A client has no results, so it never starts such a task. A publication has no run.
 */
export function originRuns(
  dependencies: readonly (Task | undefined)[],
  self: PeerId | undefined,
): Run[] | undefined {
  const runs: Run[] = [];
  for (const task of dependencies) {
    if (task === undefined || self === undefined || taskState(task) !== "succeeded") {
      return undefined;
    }
    if (lacksModel(task, self)) return undefined;
    if (isPublicationId(task.info.id)) continue;
    const run = resultRuns(task.record).find(({ copies }) => copies.includes(self));
    if (run === undefined) return undefined;
    runs.push(run);
  }
  return runs;
}

/**
 * Returns whether a dependent task may go to a worker. One that has lost the dependency qualifies only if
 * all have, so that it fails the task. A closed task's record does not tell who has lost it.
 */
function mayHold(dependency: Task, worker: PeerId): boolean {
  const { holders } = dependency.record;
  const intact = holders.filter(({ has }) => has !== "nothing");
  const candidates = intact.length === 0 || isClosedTask(dependency) ? holders : intact;
  return candidates.some((holder) => holder.worker === worker);
}

/** Most holders of a publication have only its record. */
function lacksModel(task: Task | undefined, worker: PeerId): boolean {
  return task !== undefined && isPublicationId(task.info.id) && !keepersOf(task).includes(worker);
}

function missingResults(id: JobId): string {
  return `It needs the results of ${id}, which have expired or were lost. ` +
    "Submit it again with the downloaded files, or repeat that job.";
}

/** The workers that may still have the results of a run. A record never drops a copy. */
function workersWith({ missingCopies }: KeptTask, run: Run): PeerId[] {
  return [run.worker, ...run.copies].filter((worker) => !missingCopies?.has(copyKey(run, worker)));
}

/** The results of a task that were not made from other results than those its owner downloaded. */
export function validResults(task: Task, dependencies: readonly (Task | undefined)[]): Run[] {
  return resultRuns(task.record).filter((run) => !isOutdated(run, dependencies));
}

/** Returns whether a run has read other results than those that its owner has downloaded. */
export function isOutdated(run: Run, dependencies: readonly (Task | undefined)[]): boolean {
  const settled = dependencies.map((one) => one && fetchedRun(one.record)?.end?.digest);
  return !run.is_fetched &&
    settled.some((digest, at) => digest !== undefined && digest !== run.origins?.[at]);
}

class TaskDecision {
  readonly #task: KeptTask;
  readonly #info: DecisionInfo;
  readonly #state: TaskState;
  readonly #newest: Run | undefined;
  readonly #results: readonly Run[];
  readonly #isClosed: boolean;
  #wakeAt: Instant = FAR_FUTURE;

  constructor(task: KeptTask, info: DecisionInfo) {
    this.#task = task;
    this.#info = info;
    this.#state = taskState(task);
    this.#newest = newestRun(task.record);
    this.#results = validResults(task, info.dependencies);
    this.#isClosed = isClosedTask(task);
  }

  decide(): NextSteps {
    const isReleased = this.#isReleased();
    const isActive = !this.#isClosed || this.#info.isAwaited;
    const handover = isActive ? this.#handover() : undefined;
    if (!this.#info.presence.isWatching) {
      const state = handover?.state([]);
      return { operations: [], isReleased, peers: [], wakeAt: FAR_FUTURE, handover: state };
    }
    const peers = isOpenTask(this.#task, this.#info) ? this.#peers() : [];
    const isInformed = this.#isInformed(peers);
    const operations = [...this.#endings(), ...this.#collection(isActive), ...this.#mirroring()];
    const change = isActive && isInformed ? this.#conclusion() : undefined;
    // A handover cannot wait to be informed. The next keeper asks everybody before it starts a run.
    if (handover?.isWanted) operations.push(...this.#offers(handover.keepers, handover));
    if (isActive && isInformed && change === undefined) {
      const replication = handover === undefined ? this.#replication() : [];
      operations.push(...replication);
      // The owner's computer starts a run only if no worker takes the task.
      if (this.#info.self !== undefined || replication.length === 0) {
        operations.push(...this.#start());
      }
    }
    // The outcome of its own run is not in the record yet.
    const isCollecting = handover !== undefined &&
      operations.some((one) => one.type === "collect" && one.run.worker === this.#info.self);
    const recordOffers = isActive ? [] : this.#recordOffers();
    operations.push(...recordOffers);
    const state = isCollecting || recordOffers.length > 0
      ? { isLastCopy: isCollecting, isPending: true }
      : handover?.state(operations);
    const wakeAt = this.#wakeAt;
    return { operations, isReleased, peers, wakeAt, handover: state, ...(change && { change }) };
  }

  /** A worker that stays needs the record of a closed task, or nobody sees the rest of its job end. */
  #recordOffers(): TaskOperation[] {
    const handover = this.#info.isOfOpenJob ? this.#handover() : undefined;
    const isKnown = this.#task.record.holders.some(({ worker }) => handover?.mayStay(worker));
    return handover === undefined || isKnown ? [] : this.#offers([], handover);
  }

  #handover(): Handover | undefined {
    const { self, presence, departure, isKeptByOldWorker } = this.#info;
    if (self === undefined || departure === undefined || isKeptByOldWorker) return undefined;
    return new Handover(this.#task, {
      self,
      presence,
      departure,
      isPast: (at) => this.#isPast(at),
    });
  }

  /** A task keeps its inputs until the download if a dependency may run again, since it then must too. */
  #isReleased(): boolean {
    const { self } = this.#info;
    if (this.#isClosed || this.#state === "failed") return !this.#isUnreportedFailure();
    return self !== undefined && this.#state === "succeeded" &&
      this.#task.info.after.every(isPublicationId) &&
      this.#results.some(({ copies }) => copies.includes(self));
  }

  /** The keeper of a job's other tasks must hear that this one has failed, or it never sees the job end. */
  #isUnreportedFailure(): boolean {
    const { info, record, hasInputs, inputLoss } = this.#task;
    return this.#info.self === undefined && (hasInputs || inputLoss !== undefined) &&
      this.#state === "failed" && info.count > 1 && record.runs.length === 0 &&
      record.holders.length === 0;
  }

  /** Whether a dependency belongs to the task's own job. */
  #isPart(id: JobId): boolean {
    return parentJobId(id) === parentJobId(this.#task.info.id);
  }

  /** A worker asks everybody: the holders that it knows may have been replaced while it was away. */
  #peers(): PeerId[] {
    const { self, presence } = this.#info;
    const all = () =>
      presence.workers.map(({ peer_id }) => peer_id)
        .filter((worker) => worker !== self && presence.keepsTasks(worker));
    if (self !== undefined) return all();
    const holders = this.#holders().filter((worker) => presence.keepsTasks(worker));
    if (holders.length > 0) return holders;
    const { isNew, record } = this.#task;
    const worker = this.#newest?.worker;
    if (!isNew || record.holders.length > 0) return all();
    return worker !== undefined && presence.keepsTasks(worker) ? [worker] : [];
  }

  /** Whether every worker that could know more has either said so or stayed silent for long. */
  #isInformed(peers: readonly PeerId[]): boolean {
    const { self, presence } = this.#info;
    const answers = peers.map((worker) => {
      if (presence.isSynced(worker)) return true;
      const pending = presence.pendingSync(worker);
      return pending !== undefined && !this.#isPast(pending.askAgainAt) &&
        this.#isPast(pending.giveUpAt);
    });
    const patienceMs = Math.max(this.#task.info.grace_ms, self === undefined ? 0 : SETTLE_MS);
    const absences = this.#holders().map((worker) =>
      worker === self || presence.isAlive(worker) || presence.wasSynced(worker) ||
      this.#isPast(presence.goneAt(worker, patienceMs))
    );
    // The first views may lack a worker that has taken the task over, and that the record does not name.
    const isSettled = self === undefined || !this.#task.wasAway ||
      this.#isPast(addMs(presence.watchedSince, SETTLE_MS));
    return [...answers, ...absences, isSettled].every(Boolean);
  }

  /** Any keeper ends runs that are no longer wanted. */
  #endings(): TaskOperation[] {
    const { info: { id: task }, record } = this.#task;
    return record.runs.flatMap((run): TaskOperation[] => {
      if (hasRunEnded(run) || !this.#canReach(run.worker)) return [];
      if (record.request === "cancel") return [{ type: "end", task, run, how: "cancel" }];
      if (run !== this.#newest || this.#isClosed || this.#state === "succeeded") {
        return [{ type: "end", task, run, how: "replace" }];
      }
      return record.request === "stop" ? [{ type: "end", task, run, how: "stop" }] : [];
    });
  }

  /** Every holder copies the outcome. A client only asks for it, and only if no holder can. */
  #collection(isActive: boolean): TaskOperation[] {
    const { self, presence } = this.#info;
    const { info: { id: task }, runSeenAt } = this.#task;
    const collect = (run: Run): TaskOperation[] => {
      const pool = presence.poolOf(run.worker);
      const sources = [
        ...new Set([pool === self ? self : [], workersWith(this.#task, run), pool].flat()),
      ]
        .flatMap((worker) => worker !== undefined && this.#canReach(worker) ? [worker] : []);
      return sources.length === 0 ? [] : [{ type: "collect", task, run, sources }];
    };
    const newest = this.#newest;
    if (!isActive || newest === undefined) return [];
    if (!hasRunEnded(newest) && this.#state !== "succeeded" && !this.#isClosed) {
      if (presence.lists(task, newest)) return [];
      if (self !== undefined) return collect(newest);
      if (this.#task.record.failure !== undefined) return [];
      const isLeftToHolders = this.#holders().some((worker) => presence.isAlive(worker)) &&
        (presence.keepsTasks(newest.worker) || !presence.isAlive(newest.worker));
      return isLeftToHolders || !this.#isPast(addMs(runSeenAt, LISTING_MS)) ? [] : collect(newest);
    }
    const wanted = this.#state === "failed" && newest.end?.state === "failed"
      ? [newest]
      : this.#results;
    if (self === undefined || wanted.some(({ copies }) => copies.includes(self))) return [];
    return wanted.flatMap(collect).slice(0, 1);
  }

  #mirroring(): TaskOperation[] {
    const { info, hasInputs } = this.#task;
    const run = this.#newest;
    const { self } = this.#info;
    const isWorthIt = hasInputs && info.kind === "train" && info.runs_max > 1 &&
      this.#state === "running" && !this.#isClosed;
    if (!isWorthIt || run === undefined || self === undefined || run.worker === self) return [];
    const isRunning = this.#canReach(run.worker) && this.#info.presence.lists(info.id, run);
    return isRunning ? [{ type: "mirror", task: info.id, run }] : [];
  }

  /** Facts that follow from the room or from other tasks, and that no worker will report. */
  #conclusion(): Partial<TaskRecord> | undefined {
    const run = this.#newest;
    if (this.#isClosed) return undefined;
    if (this.#state === "running" && run !== undefined && this.#isGone(run.worker)) {
      const end = { state: "lost", at_ms: run.at_ms, reason: OFFLINE } as const;
      const isLast = run.number >= this.#task.info.runs_max;
      if (isLast || this.#isReachable(this.#task, this.#results)) return runChange(run, { end });
    }
    const failure = this.#inputFailure();
    if (failure !== undefined) return { failure };
    if (this.#state !== "queued") return undefined;
    const isOnlyKeeper = () =>
      this.#task.hasInputs && !this.#task.isNew &&
      this.#holders().every((worker) => worker === this.#info.self || this.#isGone(worker));
    for (const [at, id] of this.#task.info.after.entries()) {
      const dependency = this.#info.dependencies[at];
      if (dependency === undefined) {
        if (!isOnlyKeeper()) continue;
        return { failure: missingResults(id) };
      }
      if (isPublicationId(id)) {
        const needs = `It needs the model ${dependency.info.run_name}, which`;
        if (isClosedTask(dependency)) return { failure: `${needs} was withdrawn` };
        if (keepersOf(dependency).length > 0) continue;
        return { failure: `${needs} no worker has any more. Publish it again.` };
      }
      if (this.#isLostForGood(dependency)) return { failure: missingResults(id) };
      // A task whose cancellation came too late has a result, but will not make another.
      const isWithdrawn = dependency.record.request === "cancel" &&
        !this.#isReachable(dependency, resultRuns(dependency.record));
      const state = isWithdrawn ? "cancelled" : taskState(dependency);
      if (state !== "failed" && state !== "cancelled") continue;
      if (state === "failed" && isPresumedEnd(newestRun(dependency.record)?.end)) continue;
      const what = state === "failed" ? "has failed" : "was cancelled";
      return { failure: `It needs the results of ${id}, which ${what}` };
    }
    return undefined;
  }

  /** A task fails when it needs a run and no keeper can start one. A live run needs no inputs. */
  #inputFailure(): string | undefined {
    const { self } = this.#info;
    const { hasInputs, inputLoss, record } = this.#task;
    if (hasInputs || !inputLoss || this.#state === "succeeded" || !this.#needsRun()) {
      return undefined;
    }
    // People move their files after a handover, so a client relies on holders that are switched off.
    const isElsewhere = record.holders.some(({ worker, has }) =>
      has === "inputs" && worker !== self && (self === undefined || !this.#isGone(worker))
    );
    const isFinal = !isElsewhere &&
      (self === undefined || this.#isPast(addMs(inputLoss.at, RESEND_MS)));
    return isFinal ? inputLoss.reason : undefined;
  }

  #replication(): TaskOperation[] {
    const { self } = this.#info;
    const { info, hasInputs, runSeenAt, record } = this.#task;
    const keepers = keepersOf(this.#task).filter((worker) => !this.#isGone(worker));
    const run = this.#newest;
    const isRunning = this.#state === "running" && run !== undefined && !this.#isGone(run.worker);
    if (self === undefined) {
      // The worker of a run keeps its task by itself, if it can.
      const needsKeeper = hasInputs && !isRunning && this.#needsRun() && keepers.length === 0;
      if (!needsKeeper && !this.#isUnreportedFailure()) return [];
    } else {
      if (keepers[0] !== self) return [];
      const isJustStarted = isRunning && run.number === 1 && record.holders.length === 1;
      if (isJustStarted && info.count === 1 && !this.#isPast(addMs(runSeenAt, COPY_AFTER_MS))) {
        return [];
      }
    }
    return this.#info.isKeptByOldWorker ? [] : this.#offers(keepers);
  }

  /** Offers the task to one more worker if `keepers` are too few, after any dependency that it lacks. */
  #offers(keepers: readonly PeerId[], handover?: Handover): TaskOperation[] {
    const { self, presence, dependencies } = this.#info;
    const { info, hasInputs, record } = this.#task;
    const run = this.#newest;
    if (self !== undefined && record.holders.length >= HOLDERS_MAX) return [];
    const choose = (isExcluded: (worker: PeerId) => boolean) =>
      chooseKeeper(presence.workers, {
        info: run === undefined ? info : { ...info, needs: { ...info.needs, worker: null } },
        self,
        keepers,
        isExcluded: (worker) =>
          this.#isPassedOver(this.#task, worker) || handover?.mayStay(worker) === false ||
          isExcluded(worker),
      });
    // The record of a failure needs no model, which may be the very thing that is gone. Nor does a
    // result that is handed over without inputs. Other parts may never leave the owner's computer.
    const needed = this.#state === "failed" || (handover !== undefined && !hasInputs)
      ? dependencies.filter((one) => self !== undefined && one && this.#isPart(one.info.id))
      : dependencies;
    const lackedBy = (worker: PeerId) =>
      needed.filter((one) =>
        one === undefined || !mayHold(one, worker) ||
        lacksModel(one, worker) ||
        (one.info.model !== undefined && !presence.keepsModels(worker))
      );
    const to = choose((worker) => lackedBy(worker).length > 0);
    if (to !== undefined) return [{ type: "replicate", task: info.id, to }];
    // A dependency that has finished, or has its two keepers, looks for no other. It is sent ahead.
    const isSettled = (one: Task) =>
      taskState(one) === "succeeded" || keepersOf(one).length >= KEEPERS_WANTED;
    const next = choose((worker) =>
      lackedBy(worker).some((one) =>
        one === undefined || !isSettled(one) || this.#isPassedOver(one, worker) ||
        (one.info.model !== undefined && !(one.hasInputs && presence.keepsModels(worker)))
      )
    );
    if (next === undefined) return [];
    return lackedBy(next).flatMap((one) =>
      one === undefined ? [] : { type: "replicate", task: one.info.id, to: next }
    );
  }

  #isPassedOver({ passedOver }: KeptTask, worker: PeerId): boolean {
    return !this.#isPast(passedOver.get(worker) ?? FAR_PAST);
  }

  /** The first holder that has the inputs and is not gone starts the runs. */
  #start(): TaskOperation[] {
    const { self, dependencies, isKeptByOldWorker } = this.#info;
    const { info, hasInputs, record } = this.#task;
    if (!hasInputs || isKeptByOldWorker || !this.#needsRun()) return [];
    const leader = record.holders.find(({ worker, has }) =>
      has === "inputs" && (worker === self || !this.#isGone(worker)) &&
      !dependencies.some((one) => lacksModel(one, worker))
    );
    if (leader?.worker !== self || originRuns(dependencies, self) === undefined) return [];
    return [{ type: "start", task: info.id, number: (this.#newest?.number ?? 0) + 1 }];
  }

  #needsRun(): boolean {
    const run = this.#newest;
    const { info, record } = this.#task;
    if (this.#isClosed || record.request === "cancel") return false;
    if ((run?.number ?? 0) >= info.runs_max) return false;
    if (this.#state === "queued") return true;
    if (this.#state === "succeeded") return !this.#isReachable(this.#task, this.#results);
    return this.#state === "running" && run !== undefined && this.#isGone(run.worker);
  }

  #isReachable(task: KeptTask, results: readonly Run[]): boolean {
    return results.some((run) =>
      this.#info.presence.poolOf(run.worker) !== undefined ||
      workersWith(task, run).some((source) => !this.#isGone(source))
    );
  }

  /** Whether a task has succeeded and will not run again, and even an offline worker has no copy. */
  #isLostForGood(task: KeptTask): boolean {
    const isLast = isClosedTask(task) ||
      (newestRun(task.record)?.number ?? 0) >= task.info.runs_max;
    return taskState(task) === "succeeded" && isLast &&
      resultRuns(task.record).every((run) =>
        this.#info.presence.poolOf(run.worker) === undefined && workersWith(task, run).length === 0
      );
  }

  #holders(): PeerId[] {
    return this.#task.record.holders.flatMap(({ worker, has }) => has === "nothing" ? [] : worker);
  }

  /** Workers of earlier releases answer only a job's owner. */
  #canReach(worker: PeerId): boolean {
    const { self, presence } = this.#info;
    return self === undefined ? presence.isAlive(worker) : presence.keepsTasks(worker);
  }

  #isGone(worker: PeerId): boolean {
    const { self, presence } = this.#info;
    return worker !== self && this.#isPast(presence.goneAt(worker, this.#task.info.grace_ms));
  }

  /** Every look at the time goes through here, so that the decision is renewed when it changes. */
  #isPast(at: Instant): boolean {
    if (this.#info.now >= at) return true;
    this.#wakeAt = earliest(this.#wakeAt, at);
    return false;
  }
}
