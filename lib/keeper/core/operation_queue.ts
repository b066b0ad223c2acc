/**
 * Starts a keeper's operations within their concurrency limits, and retries those that fail.
 *
 *     set ──> waiting ──dispatch──> running ──finish──> resting ──wake──> waiting
 *
 * A lane is a group of operations with a limit. With the lanes `[["job-a", 2], ["all", 3]]`, an operation
 * begins only while fewer than two of `job-a` run, and fewer than three in all.
 *
 * Invariants:
 * 1. Each entry of `#byTask` is in exactly one of `#waiting`, `#running` and `#resting`.
 * 2. An entry that is no longer wanted leaves `#byTask` at once. If it runs, it stays in `#running`
 *    until it finishes, so that it still counts toward its lanes.
 * 3. `#waitingIn` and `#runningIn` count the entries of `#waiting` and `#running`, in each of their lanes.
 * 4. A first lane begins nothing while it is in `#closed`, which its owner decides, or in `#paused`,
 *    which lasts until the next `wake`.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import { addMs, FAR_PAST, type Instant, SECOND_MS } from "../../base/time.ts";
import type { Run } from "../../protocol/job/task.ts";
import { runKey } from "./task_record.ts";

/** Work that takes time, and that the keeper may abort. */
export type TaskOperation =
  & { readonly task: JobId }
  & (
    /** Queue the next run, upload its inputs and start it. */
    | { readonly type: "start"; readonly number: number }
    /** Find out how a run ended, and copy its log and results. Tries `sources` in order. */
    | { readonly type: "collect"; readonly run: Run; readonly sources: readonly PeerId[] }
    /** Copy a training's checkpoints as they are written. */
    | { readonly type: "mirror"; readonly run: Run }
    /** End a run, and wait until it has. A replaced run ends as `lost`: its task is not cancelled. */
    | { readonly type: "end"; readonly run: Run; readonly how: "stop" | "cancel" | "replace" }
    /** Make a worker a holder of the task. */
    | { readonly type: "replicate"; readonly to: PeerId; readonly isRecordOnly?: true }
  );

/** An operation with the groups that it counts toward, and the limit of each. */
export interface Wanted {
  readonly operation: TaskOperation;
  /** Operations with the same first lane have the same other lanes, and start in order. */
  readonly lanes: readonly (readonly [name: string, max: number])[];
}

/** What the runtime has to do about operations. */
export type OperationEffect =
  | { readonly type: "begin"; readonly id: number; readonly operation: TaskOperation }
  | { readonly type: "abort"; readonly id: number };

/** The backoff before the second attempt. It doubles for each further one. */
const RETRY_MS = SECOND_MS;
const RETRY_MS_MAX = 60 * SECOND_MS;
/**
 * The longest backoff after a temporary fault. Higher: a job resumes later when its share is
 * back.
 */
const POSTPONED_MS_MAX = 8 * SECOND_MS;
/** After this many postponements in a row, a lane begins one operation for each `wake`. */
const POSTPONED_IN_ROW_MAX = 8;

interface Entry {
  wanted: Wanted;
  /** Set while it runs. */
  id: number | undefined;
  isAborted: boolean;
  attempts: number;
  postponements: number;
  retryAt: Instant;
}

/** The operations of one keeper. The cost of a call does not grow with the size of a batch. */
export class OperationQueue {
  readonly #byTask = new Map<JobId, Map<string, Entry>>();
  readonly #running = new Map<number, Entry>();
  /** By first lane. Lanes take turns. */
  readonly #waiting = new Map<string, Set<Entry>>();
  readonly #resting = new Set<Entry>();
  readonly #runningIn = new Map<string, number>();
  readonly #waitingIn = new Map<string, number>();
  /** By first lane. An outage of a large batch must not keep the processor and the disk busy. */
  readonly #postponedInRow = new Map<string, number>();
  readonly #paused = new Set<string>();
  readonly #closed = new Set<string>();
  #lastId = 0;

  /** Whether no operation is running or wanted. */
  get isIdle(): boolean {
    return this.#byTask.size === 0 && this.#running.size === 0;
  }

  /** Returns a running operation, unless it was aborted. */
  get(id: number): Wanted | undefined {
    const entry = this.#running.get(id);
    return entry?.isAborted === false ? entry.wanted : undefined;
  }

