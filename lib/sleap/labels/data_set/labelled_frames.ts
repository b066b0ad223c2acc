/** Lists the labelled frames of an `.slp` file, and writes a copy without some of them. */

import { chmod } from "node:fs/promises";
import type { File } from "h5wasm/node";
import {
  DRAWN,
  drawnFrames,
  frameKey,
  frameOfKey,
  videoIndexMapper,
} from "../training_package/label_count.ts";
import { LabelTable, rowsOf } from "../training_package/label_table.ts";
import { withLabelsFile } from "../training_package/labels_file.ts";
import { trackNames } from "../training_package/skeleton_list.ts";
import { videosIn } from "../training_package/video_list.ts";
import type { DataFrame } from "./core/label_choice.ts";

/** sleap-io's `InstanceType.USER`. */
const USER = 0;
const FRAME_COLUMNS = ["video", "frame_idx", "instance_id_start", "instance_id_end"];
/** The frames that a person has marked as showing no animal. */
const NEGATIVE = { table: "negative_frames", columns: ["video_id", "frame_idx"] };

export interface LabelledFrame extends Omit<DataFrame, "file" | "picture"> {
  /** Its row in the table of frames. Absent if it has only masks, boxes, centroids or regions. */
  readonly row: number | undefined;
  /** Whether it only says that there is no animal. */
  readonly isNegative: boolean;
}

/** Returns whether a person has labelled an animal in the frame. */
export function isLabelled({ isPredicted, isNegative }: LabelledFrame): boolean {
  return !isPredicted && !isNegative;
}

/**
 * Returns the frames that a person has labelled, or marked as showing no animal.
 *
 * @param withPredicted Whether to add those that have only predictions.
 * @throws {LabelsRefused} If the tables are not as SLEAP writes them.
 */
export function labelledFrames(file: File, path: string, withPredicted: boolean): LabelledFrame[] {
  const table = LabelTable.open(file, "frames");
  const videoAt = videoMapper(file, path);
  const instances = LabelTable.open(file, "instances");
  const poses = userPoses(file, instances);
  const drawn = drawnFrames(file);
  const negative = new Set(
    rowsOf(LabelTable.open(file, NEGATIVE.table), NEGATIVE.columns)
      .map(([id = 0, frame = 0]) => frameKey(id, frame)),
  );
  const frames: LabelledFrame[] = [];
  let row = -1;
  for (const [id = 0, frame = 0, start = 0, end = 0] of rowsOf(table, FRAME_COLUMNS)) {
    row++;
    const video = videoAt(id);
    const own: string[] = [];
    for (let at = start; at < Math.min(end, instances?.rows ?? 0); at++) {
      const pose = poses.get(at);
      if (pose !== undefined) own.push(pose);
    }
    const isDrawn = drawn.delete(frameKey(video, frame));
    const isUnlabelled = own.length === 0 && !isDrawn;
    const isNegative = isUnlabelled && negative.has(frameKey(id, frame));
    const isPredicted = isUnlabelled && !isNegative;
    if (isPredicted && !(withPredicted && end > start)) continue;
    const text = own.length === 0 || isDrawn ? undefined : own.toSorted().join(";");
    frames.push({ video, frame, row, poses: text, isPredicted, isNegative });
  }
  for (const key of drawn) {
    frames.push({
      ...frameOfKey(key),
      row: undefined,
      poses: undefined,
      isPredicted: false,
      isNegative: false,
    });
  }
  return frames;
}

/**
 * Copies `source` to `target`, without the labels and predictions of the frames `removed`.
 *
 * Their rows stay, as frames without animals, which no training reads. HDF5 cannot shorten
 * these tables, and sleap-io refers to frames and videos by their positions.
 *
 * @param kept A file may list a frame twice. Such a frame keeps its masks and other annotations.
 */
export async function copyWithoutFrames(
  { source, target }: { readonly source: string; readonly target: string },
  removed: readonly LabelledFrame[],
  kept: readonly LabelledFrame[],
): Promise<void> {
  await Deno.copyFile(source, target);
  // The copy of a read-only file is read-only too.
  await chmod(target, 0o600);
  const rows = new Set(removed.map(({ row }) => row));
  const keyOf = ({ video, frame }: LabelledFrame) => frameKey(video, frame);
  const keys = new Set(removed.map(keyOf)).difference(new Set(kept.map(keyOf)));
  await withLabelsFile(target, "a", (file) => {
    const videoAt = videoMapper(file, source);
    LabelTable.open(file, "frames")?.rewrite(
      "instance_id_end",
      ["instance_id_start"],
      ([start], row) => rows.has(row) ? start : undefined,
    );
    // Neither of these numbers is a frame.
    LabelTable.open(file, NEGATIVE.table)?.rewrite(
      "frame_idx",
      NEGATIVE.columns,
      ([id = 0, frame = 0]) => keys.has(frameKey(videoAt(id), frame)) ? 2 ** 32 - 1 : undefined,
    );
    for (const name of DRAWN) {
      LabelTable.open(file, name)?.rewrite(
        "frame_idx",
        ["video", "frame_idx"],
        ([video = 0, frame = 0]) => keys.has(frameKey(video, frame)) ? -1 : undefined,
      );
    }
  });
}

function videoMapper(file: File, path: string): (id: number) => number {
  const frames = LabelTable.open(file, "frames");
  if (!frames?.rows) return (id) => id;
  return videoIndexMapper(frames, videosIn(file, path).map(({ dataset }) => dataset));
}

/** Returns the track and visible points of each user instance as text, by its row. */
function userPoses(file: File, instances: LabelTable | undefined): Map<number, string> {
  const points = Array.from(
    rowsOf(LabelTable.open(file, "points"), ["x", "y", "visible"]),
    ([x, y, isVisible]) => isVisible ? `${x} ${y}` : "",
  );
  const tracks = trackNames(file);
  const poses = new Map<number, string>();
  let row = 0;
  const columns = ["instance_type", "track", "point_id_start", "point_id_end"];
  for (const [type, track = -1, start, end] of rowsOf(instances, columns)) {
    if (type === USER) poses.set(row, [tracks[track], ...points.slice(start, end)].join());
    row++;
  }
  return poses;
}
