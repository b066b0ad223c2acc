/**
 * Lists where a worker and a laptop differ, and has their common response to a worker that denies a task.
 * The differences themselves are in `worker_policy.ts` and `laptop_policy.ts`.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import { keepDaysOf } from "../../files/core/retention.ts";
import type { Holder, Run } from "../../protocol/job/task.ts";
import { poolOf } from "../../protocol/worker/pool.ts";
import type { InputAbsence } from "./input_state.ts";
import type { RoomFacts } from "./next_step.ts";
import type { OperationQueue } from "./operation_queue.ts";
import type { QueryParts, RecordQueries } from "./record_queries.ts";
import { corrected, hasFiles } from "./run_copies.ts";
import type { SchedulerInputOf } from "./scheduler_step.ts";
import type { DecisionContext, TaskDecision } from "./task_decision.ts";
import { earliestExpiryMs } from "./task_expiry.ts";
import { hasRunEnded, isClosedTask, runChange, type Task } from "./task_record.ts";
import type { TaskEntry } from "./task_table.ts";

/** The scheduler's modules, as a policy uses them. */
export interface PolicyParts extends QueryParts {
  readonly queries: RecordQueries;
  readonly operations: OperationQueue;
  readonly room: RoomFacts;
}

export abstract class KeeperPolicy {
  /** For how many keepers it offers a task. */
  abstract readonly keepersWanted: number;

  constructor(protected readonly parts: PolicyParts) {}

  /** Returns whether the room can still give this keeper something to do about a task. */
  abstract isOpen(task: Task): boolean;
  abstract decide(entry: TaskEntry, context: DecisionContext): TaskDecision;
  /** Returns whether this keeper could bring the task back if every worker lost it. */
  abstract canResubmit(task: Task): boolean;
  /** Returns for how long a worker that has refused a task is skipped. */
  abstract passOverMs(task: Task): number;
  /** Returns whether a refused task is offered again as soon as a worker has space. */
  abstract mayRetryOffer(id: JobId): boolean;
  /** A task is about to be added, or added again. */
  abstract arriving(input: SchedulerInputOf<"task">, isKnown: boolean): void;
  /** Called once an hour. */
  abstract checkDeadlines(): void;
  /** Deletes this keeper's files of a task that has ended. */
  abstract release(entry: TaskEntry): void;
  /** Corrects what the record says about this keeper's results. Records list only workers. */
  checkCopies?(entry: TaskEntry): void;
  /** Corrects this keeper's entry among the holders. */
  recordHolding?(entry: TaskEntry, isOpen: boolean): void;
  /** Returns whether a holder's denial of a task is recorded as the loss of its results. */
  protected abstract believesLoss(task: Task, worker: PeerId): boolean;
  /** A worker has denied a task or run that the record shows as open there. */
  protected afterDenial?(entry: TaskEntry, worker: PeerId): void;

  /**
   * A worker has answered that it does not know a task.
   *
   * A machine keeps its name when it is reinstalled, and cannot correct a record that it no longer has.
   * The others would count on its copy forever, so any keeper that receives the denial records it. That
   * is safe even if it is a mistake, because the worker then overrules it with a higher version.
   */
  taskDenied(entry: TaskEntry, worker: PeerId): void {
    const { tasks, queries } = this.parts;
    // A record that lists the worker may still arrive from another.
    queries.noteKnownBy(entry, worker, false);
    const holder = entry.record.holders.find((one) => one.worker === worker);
    if (holder === undefined) return;
    tasks.merge(entry, { runs: this.#runsLostBy(holder, entry) });
    if (holder.has === "nothing") return;
    tasks.merge(entry, { holders: [emptiedHolder(holder)] });
    this.afterDenial?.(entry, worker);
  }

  /** A worker does not have a run: either the run has died, or that copy of its files is gone. */
  runDenied(entry: TaskEntry, run: Run, worker: PeerId): void {
    const { tasks, step } = this.parts;
    if (!hasRunEnded(run) && worker === run.worker) {
      this.afterDenial?.(entry, worker);
      const reason = "its worker no longer has it";
      tasks.merge(entry, runChange(run, { end: { state: "lost", at_ms: step.wallMs, reason } }));
    } else if (hasFiles(run.end)) {
      // The correction builds on the run as it was asked for, so a later word of the worker wins.
      tasks.merge(entry, { runs: [corrected(run, worker, "lost") ?? run] });
    }
  }

  /** Returns whether a task is so old that a worker of any release could have let it expire. */
  protected mayBeForgotten(task: Task, worker: PeerId): boolean {
    const { presence, step } = this.parts;
    return step.wallMs >= earliestExpiryMs(task, keepDaysOf(presence.get(worker)));
  }

  protected deleteFiles(entry: TaskEntry, ifReopened: InputAbsence): void {
    const keepsCheckpoints = entry.record.failure !== undefined && !isClosedTask(entry);
    entry.inputs = { name: "released", ifReopened };
    this.parts.step.effects.push({ type: "release", id: entry.info.id, keepsCheckpoints });
    this.parts.tasks.dirty.add(entry);
  }

  /** A holder that has lost its folder has lost the results too, unless a pool keeps its runs. */
  #runsLostBy({ worker, has }: Holder, task: Task): Run[] {
    const seen = this.parts.presence.get(worker);
    if (!this.believesLoss(task, worker) || (seen && poolOf(seen)) !== undefined) return [];
    // A former holder may since have run the task for another keeper.
    const hadFiles = (run: Run) =>
      run.copies.includes(worker) ||
      (run.worker === worker && (has !== "nothing" || run.is_fetched));
    return task.record.runs.filter((run) => hasFiles(run.end) && hadFiles(run))
      .flatMap((run) => corrected(run, worker, "lost") ?? []);
  }
}

/** Returns an entry that replaces a holder's, and says that it has nothing. */
export function emptiedHolder(holder: Holder): Holder {
  return { ...holder, version: holder.version + 1, has: "nothing" };
}
