/**
 * Locks between processes, which the system releases when their holder ends.
 *
 * Some cluster file systems and shares have no locks. There a file in this computer's temporary folder
 * is locked instead, which excludes only this user's processes on this computer.
 */

import { createHash } from "node:crypto";
import { realpath } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Failure } from "../../base/failure.ts";
import { isSystemError, PLATFORM, type Platform } from "./platform.ts";

const OPEN = { create: true, read: true, write: true, mode: 0o600 };

/** A lock that is held until it is disposed of. */
export interface FileLock extends Disposable {
  /** The lock file. */
  readonly file: Deno.FsFile;
  /** Whether the file system has no locks, so that other computers are not excluded. */
  readonly isLocal: boolean;
}

/** How to lock. */
export interface LockOptions {
  readonly isShared?: boolean;
  /** Whether to continue unprotected if no file can be locked, because the lock only avoids double work. */
  readonly isOptional?: boolean;
  readonly platform?: Platform;
  /** Tests pass one whose files cannot be locked. */
  readonly open?: (path: string, options: Deno.OpenOptions) => Promise<Deno.FsFile>;
}

/** Locks the file at `path`, creating it if needed. Returns `undefined` if another lock is in the way. */
export async function tryLockFile(
  path: string,
  options: LockOptions = {},
): Promise<FileLock | undefined> {
  let isHeld = true;
  const lock = await acquire(path, options, async (file) => {
    isHeld = await file.tryLock(!options.isShared);
  });
  if (isHeld) return lock;
  lock[Symbol.dispose]();
  return undefined;
}

/** Locks the file at `path` as soon as no other lock is in the way. */
export function lockFile(path: string, options: LockOptions = {}): Promise<FileLock> {
  return acquire(path, options, (file) => file.lock(!options.isShared));
}

/** Locks a file until it is closed, unless another lock is in the way. Without locks, none is. */
export function tryLockOpenFileSync(file: Deno.FsFile): boolean {
  try {
    return file.tryLockSync(true);
  } catch (error) {
    if (isSystemError(error, "no_locks")) return true;
    throw error;
  }
}

async function acquire(
  path: string,
  { isOptional = false, platform = PLATFORM, open = Deno.open }: LockOptions,
  take: (file: Deno.FsFile) => Promise<void>,
): Promise<FileLock> {
  using opened = new DisposableStack();
  const file = opened.use(await open(path, OPEN));
  let isLocal = false;
  try {
    await take(file);
  } catch (error) {
    if (!isSystemError(error, "no_locks", platform)) throw error;
    isLocal = true;
    const name = createHash("sha256").update(await realpath(path)).digest("hex");
    try {
      await take(opened.use(await open(join(await localFolder(), name), OPEN)));
    } catch (cause) {
      if (!isOptional) {
        throw new Failure(
          "no_place",
          `Cannot lock ${path}: its file system has no locks, and the temporary folder cannot be ` +
            "used instead. Choose a folder on a local disk, for example with SLEAP_RTC_HOME.",
          { cause },
        );
      }
    }
  }
  const files = opened.move();
  return { file, isLocal, [Symbol.dispose]: () => files.dispose() };
}

/** Not `TMPDIR` on Unix: schedulers give each job its own, and all processes must find the same folder. */
async function localFolder(): Promise<string> {
  const uid = Deno.uid();
  const folder = uid === null ? join(tmpdir(), "sleap-rtc-locks") : `/tmp/sleap-rtc-locks-${uid}`;
  await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
  const info = await Deno.lstat(folder);
  if (info.isDirectory && (uid === null || info.uid === uid)) return folder;
  throw new Error(`${folder} belongs to another user`);
}
