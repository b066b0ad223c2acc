/** Runs the retention pass in a running worker, on a schedule and when its disk fills up. */

import type { JobId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import {
  type Clock,
  FAR_PAST,
  HOUR_MS,
  type Instant,
  msBetween,
  SECOND_MS,
} from "../../base/time.ts";
import { advanced } from "../../files/core/clock_gaps.ts";
import { COUNT_MAX, evictionOrder } from "../../files/core/retention.ts";
import { recordClock } from "../../files/jobs/clock_file.ts";
import type { WorkerStorage } from "../../files/jobs/worker_storage.ts";
import {
  type ClockCheck,
  confirmDue,
  type KeptTasks,
  type ReviewedItem,
  reviewWorkerFolder,
} from "../../keeper/retention_pass.ts";
import type { FileCache } from "../../files/transfer/file_cache.ts";
import { freeBytes } from "../../os/disk_space.ts";
import { bytesIn } from "../../os/folder_content.ts";
import { pause } from "../../os/pause.ts";

/** Space kept free for running trainers. Higher: small disks keep no cache; lower: checkpoints may not fit. */
const HEADROOM_BYTES = 2e9;
const DISK_CHECK_MS = 10 * SECOND_MS;
const SWEEP_MS = HOUR_MS;

export interface StorageCleanerOptions {
  readonly storage: WorkerStorage;
  readonly cache: Pick<FileCache, "reclaimableBytes" | "makeRoom" | "refresh">;
  readonly keepDays: number;
  /** Jobs that hold a slot or are being downloaded. */
  readonly busyJobs: () => readonly JobId[];
  readonly keeper?: (() => KeptTasks) | undefined;
  readonly clock: Clock;
  readonly checkClock: ClockCheck;
  readonly log: Log;
}

/** The cleaner of one worker. It logs failures and never rejects. */
export class StorageCleaner {
  readonly #options: StorageCleanerOptions;
  readonly #freeBytes: typeof freeBytes;
  #spareBytes = 0;
  #jobsUntilSweep = 0;
  #queue = Promise.resolve();
  /** The sweep that has last said why nothing expires. */
  #doubtedAt: Instant = FAR_PAST;

  constructor(options: StorageCleanerOptions, free = freeBytes) {
    this.#options = options;
    this.#freeBytes = free;
  }

  /** Bytes that {@linkcode makeRoom} could free, as of the last measurement. */
  get reclaimableBytes(): number {
    return this.#options.cache.reclaimableBytes + this.#spareBytes;
  }

  /** Cleans periodically until `signal` is aborted. */
  async watch(signal: AbortSignal): Promise<void> {
    const { storage, keepDays, clock, busyJobs } = this.#options;
    await this.#enqueue(() => storage.saveKeepDays(keepDays));
    for (let sweptAt = FAR_PAST; !signal.aborted; await pause(DISK_CHECK_MS, signal)) {
      if (busyJobs().length > 0) await this.makeRoom(HEADROOM_BYTES);
      if (msBetween(sweptAt, clock.now()) < SWEEP_MS) continue;
      sweptAt = clock.now();
      await this.sweep();
      await this.measureIfBelow(Infinity);
    }
  }

  /** Sweeps after a job, less often as the folder grows, to keep the cost per job constant. */
  sweepAfterJob(): Promise<void> {
    return this.#jobsUntilSweep-- > 0 ? Promise.resolve() : this.sweep();
  }

  /** Removes everything that is due. */
  sweep(): Promise<void> {
    const { storage, keepDays, clock, checkClock, log } = this.#options;
    const period = keepDays === 1 ? "1 day" : `${keepDays} days`;
    return this.#enqueue(async () => {
      const nowMs = clock.wallMs();
      const items = await this.#review(await recordClock(storage.folder, nowMs, log));
      // A job adds up to two items, and only a surplus of them is due before the hourly sweep.
      const { length } = items;
      this.#jobsUntilSweep = Math.floor(Math.max((COUNT_MAX - length) / 2, length / 10));
      const { due, doubt } = await confirmDue(items, nowMs, checkClock);
      if (doubt !== undefined && msBetween(this.#doubtedAt, clock.now()) >= SWEEP_MS) {
        this.#doubtedAt = clock.now();
        log.write("warning", doubt, { event: "expiry_postponed" });
      }
      for (const item of due) {
        const reason = item.retention === "unfetched"
          ? `they expired after ${period} without being downloaded`
          : "they are no longer needed";
        await this.#remove(item, reason);
      }
    });
  }

  /** Updates {@linkcode reclaimableBytes} if fewer than `bytes` are free. */
  measureIfBelow(bytes: number): Promise<void> {
    const { cache } = this.#options;
    return this.#ifBelow(bytes, async () => {
      await cache.refresh();
      let total = 0;
      for (const { path } of evictionOrder(await this.#review())) total += await bytesIn(path);
      this.#spareBytes = total;
    });
  }

  /** Drops cached inputs, then spare jobs, until `bytes` are free or neither is left. */
  makeRoom(bytes: number): Promise<void> {
    const { storage, cache } = this.#options;
    return this.#ifBelow(bytes, async () => {
      await cache.makeRoom(bytes);
      for (const item of evictionOrder(await this.#review())) {
        if (await this.#freeBytes(storage.folder) >= bytes) return;
        await this.#remove(item, "the disk is nearly full and they are no longer needed");
      }
    });
  }

  /** @param time Matters only for what is due, not for what may be evicted. */
  #review(time = advanced(undefined, 0)): Promise<ReviewedItem[]> {
    const { storage, keepDays, keeper } = this.#options;
    return reviewWorkerFolder(storage.folder, time, { keepDays, keeper: keeper?.() });
  }

  async #remove(item: ReviewedItem, reason: string): Promise<void> {
    const { busyJobs, log } = this.#options;
    const job_id = item.run?.id;
    if (job_id !== undefined && busyJobs().includes(job_id)) return;
    try {
      await item.remove(reason);
    } catch (error) {
      return this.#warn(error);
    }
    if (job_id === undefined) return;
    const level = item.retention === "unfetched" ? "warning" : "info";
    const fields = { event: "job_removed", job_id };
    log.write(level, `Removed the files of ${job_id}: ${reason}`, fields);
  }

  /** With enough space, a job does not wait for a sweep in progress. */
  async #ifBelow(bytes: number, work: () => Promise<void>): Promise<void> {
    try {
      if (await this.#freeBytes(this.#options.storage.folder) < bytes) await this.#enqueue(work);
    } catch (error) {
      this.#warn(error);
    }
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    return this.#queue = this.#queue.then(work).catch((error: unknown) => this.#warn(error));
  }

  #warn(error: unknown): void {
    const { log, storage } = this.#options;
    log.write("warning", `Cannot clean up ${storage.folder}: ${String(error)}`);
  }
}
