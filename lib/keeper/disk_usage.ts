/** Finds and measures the job data on this computer, for `clean`. */

import { join } from "node:path";
import type { JobId } from "../base/id.ts";
import { GAP_MS_MIN } from "../files/core/clock_gaps.ts";
import { readClock } from "../files/jobs/clock_file.ts";
import { isCacheEntry, isSharedWithJob } from "../files/transfer/file_cache.ts";
import { isVisibleSync, pathExistsSync } from "../os/disk/existence.ts";
import { bytesIn, infoIfPresent, modifiedMs, namesIn, removeTree } from "../os/folder_content.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { parentJobId } from "../protocol/job/task.ts";
import {
  NOT_NEEDED,
  reviewClientFolder,
  type ReviewedItem,
  reviewWorkerFolder,
  type UsageKind,
} from "./retention_pass.ts";

/** One measured file or folder. */
export interface UsageEntry {
  readonly kind: UsageKind;
  readonly bytes: number;
  /** Set if it is the folder of a run. */
  readonly runId?: JobId | undefined;
  /** Removes it; absent if it must stay. */
  readonly remove?: (() => Promise<void>) | undefined;
}

/** The worker folders at or below `path`, as `worker`, `worker --gpu` and `pool` lay them out. */
export async function findWorkerFolders(path: string, depth = 1): Promise<string[]> {
  if (!isVisibleSync(path) || !(await Deno.stat(path)).isDirectory) return [];
  const isWorker = ["incarnation", "jobs"].every((name) => pathExistsSync(join(path, name)));
  const found = isWorker
    ? [await Deno.realPath(path), ...await findWorkerFolders(join(path, "workers"))]
    : [];
  for (const name of depth > 0 ? (await namesIn(path)).sort() : []) {
    found.push(...await findWorkerFolders(join(path, name), depth - 1));
  }
  return found;
}

/** The time for `clean`. */
export interface CleaningTime {
  readonly nowMs: number;
  /** Whether another clock agrees. It is asked only if a folder has not been used for a while. */
  isConfirmed(): Promise<boolean>;
}

/** The data in a worker's folder. Unfetched results are removable only if they are in `discarded`. */
export async function workerUsage(
  folder: string,
  discarded: readonly string[],
  time: CleaningTime,
): Promise<UsageEntry[]> {
  const entries: UsageEntry[] = [];
  for (const name of (await namesIn(join(folder, "cache"))).filter(isCacheEntry)) {
    const path = join(folder, "cache", name);
    const info = await infoIfPresent(path);
    if (!info || isSharedWithJob(info)) continue;
    entries.push({ kind: "cache", bytes: await bytesIn(path), remove: () => removeTree(path) });
  }
  const { seen_at_ms: lastMs = time.nowMs, gaps = [] } = await readClock(folder) ?? {};
  const seen_at_ms = await trustedMs(lastMs, time);
  const items = await reviewWorkerFolder(folder, { seen_at_ms, gaps });
  return [...entries, ...await measure(items, discarded)];
}

/** The records, kept inputs and checkpoint backups of jobs submitted from this computer. */
export async function clientUsage(folder: string, time: CleaningTime): Promise<UsageEntry[]> {
  const nowMs = await trustedMs(await modifiedMs(folder) ?? time.nowMs, time);
  return await measure(await reviewClientFolder(folder, nowMs), []);
}

/** Returns the current time, unless only one clock says that it is long after a folder's last use. */
async function trustedMs(lastMs: number, { nowMs, isConfirmed }: CleaningTime): Promise<number> {
  return nowMs - lastMs <= GAP_MS_MIN || await isConfirmed() ? nowMs : lastMs;
}

/** Returns whether `id` names a run, its task or its job. */
export function isRunOf(runId: JobId, id: string): boolean {
  const taskId = jobOfRunId(runId);
  return id === runId || id === taskId || id === parentJobId(taskId);
}

async function measure(
  items: readonly ReviewedItem[],
  discarded: readonly string[],
): Promise<UsageEntry[]> {
  const entries: UsageEntry[] = [];
  for (const { kind, path, job, due, retention, remove } of items) {
    const runId = job?.jobId;
    const isDiscarded = runId !== undefined && kind === "unfetched" &&
      discarded.some((id) => isRunOf(runId, id));
    const reason = isDiscarded
      ? "the worker's operator removed them with `sleap-rtc clean`"
      : NOT_NEEDED;
    const isFreed = isDiscarded || due !== undefined || retention === "spare";
    const bytes = await bytesIn(path);
    entries.push({ kind, bytes, runId, remove: isFreed ? () => remove(reason) : undefined });
  }
  return entries;
}
