/**
 * Coordinates commands and the background process through file locks, which the OS releases when a
 * process dies.
 *
 * 1. The background process holds `process.lock`, so there is at most one.
 * 2. A command that may add a download takes a shared lock on `intake.lock` before it checks for
 *    that process. The process exits only while it holds `intake.lock` exclusively and sees no
 *    download, so it misses none.
 * 3. The process downloads a job only while it holds `JOB.work`, and releases it while a command
 *    has a shared lock on `JOB.wanted`.
 */

import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { JobId } from "../base/id.ts";
import { SECOND_MS } from "../base/time.ts";
import { tryLockFile } from "../os/platform/file_lock.ts";
import { parentJobId } from "../protocol/job/task.ts";
import type { PendingDownload, PendingDownloads } from "./pending_downloads.ts";

const RETRY_MS = 50;
/**
 * How long to wait for a lock whose holder may be suspended. After that, the lock on the results
 * folder still prevents two downloads.
 */
const LOCK_TIMEOUT_MS = 15 * SECOND_MS;

/** Locks a file in the downloads' folder. Returns `undefined` if a conflicting lock is held. */
export async function tryLock(
  { folder }: PendingDownloads,
  name: string,
  mode: "shared" | "exclusive",
): Promise<Disposable | undefined> {
  await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
  return await tryLockFile(join(folder, name), { isShared: mode === "shared", isOptional: true });
}

/** Waits for a shared lock. Returns `undefined` on timeout. */
export async function sharedLock(
  downloads: PendingDownloads,
  name: string,
): Promise<Disposable | undefined> {
  for (let waitedMs = 0; waitedMs < LOCK_TIMEOUT_MS; waitedMs += RETRY_MS) {
    const lock = await tryLock(downloads, name, "shared");
    if (lock !== undefined) return lock;
    await sleep(RETRY_MS);
  }
  return undefined;
}

/** Returns the jobs whose results a download fetches. */
export function jobsOfDownload({ job_id, task_ids = [] }: PendingDownload): JobId[] {
  return [...new Set([job_id, ...task_ids].map(parentJobId))];
}

/** Makes the background process leave the results of these jobs to this command, until disposed of. */
export async function takeOver(
  downloads: PendingDownloads,
  ids: readonly JobId[],
): Promise<Disposable> {
  const detached = new Set([...(await downloads.all()).values()].flatMap(jobsOfDownload));
  const locks = new DisposableStack();
  for (const jobId of new Set(ids.map(parentJobId)).intersection(detached)) {
    locks.use(await sharedLock(downloads, `${jobId}.wanted`));
    locks.use(await sharedLock(downloads, `${jobId}.work`));
  }
  return locks;
}

/** Returns whether a command has taken over a job of the download. */
export async function isTakenOver(
  downloads: PendingDownloads,
  download: PendingDownload,
): Promise<boolean> {
  for (const jobId of jobsOfDownload(download)) {
    using lock = await tryLock(downloads, `${jobId}.wanted`, "exclusive");
    if (lock === undefined) return true;
  }
  return false;
}

/** Locks the results of a download. Returns `undefined` if a command or another download has them. */
export async function tryWork(
  downloads: PendingDownloads,
  download: PendingDownload,
): Promise<Disposable | undefined> {
  if (await isTakenOver(downloads, download)) return undefined;
  using locks = new DisposableStack();
  for (const jobId of jobsOfDownload(download)) {
    if (!locks.use(await tryLock(downloads, `${jobId}.work`, "exclusive"))) return undefined;
  }
  return locks.move();
}
