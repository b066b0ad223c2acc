/**
 * Runs the retention pass in a running worker, on a schedule and when its disk or quota fills up. A
 * full disk shows in advance, but a quota only when a write fails.
 */

import { join } from "node:path";
import { type DiskShortage, QUOTA_ADVICE, shortageIn } from "../../base/disk_shortage.ts";
import type { JobId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { count } from "../../text/amount.ts";
import {
  type Clock,
  FAR_PAST,
  HOUR_MS,
  type Instant,
  MINUTE_MS,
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
  NOT_NEEDED,
  type ReviewedItem,
  reviewWorkerFolder,
} from "../../keeper/retention_pass.ts";
import type { SpaceRequest, StoredInputs } from "../../keeper/stored_inputs.ts";
import type { FileCache } from "../../files/transfer/file_cache.ts";
import { removeLeftovers } from "../../files/transfer/file_destination.ts";
import { diskAmount, exceedsQuota, freeBytes } from "../../os/disk_space.ts";
import { bytesIn } from "../../os/folder_content.ts";
import { pause } from "../../os/pause.ts";
import { personOf } from "../../protocol/member/person.ts";
import { type UnfetchedRun, unfetchedText } from "./unfetched_results.ts";

/** Space kept free for running trainers. Higher: small disks keep no cache; lower: checkpoints may not fit. */
const HEADROOM_BYTES = 2e9;
const DISK_CHECK_MS = 10 * SECOND_MS;
const SWEEP_MS = HOUR_MS;
/** Between two tests of the quota while no job runs. Higher: records wait longer for space. */
const IDLE_PROBE_MS = MINUTE_MS;
/** Writes that fail together report it one after another. They all gain from space freed this recently. */
const RELIEF_MS = 2 * SECOND_MS;

export interface StorageCleanerOptions {
  readonly storage: WorkerStorage;
  readonly cache: Pick<FileCache, "reclaimableBytes" | "makeRoom" | "refresh" | "clear">;
  /** How long downloaded results are kept. */
  readonly keepDays: number;
  /** Jobs that hold a slot or are being downloaded. */
  readonly busyJobs: () => readonly JobId[];
  readonly keeper?: (() => KeptTasks) | undefined;
  readonly storedInputs?: (() => Pick<StoredInputs, "evict" | "haveBacklog">) | undefined;
  readonly clock: Clock;
  readonly checkClock: ClockCheck;
  readonly log: Log;
}

/** The cleaner of one worker. It logs failures and never rejects. */
export class StorageCleaner {
  readonly #options: StorageCleanerOptions;
  readonly #freeBytes: typeof freeBytes;
  readonly #exceedsQuota: typeof exceedsQuota;
  #spareBytes = 0;
  #jobsUntilSweep = 0;
  #queue = Promise.resolve();
  /** The sweep that has last said why nothing expires. */
  #doubtedAt: Instant = FAR_PAST;

  #unfetched = { text: "", at: FAR_PAST };

  /** Whether any write has exceeded a quota. */
  #hasQuota = false;
  #relief = { bytes: 0, at: FAR_PAST };
  /** When it has last said that nothing can be freed within the quota. */
  #warnedAt: Instant = FAR_PAST;
  /** The runs that held a slot when inputs were last evicted. */
  #crowdedRuns: readonly JobId[] = [];

  constructor(options: StorageCleanerOptions, free = freeBytes, probe = exceedsQuota) {
    this.#exceedsQuota = probe;
    this.#options = options;
    this.#freeBytes = free;
  }

  /** Bytes that {@linkcode makeRoom} could free, as of the last measurement. */
  get reclaimableBytes(): number {
    return this.#options.cache.reclaimableBytes + this.#spareBytes;
  }

  /** Cleans periodically until `signal` is aborted. */
  async watch(signal: AbortSignal): Promise<void> {
    const { storage, clock, busyJobs } = this.#options;
    await this.#enqueue(() => storage.prepare());
    let sweptAt = FAR_PAST;
    let probedAt = FAR_PAST;
    for (; !signal.aborted; await pause(DISK_CHECK_MS, signal)) {
      const isBusy = busyJobs().length > 0;
      if (isBusy) await this.makeRoom(HEADROOM_BYTES);
      if (isBusy || msBetween(probedAt, clock.now()) >= IDLE_PROBE_MS) {
        probedAt = clock.now();
        if (await this.#exceedsQuota(storage.folder)) await this.#relieveUntilWritable();
      }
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
    const { storage, clock, checkClock, log } = this.#options;
    return this.#enqueue(async () => {
      const nowMs = clock.wallMs();
      const items = await this.#review(await recordClock(storage.folder, nowMs, log));
      // A job adds up to two items, and only a surplus of them is due before the hourly sweep.
      const { length } = items;
      this.#jobsUntilSweep = Math.floor(Math.max((COUNT_MAX - length) / 2, length / 3));
      const { due, doubt } = await confirmDue(items, nowMs, checkClock);
      if (doubt !== undefined && msBetween(this.#doubtedAt, clock.now()) >= SWEEP_MS) {
        this.#doubtedAt = clock.now();
        log.write("warning", doubt, { event: "expiry_postponed" });
      }
      for (const item of due) await this.#remove(item, NOT_NEEDED);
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

  /** Returns {@linkcode unfetchedText} for this worker. Each queued task asks, so it is reused briefly. */
  async describeUnfetched(): Promise<string> {
    await this.#enqueue(() => this.#measureUnfetched());
    return this.#unfetched.text;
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

  /**
   * Frees space after a write has exceeded the quota, and returns whether there was any to free. The
   * quota's size is unknown, so the whole cache goes, and then spare jobs up to the usual headroom.
   *
   * @param missingBytes If given, the inputs of waiting tasks go once nothing else is left.
   */
  async relieveQuota(missingBytes?: number): Promise<boolean> {
    if (await this.#removeSpare() > 0) return true;
    return missingBytes !== undefined && await this.#evictInputs({ missingBytes, takesAll: false });
  }

  /** Returns whether the quota is used up even after cleaning. It costs nothing until one has shown. */
  async isOverQuota(): Promise<boolean> {
    return this.#hasQuota && await this.#exceedsQuota(this.#options.storage.folder) &&
      !await this.#relieveUntilWritable();
  }

  /**
   * Frees space if a trainer has failed for lack of it, and returns that shortage. Some libraries
   * hide the system's error, so the quota is tested too.
   */
  async cleanAfter(error: string): Promise<DiskShortage | undefined> {
    const { folder } = this.#options.storage;
    const shortage = shortageIn(error) ?? (await this.#exceedsQuota(folder) ? "quota" : undefined);
    if (shortage === "quota" && await this.#removeSpare() < HEADROOM_BYTES) {
      await this.#evictInputs({ missingBytes: 0, takesAll: true });
    }
    if (shortage === "full") await this.makeRoom(HEADROOM_BYTES);
    return shortage;
  }

  /** Returns whether the inputs of waiting tasks have taken space from a run that still holds its slot. */
  async wasCrowded(runId: JobId): Promise<boolean> {
    let isCrowded = false;
    await this.#enqueue(async () => {
      isCrowded = this.#crowdedRuns.includes(runId) ||
        await this.#options.storedInputs?.().haveBacklog() === true;
    });
    return isCrowded;
  }

  /** Returns the bytes that it has freed, or that were freed a moment ago. */
  async #removeSpare(): Promise<number> {
    const { storage, cache, clock } = this.#options;
    this.#hasQuota = true;
    await this.#enqueue(async () => {
      if (this.#justFreedBytes > 0) return;
      // A leftover shares its file with the cache, so it goes first.
      const leftoverBytes = await removeLeftovers(join(storage.folder, "parts"));
      let bytes = Math.max(leftoverBytes, await cache.clear());
      for (const item of evictionOrder(await this.#review())) {
        if (bytes >= HEADROOM_BYTES) break;
        const itemBytes = await bytesIn(item.path);
        const reason = "the disk has reached its quota and they are no longer needed";
        if (await this.#remove(item, reason)) bytes += itemBytes;
      }
      if (bytes === 0) return;
      this.#relief = { bytes, at: clock.now() };
      this.#reportQuota(
        `so the worker has removed ${diskAmount(bytes)} of cached inputs and downloaded jobs. ` +
          "To avoid this, lower --cache-max.",
      );
    });
    return this.#justFreedBytes;
  }

  /** Returns whether space was freed. */
  async #evictInputs(need: Pick<SpaceRequest, "missingBytes" | "takesAll">): Promise<boolean> {
    const { cache, clock, busyJobs, storedInputs } = this.#options;
    const earlier = this.#relief;
    await this.#enqueue(async () => {
      // Another write has failed at the same time, and has already made room.
      if (this.#relief !== earlier && !need.takesAll) return;
      const { ids = [], bytes = 0 } =
        await storedInputs?.().evict({ ...need, headroomBytes: HEADROOM_BYTES, busyJobs }) ?? {};
      if (bytes > 0) {
        await cache.clear();
        this.#relief = { bytes, at: clock.now() };
        this.#crowdedRuns = busyJobs();
        this.#reportQuota(
          `so the worker has removed the inputs of ${count(ids.length, "stored task")} ` +
            `(${
              diskAmount(bytes)
            }). Another worker or the submitting computer will send them again.`,
        );
      } else if (
        this.#justFreedBytes === 0 && msBetween(this.#warnedAt, clock.now()) >= SWEEP_MS
      ) {
        this.#warnedAt = clock.now();
        await this.#measureUnfetched();
        this.#reportQuota(
          `and the worker needs all of its files; ${QUOTA_ADVICE}${this.#unfetched.text}`,
        );
      }
    });
    return this.#relief !== earlier;
  }

  /** Frees space until a small file fits into the quota. Returns whether one does. */
  async #relieveUntilWritable(): Promise<boolean> {
    await this.#removeSpare();
    while (await this.#exceedsQuota(this.#options.storage.folder)) {
      if (!await this.#evictInputs({ missingBytes: 0, takesAll: false })) return false;
    }
    return true;
  }

  async #measureUnfetched(): Promise<void> {
    const { clock } = this.#options;
    if (msBetween(this.#unfetched.at, clock.now()) < DISK_CHECK_MS) return;
    const runs: UnfetchedRun[] = [];
    for (const { kind, job, path } of await this.#review()) {
      if (kind !== "unfetched" || job === undefined) continue;
      // A damaged folder takes up space too.
      const owner = await job.owner().catch(() => undefined);
      runs.push({ id: job.jobId, person: owner && personOf(owner), bytes: await bytesIn(path) });
    }
    this.#unfetched = { text: unfetchedText(runs), at: clock.now() };
  }

  get #justFreedBytes(): number {
    const { bytes, at } = this.#relief;
    return msBetween(at, this.#options.clock.now()) < RELIEF_MS ? bytes : 0;
  }

  #reportQuota(consequence: string): void {
    const { log, storage } = this.#options;
    const message = `The disk for ${storage.folder} has reached its quota, ${consequence}`;
    log.write("warning", message, { event: "quota_reached" });
  }

  /** @param time Matters only for what is due, not for what may be evicted. */
  #review(time = advanced(undefined, 0)): Promise<ReviewedItem[]> {
    const { storage, keepDays, keeper } = this.#options;
    return reviewWorkerFolder(storage.folder, time, { keepDays, keeper: keeper?.() });
  }

  /** Returns whether the item was removed. */
  async #remove(item: ReviewedItem, reason: string): Promise<boolean> {
    const { busyJobs, log } = this.#options;
    const job_id = item.job?.jobId;
    if (job_id !== undefined && busyJobs().includes(job_id)) return false;
    try {
      await item.remove(reason);
    } catch (error) {
      this.#warn(error);
      return false;
    }
    if (job_id === undefined) return true;
    const fields = { event: "job_removed", job_id };
    log.write("info", `Removed the files of ${job_id}: ${reason}`, fields);
    return true;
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
