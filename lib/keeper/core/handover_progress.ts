/** Tracks what a leaving worker has yet to hand over. `handover.ts` decides that for each task. */

import type { JobId } from "../../base/id.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { Departure, HandoverState } from "./handover.ts";
import { isClosedTask, isEndingConfirmed, type Task } from "./task_record.ts";
import type { TaskEntry } from "./task_table.ts";

export class HandoverProgress {
  /** The tasks that are still being copied, or that no worker that stays has. */
  readonly states = new Map<TaskEntry, HandoverState>();
  /** The closed tasks whose record must be passed on. */
  readonly endings = new Set<TaskEntry>();
  #departure: Departure | undefined;
  /** The jobs that were open when this worker began to leave. */
  #openJobs: ReadonlySet<JobId> = new Set();

  /** Set while this worker is drained or shutting down. */
  get departure(): Departure | undefined {
    return this.#departure;
  }

  /** Begins to leave, or stays after all. */
  setDeparture(departure: Departure | undefined, open: ReadonlySet<Task>): void {
    this.#departure = departure;
    this.#openJobs = new Set(open.values().map(({ info }) => parentJobId(info.id)));
  }

  /**
   * Returns whether a task is closed, and this worker must not leave with the only record of that.
   *
   * Suppose a job is cancelled from a second computer while its laptop is off, and the workers are then
   * replaced one by one. The laptop would return to a room that has never heard of the job, and run it
   * (invariant 5). The closed tasks of an open job are passed on too, because the next keeper counts a
   * job's tasks to see that it has ended.
   */
  mustPassOnEnding(task: Task): boolean {
    const { id, count, model } = task.info;
    if (this.#departure === undefined || !isClosedTask(task) || model !== undefined) return false;
    return (count > 1 && this.#openJobs.has(parentJobId(id))) || !isEndingConfirmed(task);
  }

  reviewEnding(entry: TaskEntry): void {
    if (this.mustPassOnEnding(entry)) this.endings.add(entry);
    else this.endings.delete(entry);
  }

  setState(entry: TaskEntry, state: HandoverState | undefined): void {
    if (state === undefined) this.states.delete(entry);
    else this.states.set(entry, state);
  }

  forget(entry: TaskEntry): void {
    this.states.delete(entry);
    this.endings.delete(entry);
  }
}
