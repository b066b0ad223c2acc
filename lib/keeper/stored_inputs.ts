/** Shares a worker's disk quota between the inputs that it stores and the runs that need the space. */

import type { JobId, PeerId } from "../base/id.ts";
import { infoIfPresent } from "../os/folder_content.ts";
import type { ResourceLocks } from "../os/resource_locks.ts";
import type { FileEntry } from "../protocol/job/manifest.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { parentJobId } from "../protocol/job/task.ts";
import { INPUTS_SHARE } from "./copy_quota.ts";
import {
  chooseEvictions,
  evictableTasks,
  isReadyDependent,
  type StoredFiles,
} from "./core/eviction_choice.ts";
import { isEvictedTask } from "./core/task_decision.ts";
import { isFinished, keepersOf, type Task, taskState } from "./core/task_record.ts";
import type { Keeper } from "./keeper.ts";
import type { TaskStore } from "./task_store.ts";

/** The space that running work needs. */
export interface SpaceRequest {
  /** Nothing is evicted if less than this can be freed, so an oversized job displaces no other. */
  readonly missingBytes: number;
  /** The space to free beyond that. */
  readonly headroomBytes: number;
  /** Whether the headroom may cost all inputs. Otherwise they keep their usual share of the space. */
  readonly takesAll: boolean;
  /** Returns the runs that hold a slot. Their tasks keep their inputs. */
  readonly busyJobs: () => readonly JobId[];
}

export interface StoredInputsParts {
  readonly self: PeerId;
  readonly store: TaskStore;
  readonly keeper: Pick<Keeper, "scheduler" | "push">;
  /** The locks on tasks whose files are arriving. */
  readonly arrivals: ResourceLocks;
}

/** The inputs that one worker keeps. */
export class StoredInputs {
  readonly #parts: StoredInputsParts;

  constructor(parts: StoredInputsParts) {
    this.#parts = parts;
  }

  /**
   * Returns the path of a stored input for a run. An evicted part of a split job uses the file of another
   * part, because the quota may have no space for a second one.
   */
  async pathFor(runId: JobId, entry: FileEntry): Promise<string | undefined> {
    const { store, keeper: { scheduler } } = this.#parts;
    const own = scheduler.get(jobOfRunId(runId));
    const sources = own?.info.part && isEvictedTask(own)
      ? this.#held.filter(({ info }) => parentJobId(info.id) === parentJobId(runId))
      : own?.hasInputs
      ? [own]
      : [];
    for (const { info } of sources) {
      const path = (await store.copy(info.id))?.inputPath(entry);
      if (path !== undefined) return path;
    }
    return undefined;
  }

  /**
   * Evicts inputs, and returns their tasks and their size. The cache may still have links to the files.
   *
   * @throws {Error} If the disk fails.
   */
  async evict(request: SpaceRequest): Promise<ReturnType<typeof chooseEvictions>> {
    const { store, keeper, arrivals } = this.#parts;
    const { missingBytes, headroomBytes, takesAll } = request;
    const nothing = { ids: [], bytes: 0 };
    if (this.#candidates(request).length === 0) return nothing;
    const stored = await this.#measure();
    const { bytes: total } = chooseEvictions([...stored.keys()], stored, Infinity);
    const spareBytes = Math.min(headroomBytes, takesAll ? total : (1 - INPUTS_SHARE) * total);
    // A task may have started during the measurement.
    const chosen = chooseEvictions(this.#candidates(request), stored, missingBytes + spareBytes);
    if (chosen.bytes === 0 || chosen.bytes < missingBytes) return nothing;
    const inputs = chosen.ids.map((id) => ({ type: "inputs_evicted", id } as const));
    keeper.push({ type: "batch", inputs });
    // Others offer the tasks again at once. Those offers wait for the deletion and the new limit.
    const deleting = store.quota.limitToUsed().then(async () => {
      for (const id of chosen.ids) await (await store.copy(id))?.evictInputs();
    });
    arrivals.hold(chosen.ids, deleting);
    await deleting;
    return chosen;
  }

  /** Returns whether waiting tasks have files here that no running task needs. */
  async haveBacklog(): Promise<boolean> {
    const waiting = this.#held.flatMap((task) => taskState(task) === "queued" ? task.info.id : []);
    return chooseEvictions(waiting, await this.#measure(), 1).bytes > 0;
  }

  /**
   * Keeps the limit from expiring while evicted tasks wait behind stored ones. They would otherwise be
   * uploaded and evicted again every hour.
   */
  renewLimit(): void {
    const { store: { quota }, keeper: { scheduler } } = this.#parts;
    if (!quota.wasLimited || this.#held.every((task) => isFinished(taskState(task)))) return;
    const isWaiting = [...scheduler.tasks].some((task) =>
      isEvictedTask(task) && taskState(task) === "queued"
    );
    if (isWaiting) quota.renewLimit();
  }

  /**
   * Returns whether an offered task may exceed the limit. Only a keeper can start a task with
   * dependencies, so each job may store one that is ready to run.
   */
  isExempt(task: Task): boolean {
    const { store, keeper: { scheduler } } = this.#parts;
    const { id } = task.info;
    if (!store.quota.wasLimited || keepersOf(task).length > 0) return false;
    return isReadyDependent(task, scheduler) &&
      !this.#held.some((one) =>
        parentJobId(one.info.id) === parentJobId(id) && !isFinished(taskState(one)) &&
        !one.info.after.includes(id)
      );
  }

  get #held(): Task[] {
    return [...this.#parts.keeper.scheduler.tasks].filter(({ hasInputs }) => hasInputs);
  }

  #candidates({ busyJobs }: SpaceRequest): JobId[] {
    const { self, keeper } = this.#parts;
    const busy = new Set(busyJobs().map(jobOfRunId));
    return evictableTasks(this.#held, self, keeper.scheduler)
      .filter((id) => !busy.has(id));
  }

  async #measure(): Promise<Map<JobId, StoredFiles>> {
    const stored = new Map<JobId, StoredFiles>();
    for (const { info: { id } } of this.#held) {
      const copy = await this.#parts.store.copy(id);
      if (copy === undefined) continue;
      const { pathOf } = copy.files;
      const files = new Map<string, number>();
      for (const [index, { sha256 }] of copy.info.inputs.files.entries()) {
        const info = await infoIfPresent(pathOf(index));
        // A link to a mount takes no space. Some file systems have no inode numbers.
        if (info?.isFile) files.set(`${sha256} ${info.ino}`, info.size);
      }
      stored.set(id, files);
    }
    return stored;
  }
}
