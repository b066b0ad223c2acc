/** Prepares the user's keys and settings before a command reads them. */

import { migrate } from "../../settings/migration.ts";
import { userFolders } from "../../settings/user_folders.ts";
import type { Io } from "../terminal/io.ts";

/**
 * Migrates an earlier version's files to their new folders. On failure, prints the error and
 * returns false.
 */
export async function prepareUserFiles(io: Pick<Io, "env" | "err">): Promise<boolean> {
  const folders = userFolders(io.env);
  if (folders === undefined) return true;
  try {
    await migrate(folders, io.err);
    return true;
  } catch (error) {
    const { legacy, data } = folders;
    io.err(
      `Error: Cannot move keys and settings from ${legacy} to ${data} (${error}). ` +
        `Set SLEAP_RTC_HOME=${legacy} to keep using the old folder.`,
    );
    return false;
  }
}
