/**
 * Remembers the offers whose outcome is still unknown. An offer can fail or be aborted after its worker
 * has stored the task, and only a later record then shows that it was handed over.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import { isClosedTask, type Task } from "./task_record.ts";

/** The offers of one keeper. Each is confirmed at most once. */
export class OpenOffers {
  /** For each task and worker, the version of that worker's entry in the record before the offer. */
  readonly #versions = new Map<JobId, Map<PeerId, number>>();

  add({ info, record }: Task, to: PeerId): void {
    const version = record.holders.find(({ worker }) => worker === to)?.version ?? 0;
    this.#versions.set(info.id, (this.#versions.get(info.id) ?? new Map()).set(to, version));
  }

  /** Closes an offer that its worker has taken. Returns whether it was still open. */
  confirm(id: JobId, to: PeerId): boolean {
    const versions = this.#versions.get(id);
    const wasOpen = versions?.delete(to) === true;
    if (versions?.size === 0) this.#versions.delete(id);
    return wasOpen;
  }

  forget(id: JobId): void {
    this.#versions.delete(id);
  }

  /** Closes the offers that a task's new record confirms, and returns their workers. */
  confirmedBy(task: Task): PeerId[] {
    const { info: { id }, record } = task;
    if (isClosedTask(task)) this.forget(id);
    return record.holders.filter(({ worker, has, version }) =>
      has === "inputs" && version > (this.#versions.get(id)?.get(worker) ?? Infinity) &&
      this.confirm(id, worker)
    ).map(({ worker }) => worker);
  }
}
