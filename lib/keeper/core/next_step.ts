/**
 * Answers, for any task, who acts next and until when. Commands and views ask here, as keepers do at a
 * deadline, so that they cannot disagree about whether a task is still worth waiting for.
 *
 * The answer is derived from the task's record, in which each worker writes what it has on its disk.
 * It is total: a task that has not ended always has somebody responsible for it. A run has no deadline,
 * because its worker reports its end, and neither has a download, because results never expire.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import type { Run } from "../../protocol/job/task.ts";
import { workersWith } from "./run_copies.ts";
import {
  hasRunEnded,
  isClosedTask,
  isForgottenTask,
  mayRunAgain,
  newestRun,
  openRuns,
  type Task,
  taskState,
  validResults,
} from "./task_record.ts";
import { areResultsDenied, areResultsGone } from "./task_results.ts";

/** What the answer depends on besides the task's record. */
export interface RoomFacts {
  isOnline(worker: PeerId): boolean;
  /** Returns the pool that serves a worker's finished runs, if it is online. */
  poolOf(worker: PeerId): PeerId | undefined;
  taskOf(id: JobId): Task | undefined;
  /** Returns the date at which the task fails if nothing of its job has run. */
  deadlineMs(task: Task): number;
  /** Returns whether this is the computer that submitted the task, and it may still start it. */
  canResubmit(task: Task): boolean;
}

/** A wait that ends at a date, in ms since 1970. It is `Infinity` for results, and while an awaited job has its own. */
interface Wait {
  readonly untilMs: number;
  /** The tasks whose results are needed first, and that no online worker has. */
  readonly waitsFor: readonly JobId[];
}

/** Who has to act on a task. */
export type NextStep =
  /** It has failed, or was cancelled, downloaded or forgotten, or its results are gone for good. */
  | { readonly actor: "nobody" }
  /** A worker runs it. */
  | { readonly actor: "runner"; readonly worker: PeerId }
  /** Its owner downloads its results. */
  | { readonly actor: "owner" }
  /** A worker that has its inputs starts the next run. */
  | { readonly actor: "keeper"; readonly worker: PeerId } & Wait
  /** The computer that submitted it hands it over or starts it. */
  | { readonly actor: "submitter" } & Wait
  /** Only workers that are offline have what it needs, and one of them must return. */
  | {
    readonly actor: "offline_workers";
    readonly workers: readonly PeerId[];
    readonly have: "inputs" | "run" | "results";
  } & Wait;

export function nextStep(task: Task, room: RoomFacts): NextStep {
  const { record } = task;
  const state = taskState(task);
  const hasEnded = state === "failed" || state === "cancelled" || isClosedTask(task) ||
    isForgottenTask(task) || areResultsGone(task, room.poolOf);
  if (hasEnded) return { actor: "nobody" };
  const run = newestRun(record);
  const live = openRuns(task).find(({ worker }) => room.isOnline(worker));
  if (live !== undefined && state !== "succeeded") return { actor: "runner", worker: live.worker };
  const results = state === "succeeded" ? validResults(task) : [];
  if (results.some((one) => isServed(one, room))) {
    return areResultsDenied(task) ? { actor: "nobody" } : { actor: "owner" };
  }
  if (live !== undefined) return { actor: "runner", worker: live.worker };

  // It needs another run, or the return of a worker.
  const wait = { untilMs: room.deadlineMs(task), waitsFor: unservedDependencies(task, room) };
  const mayRun = mayRunAgain(task);
  const keepers = record.holders.flatMap(({ worker, has }) => has === "inputs" ? worker : []);
  const keeper = keepers.find((worker) => room.isOnline(worker));
  if (mayRun && keeper !== undefined) return { actor: "keeper", worker: keeper, ...wait };
  if (mayRun && room.canResubmit(task) && wait.waitsFor.length === 0) {
    return { actor: "submitter", ...wait };
  }
  if (results.length > 0) {
    if (areResultsDenied(task)) return { actor: "nobody" };
    const workers = [...new Set(results.flatMap((one) => workersWith(one)))];
    return { actor: "offline_workers", workers, have: "results", untilMs: Infinity, waitsFor: [] };
  }
  if (run !== undefined && !hasRunEnded(run) && !room.isOnline(run.worker)) {
    return { actor: "offline_workers", workers: [run.worker], have: "run", ...wait };
  }
  return mayRun && keepers.length > 0
    ? { actor: "offline_workers", workers: keepers, have: "inputs", ...wait }
    : { actor: "submitter", ...wait };
}

/** Returns whether the step's time is up, with no worker online that could still take it. */
export function isAbandoned(step: NextStep, wallMs: number): boolean {
  return (step.actor === "submitter" || step.actor === "offline_workers") && wallMs >= step.untilMs;
}

/** Returns whether a task has succeeded, but no download is known and none is possible any more. */
export function areResultsMissing(task: Task, step: NextStep): boolean {
  return step.actor === "nobody" && taskState(task) === "succeeded" && !isClosedTask(task);
}

function isServed(run: Run, room: RoomFacts): boolean {
  return workersWith(run, room.poolOf).some(room.isOnline);
}

function unservedDependencies({ info }: Task, room: RoomFacts): JobId[] {
  return info.after.filter((id) => {
    if (isPublicationId(id)) return false;
    const task = room.taskOf(id);
    return task === undefined || taskState(task) !== "succeeded" ||
      !validResults(task).some((run) => isServed(run, room));
  });
}
