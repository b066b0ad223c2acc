/**
 * Flushes files to the disk. Some file systems refuse the request, such as an SMB share on macOS.
 * Their files are as durable as they can be, so that is not an error.
 */

import { join } from "node:path";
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

/** Flushes a file, or a folder with everything in it. */
export async function flushTree(path: string, platform = PLATFORM): Promise<void> {
  if ((await Deno.stat(path)).isDirectory) {
    for await (const { name } of Deno.readDir(path)) await flushTree(join(path, name), platform);
    return await flushNames(path, platform);
  }
  using file = await Deno.open(path, { read: true, write: platform.syncNeedsWriting });
  await flushFile(file, platform);
}

/** Makes the renames into a folder survive a power cut. Windows cannot flush a folder. */
export async function flushNames(folder: string, platform = PLATFORM): Promise<void> {
  if (platform.syncNeedsWriting) return;
  using opened = await Deno.open(folder);
  await flushFile(opened, platform);
}

/** The synchronous form of {@linkcode flushFile}. */
export function flushFileSync(file: Pick<Deno.FsFile, "syncDataSync">, platform = PLATFORM): void {
  try {
    file.syncDataSync();
  } catch (error) {
    if (!isSystemError(error, "no_flush", platform)) throw error;
  }
}

/** Flushes the file at `path`, which must be writable. */
export function flushPathSync(path: string): void {
  using file = Deno.openSync(path, { write: true });
  flushFileSync(file);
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
