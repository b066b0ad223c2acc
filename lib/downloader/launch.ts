/**
 * Starts the background process. Commands do this before they drop the permission to run programs.
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { z } from "zod";
import type { JobId } from "../base/id.ts";
import { MINUTE_MS } from "../base/time.ts";
import { writeWhole } from "../os/disk/whole_file.ts";
import { removeTree } from "../os/folder_content.ts";
import { readJsonFile } from "../os/json_file.ts";
import { selfCommand } from "../os/self_command.ts";
import { installationFolder } from "../settings/setting.ts";
import { sharedLock, takeOver, tryLock } from "./locks.ts";
import { PendingDownloads } from "./pending_downloads.ts";

const PID_FILE = "pid";
const START_MS = MINUTE_MS;
const POLL_MS = 50;

/** Starts the background process if needed, and keeps it alive until the result is disposed of. */
export async function keepBackground(downloads: PendingDownloads): Promise<Disposable> {
  using held = new DisposableStack();
  held.use(await sharedLock(downloads, "intake.lock"));
  if (await isStopped(downloads)) {
    const { executable, leading } = selfCommand();
    // Do not inherit our streams, or a reader such as `$(…)` or ssh would wait for all jobs.
    const errors = openSync(crashLogOf(downloads), "a", 0o600);
    try {
      const child = spawn(executable, [...leading, "background", downloads.home], {
        cwd: downloads.home,
        stdio: ["ignore", "ignore", errors],
        detached: true,
        windowsHide: true,
      });
      await once(child, "spawn");
      child.unref();
    } finally {
      closeSync(errors);
    }
  }
  return held.move();
}

/** Restarts the background process if downloads are left, as after a reboot. */
export async function resumeBackground(env: (name: string) => string | undefined): Promise<void> {
  const downloads = new PendingDownloads(installationFolder(env));
  if ((await downloads.all()).size > 0) (await keepBackground(downloads))[Symbol.dispose]();
}

/** Keeps the background process from downloading these jobs, until the result is disposed of. */
export function inForeground(
  ids: readonly JobId[],
  env: (name: string) => string | undefined,
): Promise<Disposable> {
  return takeOver(new PendingDownloads(installationFolder(env)), ids);
}

/** Takes the background process's lock. Returns `undefined` if another process holds it. */
export async function becomeBackground(
  downloads: PendingDownloads,
): Promise<Disposable | undefined> {
  const lock = await tryLock(downloads, "process.lock", "exclusive");
  if (lock !== undefined) await writeWhole(join(downloads.folder, PID_FILE), `${Deno.pid}\n`);
  return lock;
}

/** Waits until the background process has started. Returns its ID, or `undefined` if it has died. */
export async function backgroundPid(downloads: PendingDownloads): Promise<number | undefined> {
  const path = join(downloads.folder, PID_FILE);
  for (let waitedMs = 0; waitedMs < START_MS; waitedMs += POLL_MS) {
    const pid = await readJsonFile(path, z.int(), path);
    if (pid !== undefined) return await isStopped(downloads) ? undefined : pid;
    await sleep(POLL_MS);
  }
  return undefined;
}

/** Returns the log file for background errors that belong to no job. */
export function crashLogOf({ folder }: PendingDownloads): string {
  return join(folder, "errors.log");
}

/** Returns whether no background process is running, and if so removes its stale PID file. */
async function isStopped(downloads: PendingDownloads): Promise<boolean> {
  using probe = await tryLock(downloads, "process.lock", "shared");
  if (probe !== undefined) await removeTree(join(downloads.folder, PID_FILE));
  return probe !== undefined;
}
