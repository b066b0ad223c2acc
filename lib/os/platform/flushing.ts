/**
 * Flushes files to the disk. Some file systems refuse the request, such as an SMB share on macOS.
 * Their files are as durable as they can be, so that is not an error.
 */

import { isSystemError, PLATFORM } from "./platform.ts";

/** Waits until the data of `file` is on the disk. @throws {Error} If the disk is full or fails. */
export async function flushFile(
  file: Pick<Deno.FsFile, "syncData">,
  platform = PLATFORM,
): Promise<void> {
  try {
    await file.syncData();
  } catch (error) {
    if (!isSystemError(error, "no_flush", platform)) throw error;
  }
}

/** The synchronous form of {@linkcode flushFile}. */
export function flushFileSync(file: Pick<Deno.FsFile, "syncDataSync">, platform = PLATFORM): void {
  try {
    file.syncDataSync();
  } catch (error) {
    if (!isSystemError(error, "no_flush", platform)) throw error;
  }
}

/** Writes all of `bytes` and flushes them. Some file systems report a full disk only then. */
export function writeFlushedSync(file: Deno.FsFile, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length;) at += file.writeSync(bytes.subarray(at));
  flushFileSync(file);
}

/** Appends `text` to a file that only its owner can read, and flushes it. */
export function appendFlushedSync(path: string, text: string): void {
  using file = Deno.openSync(path, { append: true, create: true, mode: 0o600 });
  writeFlushedSync(file, new TextEncoder().encode(text));
}
