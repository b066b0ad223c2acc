/** Compares a selection of frames with those that an `.slp` file lists. */

import type { FrameRange } from "../../../base/frames.ts";
import { videoIndexMapper } from "./label_count.ts";
import { LabelTable, rowsOf } from "./label_table.ts";
import { withLabelsFile } from "./labels_file.ts";
import { videosIn } from "./video_list.ts";

/** A video of which the file lists fewer frames than were selected. */
export interface UnlistedFrames {
  /** Its position in the list of videos. */
  readonly video: number;
  readonly name: string;
  readonly listed: number;
  readonly selected: number;
}

/**
 * Returns the first such video. An embedded one has no pictures besides those of the file, and a video
 * without any listed frame is not part of the prediction.
 */
export function findUnlistedFrames(
  path: string,
  ranges: readonly FrameRange[],
): Promise<UnlistedFrames | undefined> {
  return withLabelsFile(path, "r", (file) => {
    const frames = LabelTable.open(file, "frames");
    if (!frames?.rows) return undefined;
    const videos = videosIn(file, path);
    const videoAt = videoIndexMapper(frames, videos.map(({ dataset }) => dataset));
    const counts = new Map<number, number>();
    for (const [id = 0, frame = 0] of rowsOf(frames, ["video", "frame_idx"])) {
      const isSelected = ranges.some(({ from, to }) => from <= frame && frame <= to);
      counts.set(videoAt(id), (counts.get(videoAt(id)) ?? 0) + Number(isSelected));
    }
    return videos.flatMap(({ files: [name], shape }, video) => {
      const end = shape?.frames ?? Infinity;
      const selected = ranges
        .reduce((sum, { from, to }) => sum + Math.max(0, Math.min(to + 1, end) - from), 0);
      const listed = counts.get(video) ?? selected;
      return name === undefined || listed >= selected ? [] : { video, name, listed, selected };
    })[0];
  });
}
