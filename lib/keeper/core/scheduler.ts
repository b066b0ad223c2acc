/**
 * The state machine that makes all of a keeper's decisions. Its only entry point is `step(input,
 * now, wallMs)`. Workers and the owner's computer run the same scheduler.
 *
 * A *keeper* stores a task's inputs, starts its runs and serves its results. There is no consensus:
 * keepers exchange task records, which merge like a CRDT (`task_record.ts`). The holder of lowest
 * rank that has the inputs leads, and a policy derives each keeper's operations from the record:
 * `worker_policy.ts` on a worker, and `laptop_policy.ts` on a personal computer.
 *
 * A *holder* is any worker that a record lists. It counts as one of the task's keepers (`keepersOf`)
 * while it has the inputs or a result. `KEEPERS_WANTED` is their target number.
 *
 * Invariants (docs/design/jobs.md gives the reasons)
 * 1. Every task that has not ended has somebody responsible for it, and a deadline (`next_step.ts`).
 * 2. A task that a worker holds finishes without its owner, through restarts of every machine. With
 *    two keepers, it survives the permanent loss of one.
 * 3. What a keeper holds is in its journal. It deletes inputs only once the record shows an ending or
 *    its own copy of the result, and results only after their download or their expiry. Under a disk
 *    quota, it may also evict inputs that can be sent again (`eviction_choice.ts`).
 * 4. A task has one accepted result, which records the results that it was made from.
 * 5. A finished or cancelled task does not run again if a worker in the room knows that. Workers
 *    remember it for longer than a laptop could restart it, and a task that may have been forgotten
 *    is not taken for lost.
 * 6. Queued tasks count toward fair share and pool demand under their owner's name.
 * 7. Losing inputs prevents new runs, but ends no run and deletes no checkpoint.
 * 8. A worker that leaves copies what it holds to workers that stay, or reports it (`handover.ts`).
 */

import { assert } from "../../base/assert.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import {
  addMs,
  FAR_FUTURE,
  FAR_PAST,
  HOUR_MS,
  type Instant,
  MINUTE_MS,
  msBetween,
  SECOND_MS,
} from "../../base/time.ts";
import { keepDaysOf } from "../../files/core/retention.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import {
  type CopyState,
  type Holder,
  parentJobId,
  type Run,
  type TaskInfo,
  type TaskRecord,
} from "../../protocol/job/task.ts";
import { personOf } from "../../protocol/member/person.ts";
import { isCapable } from "../../protocol/worker/capability.ts";
import { poolOf } from "../../protocol/worker/pool.ts";
import { BACKLOG_MAX, type Needs } from "../../protocol/worker/queue_message.ts";
import type { Departure, HandoverState } from "./handover.ts";
import { isTemporary, KEEPERS_WANTED } from "./keeper_choice.ts";
import { isOpenOnLaptop, LaptopPolicy } from "./laptop_policy.ts";
import { type NextStep, nextStep, type RoomFacts } from "./next_step.ts";
import {
  type OperationEffect,
  OperationQueue,
  type TaskOperation,
  type Wanted,
} from "./operation_queue.ts";
import { RoomPresence, type SeenWorker } from "./presence.ts";
import { decidePublication, mirrorPublication } from "./publication_decision.ts";
import { corrected, hasFiles, namesWorker } from "./run_copies.ts";
import { deadlineMs, StalledJobs } from "./stalled_job.ts";
import {
  type InputLoss,
  isHeld,
  isOpenTask,
  type KeptTask,
  type TaskDecision,
} from "./task_decision.ts";
import { earliestExpiryMs, lastEventMs } from "./task_expiry.ts";
import {
  acceptedOrigins,
  EMPTY_RECORD,
  fetchedRun,
  hasRunEnded,
  isClosedTask,
  isEndingConfirmed,
  isFinished,
  isSameRecord,
  keepersOf,
  mergeRecords,
  needsDependencies,
  newestRun,
  runChange,
  type Task,
  taskState,
  TEMPORARY_RANK,
} from "./task_record.ts";
import { WorkerPolicy } from "./worker_policy.ts";

/** A read-only view of a worker's disk, like the `Storage` of a Raft node. */
export interface StoredRuns {
  /** Returns what has become of this worker's files of a finished run; `undefined` if it cannot tell. */
  copyState(id: JobId, run: Run): CopyState | undefined;
}

