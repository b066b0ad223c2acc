/**
 * Decides what a personal computer does about a task. It is the keeper of last resort: it hands the task
 * to a worker, and starts a run itself only if no worker takes it.
 *
 * A laptop is often away, and nobody can reach it then. So it may have missed the task's end, and it
 * starts nothing after the job's deadline. Workers remember an ending for longer than that.
 */

import type { PeerId } from "../../base/id.ts";
import { FAR_FUTURE, SECOND_MS } from "../../base/time.ts";
import type { TaskRecord } from "../../protocol/job/task.ts";
import { isAbandoned, nextStep } from "./next_step.ts";
import type { TaskOperation } from "./operation_queue.ts";
import { stallReason } from "./stalled_job.ts";
import {
  type DecisionContext,
  type InputLoss,
  isHeld,
  isOpenTask,
  type TaskDecision,
  TaskPolicy,
} from "./task_decision.ts";
import { awaitsEnding, isFinished, type Task } from "./task_record.ts";

/** What a laptop's decision depends on besides the task. */
export interface LaptopContext extends DecisionContext {
  readonly self: undefined;
  readonly wallMs: number;
}

/** The time for a new run to appear in a laptop's view, which is polled. */
const LISTING_MS = 5 * SECOND_MS;

/**
 * Whether the laptop still has to contact workers about a task. This includes a closed task until
 * every holder knows that it is closed, because workers cannot connect to a laptop to ask.
 */
export function isOpenOnLaptop(task: Task, isAwaited: boolean): boolean {
  return isOpenTask(task, isAwaited) || task.record.holders.some(awaitsEnding);
}

export class LaptopPolicy extends TaskPolicy<LaptopContext> {
  override decide(): TaskDecision {
    const { presence, isAwaited } = this.context;
    const isReleased = (this.isClosed || this.state === "failed") && !this.#isUnreportedFailure();
    if (!presence.isWatching) return { operations: [], isReleased, peers: [], wakeAt: FAR_FUTURE };
    const peers = isOpenOnLaptop(this.task, isAwaited) ? this.#peers() : [];
    const mayAct = this.hasHeardFrom(peers, this.task.info.grace_ms) && this.isActive;
    const change = mayAct ? this.conclusion() ?? this.#missedDeadline() : undefined;
    const operations = [...this.endUnwantedRuns(), ...this.#askAboutRun()];
    if (mayAct && change === undefined) operations.push(...this.#place());
    return { operations, change, isReleased, peers, wakeAt: this.wakeAt };
  }

  protected override canReach(worker: PeerId): boolean {
    return this.context.presence.isAlive(worker);
  }

  /** People move their files after a handover, so a laptop relies even on holders that are offline. */
  protected override inputFailure({ reason }: InputLoss): string | undefined {
    const isKept = this.task.record.holders.some(({ has }) => has === "inputs");
    return isKept || this.context.isKeptByOldWorker ? undefined : reason;
  }

  /** Each link costs time, so it asks all workers only if no holder is online. */
  #peers(): PeerId[] {
    const { presence } = this.context;
    const holders = this.holders.filter((worker) => presence.keepsTasks(worker));
    if (holders.length > 0) return holders;
    if (!this.task.isNew || this.task.record.holders.length > 0) return this.otherKeepers;
    const worker = this.newest?.worker;
    return worker !== undefined && presence.keepsTasks(worker) ? [worker] : [];
  }

  /** The keeper of a job's other tasks must hear that this one has failed, or it never sees the job end. */
  #isUnreportedFailure(): boolean {
    const { info, record } = this.task;
    return isHeld(this.task) && this.state === "failed" && info.count > 1 &&
      record.runs.length === 0 && record.holders.length === 0;
  }

  /** Asks how a run has ended, but only if no holder can. */
  #askAboutRun(): TaskOperation[] {
    const { presence } = this.context;
    const { info, record, runSeenAt } = this.task;
    const run = this.unreportedRun;
    if (run === undefined || presence.lists(info.id, run) || record.failure !== undefined) {
      return [];
    }
    // Workers of releases that predate tasks answer only a job's owner.
    const isLeftToHolders = this.holders.some((worker) => presence.isAlive(worker)) &&
      (presence.keepsTasks(run.worker) || !presence.isAlive(run.worker));
    return isLeftToHolders || !this.isPast(runSeenAt, LISTING_MS) ? [] : this.collect(run);
  }

  #missedDeadline(): Partial<TaskRecord> | undefined {
    const { room, wallMs } = this.context;
    if (!isHeld(this.task) || isFinished(this.state)) return undefined;
    if (wallMs < room.deadlineMs(this.task)) return undefined;
    const isOver = isAbandoned(nextStep(this.task, room), wallMs);
    return isOver ? { failure: stallReason(this.task) } : undefined;
  }

  /**
   * Hands a task that needs a run to a worker, or else starts it. Only a worker with the inputs can
   * relieve the laptop of that. One that has a result may have an outdated one.
   */
  #place(): TaskOperation[] {
    const { dependencies, isKeptByOldWorker, room } = this.context;
    const { info, record } = this.task;
    if (isKeptByOldWorker) return [];
    if (this.#isUnreportedFailure()) return this.offer({ keepers: [], needed: [] });
    if (!this.needsRun || !room.canResubmit(this.task)) return [];
    if (record.holders.some(({ worker, has }) => has === "inputs" && !this.isGone(worker))) {
      return [];
    }
    const offers = this.offer({ keepers: [], needed: dependencies });
    if (info.after.length === 0) return offers.length > 0 ? offers : [this.start];
    // Only a worker has the results of other tasks. One that has lost them would fail this task.
    return offers.filter((offer) => offer.type !== "replicate" || !this.#owesAnswer(offer.to));
  }

  #owesAnswer(worker: PeerId): boolean {
    const pending = this.context.presence.pendingSync(worker);
    return pending !== undefined && !this.isPast(pending.giveUpAt);
  }
}
