/**
 * Cleans up after the workers of `deploy/worker.slurm`. Each has a folder named after its Slurm job,
 * which no later worker uses or cleans.
 */

import { basename, dirname, join } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import type { Log } from "../base/log.ts";
import { DAY_MS } from "../base/time.ts";
import { RECORD_DAYS } from "../files/core/retention.ts";
import { readClock } from "../files/jobs/clock_file.ts";
import { ownEntries, removeOwnEntries, type Subfolder } from "../files/jobs/own_entries.ts";
import type { CleaningTime, UsageEntry } from "../keeper/disk_usage.ts";
import { reviewWorkerFolder } from "../keeper/retention_pass.ts";
import { removeIfEmpty } from "../os/file_removal.ts";
import { bytesIn, modifiedMs } from "../os/folder_content.ts";
import { isWorkerRunning } from "./worker_folder.ts";

/** The folders that a worker can make again. */
const SCRATCH = ["cache", "bytecode", "python-package", "self-test", "warm", "gathered"] as const;
/** The rest. `jobs` and the files beside it go last, because `clean` finds the folder by them. */
const STORED = ["collected", "copies", "parts", "removed", "tasks", "jobs", "."] as const;
/** A running worker records the time every hour. Lower: a slow disk looks like an ended worker. */
const SILENT_MS = DAY_MS;

/** Returns where the script keeps its folders, now and in earlier releases. It reads only `HOME`. */
export function allocationRoots(env: (name: string) => string | undefined): string[] {
  const home = env("HOME");
  return home ? [".local/share/sleap-rtc", ".sleap-rtc"].map((at) => join(home, at, "slurm")) : [];
}

/** Returns whether `folder` is named as the script names it. */
export function isAllocationFolder(folder: string): boolean {
  return /^\d+$/.test(basename(folder)) && basename(dirname(folder)) === "slurm";
}

/** Removes what only a running worker needs. Jobs and their results stay. A failure is logged. */
export async function dropScratch(folder: string, log: Log): Promise<void> {
  try {
    for (const name of SCRATCH) await removeOwnEntries(folder, name);
  } catch (error) {
    log.write(
      "warning",
      `Cannot remove the cache: ${errorMessage(error)}. Run \`sleap-rtc clean\`.`,
    );
  }
}

/**
 * Adds what an ended allocation has left to `usage`, the ordinary entries of its folder. Once
 * everything in it has expired, the worker's files are one entry: only a worker would close its jobs.
 */
export async function withEndedAllocation(
  folder: string,
  usage: readonly UsageEntry[],
  time: CleaningTime,
): Promise<readonly UsageEntry[]> {
  const silentMs = () => silenceMs(folder, time.nowMs);
  if (!isAllocationFolder(folder) || await silentMs() < SILENT_MS || !await time.isConfirmed()) {
    return usage;
  }
  const entryOf = async (subfolders: readonly Subfolder[]): Promise<UsageEntry> => ({
    kind: "allocations",
    bytes: await ownBytes(folder, subfolders),
    async remove() {
      // Slurm may have requeued the job since it was measured.
      if (await silentMs() < SILENT_MS) return;
      // Earlier releases ran their self-test here.
      await removeIfEmpty(join(folder, "trial"));
      for (const name of subfolders) await removeOwnEntries(folder, name);
    },
  });
  if (await hasExpired(folder, time.nowMs)) return [await entryOf([...SCRATCH, ...STORED])];
  // The earliest releases did not record the time, so their silence means nothing.
  const hasClock = await modifiedMs(join(folder, "clock.json")) !== undefined;
  const scratch = await entryOf(hasClock ? SCRATCH.filter((name) => name !== "cache") : []);
  return scratch.bytes > 0 ? [...usage, scratch] : usage;
}

async function ownBytes(folder: string, subfolders: readonly Subfolder[]): Promise<number> {
  let bytes = 0;
  for (const name of subfolders) {
    for (const path of await ownEntries(folder, name)) bytes += await bytesIn(path);
  }
  return bytes;
}

/**
 * Returns for how long no worker has used the folder. A free lock is not enough, because some file
 * systems show a lock only to the node that holds it.
 */
async function silenceMs(folder: string, nowMs: number): Promise<number> {
  const seenMs = (await readClock(folder))?.seen_at_ms;
  // A damaged record has the time 0.
  if (!seenMs) return 0;
  const ms = nowMs - Math.max(seenMs, await modifiedMs(join(folder, "incarnation")) ?? 0);
  // Testing the lock takes it for a moment, which could keep a worker from starting.
  return ms >= SILENT_MS && await isWorkerRunning(folder) ? 0 : ms;
}

/** The period outlasts every job's deadline. Published models and undownloaded results never expire. */
async function hasExpired(folder: string, nowMs: number): Promise<boolean> {
  const keepMs = RECORD_DAYS * DAY_MS;
  if (await silenceMs(folder, nowMs) < keepMs) return false;
  const items = await reviewWorkerFolder(folder, { seen_at_ms: nowMs, gaps: [] });
  return items.every(({ kind, retention, sinceMs }) =>
    kind !== "models" && retention !== "unfetched" &&
    (retention === "history" || nowMs - sinceMs >= keepMs)
  );
}