/** An event for the scheduler. */
export type SchedulerInput =
  /** The room as it looks now; undefined while the keeper is cut off from it. */
  | { readonly type: "room"; readonly workers: readonly SeenWorker[] | undefined }
  /** A task was submitted, handed over or read from the disk. It may be known already. */
  | {
    readonly type: "task";
    readonly task: Task;
    readonly hasInputs: boolean;
    readonly isNew?: boolean;
    /** Set if it comes from another machine. Its record may list this worker from before a wipe. */
    readonly isReceived?: boolean;
  }
  /** New facts about a task: the record of the holder `from`, or this keeper's own findings. */
  | {
    readonly type: "record_update";
    readonly id: JobId;
    readonly record: Partial<TaskRecord>;
    readonly from?: PeerId;
  }
  /** The link to a worker has opened or closed, so messages may have been lost. */
  | { readonly type: "relinked"; readonly worker: PeerId }
  /** A worker has asked for records, so it is alive. */
  | { readonly type: "queried"; readonly worker: PeerId }
  /** Somebody is about to rely on the records of these tasks, so they are compared with the disk. */
  | { readonly type: "check_copies"; readonly ids: readonly JobId[] }
  /** A worker has answered a query. It does not have the tasks in `unknown`. */
  | {
    readonly type: "synced";
    readonly worker: PeerId;
    readonly query: number;
    readonly unknown: readonly JobId[];
    readonly isLeaving?: boolean | undefined;
  }
  /** This worker has begun to leave, or stays after all. */
  | { readonly type: "leaving"; readonly departure: Departure | undefined }
  /** A `start` has uploaded the inputs. It may start the run if {@linkcode TaskScheduler.isCommitted}. */
  | { readonly type: "starting"; readonly id: number; readonly run: Run }
  /** An operation has ended. */
  | { readonly type: "finished"; readonly id: number; readonly outcome: Outcome }
  /** The inputs of a task are damaged or missing here. */
  | { readonly type: "inputs_lost"; readonly id: JobId; readonly reason: string }
  /** This worker deletes the inputs of one of its `evictableTasks`, to free space within a quota. */
  | { readonly type: "inputs_evicted"; readonly id: JobId }
  /** A worker that the record lists has said that it does not have a run. */
  | {
    readonly type: "run_unknown";
    readonly id: JobId;
    readonly run: Run;
    readonly worker: PeerId;
  }
  /** Workers of an earlier release keep these tasks. */
  | { readonly type: "kept_by_old_workers"; readonly ids: ReadonlySet<JobId> }
  /** A task has expired. */
  | { readonly type: "forget"; readonly id: JobId }
  /** Several inputs in one step, so that their records are saved and sent together. */
  | { readonly type: "batch"; readonly inputs: readonly SchedulerInput[] }
  /** Time has passed. Needed every second while the scheduler {@linkcode TaskScheduler.needsTick}. */
  | { readonly type: "tick" };

/**
 * How an operation ended. `refused`: the worker of a `replicate` does not take the task. `postponed`:
 * it has met a temporary obstacle, which other tasks of its job probably share.
 */
export type Outcome = "done" | "failed" | "refused" | "postponed";

/** An action for the runtime. Effects are performed in order. */
export type SchedulerEffect =
  /** Write the task to disk first. If that fails, the write is retried and no run starts meanwhile. */
  | { readonly type: "save"; readonly task: Task }
  /** Send the task's record to a worker. */
  | { readonly type: "tell"; readonly worker: PeerId; readonly task: Task }
  /** Ask a worker for its records of these tasks. It answers with `record_update`, then `synced`. Query 0 is about
   * new tasks only, so its answer does not count as a sync. */
  | {
    readonly type: "query";
    readonly worker: PeerId;
    readonly query: number;
    readonly ids: readonly JobId[];
  }
  /** Delete the task's inputs, and its checkpoints unless they are all that is left of its work. */
  | { readonly type: "release"; readonly id: JobId; readonly keepsCheckpoints: boolean }
  | OperationEffect;

/**
 * The longest normal gap between two steps. After a longer one, the process was suspended and has
 * missed updates.
 */
const STEP_GAP_MS_MAX = 15 * SECOND_MS;
/** How long a worker that did not take a task is skipped. */
const PASSED_OVER_MS = 10 * MINUTE_MS;
/** The same for a task with dependencies on a client, which cannot start it meanwhile. */
const PASSED_OVER_BLOCKED_MS = 30 * SECOND_MS;
/**
 * Refused tasks of one job at which its other tasks are no longer offered. Higher: more useless offers;
 * lower: a few oversized videos hold back the rest.
 */
const REFUSED_MAX = 4;
/** Failed uploads to one worker before another is tried. */
const REPLICATIONS_MAX = 4;
/** Added to the rank of a worker that joins without the inputs, so that it ties with no keeper. */
const BYSTANDER_RANK = 100;
/** Why a task fails if its keeper's folder for it is gone. */
export const DELETED_INPUTS = "Its stored inputs were deleted. Submit the job again.";
const EXPIRED = "Its workers no longer have it. It may have been downloaded or cancelled elsewhere";

interface Entry extends KeptTask {
  record: TaskRecord;
  hasInputs: boolean;
  inputLoss: InputLoss | undefined;
  isEvicted: boolean;
  wasAway: boolean;
  /** Whether a worker has sent its record since the room came into view. */
  isHeardOf: boolean;
  /** Whether its files here were deleted, and have not been sent again. */
  isReleased: boolean;
  runSeenAt: Instant;
  accepted: Task["accepted"];
  knownBy?: Map<PeerId, boolean> | undefined;
  /** The record that was last compared with the disk; undefined if the disk may have changed since. */
  checked: TaskRecord | undefined;
  readonly passedOver: Map<PeerId, Instant>;
  /** The `start` that has recorded its run, and must not be aborted. */
  committed: number | undefined;
}

/** The decisions of one keeper. A step costs time only for the tasks that it affects. */
export class TaskScheduler {
  readonly presence = new RoomPresence();
  readonly #self: PeerId | undefined;
  readonly #stored: StoredRuns | undefined;
  readonly #tasks = new Map<JobId, Entry>();
  /** Tasks that are neither cancelled nor downloaded, or still have work to do. */
  readonly #open = new Set<Entry>();
  readonly #dependents = new Map<JobId, Set<JobId>>();
  /** Those of the dependents that may still run. */
  readonly #awaiting = new Map<JobId, Set<JobId>>();
  /** For each job, the waiting tasks that lack a keeper because every candidate has refused them. */
  readonly #refused = new Map<JobId, Set<Entry>>();
  readonly #operations = new OperationQueue();
  readonly #dirty = new Set<Entry>();
  readonly #wakeAt = new Map<Entry, Instant>();
  /** Changed tasks, with the workers that know the change. */
  readonly #changed = new Map<Entry, Set<PeerId>>();
  readonly #effects: SchedulerEffect[] = [];
  readonly #handovers = new Map<Entry, HandoverState>();
  #departure: Departure | undefined;
  /** The jobs that were open when this worker began to leave. */
  #openJobs: ReadonlySet<JobId> = new Set();
  /** The closed tasks whose record this leaving worker must pass on. */
  readonly #endings = new Set<Entry>();
  /** For each job, the date of the last event of any of its tasks. */
  readonly #activeAtMs = new Map<JobId, number>();
  readonly #stalled = new StalledJobs();
  #deadlinesCheckedAt: Instant = FAR_PAST;
  /** Set if a client has taken on tasks that its last queries did not ask about. */
  #hasUnaskedTasks = false;
  /** New tasks that a worker has yet to ask about; undefined if it may ask at once. */
  #unasked: JobId[] | undefined;
  #keptByOldWorkers: ReadonlySet<JobId> = new Set();
  #steppedAt: Instant | undefined;
  /** The date of the current step, or else of the last one. */
  #wallMs = 0;

