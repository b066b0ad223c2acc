/** Measures the animals that a person has labelled in an `.slp` file. */

import type { File } from "h5wasm/node";
import type { AnimalSize } from "../../config/receptive_field.ts";
import { videoIndexMapper } from "./label_count.ts";
import { LabelTable, rowsOf } from "./label_table.ts";
import { videosIn } from "./video_list.ts";

/** sleap-io's `InstanceType.USER`. */
const USER = 0;

/**
 * Returns the size of each animal that has at least two visible points.
 *
 * @throws {LabelsRefused} If the tables are not as SLEAP writes them.
 */
export function animalSizes(file: File, path: string): AnimalSize[] {
  const frames = LabelTable.open(file, "frames");
  if (!frames?.rows) return [];
  const videos = videosIn(file, path);
  const videoAt = videoIndexMapper(frames, videos.map(({ dataset }) => dataset));
  const lengths = userLengths(file);
  const sizes: AnimalSize[] = [];
  const columns = ["video", "instance_id_start", "instance_id_end"];
  for (const [video = 0, start, end] of rowsOf(frames, columns)) {
    const { shape } = videos[videoAt(video)] ?? {};
    for (const lengthPx of lengths.subarray(start, end)) {
      if (lengthPx > 0) sizes.push({ lengthPx, frame: shape });
    }
  }
  return sizes;
}

/** Returns the longer side of each instance's bounding box, and 0 for a prediction. */
function userLengths(file: File): Float32Array {
  const points = [...rowsOf(LabelTable.open(file, "points"), ["x", "y", "visible"])];
  const instances = LabelTable.open(file, "instances");
  const lengths = new Float32Array(instances?.rows ?? 0);
  const columns = ["instance_type", "point_id_start", "point_id_end"];
  let row = 0;
  for (const [type, start, end] of rowsOf(instances, columns)) {
    const visible = (type === USER ? points.slice(start, end) : [])
      .filter(([x = NaN, y = NaN, isVisible]) => isVisible && Number.isFinite(x + y));
    const [xs, ys] = [visible.map(([x = 0]) => x), visible.map(([, y = 0]) => y)];
    lengths[row++] = Math.max(0, extent(xs), extent(ys));
  }
  return lengths;
}

function extent(values: readonly number[]): number {
  return Math.max(...values) - Math.min(...values);
}
