/**
 * Merges the copies of a task's record and derives the task's state from it. Merging is
 * commutative, associative and idempotent, so keepers that exchange records agree without consensus.
 */

import type { PeerId, Sha256 } from "../../base/id.ts";
import { isContainer } from "../../base/shared_parts.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import type { EndRequest } from "../../protocol/job/run.ts";
import {
  type CopyState,
  type Correction,
  type Holder,
  HOLDERS_MAX,
  RECORDED_RUNS_MAX,
  type Run,
  type RunOutcome,
  type TaskInfo,
  type TaskRecord,
  type TaskState,
} from "../../protocol/job/task.ts";
import { areFilesLost, durableCopies } from "./run_copies.ts";

/** A task with its history. */
export interface Task {
  readonly info: TaskInfo;
  readonly record: TaskRecord;
  /**
   * For each task in `after`, the digest of the result that its owner has downloaded, if any. It is
   * derived by {@linkcode acceptedOrigins}, and never stored or sent.
   */
  readonly accepted?: readonly (Sha256 | undefined)[] | undefined;
}

/** The record of a task that was just submitted. */
export const EMPTY_RECORD: TaskRecord = { holders: [], runs: [] };

/** Added to the rank of a worker that leaves by itself, so that a lasting one leads. */
export const TEMPORARY_RANK = 1_000;

const END_STATES: readonly RunOutcome["state"][] = ["lost", "cancelled", "failed", "succeeded"];
const COPY_STATES: readonly CopyState[] = ["stored", "lost", "removed"];
const HOLDINGS: readonly Holder["has"][] = ["nothing", "record", "inputs"];

/** Returns a record with everything that either one knows. */
export function mergeRecords(one: TaskRecord, other: Partial<TaskRecord>): TaskRecord {
  const holders = mergeBy(one.holders, other.holders, isSameWorker, newerHolder)
    .sort((a, b) => a.rank - b.rank || compareText(a.worker, b.worker));
  const runs = mergeBy(one.runs, other.runs, isSameRun, mergeRuns)
    .sort((a, b) => a.number - b.number || compareText(b.worker, a.worker));
  const offered = [...new Set([...one.offered_to ?? [], ...other.offered_to ?? []])]
    .filter((worker) => !isListed(holders, worker)).sort();
  const request = strongerRequest(one.request, other.request);
  const jobRequest = strongerRequest(one.job_request, other.job_request);
  const failure = greatest([one.failure, other.failure], (reason) => [reason]);
  const lacksDependency = failure !== undefined &&
    [one, other].some((record) => record.failure === failure && record.lacks_dependency);
  const trouble = greatest(
    [one.trouble, other.trouble],
    ({ at_ms, reason, is_unkept }) => [at_ms, reason, Number(is_unkept === true)],
  );
  const jobSize = greatest([one.job_size, other.job_size], (size) => [size]);
  const rejected = greatest([one.job_rejected, other.job_rejected], (count) => [count]);
  const withdrawn = greatest([one.job_withdrawn, other.job_withdrawn], (count) => [count]);
  return {
    holders: holders.slice(0, HOLDERS_MAX),
    runs: runs.slice(-RECORDED_RUNS_MAX),
    ...(request && { request }),
    ...(failure !== undefined && { failure }),
    ...(lacksDependency && { lacks_dependency: true }),
    ...(trouble && { trouble }),
    ...(offered.length > 0 && { offered_to: offered.slice(0, HOLDERS_MAX) }),
    ...((one.is_acknowledged ?? other.is_acknowledged) && { is_acknowledged: true }),
    ...((one.was_evicted ?? other.was_evicted) && { was_evicted: true }),
    ...(jobRequest && { job_request: jobRequest }),
    ...(jobSize !== undefined && { job_size: jobSize }),
    ...(rejected !== undefined && { job_rejected: rejected }),
    ...(withdrawn !== undefined && { job_withdrawn: withdrawn }),
  };
}

/** Returns whether two records are equal. It allocates nothing, since most news changes nothing. */
export function isSameRecord(one: TaskRecord, other: Partial<TaskRecord>): boolean {
  return isSameValue(one, other);
}

