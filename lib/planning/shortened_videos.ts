/** Refuses a training whose labels lie past the end of their video, which sleap-nn finds only late. */

import { badInput } from "../base/usage_error.ts";
import { labelledFrames } from "../sleap/labels/data_set/labelled_frames.ts";
import { withLabelsFile } from "../sleap/labels/slp/labels_file.ts";
import type { JobVideo } from "./job_videos.ts";

/** @throws {UsageError} If a video on this computer ends before one of its labelled frames. */
export async function requireLabelledFrames(videos: readonly JobVideo[]): Promise<void> {
  const read = videos.filter(({ need, local }) => need === "frames" && local?.length === 1);
  for (const [labels, own] of Map.groupBy(read, ({ labels }) => labels.local)) {
    const frames = await withLabelsFile(labels, "r", (file) => labelledFrames(file, labels, false));
    const byVideo = Map.groupBy(frames, ({ video }) => video);
    for (const { index, local: [path = ""] = [], dataset } of own) {
      const last = (byVideo.get(index) ?? []).reduce((max, { frame }) => Math.max(max, frame), -1);
      const length = await lengthIfBefore(last, path, dataset);
      if (length === undefined) continue;
      throw badInput(
        `${labels} has a label in frame index ${last} of ${path}, but that video ends at ` +
          `${length - 1}. Restore the whole recording, or delete the later labels in SLEAP.`,
      );
    }
  }
}

/** Returns the length of a video that is known to lack `frame`. A header alone may count too few. */
async function lengthIfBefore(
  frame: number,
  path: string,
  dataset: string | undefined,
): Promise<number | undefined> {
  const { readShapes } = await import("../sleap/labels/videos/video_shape.ts");
  const stated = (await readShapes(path, dataset)).map(({ frames = Infinity }) => frames);
  if (stated.length === 0 || frame < Math.max(...stated)) return undefined;
  const { readTimeline } = await import("../sleap/labels/videos/frame_timeline.ts");
  const length = dataset === undefined ? (await readTimeline(path))?.times.length : stated[0];
  return length !== undefined && length <= frame ? length : undefined;
}
