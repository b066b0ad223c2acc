/** Decides whether a folder is empty enough to be replaced by a job's results. */

import { isSystemFile } from "../base/system_file.ts";
import { UsageError } from "../base/usage_error.ts";
import { isMountPoint } from "./mount_point.ts";

/**
 * Returns the name of an entry that keeps results out of `folder`, if there is one. System files do so
 * only at the top of a disk, which no folder can replace.
 *
 * @throws {Error} If it is no folder, or cannot be read.
 */
export async function firstOccupant(folder: string): Promise<string | undefined> {
  let systemFile: string | undefined;
  for await (const { name } of Deno.readDir(folder)) {
    if (!isSystemFile(name)) return name;
    systemFile = name;
  }
  return systemFile !== undefined && await isMountPoint(folder) ? systemFile : undefined;
}

/**
 * Ensures that files of an earlier run cannot be mistaken for this run's results.
 *
 * @throws {UsageError} If `folder` is a file or is not empty.
 */
export async function requireNewFolder(folder: string): Promise<void> {
  try {
    const name = await firstOccupant(folder);
    if (name !== undefined) {
      throw new UsageError(
        `The results folder ${folder} is not empty (it contains ${name}). ` +
          "Choose a new or empty folder with --output.",
      );
    }
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return;
    if (!(error instanceof Deno.errors.NotADirectory)) throw error;
    throw new UsageError(
      `${folder} is a file, not a folder. Choose a new or empty folder with --output.`,
      { cause: error },
    );
  }
}