  readonly #room: RoomFacts = {
    isOnline: (worker) => this.presence.isAlive(worker),
    poolOf: (worker) => this.presence.poolOf(worker),
    taskOf: (id) => this.#tasks.get(id),
    deadlineMs: (task) => {
      const activeAtMs = this.#activeAtMs.get(parentJobId(task.info.id)) ?? lastEventMs(task);
      return deadlineMs(task, this.dependenciesOf(task), activeAtMs);
    },
    canResubmit: (task) =>
      this.#self === undefined && this.#tasks.get(task.info.id)?.hasInputs === true &&
      this.#wallMs < this.#room.deadlineMs(task),
  };

  /** Both arguments describe this worker, and are undefined on a client. */
  constructor(self: PeerId | undefined, stored?: StoredRuns) {
    this.#self = self;
    this.#stored = stored;
  }

  /** Whether the room can change nothing. */
  get isIdle(): boolean {
    return this.#open.size === 0 && this.#operations.isIdle;
  }

  /** Whether this worker is drained or shutting down. */
  get isLeaving(): boolean {
    return this.#departure !== undefined;
  }

  /** The tasks that this leaving worker is still copying, or that no worker that stays has. */
  get handovers(): (HandoverState & { readonly task: Task })[] {
    return Array.from(this.#handovers, ([task, { isLastCopy, isPending }]) => ({
      task,
      isLastCopy,
      isPending: isPending && !this.isHeldBack(task.info.id),
    }));
  }

  /** All tasks, in the order of their arrival. */
  get tasks(): Iterable<KeptTask> {
    return this.#tasks.values();
  }

  /** The tasks that a query asks about. */
  get queriedIds(): JobId[] {
    return Array.from(
      new Set([...this.#open, ...this.#endings, ...this.#dirty]),
      ({ info }) => info.id,
    );
  }

  get(id: JobId): KeptTask | undefined {
    return this.#tasks.get(id);
  }

  /** A job has a deadline even if all its stored tasks are closed, because others may never arrive. */
  needsTick(now: Instant): boolean {
    return !this.isIdle || (this.#tasks.size > 0 && this.#areDeadlinesDue(now));
  }

  /** Returns who acts next on a task, and until when (invariant 1). */
  nextStep(task: Task): NextStep {
    return nextStep(task, this.#room);
  }

  /** Returns the tasks that a task depends on, as far as they are known. */
  dependenciesOf({ info }: Task): (KeptTask | undefined)[] {
    return info.after.map((id) => this.#tasks.get(id));
  }

  /** Returns whether a task that is not downloaded, cancelled or failed needs that task's results. */
  isAwaited(id: JobId): boolean {
    return this.#awaiting.has(id);
  }

  /** Returns whether a task is not offered to workers for now, because they have refused others of its job. */
  isHeldBack(id: JobId): boolean {
    return (this.#refused.get(parentJobId(id))?.size ?? 0) >= REFUSED_MAX;
  }

  /** Returns the operations that a task is waiting for or running. */
  operationsOf(id: JobId): TaskOperation[] {
    return this.#operations.of(id);
  }

  /** Returns whether a `start` has recorded its run. */
  isCommitted(id: number): boolean {
    const task = this.#operations.get(id)?.operation.task;
    return task !== undefined && this.#tasks.get(task)?.committed === id;
  }

  /** Returns what the run of a `start` asks of the queue (invariant 6). */
  needsOf({ info, record }: Task): Needs {
    const { client_id, pass } = info.owner;
    const backlog = Math.min(this.#operations.backlog(needsLane(info)), BACKLOG_MAX);
    return {
      ...info.needs,
      ...(record.runs.length > 0 && info.runs_max > 1 && { worker: null }),
      owner: { client_id, ...(pass && { pass: { name: pass.name } }) },
      ...(backlog > 0 && { backlog }),
    };
  }

  /** Takes in one input, and returns what to do about it. */
  step(input: SchedulerInput, now: Instant, wallMs: number): SchedulerEffect[] {
    if (msBetween(this.#steppedAt ?? now, now) > STEP_GAP_MS_MAX) {
      this.#resetPresence();
    }
    this.#steppedAt = now;
    this.#wallMs = wallMs;
    this.#take(input, now);
    for (const entry of this.#dirty) {
      this.#dirty.delete(entry);
      this.#reconcile(entry, now);
    }
    const begun = this.#operations.dispatch();
    for (const effect of begun) if (effect.type === "begin") this.#recordOffer(effect.operation);
    const changed = [...this.#changed];
    this.#changed.clear();
    return [
      ...changed.map(([task]) => ({ type: "save", task: snapshot(task) } as const)),
      ...changed.flatMap(([task, informed]) => this.#tell(task, informed)),
      ...this.#effects.splice(0),
      ...begun,
    ];
  }

  /**
   * An offer is in the journal before the inputs leave, because its answer may be lost (invariant 5). No
   * decision depends on it, so the other holders hear of it only with the next change.
   */
  #recordOffer(operation: TaskOperation): void {
    const entry = this.#tasks.get(operation.task);
    if (operation.type !== "replicate" || !entry?.hasInputs || isPublicationId(operation.task)) {
      return;
    }
    const record = mergeRecords(entry.record, { offered_to: [operation.to] });
    if (isSameRecord(record, entry.record)) return;
    entry.record = record;
    if (this.#changed.has(entry)) return;
    this.#changed.set(entry, new Set(record.holders.map(({ worker }) => worker)));
  }

  #take(input: SchedulerInput, now: Instant): void {
    switch (input.type) {
      case "room":
        if (input.workers === undefined) return this.#resetPresence();
        return this.#touch(this.presence.see(input.workers, now));
      case "task":
        return this.#add(input, now);
      case "record_update":
        return this.#learn(input, now);
      case "relinked":
        this.presence.unsync(input.worker);
        return this.#touch("all");
      case "queried":
        if (this.presence.isAlive(input.worker)) return;
        this.presence.heard(input.worker, now);
        return this.#touch("all");
      case "check_copies":
        for (const entry of input.ids.flatMap((id) => this.#tasks.get(id) ?? [])) {
          entry.checked = undefined;
          this.#checkCopies(entry, now);
        }
        return;
      case "synced":
        if (!this.presence.answered(input.worker, input.query, !input.isLeaving)) return;
        for (const id of this.presence.denied(input.worker, input.unknown)) {
          this.#dropHolder(id, input.worker, now);
        }
        return this.#touch("all");
      case "leaving":
        return this.#leave(input.departure);
      case "starting":
        return this.#commit(input, now);
      case "finished":
        return this.#finish(input, now);
      case "inputs_lost":
        return this.#loseInputs(input, now);
      case "inputs_evicted":
        return this.#evictInputs(input.id, now);
      case "run_unknown":
        return this.#loseRun(input, now);
      case "kept_by_old_workers":
        this.#touch([...input.ids.symmetricDifference(this.#keptByOldWorkers)]);
        this.#keptByOldWorkers = input.ids;
        return;
      case "forget":
        return this.#forget(input.id);
      case "batch":
        return input.inputs.forEach((one) => this.#take(one, now));
      case "tick":
        this.#askAboutNew();
        if (this.#hasUnaskedTasks) this.#askAgain();
        this.#operations.wake(now);
        this.#checkDeadlines(now);
        for (const [entry, at] of this.#wakeAt) if (now >= at) this.#dirty.add(entry);
        return;
      default:
        input satisfies never;
    }
  }

  #leave(departure: Departure | undefined): void {
    this.#departure = departure;
    this.presence.forgetIntents();
    // This is the last chance, so workers that have refused a task are asked again.
    for (const entry of this.#open) entry.passedOver.clear();
    this.#openJobs = new Set(this.#open.values().map(({ info }) => parentJobId(info.id)));
    this.#touch("all");
    for (const entry of this.#tasks.values()) if (this.#owesEnding(entry)) this.#dirty.add(entry);
  }

  /**
   * A laptop that is away, or a keeper that is off, would run a closed task again if the room forgot it
   * (invariant 5). And a keeper needs the records of all tasks of a job to see that job end.
   */
  #owesEnding(task: Task): boolean {
    if (!this.isLeaving || !isClosedTask(task) || task.info.model !== undefined) return false;
    const isOfOpenJob = task.info.count > 1 && this.#openJobs.has(parentJobId(task.info.id));
    return isOfOpenJob || !isEndingConfirmed(task);
  }

  /** Deadlines are dates weeks away, so they are checked once an hour, and need no timer for each task. */
  #areDeadlinesDue(now: Instant): boolean {
    return msBetween(this.#deadlinesCheckedAt, now) >= HOUR_MS;
  }

  #checkDeadlines(now: Instant): void {
    if (!this.#areDeadlinesDue(now)) return;
    this.#deadlinesCheckedAt = now;
    if (this.#self === undefined) return this.#touch("all");
    const tasks = this.presence.isWatching ? this.#tasks.values() : [];
    for (const { id, record } of this.#stalled.check(tasks, this.#room, this.#wallMs)) {
      this.#learn({ type: "record_update", id, record }, now);
    }
  }

  #resetPresence(): void {
    if (!this.presence.isWatching) return;
    this.presence.reset();
    for (const entry of this.#open) Object.assign(entry, { wasAway: true, isHeardOf: false });
    this.#touch("all");
  }

  #add(input: Extract<SchedulerInput, { type: "task" }>, now: Instant): void {
    const { task: { info, record }, hasInputs, isNew = false } = input;
    const known = this.#tasks.get(info.id);
    const entry: Entry = known ?? {
      info,
      record: mergeRecords(EMPTY_RECORD, record),
      hasInputs,
      inputLoss: undefined,
      isEvicted: false,
      isNew,
      wasAway: record.holders.some(({ worker }) => worker === this.#self),
      isHeardOf: isNew,
      isReleased: false,
      passedOver: new Map(),
      runSeenAt: now,
      accepted: acceptedOrigins(this.dependenciesOf(input.task)),
      checked: undefined,
      committed: undefined,
    };
    this.#hasUnaskedTasks ||= this.#self === undefined && hasInputs && !isNew;
    entry.checked = undefined;
    entry.hasInputs ||= hasInputs;
    entry.isReleased &&= !hasInputs;
    entry.isEvicted &&= !hasInputs;
    this.#tasks.set(info.id, entry);
    this.#dirty.add(entry);
    if (isNew || (input.isReceived && known === undefined)) this.#changed.set(entry, new Set());
    if (known === undefined) this.#askAbout(info.id);
    if (known === undefined && this.isLeaving && record.runs.at(-1)?.worker === this.#self) {
      // The handover of its own run's result must wait until the task's keepers have answered.
      this.presence.forgetIntents();
      this.#touch("all");
    }
    for (const id of info.after) setMember(this.#dependents, id, info.id, true);
    this.#index(entry);
    this.#touchRelated(entry);
    this.#merge(entry, record, now);
  }

  /**
   * An earlier handover whose answer was lost may have left the task with another worker. Further tasks
   * that arrive before the next tick are asked about together.
   */
  #askAbout(id: JobId): void {
    const [asked] = this.presence.asked;
    if (this.#self === undefined || asked === undefined) return;
    if (this.#unasked !== undefined) return void this.#unasked.push(id);
    this.#unasked = [id];
    this.#askAboutNew();
  }

  #askAboutNew(): void {
    const ids = this.#unasked ?? [];
    this.#unasked = ids.length > 0 ? [] : undefined;
    for (const worker of ids.length > 0 ? this.presence.asked : []) {
      this.#effects.push({ type: "query", worker, query: 0, ids });
    }
  }

  /** Only the answer to a whole query reveals that a holder has lost a task, as after a purge. */
  #askAgain(): void {
    this.#hasUnaskedTasks = false;
    for (const worker of [...this.presence.asked]) this.presence.unsync(worker);
    this.#touch("all");
  }

  #learn(
    { id, record, from }: Extract<SchedulerInput, { type: "record_update" }>,
    now: Instant,
  ): void {
    const entry = this.#tasks.get(id);
    if (entry === undefined) return;
    const earlier = entry.record.holders;
    this.#merge(entry, record, now);
    if (from === undefined) return;
    entry.isHeardOf = true;
    this.#noteKnownBy(entry, from, true);
    for (const { worker, version } of entry.record.holders) {
      const isNews = !earlier.some((one) => one.worker === worker && one.version === version);
      if (worker === from || isNews) this.presence.reported(worker, id);
    }
    const informed = this.#changed.get(entry);
    const knowsAll = isSameRecord(entry.record, record) ||
      isSameRecord(entry.record, mergeRecords(EMPTY_RECORD, record));
    if (knowsAll) informed?.add(from);
    else if (!informed || !entry.record.holders.some(({ worker }) => worker === from)) {
      this.#effects.push({ type: "tell", worker: from, task: snapshot(entry) });
    }
  }

  #merge(entry: Entry, change: Partial<TaskRecord>, now: Instant): void {
    if (isSameRecord(entry.record, change)) return;
    const record = mergeRecords(entry.record, change);
    if (isSameRecord(record, entry.record)) return;
    if (record.runs.length !== entry.record.runs.length) entry.runSeenAt = now;
    this.#noteFreedSpace(entry, record);
    // A worker that had no space for the inputs has space for the record of a failure.
    if (record.failure !== entry.record.failure) entry.passedOver.clear();
    entry.record = record;
    this.#index(entry);
    this.#changed.set(entry, new Set());
    this.#dirty.add(entry);
    this.#touchRelated(entry);
  }

  /** The download of a task's result can outdate its dependents, although their records stay the same. */
  #touchRelated({ info, record }: Task): void {
    const dependents = [...this.#dependents.get(info.id) ?? []];
    this.#touch([...info.after, ...dependents]);
    if (fetchedRun(record) === undefined) return;
    for (const entry of dependents.flatMap((id) => this.#tasks.get(id) ?? [])) {
      const state = taskState(entry);
      entry.accepted = acceptedOrigins(this.dependenciesOf(entry));
      if (taskState(entry) === state) continue;
      this.#index(entry);
      this.#changed.set(entry, new Set());
      this.#touchRelated(entry);
    }
  }

  /** Queries keep `knownBy` current only for these tasks. */
  #needsKnownBy(entry: Entry): boolean {
    return this.isAwaited(entry.info.id) || this.#endings.has(entry);
  }

  #noteKnownBy(entry: Entry, worker: PeerId, isKnown: boolean): void {
    if (!this.#needsKnownBy(entry) || entry.knownBy?.get(worker) === isKnown) return;
    (entry.knownBy ??= new Map()).set(worker, isKnown);
    this.#dirty.add(entry);
    this.#touchRelated(entry);
  }

  #index(task: Task): void {
    const { id, after } = task.info;
    const jobId = parentJobId(id);
    this.#activeAtMs.set(jobId, Math.max(this.#activeAtMs.get(jobId) ?? 0, lastEventMs(task)));
    for (const dependency of after) {
      setMember(this.#awaiting, dependency, id, needsDependencies(task));
    }
  }

  /** A worker that has deleted a task's inputs has space for another of that job. */
  #noteFreedSpace({ info, record }: Task, next: TaskRecord): void {
    const refused = this.#refused.get(parentJobId(info.id));
    if (refused === undefined) return;
    for (const { worker, has } of record.holders) {
      const isKept = next.holders.some((one) => one.worker === worker && one.has === "inputs");
      if (has !== "inputs" || isKept) continue;
      // A task that this computer has begun to start keeps its place in the queue.
      const entry = [...refused].findLast((one) =>
        one.passedOver.has(worker) &&
        (this.#self !== undefined || !this.#operations.hasBegun(one.info.id))
      );
      if (entry?.passedOver.delete(worker)) this.#dirty.add(entry);
    }
  }

  /** A full worker would otherwise be offered each of 10,000 tasks, and again every few minutes. */
  #noteRefusal(entry: Entry, isRefused: boolean): void {
    const jobId = parentJobId(entry.info.id);
    setMember(this.#refused, jobId, entry, isRefused);
    this.#operations.setClosed(jobLane("replicate", jobId), this.isHeldBack(jobId));
  }

  /**
   * If this is a mistake, the worker corrects it when it hears of it. Workers ignore what a laptop says
   * about a publication, so a laptop never changes the holders of one.
   */
  #dropHolder(id: JobId, worker: PeerId, now: Instant): void {
    if (this.#self === undefined && isPublicationId(id)) return;
    const entry = this.#tasks.get(id);
    const holder = entry?.record.holders.find((one) => one.worker === worker);
    if (entry === undefined || holder === undefined) return;
    this.#noteKnownBy(entry, worker, false);
    this.#merge(entry, { runs: this.#runsLostBy(holder, entry) }, now);
    if (holder.has === "nothing") return;
    this.#merge(entry, { holders: [emptied(holder)] }, now);
    this.#giveUpIfForgotten(entry, worker, now);
  }

  /**
   * A holder that denies a task has lost its folder, and the task's results with it. That is uncertain if
   * it could have forgotten the task after a download, or if a pool keeps its runs.
   */
  #runsLostBy({ worker, has }: Holder, task: Task): Run[] {
    const seen = this.presence.get(worker);
    const mayBeForgotten = (this.#self === undefined || isClosedTask(task)) &&
      this.#wallMs >= earliestExpiryMs(task, keepDaysOf(seen));
    if (mayBeForgotten || (seen !== undefined && poolOf(seen) !== undefined)) return [];
    // A laptop cannot start a task with dependencies, and a worker of an earlier release would not.
    const isUnrepeatable = this.#self === undefined && task.info.after.length > 0 &&
      !this.presence.workers.some(({ metadata }) => isCapable(metadata, "copy_checks"));
    if (isUnrepeatable) return [];
    // A former holder may since have run the task for another keeper.
    const hadFiles = (run: Run) =>
      run.copies.includes(worker) ||
      (run.worker === worker && (has !== "nothing" || run.is_fetched));
    return task.record.runs.filter((run) => hasFiles(run.end) && hadFiles(run))
      .flatMap((run) => corrected(run, worker, "lost") ?? []);
  }

  /** A worker does not have a run: either its copy of the run's files is gone, or the run has died. */
  #loseRun(
    { id, run, worker }: Extract<SchedulerInput, { type: "run_unknown" }>,
    now: Instant,
  ): void {
    const entry = this.#tasks.get(id);
    if (entry === undefined) return;
    if (!hasRunEnded(run) && worker === run.worker) {
      this.#giveUpIfForgotten(entry, worker, now);
      const end = {
        state: "lost",
        at_ms: this.#wallMs,
        reason: "its worker no longer has it",
      } as const;
      this.#merge(entry, runChange(run, { end }), now);
    } else if (hasFiles(run.end)) {
      // The correction builds on the run as it was asked for, so a later word of the worker wins.
      this.#merge(entry, { runs: [corrected(run, worker, "lost") ?? run] }, now);
    }
  }

  /**
   * A worker that does not know a task has either lost its folder, or has forgotten the task after it
   * ended. Earlier releases forget after a week, whatever the laptop has heard. So a laptop that may have
   * missed the ending gives up its inputs, instead of running the task again (invariant 5).
   */
  #giveUpIfForgotten(entry: Entry, worker: PeerId, now: Instant): void {
    const seen = this.presence.get(worker);
    if (this.#self !== undefined || entry.isHeardOf || isClosedTask(entry)) return;
    // A temporary worker usually starts with an empty folder.
    if (seen === undefined || isTemporary(seen)) return;
    if (this.#wallMs < earliestExpiryMs(entry, keepDaysOf(seen))) return;
    this.#release(entry, now);
    // The temporary workers of that time have left, and will never say so themselves.
    const departed = entry.record.holders.filter(({ worker, rank, has }) =>
      has !== "nothing" && rank >= TEMPORARY_RANK && !this.presence.isAlive(worker)
    );
    this.#merge(entry, { holders: departed.map(emptied) }, now);
    const isKept = entry.record.holders.some(({ has }) => has === "inputs");
    if (!isKept) this.#merge(entry, { failure: EXPIRED }, now);
  }

  #commit(
    { id, run }: Extract<SchedulerInput, { type: "starting" }>,
    now: Instant,
  ): void {
    const operation = this.#operations.get(id)?.operation;
    const entry = operation && this.#tasks.get(operation.task);
    if (entry === undefined) return;
    // A suspended process learns here that its view is outdated.
    this.#reconcile(entry, now);
    if (this.#operations.get(id) === undefined) return;
    entry.committed = id;
    this.#merge(entry, { runs: [run] }, now);
  }

  #finish({ id, outcome }: Extract<SchedulerInput, { type: "finished" }>, now: Instant): void {
    const finished = this.#operations.finish(id, now, { isPostponed: outcome === "postponed" });
    const entry = finished && this.#tasks.get(finished.operation.task);
    if (finished === undefined || entry === undefined) return;
    const { operation, attempts } = finished;
    if (entry.committed === id) entry.committed = undefined;
    if (operation.type === "collect") entry.checked = undefined;
    const isHopeless = outcome === "refused" ||
      (outcome === "failed" && attempts >= REPLICATIONS_MAX);
    if (operation.type === "replicate" && isHopeless) {
      const isBlocked = this.#self === undefined && entry.info.after.length > 0;
      const skipMs = isBlocked ? PASSED_OVER_BLOCKED_MS : PASSED_OVER_MS;
      entry.passedOver.set(operation.to, addMs(now, skipMs));
      this.#touch([...this.#dependents.get(entry.info.id) ?? []]);
    }
    this.#dirty.add(entry);
  }

  #loseInputs(input: { id: JobId; reason: string }, now: Instant): void {
    const entry = this.#tasks.get(input.id);
    // An operation that was reading evicted inputs takes them for lost.
    if (entry === undefined || entry.isEvicted) return;
    entry.hasInputs = false;
    // The first time counts, so that inputs which are sent and lost again do not delay the end.
    entry.inputLoss = { reason: input.reason, at: entry.inputLoss?.at ?? now };
    this.#dirty.add(entry);
  }

  #evictInputs(id: JobId, now: Instant): void {
    const entry = this.#tasks.get(id);
    if (entry === undefined) return;
    entry.hasInputs = false;
    entry.isEvicted = true;
    entry.inputLoss = undefined;
    this.#dirty.add(entry);
    if (entry.info.can_resend) this.#merge(entry, { was_evicted: true }, now);
  }

  /** Deletes the task's files here, and a laptop tells the workers that it has (invariant 5). */
  #release(entry: Entry, now: Instant): void {
    const keepsCheckpoints = entry.record.failure !== undefined && !isClosedTask(entry);
    const isSubmitter = this.#self === undefined && isHeld(entry);
    entry.hasInputs = false;
    entry.isReleased = true;
    // A late report can reopen a task. Its laptop must then not wait for inputs that it has deleted.
    entry.inputLoss = isSubmitter ? { reason: DELETED_INPUTS, at: now } : undefined;
    this.#effects.push({ type: "release", id: entry.info.id, keepsCheckpoints });
    this.#dirty.add(entry);
    if (isSubmitter) this.#merge(entry, { is_acknowledged: true }, now);
  }

  #forget(id: JobId): void {
    const entry = this.#tasks.get(id);
    if (entry === undefined) return;
    this.#effects.push(...this.#operations.set(id, []));
    this.#tasks.delete(id);
    this.#activeAtMs.delete(parentJobId(id));
    for (const dependency of entry.info.after) {
      for (const map of [this.#dependents, this.#awaiting]) setMember(map, dependency, id, false);
    }
    this.#noteRefusal(entry, false);
    this.#touch([...entry.info.after, ...this.#dependents.get(id) ?? []]);
    for (const list of [this.#open, this.#dirty, this.#wakeAt, this.#handovers, this.#endings]) {
      list.delete(entry);
    }
  }

  #isOpen(task: Task): boolean {
    const { id } = task.info;
    // Workers keep a publication's name taken forever. A laptop mirrors its record while a task needs it.
    if (isPublicationId(id)) return this.#self !== undefined || this.isAwaited(id);
    return (this.#self === undefined ? isOpenOnLaptop : isOpenTask)(task, this.isAwaited(id));
  }

  #decide(entry: Entry, now: Instant): TaskDecision {
    const [self, { id }] = [this.#self, entry.info];
    const shared = {
      presence: this.presence,
      room: this.#room,
      now,
      dependencies: this.dependenciesOf(entry),
      isAwaited: this.isAwaited(id),
      isKeptByOldWorker: this.#keptByOldWorkers.has(id),
    };
    if (self === undefined) {
      return isPublicationId(id)
        ? mirrorPublication(entry, shared)
        : new LaptopPolicy(entry, { ...shared, self, wallMs: this.#wallMs })
          .decide();
    }
    const owesEnding = this.#endings.has(entry);
    const context = { ...shared, self, departure: this.#departure, owesEnding };
    return isPublicationId(id)
      ? decidePublication(entry, context)
      : new WorkerPolicy(entry, context).decide();
  }

  #reconcile(entry: Entry, now: Instant): void {
    this.#checkCopies(entry, now);
    if (entry.committed !== undefined) {
      // The run may end before its start is reported, so a leaving worker waits for that report.
      if (this.isLeaving) this.#handovers.set(entry, { isLastCopy: false, isPending: true });
      return;
    }
    const { id } = entry.info;
    const isOpen = this.#isOpen(entry);
    if (isOpen) this.#open.add(entry);
    else this.#open.delete(entry);
    if (!this.#needsKnownBy(entry)) entry.knownBy &&= undefined;
    this.#recordHolding(entry, isOpen, now);
    if (this.#owesEnding(entry)) this.#endings.add(entry);
    else this.#endings.delete(entry);
    let decision = this.#decide(entry, now);
    if (this.#query(decision.peers, now)) decision = this.#decide(entry, now);
    assertSafe(entry, decision);
    if (decision.change !== undefined) this.#merge(entry, decision.change, now);
    if (decision.isReleased && isHeld(entry) && !entry.isReleased) this.#release(entry, now);
    if (decision.wakeAt === FAR_FUTURE) this.#wakeAt.delete(entry);
    else this.#wakeAt.set(entry, decision.wakeAt);
    if (decision.handover === undefined) this.#handovers.delete(entry);
    else this.#handovers.set(entry, decision.handover);
    const wanted = decision.operations.map((operation) => ({
      operation,
      lanes: lanesOf(operation, entry.info),
    }));
    this.#effects.push(...this.#operations.set(id, wanted));
    if (entry.passedOver.size === 0 && this.#refused.size === 0) return;
    const isRefused = entry.passedOver.values().some((until) => now < until) &&
      taskState(entry) === "queued" &&
      keepersOf(entry).length < (this.#self === undefined ? 1 : KEEPERS_WANTED) &&
      !decision.operations.some(({ type }) => type === "replicate");
    this.#noteRefusal(entry, isRefused);
  }

  /** Keeps what the record says about this worker's files true, for as long as anybody needs them. */
  #checkCopies(entry: Entry, now: Instant): void {
    const [worker, { info, record }] = [this.#self, entry];
    if (worker === undefined) return;
    if (!this.#isOpen(entry)) return void (entry.checked = undefined);
    if (entry.checked === record) return;
    const runs = record.runs.filter((run) => hasFiles(run.end) && namesWorker(run, worker))
      .flatMap((run) => {
        const state = this.#stored?.copyState(info.id, run);
        return (state && corrected(run, worker, state)) ?? [];
      });
    if (runs.length > 0) this.#merge(entry, { runs }, now);
    entry.checked = entry.record;
  }

  /** Keeps this worker's entry in the record true, whatever others have written about it. */
  #recordHolding(entry: Entry, isOpen: boolean, now: Instant): void {
    const worker = this.#self;
    if (worker === undefined) return;
    const { holders } = entry.record;
    const own = holders.find((holder) => holder.worker === worker);
    const has = entry.hasInputs ? "inputs" : isOpen ? "record" : "nothing";
    if (own?.has === has) return;
    const seen = this.presence.get(worker);
    const rank = own?.rank ?? holders.length + (entry.hasInputs ? 0 : BYSTANDER_RANK) +
        (seen && isTemporary(seen) ? TEMPORARY_RANK : 0);
    this.#merge(entry, { holders: [{ worker, version: (own?.version ?? 0) + 1, rank, has }] }, now);
  }

  /** Sends the queries that are due. Returns whether there were any. */
  #query(workers: readonly PeerId[], now: Instant): boolean {
    const before = this.#effects.length;
    for (const worker of workers) {
      const query = this.presence.takeQuery(worker, now, this.isLeaving);
      if (query === undefined) continue;
      this.#effects.push({ type: "query", worker, query, ids: this.queriedIds });
    }
    return this.#effects.length > before;
  }

  #tell(entry: Entry, informed: ReadonlySet<PeerId>): SchedulerEffect[] {
    return entry.record.holders
      .filter(({ worker }) => worker !== this.#self && !informed.has(worker))
      .map(({ worker }) => ({ type: "tell", worker, task: snapshot(entry) }));
  }

  #touch(ids: readonly JobId[] | "all"): void {
    const entries = ids === "all"
      ? [...this.#open, ...this.#endings]
      : ids.map((id) => this.#tasks.get(id));
    for (const entry of entries) {
      if (entry !== undefined) this.#dirty.add(entry);
    }
  }
}

/** Checks the decisions that cannot be undone, whichever policy has made them. */
function assertSafe(task: KeptTask, { operations, isReleased }: TaskDecision): void {
  const { info, record } = task;
  const hasEnded = isClosedTask(task) || isFinished(taskState(task));
  assert(!isReleased || hasEnded, "inputs are kept until their task has ended");
  for (const operation of operations) {
    if (operation.type === "start") {
      assert(task.hasInputs, "only a keeper with the inputs starts a run");
      assert(!isClosedTask(task) && record.request !== "cancel", "a closed task never runs again");
      assert(operation.number <= info.runs_max, "a task gets no more runs than its owner allows");
    } else if (operation.type === "end" && operation.run === newestRun(record)) {
      assert(hasEnded || record.request !== undefined, "only a request ends the current run");
    }
  }
}

/** Returns an entry that replaces a holder's, and says that it has nothing. */
function emptied(holder: Holder): Holder {
  return { ...holder, version: holder.version + 1, has: "nothing" };
}

function snapshot({ info, record, accepted }: Task): Task {
  return { info, record, ...(accepted && { accepted }) };
}

/** Adds a member to the set under `key`, or removes it. The map has no empty sets. */
function setMember<T>(map: Map<JobId, Set<T>>, key: JobId, member: T, isIn: boolean): void {
  const members = map.get(key);
  if (isIn) map.set(key, (members ?? new Set<T>()).add(member));
  else if (members?.delete(member) && members.size === 0) map.delete(key);
}

function jobLane(type: TaskOperation["type"], jobId: JobId): string {
  return `${type} ${jobId}`;
}

function needsLane({ owner, needs }: TaskInfo): string {
  return `start ${personOf(owner)} ${JSON.stringify(needs)}`;
}

/** One keeper's requests in the room's queue: in all, of one person, and of those with equal needs. */
const [QUEUED_MAX, QUEUED_PER_PERSON_MAX, QUEUED_PER_NEEDS_MAX] = [48, 16, 8];

/**
 * A job has one request in the room's queue at a time, so others wait for one task of a batch and not
 * for all. Jobs with the same needs leave some of their owner's requests to jobs with other needs.
 */
function lanesOf({ type }: TaskOperation, info: TaskInfo): Wanted["lanes"] {
  const job = jobLane(type, parentJobId(info.id));
  switch (type) {
    case "start":
      // Runs that wait for GPUs must not hold up those that need none.
      if (info.needs.cpu_only) {
        return [[job, 1], [needsLane(info), QUEUED_PER_NEEDS_MAX], ["cpu start", QUEUED_MAX]];
      }
      return [
        [job, 1],
        [needsLane(info), QUEUED_PER_NEEDS_MAX],
        [`start ${personOf(info.owner)}`, QUEUED_PER_PERSON_MAX],
        [type, QUEUED_MAX],
      ];
    case "replicate":
      return [[job, 1], [type, 4]];
    case "collect":
      return [[job, 2], [type, 6]];
    case "mirror":
    case "end":
      return [[type, 32]];
    default:
      return type satisfies never;
  }
}
