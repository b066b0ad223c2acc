/**
 * Decides what a worker does about a task that it holds: it copies the outcome of each run, keeps a
 * second keeper, starts the runs if it leads, and hands the task over when it leaves.
 */

import type { PeerId } from "../../base/id.ts";
import { FAR_FUTURE, SECOND_MS } from "../../base/time.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import { HOLDERS_MAX, parentJobId } from "../../protocol/job/task.ts";
import { type Departure, Handover, type HandoverState } from "./handover.ts";
import type { TaskOperation } from "./operation_queue.ts";
import { durableCopies, removersOf } from "./run_copies.ts";
import {
  type DecisionContext,
  type InputLoss,
  isOpenTask,
  type KeptTask,
  type TaskDecision,
  TaskPolicy,
} from "./task_decision.ts";
import { hasRunEnded, keepersOf } from "./task_record.ts";
import { lacksModel, originRuns, resultsToKeep } from "./task_results.ts";

/** What a worker's decision depends on besides the task. */
export interface WorkerContext extends DecisionContext {
  readonly self: PeerId;
  /** Set while this worker is leaving. */
  readonly departure: Departure | undefined;
  /** Whether this worker is leaving, and the room still needs to know how the task has ended. */
  readonly owesEnding: boolean;
}

/**
 * The delay from a run's start until its task is replicated. Lower: jobs that fail at once are
 * copied needlessly.
 */
const COPY_AFTER_MS = 3 * SECOND_MS;
/**
 * The time that a restarted keeper takes to find the other holders, however short the grace period
 * is.
 */
const SETTLE_MS = 10 * SECOND_MS;
/** The time that the owner's computer has to send lost inputs again, before the task fails. */
export const RESEND_MS = 15 * SECOND_MS;

export class WorkerPolicy extends TaskPolicy<WorkerContext> {
  override decide(): TaskDecision {
    const { presence, isAwaited, owesEnding } = this.context;
    const isReleased = this.#isReleased();
    const handover = this.#handover();
    if (!presence.isWatching) {
      const state = this.isActive ? handover?.state([]) : undefined;
      return { operations: [], isReleased, peers: [], wakeAt: FAR_FUTURE, handover: state };
    }
    // It asks everybody, because the holders that it knows may have been replaced while it was away.
    const peers = isOpenTask(this.task, isAwaited) || owesEnding ? this.otherKeepers : [];
    const mayAct = this.#isInformed(peers) && this.isActive;
    const change = mayAct ? this.conclusion() : undefined;
    const operations = [...this.endUnwantedRuns(), ...this.#collect(), ...this.#mirror()];
    // A handover does not wait to be informed. The next keeper asks everybody before it starts a run.
    if (handover !== undefined) operations.push(...this.#handOver(handover));
    if (mayAct && change === undefined) {
      if (handover === undefined) operations.push(...this.#replicate());
      if (this.#leads()) operations.push(this.start);
    }
    const state = handover && this.#handoverState(handover, operations);
    return { operations, change, isReleased, peers, handover: state, wakeAt: this.wakeAt };
  }

  /** Workers of releases that predate tasks answer only a job's owner. */
  protected override canReach(worker: PeerId): boolean {
    return this.context.presence.keepsTasks(worker);
  }

  protected override inputFailure({ reason, at }: InputLoss): string | undefined {
    const isElsewhere = this.task.record.holders.some(({ worker, has }) =>
      has === "inputs" && worker !== this.context.self && !this.isGone(worker)
    );
    return !isElsewhere && this.isPast(at, RESEND_MS) ? reason : undefined;
  }

  /** The first views after a restart may lack a worker that has taken the task over meanwhile. */
  #isInformed(peers: readonly PeerId[]): boolean {
    const { wasAway, info } = this.task;
    const isSettled = !wasAway || this.isPast(this.context.presence.watchedSince, SETTLE_MS);
    return this.hasHeardFrom(peers, Math.max(info.grace_ms, SETTLE_MS)) && isSettled;
  }

  /**
   * The inputs go once the result is stored here. If a dependency may run again, they stay until the
   * download, because the task must then run again too.
   */
  #isReleased(): boolean {
    if (this.isClosed || this.state === "failed") return true;
    return this.state === "succeeded" && this.task.info.after.every(isPublicationId) &&
      this.results.some((run) => durableCopies(run).includes(this.context.self));
  }

  /** Every holder copies the result, or the files of a failed run. */
  #collect(): TaskOperation[] {
    const { self, presence, isAwaited } = this.context;
    const { unreportedRun: run, newest } = this;
    if (!this.isActive || newest === undefined) return [];
    if (run !== undefined) return presence.lists(this.task.info.id, run) ? [] : this.collect(run);
    const hasFailed = this.state === "failed" && newest.end?.state === "failed";
    const wanted = hasFailed ? [newest] : resultsToKeep(this.task);
    if (wanted.some((one) => durableCopies(one).includes(self))) return [];
    // Files that the operator has discarded come back only for a task that needs them.
    if (!isAwaited && wanted.some((one) => removersOf(one).includes(self))) return [];
    return wanted.flatMap((one) => this.collect(one)).slice(0, 1);
  }

  /** A keeper copies the checkpoints of a training that runs elsewhere, so that it can resume it. */
  #mirror(): TaskOperation[] {
    const { self, presence } = this.context;
    const { info, hasInputs } = this.task;
    const run = this.newest;
    if (!hasInputs || info.kind !== "train" || info.runs_max === 1) return [];
    if (this.state !== "running" || this.isClosed || run === undefined) return [];
    const isElsewhere = run.worker !== self && this.canReach(run.worker) &&
      presence.lists(info.id, run);
    return isElsewhere ? [{ type: "mirror", task: info.id, run }] : [];
  }

