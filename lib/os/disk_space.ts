/** Checks free disk space, and explains disk errors to the user. */

import { existsSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { DiskFailure, type FailureKind } from "../base/failure.ts";
import { ancestorsOf } from "./platform/paths.ts";
import { isSystemError, PLATFORM } from "./platform/platform.ts";

/**
 * Space that inputs must leave for the trainer's output. Higher: small disks refuse jobs sooner.
 */
export const SPARE_BYTES = 100e6;

/** How a disk error is reported. */
export interface DiskErrorContext {
  readonly kind: FailureKind;
  /** The folder's name in the message. Default: its path. */
  readonly folder?: string;
  /** The next step after freeing space. */
  readonly next: string;
}

/** For a worker's disk, as reported to the uploading client. */
const UPLOAD_CONTEXT: DiskErrorContext = { kind: "job_refused", next: "try again" };

/** Returns the bytes available to this user on the disk of `folder`, which need not exist yet. */
export async function freeBytes(folder: string): Promise<number> {
  const place = ancestorsOf(folder).find((path) => existsSync(path)) ?? folder;
  const { bavail, bsize } = await statfs(place);
  return bavail * bsize;
}

/**
 * Converts an error from writing in `folder` into a `Failure` with advice, if the disk is full or
 * unwritable. Returns any other error unchanged.
 */
export async function explainDiskError(
  error: unknown,
  folder: string,
  context: DiskErrorContext = UPLOAD_CONTEXT,
): Promise<unknown> {
  const place = context.folder ?? folder;
  const advice = `${context.next} (the transfer will resume where it stopped)`;
  if (isFullDisk(error)) {
    const free = diskAmount(await freeBytes(folder));
    const message = `The disk for ${place} is full (${free} free); free some space and ${advice}`;
    return new DiskFailure(context.kind, message, { cause: error });
  }
  if (!isUnwritableDisk(error)) return error;
  const reason = error instanceof Error ? error.message : String(error);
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

/** Whether `error` means that the disk is full or a quota is exceeded. */
export function isFullDisk(error: unknown, platform = PLATFORM): boolean {
  return hasCode(error, ["ENOSPC", "EDQUOT"]) || isSystemError(error, "full_disk", platform);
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