  /** Returns the operations that a task is waiting for or running. */
  of(task: JobId): TaskOperation[] {
    return [...this.#byTask.get(task)?.values() ?? []].map(({ wanted }) => wanted.operation);
  }

  /** Returns whether any operation of a task has begun. */
  hasBegun(task: JobId): boolean {
    return this.#byTask.get(task)?.values().some(({ id }) => id !== undefined) ?? false;
  }

  /** Closes or opens a first lane. A closed lane begins no operation. */
  setClosed(lane: string, isClosed: boolean): void {
    if (isClosed) this.#closed.add(lane);
    else this.#closed.delete(lane);
  }

  /** Returns how many operations of a lane wait behind each running one, rounded up. */
  backlog(lane: string): number {
    return Math.ceil((this.#waitingIn.get(lane) ?? 0) / (this.#runningIn.get(lane) || 1));
  }

  /** Replaces the operations of a task. Returns the aborts of running ones that are not wanted. */
  set(task: JobId, all: readonly Wanted[]): OperationEffect[] {
    const before = this.#byTask.get(task) ?? new Map<string, Entry>();
    const after = new Map<string, Entry>();
    for (const wanted of all) {
      const key = keyOf(wanted.operation);
      const known = before.get(key);
      const entry = known ??
        {
          wanted,
          id: undefined,
          isAborted: false,
          attempts: 0,
          postponements: 0,
          retryAt: FAR_PAST,
        };
      if (known === undefined) this.#enqueue(entry);
      else known.wanted = { ...known.wanted, operation: wanted.operation };
      after.set(key, entry);
      before.delete(key);
    }
    if (after.size === 0) this.#byTask.delete(task);
    else this.#byTask.set(task, after);
    return [...before.values()].flatMap((entry): OperationEffect[] => {
      entry.isAborted = true;
      this.#resting.delete(entry);
      this.#dequeue(entry);
      return entry.id === undefined ? [] : [{ type: "abort", id: entry.id }];
    });
  }

  /**
   * An operation has ended. If its task still wants it, it is repeated after a pause.
   *
   * @returns The operation, and how often it has been tried.
   */
  finish(
    id: number,
    now: Instant,
    { isPostponed = false } = {},
  ): { operation: TaskOperation; attempts: number } | undefined {
    const entry = this.#running.get(id);
    if (entry === undefined) return undefined;
    this.#running.delete(id);
    count(this.#runningIn, entry, -1);
    entry.id = undefined;
    const pauseMs = isPostponed
      ? Math.min(RETRY_MS * 2 ** entry.postponements++, POSTPONED_MS_MAX)
      : Math.min(RETRY_MS * 2 ** entry.attempts++, RETRY_MS_MAX);
    entry.retryAt = addMs(now, pauseMs);
    const lane = firstLane(entry);
    const inRow = isPostponed ? (this.#postponedInRow.get(lane) ?? 0) + 1 : 0;
    if (inRow === 0) this.#postponedInRow.delete(lane);
    else this.#postponedInRow.set(lane, inRow);
    if (inRow >= POSTPONED_IN_ROW_MAX) this.#paused.add(lane);
    if (!entry.isAborted) this.#resting.add(entry);
    return { operation: entry.wanted.operation, attempts: entry.isAborted ? 0 : entry.attempts };
  }

  /** Lets the operations whose pause is over wait for their lanes again. */
  wake(now: Instant): void {
    this.#paused.clear();
    for (const entry of this.#resting) {
      if (now >= entry.retryAt && this.#resting.delete(entry)) this.#enqueue(entry);
    }
  }

  /** Begins every waiting operation for which there is room. */
  dispatch(): OperationEffect[] {
    const effects: OperationEffect[] = [];
    for (let before = -1; effects.length > before;) {
      before = effects.length;
      for (const [lane, entries] of [...this.#waiting]) {
        if (this.#closed.has(lane)) continue;
        const [entry] = entries;
        const isFull = ([name, max]: Wanted["lanes"][number]) =>
          (this.#runningIn.get(name) ?? 0) >= max;
        if (entry === undefined || this.#paused.has(lane) || entry.wanted.lanes.some(isFull)) {
          continue;
        }
        this.#dequeue(entry);
        // The lane goes to the back, so that lanes take turns.
        if (this.#waiting.delete(lane)) this.#waiting.set(lane, entries);
        entry.id = ++this.#lastId;
        this.#running.set(entry.id, entry);
        count(this.#runningIn, entry, 1);
        effects.push({ type: "begin", id: entry.id, operation: entry.wanted.operation });
      }
    }
    return effects;
  }

  #enqueue(entry: Entry): void {
    const lane = firstLane(entry);
    this.#waiting.set(lane, (this.#waiting.get(lane) ?? new Set()).add(entry));
    count(this.#waitingIn, entry, 1);
  }

  #dequeue(entry: Entry): void {
    const entries = this.#waiting.get(firstLane(entry));
    if (entries?.delete(entry) !== true) return;
    if (entries.size === 0) this.#waiting.delete(firstLane(entry));
    count(this.#waitingIn, entry, -1);
  }
}

function firstLane({ wanted }: Entry): string {
  return wanted.lanes[0]?.[0] ?? "";
}

function count(counts: Map<string, number>, { wanted }: Entry, change: number): void {
  for (const [lane] of wanted.lanes) {
    const total = (counts.get(lane) ?? 0) + change;
    if (total === 0) counts.delete(lane);
    else counts.set(lane, total);
  }
}

function keyOf(operation: TaskOperation): string {
  switch (operation.type) {
    case "start":
      return `start ${operation.number}`;
    case "collect":
      return `collect ${runKey(operation.run)} ${operation.sources.join()}`;
    case "mirror":
      return `mirror ${runKey(operation.run)}`;
    case "end":
      return `${operation.how} ${runKey(operation.run)}`;
    case "replicate":
      return `replicate ${operation.task} ${operation.to}${
        operation.isRecordOnly ? " record" : ""
      }`;
    default:
      return operation satisfies never;
  }
}
