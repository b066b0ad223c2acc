/** Finds the quality flags of listed jobs, on this computer or on workers, and saves them. */

import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import { FAR_PAST, type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { withinOr } from "../../os/deadline.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { RoomConnection } from "../connection/job_context.ts";
import { savedFlags, saveFlags, type TaskFlags } from "../local/saved_flags.ts";
import { measuredIds, withFlags } from "../view/flagged_view.ts";
import { isActive, type JobView } from "../view/task_view.ts";
import { subscribeToJobs } from "./job_tasks.ts";

/** How long a list waits for flags that it has not seen before. Lower: a first list lacks more. */
const WAIT_MS = 3 * SECOND_MS;
/** Higher: a list is slower to show a new flag; lower: a long batch is read again and again. */
const REREAD_MS = 30 * SECOND_MS;
/** Jobs that are read at once. Lower: one silent worker holds up the flags of all jobs. */
const READS_MAX = 4;

/** A view with the flags that were in its job's file, when that had `stamp`. */
interface FlaggedJob {
  readonly id: JobId;
  readonly stamp: string | undefined;
  readonly view: JobView;
  /** Whether it has finished, and some of its predictions have yet to be assessed. */
  readonly lacksFlags: boolean;
}

/** The flags for the lists of one connection. */
export class ListedFlags {
  readonly #room: RoomConnection;
  /** A watched list has the same views every second. */
  readonly #flagged = new WeakMap<JobView, FlaggedJob>();
  /** When each job was last read. */
  readonly #readAt = new Map<JobId, Instant>();
  /** The jobs that wait for a read, and those that are being read. */
  readonly #waiting = new Set<JobId>();
  readonly #reading = new Set<JobId>();
  readonly #readers = new Set<Promise<void>>();

  constructor(room: RoomConnection) {
    this.#room = room;
  }

  /**
   * Returns the jobs with the flags that are known within `waitMs`. The others are read in the
   * background, for a later call. A running batch is read only if its tasks are listed.
   */
  async addTo(jobs: readonly JobView[], waitMs = WAIT_MS): Promise<JobView[]> {
    let flagged = await this.#withSaved(jobs);
    const unknown = flagged.filter(({ lacksFlags }) => lacksFlags).map(({ id }) => id);
    const due = [...new Set(unknown)].filter((id) => this.#isDue(id));
    for (const id of due) this.#request(id);
    if (waitMs > 0 && due.length > 0) {
      await withinOr(Promise.all(this.#readers), waitMs, []);
      flagged = await this.#withSaved(jobs);
    }
    return flagged.map(({ view }) => view);
  }

  /** Resolves when the reads in the background have ended. Closing the room aborts them. */
  async settled(): Promise<void> {
    await Promise.all(this.#readers);
  }

  async #withSaved(jobs: readonly JobView[]): Promise<FlaggedJob[]> {
    const { records } = this.#room.store;
    const stampOf = records.stampReader();
    const saved = new Map<JobId, TaskFlags>();
    const all: FlaggedJob[] = [];
    for (const job of jobs) {
      let flagged = this.#flagged.get(job);
      if (flagged?.stamp === undefined || flagged.stamp !== stampOf(flagged.id)) {
        const id = parentJobId(job.jobId);
        const measured = measuredIds(job);
        if (measured.length > 0 && !saved.has(id)) {
          await this.#logFailure(id, () => saved.set(id, savedFlags(records, id)));
        }
        const flags = saved.get(id);
        const lacksFlags = !isActive(job) && measured.some((task) => !flags?.has(task));
        flagged = { id, stamp: stampOf(id), view: flags ? withFlags(job, flags) : job, lacksFlags };
        if (flags !== undefined || measured.length === 0) this.#flagged.set(job, flagged);
      }
      all.push(flagged);
    }
    return all;
  }

  #isDue(id: JobId): boolean {
    if (this.#reading.has(id) || this.#waiting.has(id)) return false;
    return msBetween(this.#readAt.get(id) ?? FAR_PAST, systemClock.now()) >= REREAD_MS;
  }

  #request(id: JobId): void {
    this.#waiting.add(id);
    if (this.#reading.size >= READS_MAX) return;
    const reader = this.#readWaiting().finally(() => this.#readers.delete(reader));
    this.#readers.add(reader);
  }

  async #readWaiting(): Promise<void> {
    for (const id of this.#waiting) {
      if (this.#room.options.signal.aborted) return;
      this.#waiting.delete(id);
      this.#reading.add(id);
      await this.#logFailure(id, () => this.#read(id));
      this.#readAt.set(id, systemClock.now());
      this.#reading.delete(id);
    }
  }

  async #read(id: JobId): Promise<void> {
    const { store, options: { signal } } = this.#room;
    const { JobQuality } = await import("./job_quality.ts");
    const quality = new JobQuality(id, store, async () => {
      signal.throwIfAborted();
      const context = await this.#room.open();
      await subscribeToJobs([id], context);
      return context;
    });
    saveFlags(store.records, await quality.taskFlags({ signal }));
  }

  /** A list is still useful without the flags of one job. */
  async #logFailure(id: JobId, work: () => unknown): Promise<void> {
    const { log, signal } = this.#room.options;
    try {
      await work();
    } catch (error) {
      if (signal.aborted) return;
      log.write("info", `Cannot read the quality flags of ${id}: ${errorMessage(error)}`);
    }
  }
}
