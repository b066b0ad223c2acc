/** Reads the timestamps of a video that `export` has saved with its study. */

import { join } from "node:path";
import { badInput } from "../../base/usage_error.ts";
import { sha256OfBytes } from "../../files/transfer/file_digest.ts";
import { unlessMissing } from "../../os/folder_content.ts";
import { shownPath } from "../../os/shown_path.ts";
import { TABLES_WORK } from "./core/file_names.ts";
import type { VideoClock } from "./core/ledger.ts";

/** Returns the time of a frame, in seconds since the first, or NaN if it has none. */
export type FrameTimes = (frame: number) => number;

/** @throws {UsageError} If the saved timestamps are damaged. */
export async function frameTimesOf(clock: VideoClock, home: string): Promise<FrameTimes> {
  if (clock.times === undefined) return (frame) => frame < clock.frames ? frame / clock.rate : NaN;
  const path = join(home, TABLES_WORK, clock.times);
  const bytes = await unlessMissing(Deno.readFile(path));
  if (bytes === undefined || timesName(bytes) !== clock.times) {
    throw badInput(`${shownPath(path)} is damaged. Delete it, and export again.`);
  }
  const times = new Float64Array(bytes.slice().buffer);
  return (frame) => times[frame] ?? NaN;
}

/** Returns the name of the file that holds these times. */
export function timesName(bytes: Uint8Array): string {
  return `${sha256OfBytes(bytes).slice(0, 32)}.times`;
}
