/**
 * Reads the times and key frames of an MP4, MOV, Matroska or AVI video, without decoding it.
 *
 * The demuxers mediabunny and mp4box read no AVI, and need more time and memory for a long video.
 * They also list all packets, whereas a frame's number counts only those that FFmpeg would show.
 */

import { open } from "node:fs/promises";
import { aviTimeline } from "./containers/avi_timeline.ts";
import { FileWindow } from "./containers/file_window.ts";
import { matroskaTimeline } from "./containers/matroska_timeline.ts";
import { mp4Timeline } from "./containers/mp4_timeline.ts";
import { type FrameTimeline, UnknownTimes } from "./containers/packet_list.ts";

export type { FrameTimeline };

const MATROSKA_SIGNATURE = 0x1a45dfa3;

/**
 * Returns `undefined` if the file does not give its frame rate and the times of all its frames. A frame
 * whose picture is damaged keeps its place, as it does in a prediction.
 *
 * @throws If the file cannot be read.
 */
export async function readTimeline(path: string): Promise<FrameTimeline | undefined> {
  const timeline = await parseVideoTimeline(path);
  return timeline && timeline.rate > 0 && timeline.rate < Infinity ? timeline : undefined;
}

/** Returns only the times, which a Matroska file gives even if it states no frame rate. */
export async function readFrameTimes(path: string): Promise<Float64Array<ArrayBuffer> | undefined> {
  return (await parseVideoTimeline(path))?.times;
}

/** Like {@linkcode readTimeline}, but `rate` may be zero, infinite or NaN. */
export async function parseVideoTimeline(path: string): Promise<FrameTimeline | undefined> {
  await using handle = await open(path);
  const file = new FileWindow(handle, (await handle.stat()).size);
  const head = await file.read(0, 12);
  const isAvi = head.toString("latin1", 8) === "AVI ";
  const isMatroska = head.readUInt32BE() === MATROSKA_SIGNATURE;
  try {
    const timeline = await (isMatroska ? matroskaTimeline : isAvi ? aviTimeline : mp4Timeline)(
      file,
    );
    return timeline.times.length > 0 ? timeline : undefined;
  } catch (error) {
    if (error instanceof UnknownTimes) return undefined;
    throw error;
  }
}
