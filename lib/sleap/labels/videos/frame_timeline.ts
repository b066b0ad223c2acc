/**
 * Reads the times and key frames of an MP4, MOV, Matroska or AVI video, without decoding it.
 *
 * The demuxers mediabunny and mp4box read no AVI, and need more time and memory for a long video.
 * They also list packets, whereas a frame's number counts only those that FFmpeg decodes.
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
 * Returns `undefined` if the file does not give the times of all its frames. Damage within a
 * picture is not noticed, although a decoder may skip that frame.
 *
 * @throws If the file cannot be read.
 */
export function readTimeline(path: string): Promise<FrameTimeline | undefined> {
  return readWith(path, async (file) => {
    const head = await file.read(0, 12);
    if (head.readUInt32BE() === MATROSKA_SIGNATURE) return await matroskaTimeline(file);
    if (head.toString("latin1", 8) === "AVI ") return await aviTimeline(file);
    return await mp4Timeline(file);
  });
}

/** Returns the times of an MP4 or MOV file only. A player cannot wait for a pass over Matroska. */
export async function readFrameTimes(path: string): Promise<Float64Array<ArrayBuffer> | undefined> {
  return (await readWith(path, mp4Timeline))?.times;
}

async function readWith(
  path: string,
  parse: (file: FileWindow) => Promise<FrameTimeline>,
): Promise<FrameTimeline | undefined> {
  await using handle = await open(path);
  try {
    const timeline = await parse(new FileWindow(handle, (await handle.stat()).size));
    const { times, rate } = timeline;
    return times.length > 0 && rate > 0 && rate < Infinity ? timeline : undefined;
  } catch (error) {
    if (error instanceof UnknownTimes) return undefined;
    throw error;
  }
}
