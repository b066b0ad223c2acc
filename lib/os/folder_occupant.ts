/** Decides whether a folder is empty enough to be replaced by a job's results. */

import { isSystemFile } from "../base/system_file.ts";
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