  /** The first keeper that is not gone finds the second. */
  #replicate(): TaskOperation[] {
    const { info, record, runSeenAt } = this.task;
    const keepers = keepersOf(this.task).filter((worker) => !this.isGone(worker));
    if (keepers[0] !== this.context.self || this.context.isKeptByOldWorker) return [];
    const isJustStarted = this.isRunning && this.newest?.number === 1 && info.count === 1 &&
      record.holders.length === 1 && !this.isPast(runSeenAt, COPY_AFTER_MS);
    if (isJustStarted || record.holders.length >= HOLDERS_MAX) return [];
    const needed = this.state === "failed" ? this.#ownParts() : this.context.dependencies;
    return this.offer({ keepers, needed });
  }

  /** The first holder that has the inputs and is not gone starts the runs. */
  #leads(): boolean {
    const { self, dependencies, isKeptByOldWorker } = this.context;
    if (!this.task.hasInputs || isKeptByOldWorker || !this.needsRun) return false;
    const leader = this.task.record.holders.find(({ worker, has }) =>
      has === "inputs" && !this.isGone(worker) &&
      !dependencies.some((dependency) => lacksModel(dependency, worker))
    );
    return leader?.worker === self && originRuns(dependencies, self) !== undefined;
  }

  #handover(): Handover | undefined {
    const { self, presence, departure, isKeptByOldWorker, owesEnding } = this.context;
    if (departure === undefined || isKeptByOldWorker) return undefined;
    if (!this.isActive && !owesEnding) return undefined;
    return new Handover(this.task, {
      self,
      presence,
      departure,
      knownBy: this.task.knownBy,
      isPast: (at) => this.isPast(at),
    });
  }

  /** A leaving worker offers what it holds, whether or not the task could run. */
  #handOver(handover: Handover): TaskOperation[] {
    const { hasInputs, record } = this.task;
    const isWanted = this.isActive ? handover.isWanted : handover.witnesses.length === 0;
    if (!isWanted || record.holders.length >= HOLDERS_MAX) return [];
    // Without the inputs, the task needs no model, which may be the very thing that is gone.
    const mayRun = hasInputs && this.state !== "failed";
    const needed = mayRun ? this.context.dependencies.filter(Boolean) : this.#ownParts();
    const hasNoFiles = record.runs.every((run) => hasRunEnded(run) && run.end?.state === "lost");
    return this.offer({
      keepers: this.isActive ? handover.keepers : [],
      needed,
      mayStay: (worker) => handover.mayStay(worker),
      isEnding: !this.isActive || (this.state === "failed" && hasNoFiles),
    });
  }

  #handoverState(handover: Handover, operations: TaskOperation[]): HandoverState | undefined {
    if (!this.isActive) return handover.endingState(operations);
    // The record does not yet show the result of this worker's own run, which has no other copy.
    const isCollecting = operations.some((operation) =>
      operation.type === "collect" && operation.run.worker === this.context.self
    );
    return isCollecting ? { isLastCopy: true, isPending: true } : handover.state(operations);
  }

  /** The dependencies within the task's own job. Their keeper needs all of them to see the job end. */
  #ownParts(): KeptTask[] {
    const jobId = parentJobId(this.task.info.id);
    return this.context.dependencies
      .flatMap((dependency) =>
        dependency && parentJobId(dependency.info.id) === jobId ? dependency : []
      );
  }
}
