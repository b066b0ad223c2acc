/** Checks before the upload that a prediction's input has the frames that `--frames` selects. */

import { open } from "node:fs/promises";
import { frameRanges } from "../base/frames.ts";
import { badInput } from "../base/usage_error.ts";
import { indexedFrames } from "../sleap/labels/videos/containers/mp4_boxes.ts";

/**
 * Returns a warning if the frames start after the length in a video's header, which may be too short.
 *
 * @throws {UsageError} If they start after the frames in its index, which is exact.
 */
export async function checkVideoFrames(video: string, frames: string): Promise<string[]> {
  const [{ from = 0 } = {}] = frameRanges(frames);
  if (from === 0 || !(await Deno.stat(video)).isFile) return [];
  const { readShapes } = await import("../sleap/labels/videos/video_shape.ts");
  const lengths = (await readShapes(video, undefined)).map(({ frames = 0 }) => frames);
  const [length] = lengths;
  if (!length || from < Math.max(...lengths)) return [];
  const problem = `--frames starts at ${from}, but the last frame of ${video} is ${length - 1}`;
  await using file = await open(video);
  if (!await indexedFrames(file)) return [`Warning: ${problem}, if its header is right.`];
  throw badInput(`${problem}. Choose earlier frames.`);
}

/**
 * Without a video's index, sleap-nn predicts only on the frames that the labels list, and reports
 * those as all that were selected.
 *
 * @throws {UsageError} If the labels lack a selected frame of one of their videos.
 */
export async function requireListedFrames(labels: string, frames: string): Promise<void> {
  const { findUnlistedFrames } = await import("../sleap/labels/slp/listed_frames.ts");
  const found = await findUnlistedFrames(labels, frameRanges(frames));
  if (found === undefined) return;
  throw badInput(
    `${labels} lists only ${found.listed} of the ${found.selected} frames of ${found.name} that ` +
      `--frames selects. To predict on all of them, add --video-index ${found.video}. ` +
      "To predict only on labelled or predicted ones, add --only user or --only predicted.",
  );
}
