/** Reads the timestamps of a video once, and keeps them with the study. A camera may drop frames. */

import { join } from "node:path";
import { present, type ReadResult } from "../../base/read_result.ts";
import { unknownAfter } from "../../os/disk/probe.ts";
import { flushTree } from "../../os/platform/flushing.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import {
  type FrameTimeline,
  parseVideoTimeline,
} from "../../sleap/labels/videos/frame_timeline.ts";
import { TABLES_WORK } from "../study/core/file_names.ts";
import type { VideoClock } from "../study/core/ledger.ts";
import { timesName } from "../study/saved_times.ts";
import { newDraftPath } from "./work_folder.ts";

/** Times that differ by less follow from the rate. The combined table has microseconds. */
const EVEN_TOLERANCE_S = 1e-9;

/** Returns null for a video without timestamps. */
export async function readVideoClock(
  video: string,
  home: string,
): Promise<ReadResult<VideoClock | null>> {
  const timeline = await parseVideoTimeline(video).then(present, unknownAfter);
  if (timeline.state !== "present") return timeline;
  if (timeline.value === undefined) return present(null);
  const stated = timeline.value.rate;
  const times = certainTimes(timeline.value);
  // A Matroska file need not state a rate.
  const rate = stated > 0 && stated < Infinity ? stated : (times.length - 1) / (times.at(-1) ?? 0);
  if (!Number.isFinite(rate)) return present(null);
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

/** Returns the seconds since the first frame. If times lag, those near a gap are unknown, and NaN. */
function certainTimes(
  { times, lagFrames = 0, hasLaggingTimes }: FrameTimeline,
): Float64Array<ArrayBuffer> {
  const lags = Array.from({ length: hasLaggingTimes ? lagFrames : 0 }, (_, at) => at + 1);
  const timeWith = (lag: number, frame: number) => (times[frame + lag] ?? NaN) - (times[lag] ?? 0);
  return times.map((_, frame) => {
    const time = timeWith(0, frame);
    return lags.every((lag) => Math.abs(timeWith(lag, frame) - time) < EVEN_TOLERANCE_S)
      ? time
      : NaN;
  });
}
