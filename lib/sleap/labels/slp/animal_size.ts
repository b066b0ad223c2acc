/** Measures the animals that a person has labelled in an `.slp` file. */

import type { File } from "h5wasm/node";
import type { AnimalSize } from "../../config/receptive_field.ts";
import { cropBox } from "../core/video_crop.ts";
import { videoIndexMapper } from "./label_count.ts";
import { LabelTable, rowsOf } from "./label_table.ts";
import { type UserPose, userPoseReader } from "./user_poses.ts";
import { videoCrops } from "./video_crops.ts";
import { videosIn } from "./video_list.ts";

/**
 * Returns the size of each animal that has at least two visible points.
 *
 * @throws {LabelsRefused} If the tables are not as SLEAP writes them.
 */
export function animalSizes(file: File, path: string): AnimalSize[] {
  const frames = LabelTable.open(file, "frames");
  if (!frames?.rows) return [];
  const videos = videosIn(file, path);
  const crops = videoCrops(file, path);
  const videoAt = videoIndexMapper(frames, videos.map(({ dataset }) => dataset));
  const posesAt = userPoseReader(file);
  const sizes: AnimalSize[] = [];
  const columns = ["video", "instance_id_start", "instance_id_end"];
  for (const [video = 0, start = 0, end = 0] of rowsOf(frames, columns)) {
    const crop = crops.get(videoAt(video));
    const shape = crop ? cropBox(crop) : videos[videoAt(video)]?.shape;
    for (const pose of posesAt(start, end)) {
      const lengthPx = lengthOf(pose);
      if (lengthPx > 0) sizes.push({ lengthPx, frame: shape });
    }
  }
  return sizes;
}

/** Returns the longer side of a pose's bounding box. */
function lengthOf({ xs, ys, visible }: UserPose): number {
  let left = Infinity;
  let right = -Infinity;
  let top = Infinity;
  let bottom = -Infinity;
  xs.forEach((x, at) => {
    const y = ys[at] ?? NaN;
    if (!visible[at] || !Number.isFinite(x + y)) return;
    left = Math.min(left, x);
    right = Math.max(right, x);
    top = Math.min(top, y);
    bottom = Math.max(bottom, y);
  });
  return Math.fround(Math.max(0, right - left, bottom - top));
}
