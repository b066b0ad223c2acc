/**
 * Temporary files among a user's results. All writers of one file share a hidden folder, which each
 * removes when it is done, so the next writer cleans up after one that was killed.
 */

import { createHash, randomUUID } from "node:crypto";
import { basename, dirname, join } from "node:path";
import { SILENT_LOG } from "../base/log.ts";
import { removeTemporary } from "../os/file_removal.ts";
import { flushTree } from "../os/platform/flushing.ts";
import { renamePath } from "../os/platform/renaming.ts";

/** An attempt is lost only when another writer finishes, so this many can write a file at once. */
const ATTEMPTS_MAX = 16;

/** Calls `save` with a free path on the file system of `path`, and again if that path is removed. */
export async function withStagingFile<T>(
  path: string,
  save: (staged: string) => Promise<T>,
): Promise<T> {
  const folder = stagingFolder(path);
  try {
    for (let attempt = 1;; attempt++) {
      try {
        await Deno.mkdir(folder, { recursive: true });
        return await save(join(folder, randomUUID()));
      } catch (error) {
        // A recursive `mkdir` reports a folder that disappears during the call as existing.
        const isRemoved = error instanceof Deno.errors.NotFound ||
          error instanceof Deno.errors.AlreadyExists;
        if (!isRemoved || attempt === ATTEMPTS_MAX) throw error;
      }
    }
  } finally {
    await removeStagingFiles(path);
  }
}

/** Atomically replaces the file at `path`. */
export function replaceText(path: string, text: string): Promise<void> {
  return withStagingFile(path, async (staged) => {
    await Deno.writeTextFile(staged, text);
    await flushTree(staged);
    await renamePath(staged, path);
  });
}

/** A folder that another writer is filling cannot be removed, and is left to that writer. */
export function removeStagingFiles(path: string): Promise<void> {
  return removeTemporary(stagingFolder(path), SILENT_LOG);
}

/** A digest fits however long the name is. A colleague's folder might not be writable. */
function stagingFolder(path: string): string {
  const digest = createHash("sha256").update(`${Deno.uid()} ${basename(path)}`).digest("hex");
  return join(dirname(path), `.${digest.slice(0, 16)}.incomplete`);
}
