/**
 * Writes a detached job's log file, first from the command and then from the background process.
 */

import { basename, dirname } from "node:path";
import { namesIn, removeTree } from "../../os/folder_content.ts";
import type { Io } from "../terminal/io.ts";
import type { PendingDownloads } from "../../downloader/pending_downloads.ts";

/** Number of logs of finished downloads to keep, the same as for job records. */
const LOGS_MAX = 200;

/** Returns the name for a new download and its log, and removes the oldest logs. */
export async function newLogName(downloads: PendingDownloads): Promise<string> {
  const name = `${new Date().toISOString().slice(0, 19).replace(/\D/g, "")}-${Deno.pid}`;
  const folder = dirname(downloads.logOf(name));
  await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
  const open = new Set(await downloads.names());
  const ended = (await namesIn(folder)).filter((file) => /^\d+-\d+\.log$/.test(file))
    .map((file) => basename(file, ".log")).filter((one) => !open.has(one)).toSorted();
  for (const old of ended.slice(0, 1 - LOGS_MAX)) await removeTree(downloads.logOf(old));
  return name;
}

/** Returns an `io` that appends all lines to the file at `path`. */
export function logIo(path: string, io: Io): Io {
  const write = (line: string) => {
    try {
      Deno.writeTextFileSync(path, `${line}\n`, { append: true, mode: 0o600 });
    } catch (error) {
      // A full disk or a deleted folder must not end the downloads of all jobs.
      io.err(`Cannot write to ${path}: ${error}`);
    }
  };
  const plain = { isTerminal: false, isErrTerminal: false, isColored: false };
  return { ...io, ...plain, isLog: true, out: write, err: write };
}
