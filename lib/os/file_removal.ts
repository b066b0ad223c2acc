/** Removes files that may not exist. */

import { join } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import type { Log } from "../base/log.ts";
import { isMetadataFile } from "../base/system_file.ts";
import { allNamesIn, infoIfPresent, unlessMissing } from "./folder_content.ts";
import { removePath } from "./platform/removing.ts";

/** @throws {Error} If the file exists and cannot be removed. */
export async function removeIfPresent(path: string, options?: Deno.RemoveOptions): Promise<void> {
  await unlessMissing(removePath(path, options));
}

/** Removes `path` if it is a folder with nothing but metadata. A link to one stays. */
export async function removeIfEmpty(path: string): Promise<void> {
  if (!(await infoIfPresent(path))?.isDirectory) return;
  const names = await allNamesIn(path);
  if (!names.every(isMetadataFile)) return;
  // A recursive removal of the folder would also take a file that has appeared since.
  for (const name of names) await removeIfPresent(join(path, name), { recursive: true });
  await removeIfPresent(path);
}

/** Removes a temporary file or folder after its work has succeeded. A failure is only a warning. */
export async function removeTemporary(path: string, log: Log): Promise<void> {
  try {
    await removeIfPresent(path, { recursive: true });
  } catch (error) {
    log.write("warning", `Cannot remove ${path}: ${errorMessage(error)}. You can delete it.`);
  }
}
