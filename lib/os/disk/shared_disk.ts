/** Tells a network share from a local disk. */

import { statfs } from "node:fs/promises";
import { LOCAL_FILE_SYSTEMS } from "../../base/local_file_systems.ts";

/**
 * Returns whether other computers may mount the file system of `path`. Only Linux can tell.
 *
 * @throws {Error} If the path does not exist, or its file system fails.
 */
export async function isOnShare(path: string): Promise<boolean> {
  if (Deno.build.os !== "linux") return false;
  return !Object.values(LOCAL_FILE_SYSTEMS).includes((await statfs(path)).type);
}
