/** Reads the timestamps of a video once, and keeps them with the study. A camera may drop frames. */

import { join } from "node:path";
import { present, type ReadResult } from "../../base/read_result.ts";
import { badInput } from "../../base/usage_error.ts";
import { sha256OfBytes } from "../../files/transfer/file_digest.ts";
import { unknownAfter } from "../../os/disk/probe.ts";
import { unlessMissing } from "../../os/folder_content.ts";
import { flushTree } from "../../os/platform/flushing.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import { shownPath } from "../../os/shown_path.ts";
import { readTimeline } from "../../sleap/labels/videos/frame_timeline.ts";
import type { CombinedPart } from "../study/core/combined_parts.ts";
import { TABLES_WORK } from "../study/core/file_names.ts";
import type { VideoClock } from "../study/core/ledger.ts";
import type { FrameTimes } from "./combined_table.ts";
import { newDraftPath } from "./work_folder.ts";

/** Times that differ by less follow from the rate. The combined table has microseconds. */
const EVEN_TOLERANCE_S = 1e-9;

/** Returns null for a video without timestamps. */
export async function readVideoClock(
  video: string,
  home: string,
): Promise<ReadResult<VideoClock | null>> {
  const timeline = await readTimeline(video).then(present, unknownAfter);
  if (timeline.state !== "present") return timeline;
  if (timeline.value === undefined) return present(null);
  const { rate, times: [start = 0] } = timeline.value;
  const times = timeline.value.times.map((time) => time - start);
  const clock = { frames: times.length, rate };
  if (times.every((time, frame) => Math.abs(time - frame / rate) < EVEN_TOLERANCE_S)) {
    return present(clock);
  }
  const bytes = new Uint8Array(times.buffer);
  const name = timesName(bytes);
  const draft = await newDraftPath(home);
  await Deno.writeFile(draft, bytes);
  await flushTree(draft);
  await renamePath(draft, join(home, TABLES_WORK, name));
  return present({ ...clock, times: name });
}

/**
 * Returns `undefined` if not even the frame rate is known.
 *
 * @throws {UsageError} If the saved timestamps are damaged.
 */
export async function frameTimesOf(
  { clock, fps }: Pick<CombinedPart, "clock" | "fps">,
  home: string,
): Promise<FrameTimes | undefined> {
  const rate = clock?.rate ?? fps;
  if (rate === null) return undefined;
  if (clock?.times === undefined) return (frame) => frame / rate;
  const path = join(home, TABLES_WORK, clock.times);
  const bytes = await unlessMissing(Deno.readFile(path));
  if (bytes === undefined || timesName(bytes) !== clock.times) {
    throw badInput(`${shownPath(path)} is damaged. Delete it, and export again.`);
  }
  const times = new Float64Array(bytes.slice().buffer);
  const last = times.length - 1;
  return (frame) => times[frame] ?? (times[last] ?? 0) + (frame - last) / rate;
}

function timesName(bytes: Uint8Array): string {
  return `${sha256OfBytes(bytes).slice(0, 32)}.times`;
}
