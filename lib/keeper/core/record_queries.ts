/**
 * Decides when a keeper asks workers for their records.
 *
 * Holders send each other every change, but a message is lost whenever a link closes or its receiver is
 * off. So a keeper asks once on each new link, about all its open tasks. `presence.ts` numbers these whole
 * queries, and knows who has answered. Tasks that arrive later need a query of their own.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import type { HandoverProgress } from "./handover_progress.ts";
import type { RoomPresence } from "./presence.ts";
import type { SchedulerStep } from "./scheduler_step.ts";
import type { TaskEntry, TaskTable } from "./task_table.ts";

/** The number of a query about new tasks only. Its answer does not count as that of a whole query. */
const PARTIAL_QUERY = 0;

/** What the queries depend on. */
export interface QueryParts {
  readonly step: SchedulerStep;
  readonly tasks: TaskTable;
  readonly presence: RoomPresence;
  readonly handover: HandoverProgress;
}

export class RecordQueries {
  readonly #parts: QueryParts;
  /** New tasks that wait for the next partial query. */
  readonly #newIds: JobId[] = [];
  /** Set from a partial query until the next tick, so that a batch does not cause one for each task. */
  #isThrottled = false;
  #isRepetitionDue = false;

  constructor(parts: QueryParts) {
    this.#parts = parts;
  }

  /** The tasks that a whole query asks about. */
  get ids(): JobId[] {
    const { tasks: { open, dirty }, handover } = this.#parts;
    return Array.from(new Set([...open, ...handover.endings, ...dirty]), ({ info }) => info.id);
  }

  /** Sends a whole query to each of these workers for which one is due. Returns whether there were any. */
  ask(workers: readonly PeerId[]): boolean {
    const { step: { now, effects }, presence, handover } = this.#parts;
    const before = effects.length;
    for (const worker of workers) {
      const query = presence.takeQuery(worker, now, handover.departure !== undefined);
      if (query !== undefined) effects.push({ type: "query", worker, query, ids: this.ids });
    }
    return effects.length > before;
  }

  /** Asks about a new task, wherever a whole query has been sent without it. */
  askAbout(id: JobId): void {
    const [asked] = this.#parts.presence.asked;
    if (asked === undefined) return;
    this.#newIds.push(id);
    if (!this.#isThrottled) this.#askAboutNew();
  }

  /** Has the whole queries repeated at the next tick. */
  repeatSoon(): void {
    this.#isRepetitionDue = true;
  }

  tick(): void {
    const { presence, tasks } = this.#parts;
    this.#askAboutNew();
    if (!this.#isRepetitionDue) return;
    this.#isRepetitionDue = false;
    for (const worker of [...presence.asked]) presence.unsync(worker);
    tasks.touch(tasks.open);
  }

  /** Notes that a worker has sent a task's record, or has denied knowing it. */
  noteKnownBy(entry: TaskEntry, worker: PeerId, isKnown: boolean): void {
    if (!this.needsKnownBy(entry) || entry.knownBy?.get(worker) === isKnown) return;
    (entry.knownBy ??= new Map()).set(worker, isKnown);
    this.#parts.tasks.dirty.add(entry);
    this.#parts.tasks.touchRelated(entry);
  }

  /** Returns whether a task is asked about even when it is closed. Otherwise `knownBy` would go stale. */
  needsKnownBy(entry: TaskEntry): boolean {
    return this.#parts.tasks.isAwaited(entry.info.id) || this.#parts.handover.endings.has(entry);
  }

  #askAboutNew(): void {
    const ids = this.#newIds.splice(0);
    this.#isThrottled = ids.length > 0;
    for (const worker of ids.length > 0 ? this.#parts.presence.asked : []) {
      this.#parts.step.effects.push({ type: "query", worker, query: PARTIAL_QUERY, ids });
    }
  }
}
