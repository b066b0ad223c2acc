/** Removes files that may not exist. */

import { errorMessage } from "../base/error_message.ts";
import type { Log } from "../base/log.ts";
import { removePath } from "./platform/removing.ts";

/** @throws {Error} If the file exists and cannot be removed. */
export async function removeIfPresent(path: string, options?: Deno.RemoveOptions): Promise<void> {
  try {
    await removePath(path, options);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}

/** Removes a temporary file or folder after its work has succeeded. A failure is only a warning. */
export async function removeTemporary(path: string, log: Log): Promise<void> {
  try {
    await removeIfPresent(path, { recursive: true });
  } catch (error) {
    log.write("warning", `Cannot remove ${path}: ${errorMessage(error)}. You can delete it.`);
  }
}