/** Returns a change that adds `facts` to one run. */
export function runChange(
  { number, worker, at_ms }: Pick<Run, "number" | "worker" | "at_ms">,
  info: Partial<Run> = {},
): Partial<TaskRecord> {
  return { runs: [{ number, worker, at_ms, copies: [], ...info }] };
}

/** Identifies a run among those of its task. */
export function runKey({ number, worker }: Pick<Run, "number" | "worker">): string {
  return `${number} ${worker}`;
}

/** Returns whether a run is known to have ended, and not only presumed lost. */
export function hasRunEnded({ end }: Run): boolean {
  return end !== undefined && end.is_presumed !== true;
}

/**
 * Returns a run if the record takes its loss for certain, so that no keeper asks about it any more. It may
 * be alive: if one keeper's start never arrived, another can start the same number on the same worker.
 */
export function lostRun(record: TaskRecord, key: Pick<Run, "number" | "worker">): Run | undefined {
  return record.runs.find((run) =>
    isSameRun(run, key) && hasRunEnded(run) && run.end?.state === "lost"
  );
}

/** The run that replaces all others. Of two with one number, every keeper picks the same. */
export function newestRun({ runs }: TaskRecord): Run | undefined {
  return runs.at(-1);
}

/** The run whose results the owner has downloaded. The files of a lost run do not count. */
export function fetchedRun(record: TaskRecord): Run | undefined {
  return record.runs.find((run) =>
    run.is_fetched && run.end?.state !== "lost" &&
    (run.end?.state === "succeeded" || run === newestRun(record))
  );
}

/** The successful runs that may count as the task's result, best first. A download settles it. */
export function resultRuns(record: TaskRecord): Run[] {
  const fetched = fetchedRun(record);
  return (fetched === undefined ? record.runs.toReversed() : [fetched])
    .filter(({ end }) => end?.state === "succeeded");
}

/** Returns a task's `accepted`, given the tasks in its `after`. */
export function acceptedOrigins(dependencies: readonly (Task | undefined)[]): Task["accepted"] {
  const digests = dependencies.map((one) => one && fetchedRun(one.record)?.end?.digest);
  return digests.some((digest) => digest !== undefined) ? digests : undefined;
}

/** Returns whether a run has read other results than those that its owner has downloaded. */
export function isOutdated(run: Run, { accepted = [] }: Task): boolean {
  return !run.is_fetched &&
    accepted.some((digest, at) => digest !== undefined && digest !== run.origins?.[at]);
}

/**
 * Returns the successful runs that need no replacement, best first. A result that is lost everywhere
 * stays final if it was downloaded, or if its owner allows no further run.
 */
export function validResults(task: Task): Run[] {
  return resultRuns(task.record).filter((run) =>
    !isOutdated(run, task) &&
    (!areFilesLost(run) || run.is_fetched || run.number >= task.info.runs_max)
  );
}

/** Returns a task's state. One whose result is lost or outdated is `queued` again. */
export function taskState(task: Task): TaskState {
  const { info, record } = task;
  // The result of a publication is its inputs.
  if (isPublicationId(info.id)) return record.request === "cancel" ? "cancelled" : "succeeded";
  const newest = newestRun(record);
  const state = newest?.end?.state;
  const isCancelled = record.request === "cancel" || state === "cancelled";
  const isSettled = state !== undefined || isCancelled || fetchedRun(record) !== undefined;
  if (isSettled && validResults(task).length > 0) return "succeeded";
  if (isCancelled) return "cancelled";
  if (state === "failed" || record.failure !== undefined) return "failed";
  if (newest === undefined || state === "succeeded") return "queued";
  if (state === undefined) return "running";
  return newest.number < info.runs_max ? "queued" : "failed";
}

/**
 * Returns the runs that may still be going on and could give the task its result, newest first. It has
 * several after a partition.
 */
export function openRuns(task: Task): Run[] {
  const newest = newestRun(task.record);
  return task.record.runs
    .filter((run) => !hasRunEnded(run) && (run === newest || !isOutdated(run, task))).reverse();
}

/** Returns whether a task in that state has an outcome. */
export function isFinished(state: TaskState): boolean {
  return state !== "queued" && state !== "running";
}

/** Returns whether the owner wants nothing more of a task: it is cancelled or downloaded. */
export function isClosedTask(task: Task): boolean {
  return fetchedRun(task.record) !== undefined || taskState(task) === "cancelled";
}

