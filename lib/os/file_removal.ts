/** Removes files that may not exist. */

import { errorMessage } from "../base/error_message.ts";
import type { Log } from "../base/log.ts";
import { infoIfPresent, namesIn, unlessMissing } from "./folder_content.ts";
import { removePath } from "./platform/removing.ts";

/** @throws {Error} If the file exists and cannot be removed. */
export async function removeIfPresent(path: string, options?: Deno.RemoveOptions): Promise<void> {
  await unlessMissing(removePath(path, options));
}

/** Removes `path` if it is an empty folder. A link to one stays. */
export async function removeIfEmpty(path: string): Promise<void> {
  const isFolder = (await infoIfPresent(path))?.isDirectory;
  if (isFolder && (await namesIn(path, 1)).length === 0) await removeIfPresent(path);
}

/** Removes a temporary file or folder after its work has succeeded. A failure is only a warning. */
export async function removeTemporary(path: string, log: Log): Promise<void> {
  try {
    await removeIfPresent(path, { recursive: true });
  } catch (error) {
    log.write("warning", `Cannot remove ${path}: ${errorMessage(error)}. You can delete it.`);
  }
}
