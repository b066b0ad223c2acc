/**
 * Decides whether a command keeps waiting for a task that it cannot follow anywhere just now. In each
 * table, the first row that applies gives the verdict. Giving up too soon reports a loss although the
 * room finishes the job, and never giving up leaves a script waiting forever.
 */

import { type Failure, UnknownRun } from "../../../base/failure.ts";
import type { KeptTask } from "../../../keeper/core/task_decision.ts";
import { taskState } from "../../../keeper/core/task_record.ts";
import { LIVENESS_TIMING, registeredWithinMs } from "../../../net/core/liveness_timing.ts";
import type { Run } from "../../../protocol/job/task.ts";

const { noticeMs } = LIVENESS_TIMING;

/** What a follower knows about a task without a usable source. */
export interface WaitFacts {
  readonly task: KeptTask;
  readonly run: Run | undefined;
  readonly isRoomInView: boolean;
  readonly isPastDeadline: boolean;
  /** Whether it has never run, or its result must be made again. */
  readonly awaitsRun: boolean;
  readonly areResultsGone: boolean;
  readonly isRunnerOnline: boolean;
  /** Whether nothing but its record is known of the run, and that is newer than the list may be. */
  readonly isRunNews: boolean;
  /** Set if every source has refused. */
  readonly refusal: { readonly failure: Failure | undefined; readonly ageMs: number } | undefined;
}

/** What it knows once the run or its worker is lost. */
export interface LossFacts {
  /** Whether the record says so. Otherwise the worker is only out of reach. */
  readonly isRunLost: boolean;
  /** Whether the room still lists a worker that has the run. */
  readonly isListed: boolean;
  /** The time since the loss, without this computer's own outage. */
  readonly waitedMs: number;
  /** The time since the room came back into view after an outage. */
  readonly sinceOutageMs: number;
  readonly reattachMs: number;
  readonly mayRestart: boolean;
  /** Whether a worker could repeat the run, or the command waits for one. */
  readonly expectsWorker: boolean;
  /** The time since a worker has said itself that it has lost the run. */
  readonly sinceReportMs: number;
}

type Row<Facts> = readonly [verdict: string, applies: (facts: Facts) => boolean];

const WAIT_RULES = [
  ["cancelled", ({ task }) => taskState(task) === "cancelled"],
  ["failed", ({ task }) => taskState(task) === "failed"],
  // Every worker looks dead to a computer that is cut off.
  ["wait", ({ isRoomInView }) => !isRoomInView],
  ["overdue", ({ isPastDeadline }) => isPastDeadline],
  ["wait", ({ awaitsRun }) => awaitsRun],
  ["results_gone", ({ areResultsGone }) => areResultsGone],
  // A worker that has just joined can start a task before this computer's list shows it.
  ["wait", ({ run, isRunNews }) => !run?.end && isRunNews],
  ["lost", ({ refusal }) => refusal === undefined],
  // Only a run's own worker knows of it before it ends, so a pool's refusal means nothing.
  ["lost", ({ run, isRunnerOnline }) => !run?.end && !isRunnerOnline],
  // A keeper needs some time to detect that the worker has lost the run, and to start another.
  ["wait", (facts) => !facts.run?.end && mayMove(facts)],
  // The submitter's own keeper asks that worker too, and records the loss even if no run may follow.
  ["wait", (facts) => !facts.run?.end && facts.task.hasInputs && isNewlyDenied(facts)],
  ["run_denied", ({ run }) => !run?.end],
  // A worker reports a missing or damaged copy as lost, and this computer then sends the task again.
  ["wait", (facts) => isCopyLost(facts) && mayMove(facts) && facts.task.hasInputs],
] as const satisfies Row<WaitFacts>[];

const LOSS_RULES = [
  // The room still reaches the worker, so it will not move the task for this computer's sake.
  ["unreachable", (facts) => !facts.isRunLost && facts.isListed && facts.waitedMs > retryMs(facts)],
  ["wait", ({ isRunLost, isListed }) => !isRunLost && isListed],
  ["wait", ({ isRunLost, waitedMs, reattachMs }) => !isRunLost && waitedMs < reattachMs],
  // The outage may have been the server's, and a worker takes longer to return to it than a command.
  ["wait", (facts) => !facts.isRunLost && facts.reattachMs > 0 && mayBeRegistering(facts)],
  ["last_run", ({ mayRestart }) => !mayRestart],
  ["wait", ({ expectsWorker }) => expectsWorker],
  // A worker that restarts reports its lost run as it leaves, or before the list shows it as ready.
  ["wait", ({ sinceReportMs }) => sinceReportMs < noticeMs],
] as const satisfies Row<LossFacts>[];

/** After `lost`, {@linkcode lossVerdict} decides. */
export function waitVerdict(facts: WaitFacts): typeof WAIT_RULES[number][0] | "refused" {
  return WAIT_RULES.find(([, applies]) => applies(facts))?.[0] ?? "refused";
}

export function lossVerdict(facts: LossFacts): typeof LOSS_RULES[number][0] | "no_worker" {
  return LOSS_RULES.find(([, applies]) => applies(facts))?.[0] ?? "no_worker";
}

function mayMove({ task, run, refusal }: WaitFacts): boolean {
  return (run?.number ?? 0) < task.info.runs_max && (refusal?.ageMs ?? 0) < noticeMs;
}

function isNewlyDenied({ refusal }: WaitFacts): boolean {
  return refusal?.failure instanceof UnknownRun && refusal.ageMs < noticeMs;
}

function isCopyLost({ refusal }: WaitFacts): boolean {
  return refusal?.failure?.cause instanceof UnknownRun || refusal?.failure?.kind === "corrupt";
}

function retryMs({ reattachMs }: LossFacts): number {
  return reattachMs === 0 ? noticeMs : Math.max(LIVENESS_TIMING.retryMs, reattachMs);
}

function mayBeRegistering({ sinceOutageMs }: LossFacts): boolean {
  return sinceOutageMs < registeredWithinMs(LIVENESS_TIMING);
}
