/** Checks free disk space, and explains disk errors to the user. */

import { randomBytes, randomUUID } from "node:crypto";
import { statfs } from "node:fs/promises";
import { join } from "node:path";
import { type DiskShortage, diskState } from "../base/disk_shortage.ts";
import { errorMessage } from "../base/error_message.ts";
import { DiskFailure, type FailureKind } from "../base/failure.ts";
import { isVisibleSync } from "./disk/existence.ts";
import { isHiccup, outlastHiccup } from "./disk/hiccup.ts";
import { writeFully } from "./file_bytes.ts";
import { flushFile } from "./platform/flushing.ts";
import { ancestorsOf } from "./platform/paths.ts";
import { isSystemError, PLATFORM } from "./platform/platform.ts";

/**
 * Space that inputs must leave for the trainer's output. Higher: small disks refuse jobs sooner.
 */
export const SPARE_BYTES = 100e6;

/** The size of the file that tests a quota. Higher: each test wears the disk more. */
const PROBE_BYTES = 64 * 1024;

/** How a disk error is reported. */
export interface DiskErrorContext {
  readonly kind: FailureKind;
  /** The folder's name in the message. Default: its path. */
  readonly folder?: string;
  /** The next step after freeing space. */
  readonly next: string;
  /** Whether the partial files are removed, so that the transfer cannot resume. */
  readonly isDiscarded?: boolean;
}

/** For a worker's disk, as reported to the uploading client. */
export const UPLOAD_CONTEXT: DiskErrorContext = { kind: "job_refused", next: "try again" };

/** Returns the bytes available to this user on the disk of `folder`, which need not exist yet. */
export async function freeBytes(folder: string): Promise<number> {
  const place = ancestorsOf(folder).find((path) => isVisibleSync(path)) ?? folder;
  const { bavail, bsize } = await statfs(place);
  return bavail * bsize;
}

/**
 * Returns whether a quota refuses a small file in `folder`. Only a write can tell: most file systems
 * leave quotas out of their free space. Other faults are left to the code that needs the disk.
 */
export async function exceedsQuota(folder: string): Promise<boolean> {
  return shortageOf(await writeErrorIn(folder)) === "quota";
}

/** Whether a small file can be written in `folder`. */
export async function acceptsWrites(folder: string): Promise<boolean> {
  return await writeErrorIn(folder) === undefined;
}

/**
 * Like `outlastHiccup`, for work in `folder` whose errors lose their cause. The HDF5 library, for example,
 * calls a file damaged if one read has failed.
 */
export function outlastHiccupIn<T>(folder: string, work: () => Promise<T>): Promise<T> {
  return outlastHiccup(async () => {
    try {
      return await work();
    } catch (error) {
      const diskError = await writeErrorIn(folder);
      throw isHiccup(diskError) ? diskError : error;
    }
  });
}

async function writeErrorIn(folder: string): Promise<unknown> {
  const path = join(folder, `.${randomUUID()}.probe`);
  try {
    using file = await Deno.open(path, { write: true, createNew: true, mode: 0o600 });
    await Deno.remove(path);
    // The bytes are random so that no disk compresses them. NFS reports a quota only at the flush.
    await writeFully(file, randomBytes(PROBE_BYTES));
    await flushFile(file);
    return undefined;
  } catch (error) {
    return error;
  }
}

/**
 * Converts an error from writing in `folder` into a `Failure` with advice, if the disk is full, over
 * its quota or unwritable. Returns any other error unchanged.
 */
export async function explainDiskError(
  error: unknown,
  folder: string,
  context: DiskErrorContext = UPLOAD_CONTEXT,
): Promise<unknown> {
  const place = context.folder ?? folder;
  const advice = context.isDiscarded
    ? context.next
    : `${context.next} (the transfer will resume where it stopped)`;
  const shortage = shortageOf(error);
  if (shortage !== undefined) {
    const free = shortage === "full" ? ` (${diskAmount(await freeBytes(folder))} free)` : "";
    const problem = `The disk for ${place} ${diskState(shortage)}${free}`;
    const message = `${problem}; free some space and ${advice}`;
    return new DiskFailure(context.kind, message, { cause: error });
  }
  if (!isUnwritableDisk(error)) return error;
  const reason = errorMessage(error);
  const message = `Cannot write to ${place}: ${reason}; check the disk and ${advice}`;
  return new DiskFailure(context.kind, message, { cause: error });
}

/** @throws {Failure} If the disk of `folder` has less than `bytes` + `reserveBytes` free. */
export async function requireFreeSpace(
  folder: string,
  { bytes, reserveBytes, context: words = UPLOAD_CONTEXT }: {
    bytes: number;
    reserveBytes: number;
    context?: DiskErrorContext | undefined;
  },
): Promise<void> {
  const free = await freeBytes(folder);
  if (bytes === 0 || free >= bytes + reserveBytes) return;
  const reserve = reserveBytes === 0 ? "" : ` plus ${diskAmount(reserveBytes)} in reserve`;
  throw new DiskFailure(
    words.kind,
    `Not enough disk space for ${words.folder ?? folder}: ${diskAmount(bytes)}${reserve} ` +
      `needed, ${diskAmount(free)} free; free some space and ${words.next}`,
  );
}

/** Formats bytes in MB (10^6), or in a smaller unit below 1 MB. */
export function diskAmount(bytes: number): string {
  if (bytes < 1e3) return `${bytes} B`;
  if (bytes < 1e6) return `${Math.floor(bytes / 1e3)} kB`;
  return `${(bytes / 1e6).toFixed(bytes < 1e8 ? 1 : 0)} MB`;
}

/** Returns why a write has found no space, or `undefined` for any other error. */
export function shortageOf(error: unknown, platform = PLATFORM): DiskShortage | undefined {
  if (hasCode(error, ["EDQUOT"]) || isSystemError(error, "quota", platform)) return "quota";
  const isFull = hasCode(error, ["ENOSPC"]) || isSystemError(error, "full_disk", platform);
  return isFull ? "full" : undefined;
}

/** Whether `error` means that the disk is full or a quota is exceeded. */
export function isFullDisk(error: unknown, platform = PLATFORM): boolean {
  return shortageOf(error, platform) !== undefined;
}

/** Whether `error` means that the disk is read-only, unmounted, failing or no longer accessible. */
function isUnwritableDisk(error: unknown): boolean {
  return hasCode(error, ["EROFS", "ENOENT", "EIO", "EACCES", "ESTALE"]) ||
    isSystemError(error, "unwritable_disk");
}

/** Deno gives some errors a code, and others only the system's error number in the message. */
function hasCode(error: unknown, codes: readonly string[]): boolean {
  return error instanceof Error && "code" in error && codes.some((code) => code === error.code);
}
