/** Stores each worker's timeline as JSON Lines, in a current file and one rotated file. */

import { Buffer } from "node:buffer";
import { join } from "node:path";
import type { PeerId, RoomId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { DAY_MS } from "../../base/time.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { unlessMissing } from "../../os/folder_content.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { type TimelineEntry, timelineEntrySchema } from "../../protocol/record/timeline_entry.ts";
import { type ClockRecord, hasExpired } from "../core/clock_gaps.ts";
import { namesMatching, recordedRooms, recordFolder } from "./record_folder.ts";

/** The size at which a file is rotated. Higher: a longer history, but a slower start. */
const FILE_BYTES_MAX = 1024 * 1024;
/** How long a timeline is kept after its last entry. */
const KEPT_MS = 30 * DAY_MS;

/** The entries in `text`. Other lines are skipped: a crash may have cut one short. */
export function parseTimeline(text: string): TimelineEntry[] {
  return text.split("\n").flatMap((line) => {
    const decoded = decodeJson(line, timelineEntrySchema);
    return decoded.ok ? [decoded.value] : [];
  });
}

/**
 * Reads the timelines of this installation's workers, for one room or all.
 *
 * @throws {Error} If a file cannot be read.
 */
export async function readTimelines(home: string, roomId?: RoomId): Promise<TimelineEntry[]> {
  const rooms = roomId === undefined ? await recordedRooms(home) : [roomId];
  const paths = await Promise.all(rooms.map((id) => pathsIn(recordFolder(home, id, "timelines"))));
  return await readFiles(paths.flat());
}

/** The files of one worker. A failing disk is logged once and stops nothing. */
export class TimelineFile implements AsyncDisposable {
  readonly #folder: string;
  readonly #path: string;
  readonly #olderPath: string;
  readonly #log: Log;
  /** Starts with a line break, in case the worker crashed in the middle of a line. */
  #pending = "\n";
  #writing: Promise<void> | undefined;
  /** At least the size of the current file. */
  #bytes = Infinity;
  #hasFailed = false;

  constructor(folder: string, worker: PeerId, log: Log) {
    this.#folder = folder;
    this.#path = join(folder, `${worker}.jsonl`);
    this.#olderPath = join(folder, `${worker}.older.jsonl`);
    this.#log = log;
  }

  /** Removes expired timelines, and returns this worker's entries from before its restart. */
  async open(time: ClockRecord): Promise<TimelineEntry[]> {
    try {
      await Deno.mkdir(this.#folder, { recursive: true, mode: 0o700 });
      for (const path of await pathsIn(this.#folder)) {
        const writtenMs = (await unlessMissing(Deno.stat(path)))?.mtime?.getTime() ?? Infinity;
        if (hasExpired(time, writtenMs, writtenMs + KEPT_MS)) await removeIfPresent(path);
      }
      return await readFiles([this.#olderPath, this.#path]);
    } catch (error) {
      this.#warn(error);
      return [];
    }
  }

  /** Appends `entry` in the background, so that a network disk that hangs does not stop the worker. */
  append(entry: TimelineEntry): void {
    if (this.#pending.length > FILE_BYTES_MAX) return this.#warn("the disk is too slow");
    this.#pending += `${JSON.stringify(entry)}\n`;
    this.#writing ??= this.#drain();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#writing;
  }

  async #drain(): Promise<void> {
    while (this.#pending !== "") {
      const text = this.#pending;
      this.#pending = "";
      await this.#write(text).catch((error: unknown) => this.#warn(error));
    }
    this.#writing = undefined;
  }

  async #write(text: string): Promise<void> {
    await Deno.writeTextFile(this.#path, text, { append: true, mode: 0o600 });
    this.#bytes += Buffer.byteLength(text);
    if (this.#bytes < FILE_BYTES_MAX) return;
    this.#bytes = (await Deno.stat(this.#path)).size;
    if (this.#bytes >= FILE_BYTES_MAX) await renamePath(this.#path, this.#olderPath);
  }

  #warn(reason: unknown): void {
    if (!this.#hasFailed) this.#log.write("warning", `Cannot save ${this.#path}: ${reason}`);
    this.#hasFailed = true;
  }
}

async function pathsIn(folder: string): Promise<string[]> {
  return (await namesMatching(folder, /\.jsonl$/)).map((name) => join(folder, name));
}

async function readFiles(paths: readonly string[]): Promise<TimelineEntry[]> {
  const files: TimelineEntry[][] = [];
  for (const path of paths) {
    files.push(parseTimeline(await unlessMissing(Deno.readTextFile(path)) ?? ""));
  }
  return files.flat();
}
