/** Claims a worker's persistent folder, counts its incarnations and notices if it is replaced. */

import { cp } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CLAIM_LEASE_MS } from "../base/claim_decision.ts";
import { Failure } from "../base/failure.ts";
import type { PeerId } from "../base/id.ts";
import { type Log, SILENT_LOG } from "../base/log.ts";
import { writeWhole } from "../os/disk/whole_file.ts";
import { removeIfEmpty } from "../os/file_removal.ts";
import { CLAIM_FILE, type ClaimWait, FolderClaim, type Rival } from "../os/folder_claim.ts";
import { infoIfPresent, namesIn, removeTree, unlessMissing } from "../os/folder_content.ts";
import { tryLockFile } from "../os/platform/file_lock.ts";
import { linkFolder } from "../os/platform/links.ts";
import { renamePath } from "../os/platform/renaming.ts";
import { shortPeerId } from "../protocol/name/identity.ts";

/** A folder that this process has locked until it is disposed of. */
export interface WorkerFolder extends Disposable {
  readonly path: string;
  /** Higher than at any earlier start, even if the clock has gone back. */
  readonly incarnation: number;
  /** Whether its file system has no locks. */
  readonly isLockLocal: boolean;
  /** Keeps other nodes out while it is renewed. It outlasts the lock, as trainers may. */
  readonly claim: FolderClaim;
  /** Whether its path now leads to another folder or to none, as after a mount or a removal. */
  isReplaced(): Promise<boolean>;
}

/**
 * Locks `path` for this process, claims it for this node and starts a new incarnation.
 *
 * @throws {Failure} If another process holds the lock, or another node uses the folder.
 * @throws {Error} If the folder cannot be written.
 */
export async function holdWorkerFolder(
  path: string,
  nowMs: number,
  wait: ClaimWait = { log: SILENT_LOG, delay: sleep },
): Promise<WorkerFolder> {
  await Deno.mkdir(join(path, "jobs"), { recursive: true, mode: 0o700 });
  const claim = await FolderClaim.of(path);
  const lock = await tryLockFile(join(path, "lock"));
  if (lock === undefined) {
    refuseIfClaimed(path, await claim.rival());
    throw new Failure(
      "no_place",
      `A worker with this folder or name is already running on this computer (in ${path}). ` +
        "Stop it, or start this one with a different --name and --folder.",
    );
  }
  try {
    refuseIfClaimed(path, await claim.acquire(wait));
    const incarnation = await nextIncarnation(path, nowMs);
    const held = await Deno.stat(path);
    return {
      path,
      incarnation,
      isLockLocal: lock.isLocal,
      claim,
      // The open lock file keeps the folder's inode in use, so no other folder can get its number.
      isReplaced: () =>
        Deno.stat(path).then(
          ({ dev, ino }) => dev !== held.dev || ino !== held.ino,
          // A share that fails to answer may come back. Windows cannot remove an open file's folder.
          (error: unknown) => error instanceof Deno.errors.NotFound && Deno.build.os !== "windows",
        ),
      [Symbol.dispose]: lock[Symbol.dispose],
    };
  } catch (error) {
    lock[Symbol.dispose]();
    throw error;
  }
}

function refuseIfClaimed(path: string, rival: Rival | undefined): void {
  if (rival === undefined) return;
  throw new Failure(
    "no_place",
    `A worker on ${rival.host} is using ${path}. Give each node its own --folder and --name, or ` +
      "stop that worker and its jobs.",
  );
}

/**
 * Returns whether a worker is running in that folder. It does not wait for another node's renewal, so
 * the answer relies on that node's clock.
 */
export async function isWorkerRunning(path: string): Promise<boolean> {
  const rival = await (await FolderClaim.of(path)).rival();
  if (rival !== undefined && Math.abs(Date.now() - rival.renewedAtMs) < CLAIM_LEASE_MS) return true;
  using lock = await tryLockFile(join(path, "lock"));
  return lock === undefined;
}

/**
 * Moves the data that a worker stored under its protocol 1 id into its default folder, which the caller
 * holds. Overwrites nothing, and finishes at the next start if it is interrupted.
 *
 * @throws {Failure} If the old worker is still running.
 */
export async function adoptOldFolder(path: string, peerId: PeerId, log: Log): Promise<void> {
  const old = join(dirname(path), shortPeerId(peerId));
  if (basename(path) !== peerId || !await unlessMissing(Deno.stat(old))) return;
  if (await Deno.realPath(old) === await Deno.realPath(path)) return;
  (await holdWorkerFolder(old, 0))[Symbol.dispose]();
  for (const name of ["lock", "incarnation", CLAIM_FILE]) await Deno.remove(join(old, name));
  await moveEntries(old, path);
  for (const name of ["cache", "parts"]) await removeTree(join(old, name));
  if ((await namesIn(old)).length > 0) {
    return log.write("warning", `Some files stay in ${old} because ${path} has newer ones.`);
  }
  await removeIfEmpty(old);
  // Scripts may still name the old folder.
  linkFolder(path, old);
  log.write("info", `Moved this worker's jobs and cache from ${old} to ${path}`);
}

async function moveEntries(from: string, to: string): Promise<void> {
  for (const name of await namesIn(from)) {
    const source = join(from, name);
    const target = join(to, name);
    if (!await infoIfPresent(target)) await move(source, target);
    else if (["jobs", "cache"].includes(name)) {
      await moveEntries(source, target);
      await removeIfEmpty(source);
    }
  }
}

/** The old folder may be a link to another disk. */
async function move(source: string, target: string): Promise<void> {
  if ((await Deno.lstat(source)).dev === (await Deno.stat(dirname(target))).dev) {
    return await renamePath(source, target);
  }
  await cp(source, `${target}.new`, { recursive: true, preserveTimestamps: true });
  await renamePath(`${target}.new`, target);
  await removeTree(source);
}

/** Returns the incarnation of the last start in that folder, or 0 if there was none. */
export async function lastIncarnation(path: string): Promise<number> {
  return Number(await unlessMissing(Deno.readTextFile(join(path, "incarnation"))) ?? "0");
}

/** The number is saved before it is used, so it is never reused. */
async function nextIncarnation(path: string, nowMs: number): Promise<number> {
  const last = await lastIncarnation(path);
  const incarnation = Math.max(Number.isSafeInteger(last) ? last + 1 : 0, Math.floor(nowMs));
  await writeWhole(join(path, "incarnation"), `${incarnation}\n`);
  return incarnation;
}