/**
 * Returns whether a holder of a closed task has yet to hear of that. A temporary worker usually never
 * returns, so it counts only if it could start the task again.
 */
export function awaitsEnding({ has, rank }: Holder): boolean {
  return has === "inputs" || (has === "record" && rank < TEMPORARY_RANK);
}

/**
 * Returns whether a task is closed, and everybody who could start it again has confirmed that. A worker
 * that got the inputs with an offer or a run may have kept them, even if no answer ever came.
 */
export function isEndingConfirmed(task: Task): boolean {
  const { is_acknowledged, holders, runs, offered_to = [] } = task.record;
  const unreported = runs.filter(({ end }) => end === undefined || end.state === "lost");
  const recipients = [...offered_to, ...unreported.map(({ worker }) => worker)];
  return isClosedTask(task) && is_acknowledged === true && !holders.some(awaitsEnding) &&
    recipients.every((worker) => isListed(holders, worker));
}

/**
 * Returns whether everybody has let go of a task that no record shows as closed. Its holders have
 * forgotten it, so it was downloaded elsewhere or has expired.
 */
export function isForgottenTask({ record }: Task): boolean {
  const { is_acknowledged, holders } = record;
  return is_acknowledged === true && holders.length > 0 &&
    holders.every(({ has }) => has === "nothing");
}

/** Returns whether the owner allows a task another run, in case it needs one. */
export function mayRunAgain({ info, record }: Task): boolean {
  return record.request !== "cancel" && (newestRun(record)?.number ?? 0) < info.runs_max;
}

/** Returns whether a task may still run, and so needs the results that it depends on. */
export function needsDependencies(task: Task): boolean {
  return !isClosedTask(task) && taskState(task) !== "failed";
}

/** Returns whether a task has failed because the machine or trainer of its last run died. */
export function isLostTask(task: Task): boolean {
  return taskState(task) === "failed" && task.record.failure === undefined &&
    newestRun(task.record)?.end?.state === "lost";
}

/** Returns why a failed task failed. */
export function failureReason({ record }: Task): string {
  const { end, number = 0 } = newestRun(record) ?? {};
  if (record.failure !== undefined) return record.failure;
  const reason = end?.reason ?? "its worker gave no reason";
  if (end?.state !== "lost") return reason;
  return number === 1 ? `The run was lost: ${reason}` : `All ${number} runs were lost: ${reason}`;
}

/** Returns what delays the task's next run, if that may still apply. */
export function startFault(task: Task): string | undefined {
  const { trouble } = task.record;
  if (trouble === undefined || trouble.at_ms < (newestRun(task.record)?.at_ms ?? 0)) {
    return undefined;
  }
  return trouble.is_unkept && keepersOf(task).length > 0 ? undefined : trouble.reason;
}

/** The holders that could finish the task or serve its result on their own. */
export function keepersOf(task: Task): PeerId[] {
  const copies = resultHolders(task);
  return task.record.holders.filter(({ worker, has }) =>
    has === "inputs" || (has === "record" && copies.includes(worker))
  ).map(({ worker }) => worker);
}

/** The workers that have stored the task's result, or the files of its failed run. */
export function resultHolders(task: Task): PeerId[] {
  const { record } = task;
  const hasFailed = newestRun(record)?.end?.state === "failed" && taskState(task) === "failed";
  // Nobody copies a result that is known to be outdated, so it makes no keeper.
  const mayCount = (run: Run) => run.origins === undefined || !isOutdated(run, task);
  const served = hasFailed ? record.runs.slice(-1) : resultRuns(record).filter(mayCount);
  return served.flatMap(durableCopies);
}

function strongerRequest(one?: EndRequest, other?: EndRequest): EndRequest | undefined {
  return other === "cancel" ? other : one ?? other;
}

function isListed(holders: readonly Holder[], worker: PeerId): boolean {
  return holders.some((holder) => holder.worker === worker);
}

