/** Finds the disk space that jobs use on this computer, and what can be freed. */

import { join } from "node:path";
import { quote } from "../base/text.ts";
import { UsageError } from "../base/usage_error.ts";
import {
  clientUsage,
  findWorkerFolders,
  isRunOf,
  type UsageEntry,
  workerUsage,
} from "../keeper/disk_usage.ts";
import { clockDoubt } from "../net/room/server_clock.ts";
import { type Config, loadConfig, roomAccessOf } from "../settings/config.ts";
import {
  ConfigError,
  type Environment,
  installationFolder,
  jobsFolderIn,
} from "../settings/setting.ts";
import { allocationRoots, withEndedAllocation } from "../worker/allocation_folder.ts";

/**
 * Returns the entries of each folder. Those that may be removed have a `remove` function.
 *
 * @param only The folder of one worker or pool. By default, all that are known, and the job records.
 * @param discard The jobs whose results may be removed although nobody has downloaded them.
 * @throws {UsageError} If `only` is no such folder, or a job in `discard` is unknown or active.
 */
export async function measureJobData(
  only: string | undefined,
  discard: readonly string[],
  { env, warn }: { readonly env: Environment; readonly warn: (note: string) => void },
): Promise<Map<string, readonly UsageEntry[]>> {
  const config = await loadConfig({}, env, warn);
  const configured = config.get("worker.folder")?.value;
  const home = installationFolder(env);
  const inHome = ["workers", "pools", "slurm"].map((name) => join(home, name));
  const roots = only === undefined
    ? [inHome, allocationRoots(env), configured ?? []].flat()
    : [only];
  const folders = new Set((await Promise.all(roots.map((root) => findWorkerFolders(root)))).flat());
  if (only !== undefined && folders.size === 0) {
    throw new UsageError(
      `${only} is not a worker's folder. Pass the --folder that the worker uses.`,
    );
  }
  const usage = new Map<string, readonly UsageEntry[]>();
  const nowMs = Date.now();
  let confirmation: Promise<boolean> | undefined;
  const time = { nowMs, isConfirmed: () => confirmation ??= confirmTime(nowMs, config, warn) };
  for (const folder of folders) {
    const entries = await workerUsage(folder, discard, time);
    usage.set(folder, await withEndedAllocation(folder, entries, time));
  }
  const records = jobsFolderIn(home);
  if (only === undefined) usage.set(records, await clientUsage(records, time));
  for (const id of discard) requireDiscardable(id, [...usage.values()].flat());
  return usage;
}

/** Returns whether the room's server confirms the time, and says why not otherwise. */
async function confirmTime(
  nowMs: number,
  config: Config,
  warn: (note: string) => void,
): Promise<boolean> {
  let doubt: string | undefined;
  try {
    doubt = await clockDoubt(roomAccessOf(config), nowMs);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    doubt = "there is no room whose server could confirm the date";
  }
  if (doubt === undefined) return true;
  warn(`The days since a folder was last used do not count towards expiry, because ${doubt}.`);
  return false;
}

function requireDiscardable(id: string, entries: readonly UsageEntry[]): void {
  const runs = entries.filter(({ runId }) => runId && isRunOf(runId, id));
  if (runs.length === 0) {
    throw new UsageError(
      `No worker on this computer has the job ${
        quote(id)
      }. List jobs with \`sleap-rtc clean --dry-run\`.`,
    );
  }
  if (runs.some(({ kind }) => kind === "live")) {
    throw new UsageError(`${id} is still active. Cancel it or wait for it to end.`);
  }
}
