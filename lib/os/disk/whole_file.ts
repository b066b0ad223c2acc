/**
 * Writes small files atomically. A reader sees the old content or the new, even after a power cut.
 *
 * A temporary file is written, synced and then renamed. Without the sync, some file systems keep
 * the new name but lose the data.
 */

import { randomUUID } from "node:crypto";
import { basename, dirname, join } from "node:path";
import { lockFile } from "../platform/file_lock.ts";
import { flushFile, flushPathSync } from "../platform/flushing.ts";
import { type LinkCalls, tryHardLink } from "../platform/links.ts";
import { removePath } from "../platform/removing.ts";
import { renamePath, renamePathSync } from "../platform/renaming.ts";
import { pathExists } from "./existence.ts";

/** The default mode: only the owner can read and write. */
const OWNER_ONLY = 0o600;

/**
 * Calls `make` to write a temporary file, then renames it to `path`. On failure, the temporary file
 * is removed and any old file is unchanged.
 *
 * @throws The error of `make`, or one of {@linkcode Deno.errors} if the folder is not writable.
 */
export async function makeWhole(
  path: string,
  make: (temporary: string) => Promise<void>,
): Promise<void> {
  const temporary = temporaryPath(path);
  try {
    await make(temporary);
    await flushPath(temporary);
    await renamePath(temporary, path);
  } catch (error) {
    await removePath(temporary).catch(ignoreMissing);
    throw error;
  }
}

/**
 * Atomically replaces the file at `path`. Only its owner can read it.
 *
 * @throws {Error} If the folder is not writable. The old file is then unchanged.
 */
export async function writeWhole(path: string, text: string): Promise<void> {
  await makeWhole(path, (temporary) => Deno.writeTextFile(temporary, text, { mode: OWNER_ONLY }));
}

/**
 * The synchronous form of {@linkcode writeWhole}.
 *
 * @param isFlushed If false, a power cut may leave the file empty.
 */
export function writeWholeSync(path: string, text: string, { isFlushed = true } = {}): void {
  const temporary = temporaryPath(path);
  try {
    Deno.writeTextFileSync(temporary, text, { mode: OWNER_ONLY });
    if (isFlushed) flushPathSync(temporary);
    renamePathSync(temporary, path);
  } catch (error) {
    try {
      Deno.removeSync(temporary);
    } catch (removalError) {
      ignoreMissing(removalError);
    }
    throw error;
  }
}

/**
 * Atomically creates a file that only its owner can read. Does nothing if the file exists, even if
 * another process has only just created it.
 */
export async function createWhole(path: string, text: string, links?: LinkCalls): Promise<void> {
  const temporary = temporaryPath(path);
  try {
    await Deno.writeTextFile(temporary, text, { mode: OWNER_ONLY });
    await flushPath(temporary);
    if (await tryHardLink(temporary, path, links)) return;
    using _lock = await lockFile(`${path}.lock`);
    if (!await pathExists(path)) await renamePath(temporary, path);
  } catch (error) {
    if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
  } finally {
    await removePath(temporary).catch(ignoreMissing);
  }
}

/** NFS may report a full disk or a quota only now. */
async function flushPath(path: string): Promise<void> {
  using file = await Deno.open(path, { write: true });
  await flushFile(file);
}

/** Unique per writer, so that concurrent writes never mix. It keeps the file's extension. */
function temporaryPath(path: string): string {
  return join(dirname(path), `.${randomUUID()}.${basename(path)}`);
}

function ignoreMissing(error: unknown): void {
  if (!(error instanceof Deno.errors.NotFound)) throw error;
}