function mergeRuns(one: Run, other: Run): Run {
  // If two keepers have recorded the run with different inputs, nobody knows which it has read.
  const first = one.origins ?? other.origins;
  const second = other.origins ?? first;
  const origins = String(first) === String(second) ? first : [];
  const returns = Math.max(one.returns ?? 0, other.returns ?? 0);
  const endOf = (run: Run) =>
    hasRunEnded(run) || (run.returns ?? 0) === returns ? run.end : undefined;
  const end = greatest([endOf(one), endOf(other)], (end) => [
    Number(end.is_presumed !== true),
    END_STATES.indexOf(end.state),
    end.suspect ?? "",
    -end.at_ms,
    end.reason === undefined ? "" : ` ${end.reason}`,
    end.digest ?? "",
    Number(end.stopped_early === true),
    Number(end.has_no_result === true),
  ]);
  const corrections = mergeBy(
    one.corrections ?? [],
    other.corrections,
    isSameWorker,
    newerCorrection,
  )
    .sort((a, b) => compareText(a.worker, b.worker)).slice(0, HOLDERS_MAX);
  return {
    number: one.number,
    worker: one.worker,
    at_ms: Math.min(one.at_ms, other.at_ms),
    ...(origins && { origins }),
    ...(end && {
      end: {
        state: end.state,
        at_ms: end.at_ms,
        ...(end.reason !== undefined && { reason: end.reason }),
        ...(end.suspect !== undefined && { suspect: end.suspect }),
        ...(end.digest && { digest: end.digest }),
        ...(end.stopped_early && { stopped_early: true }),
        ...(end.is_presumed && { is_presumed: true }),
        ...(end.has_no_result && { has_no_result: true }),
      },
    }),
    ...(returns > 0 && { returns }),
    copies: [...new Set([...one.copies, ...other.copies])].toSorted().slice(0, HOLDERS_MAX),
    ...(corrections.length > 0 && { corrections }),
    ...((one.is_fetched ?? other.is_fetched) && { is_fetched: true }),
  };
}

/** A tie goes to the loss. If that is wrong, the worker corrects it, and nobody has relied on a copy. */
function newerCorrection(one: Correction, other: Correction): Correction {
  const lead = other.version - one.version ||
    COPY_STATES.indexOf(other.state) - COPY_STATES.indexOf(one.state);
  const { worker, version, state } = lead > 0 ? other : one;
  return { worker, version, state };
}

function newerHolder(one: Holder, other: Holder): Holder {
  const lead = other.version - one.version ||
    HOLDINGS.indexOf(other.has) - HOLDINGS.indexOf(one.has) || other.rank - one.rank;
  const { worker, version, rank, has } = lead > 0 ? other : one;
  return { worker, version, rank, has };
}

/** Every item passes through `merge`, which gives equal items the same form. */
function mergeBy<T>(
  one: readonly T[],
  other: readonly T[] = [],
  isSame: (a: T, b: T) => boolean,
  merge: (a: T, b: T) => T,
): T[] {
  const merged: T[] = [];
  for (const item of one.concat(other)) {
    // A record has at most a few dozen items, and usually two.
    const found = merged.findIndex((known) => isSame(known, item));
    const at = found < 0 ? merged.length : found;
    merged[at] = merge(merged[at] ?? item, item);
  }
  return merged;
}

function isSameWorker(one: { worker: PeerId }, other: { worker: PeerId }): boolean {
  return one.worker === other.worker;
}

function isSameRun(one: Run, other: Pick<Run, "number" | "worker">): boolean {
  return one.number === other.number && one.worker === other.worker;
}

/** Compares JSON values. A missing property equals an undefined one. */
function isSameValue(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (!isContainer(one) || !isContainer(other)) return false;
  if (Array.isArray(one)) {
    return Array.isArray(other) && one.length === other.length &&
      one.every((item, at) => isSameValue(item, other[at]));
  }
  for (const key in one) if (!isSameValue(one[key], other[key])) return false;
  for (const key in other) if (one[key] === undefined && other[key] !== undefined) return false;
  return true;
}

function greatest<T>(
  [one, other]: readonly [T | undefined, T | undefined],
  keyOf: (item: T) => readonly (number | string)[],
): T | undefined {
  if (one === undefined || other === undefined || one === other) return one ?? other;
  const first = keyOf(one);
  const second = keyOf(other);
  const index = first.findIndex((value, at) => value !== second[at]);
  if (index < 0) return second.length > first.length ? other : one;
  const a = first[index];
  const b = second[index];
  return a !== undefined && b !== undefined && a < b ? other : one;
}

function compareText(one: string, other: string): number {
  return one < other ? -1 : Number(one > other);
}
