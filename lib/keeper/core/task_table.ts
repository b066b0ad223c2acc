/**
 * Holds a keeper's tasks, and tracks which must be decided again and which must be saved. A step of the
 * scheduler therefore costs time only for the tasks that it affects, even in a batch of 10,000.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import { SetMap } from "../../base/set_map.ts";
import type { Instant } from "../../base/time.ts";
import type { EndRequest } from "../../protocol/job/run.ts";
import { parentJobId, type TaskInfo, type TaskRecord } from "../../protocol/job/task.ts";
import type { InputState } from "./input_state.ts";
import type { SchedulerStep } from "./scheduler_step.ts";
import type { KeptTask } from "./task_decision.ts";
import { lastEventMs } from "./task_expiry.ts";
import {
  acceptedOrigins,
  EMPTY_RECORD,
  fetchedRun,
  isSameRecord,
  mergeRecords,
  needsDependencies,
  newestRun,
  type Task,
  taskState,
} from "./task_record.ts";

/** A task as the scheduler's modules change it. */
export class TaskEntry implements KeptTask {
  readonly info: TaskInfo;
  record: TaskRecord;
  accepted: Task["accepted"];
  inputs: InputState = { name: "absent" };
  wasAway = false;
  isReserved = false;
  /** Whether a worker has sent its record since the room came into view. */
  isHeardOf: boolean;
  knownBy: Map<PeerId, boolean> | undefined;
  /** The record that was last compared with the disk; undefined if the disk may have changed since. */
  checked: TaskRecord | undefined;
  /** The `start` that has recorded its run, and must not be aborted. */
  committed: number | undefined;

  constructor({ info, record }: Task, readonly isNew: boolean, public runSeenAt: Instant) {
    this.info = info;
    this.record = mergeRecords(EMPTY_RECORD, record);
    this.isHeardOf = isNew;
  }

  get hasInputs(): boolean {
    return this.inputs.name === "stored";
  }

  /** The task as it is now, which later steps do not change. */
  get snapshot(): Task {
    const { info, record, accepted } = this;
    return { info, record, ...(accepted && { accepted }) };
  }
}

export class TaskTable {
  /** In the order of their arrival. */
  readonly entries = new Map<JobId, TaskEntry>();
  /** Tasks that are neither cancelled nor downloaded, or still have work to do. */
  readonly open = new Set<TaskEntry>();
  /** Tasks that this step must decide again. */
  readonly dirty = new Set<TaskEntry>();
  /** Tasks that this step must save, with the workers that know the change already. */
  readonly changed = new Map<TaskEntry, Set<PeerId>>();
  /** When time alone may change the decision about a task. */
  readonly wakeAt = new Map<TaskEntry, Instant>();
  readonly #dependents = new SetMap<JobId, JobId>();
  /** Those of the dependents that may still run. */
  readonly #awaiting = new SetMap<JobId, JobId>();
  /** For each job, the tasks whose records have that `job_request`. */
  readonly #ended = { stop: new SetMap<JobId, JobId>(), cancel: new SetMap<JobId, JobId>() };
  readonly #activeAtMs = new Map<JobId, number>();
  readonly #step: SchedulerStep;
  readonly #beforeChange: (task: Task, next: TaskRecord) => void;

  constructor(step: SchedulerStep, beforeChange: (task: Task, next: TaskRecord) => void) {
    this.#step = step;
    this.#beforeChange = beforeChange;
  }

  /** Returns the tasks that a task depends on, as far as they are known. */
  dependenciesOf({ info }: Task): (TaskEntry | undefined)[] {
    return info.after.map((id) => this.entries.get(id));
  }

  /** Returns whether a task that is not downloaded, cancelled or failed needs that task's results. */
  isAwaited(id: JobId): boolean {
    return this.#awaiting.get(id).size > 0;
  }

  /** Returns the date of the last event of any task of that task's job. */
  activeAtMs(task: Task): number {
    return this.#activeAtMs.get(parentJobId(task.info.id)) ?? lastEventMs(task);
  }

  /** Returns how that task's whole job was ended, by the record of any of its tasks. */
  jobRequestOf({ info }: Task): EndRequest | undefined {
    const jobId = parentJobId(info.id);
    if (this.#ended.cancel.get(jobId).size > 0) return "cancel";
    return this.#ended.stop.get(jobId).size > 0 ? "stop" : undefined;
  }

  /** Adds a task, which may be in the table already. */
  add(entry: TaskEntry): void {
    const { id, after } = entry.info;
    this.entries.set(id, entry);
    for (const dependency of after) this.#dependents.set(dependency, id, true);
    this.#index(entry);
    this.touchRelated(entry);
  }

  delete(entry: TaskEntry): void {
    const { id, after } = entry.info;
    this.entries.delete(id);
    this.#activeAtMs.delete(parentJobId(id));
    for (const ended of Object.values(this.#ended)) ended.set(parentJobId(id), id, false);
    for (const dependency of after) {
      for (const map of [this.#dependents, this.#awaiting]) map.set(dependency, id, false);
    }
    this.touch([...after, ...this.#dependents.get(id)]);
    for (const list of [this.open, this.dirty, this.wakeAt]) list.delete(entry);
  }

  /** Adds facts to a task's record. If they are news, it is saved, sent and decided again. */
  merge(entry: TaskEntry, change: Partial<TaskRecord>): void {
    if (isSameRecord(entry.record, change)) return;
    const record = mergeRecords(entry.record, change);
    if (isSameRecord(record, entry.record)) return;
    const isRunNews = record.runs.length !== entry.record.runs.length ||
      newestRun(record)?.returns !== newestRun(entry.record)?.returns;
    if (isRunNews) entry.runSeenAt = this.#step.now;
    this.#beforeChange(entry, record);
    entry.record = record;
    this.#index(entry);
    this.changed.set(entry, new Set());
    this.dirty.add(entry);
    this.touchRelated(entry);
  }

  /** Has these tasks decided again in this step. */
  touch(tasks: Iterable<JobId | TaskEntry>): void {
    for (const task of tasks) {
      const entry = typeof task === "string" ? this.entries.get(task) : task;
      if (entry !== undefined) this.dirty.add(entry);
    }
  }

  touchDependents({ info }: Task): void {
    this.touch(this.#dependents.get(info.id));
  }

  /**
   * Touches a task's dependencies and dependents.
   *
   * A download makes one of the task's results the accepted one (invariant 4). A dependent that has read
   * another is then outdated, although its own record stays the same. It counts as changed, or its owner
   * would get predictions from a model that they do not have.
   */
  touchRelated({ info, record }: Task): void {
    const dependents = [...this.#dependents.get(info.id)];
    this.touch([...info.after, ...dependents]);
    if (fetchedRun(record) === undefined) return;
    for (const entry of dependents.flatMap((id) => this.entries.get(id) ?? [])) {
      const state = taskState(entry);
      entry.accepted = acceptedOrigins(this.dependenciesOf(entry));
      if (taskState(entry) === state) continue;
      this.#index(entry);
      this.changed.set(entry, new Set());
      this.touchRelated(entry);
    }
  }

  #index(task: Task): void {
    const { id, after } = task.info;
    this.#activeAtMs.set(parentJobId(id), Math.max(this.activeAtMs(task), lastEventMs(task)));
    for (const dependency of after) this.#awaiting.set(dependency, id, needsDependencies(task));
    const { job_request: request } = task.record;
    if (request === undefined) return;
    if (this.#ended[request].get(parentJobId(id)).size === 0) this.touch(this.open);
    this.#ended[request].set(parentJobId(id), id, true);
  }
}
