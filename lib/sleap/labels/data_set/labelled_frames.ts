/** Lists the labelled frames of an `.slp` file, and writes a copy without some of them. */

import { createHash } from "node:crypto";
import { chmod } from "node:fs/promises";
import type { File } from "h5wasm/node";
import { PREDICTED_INSTANCE } from "../core/pose_columns.ts";
import {
  DRAWN,
  drawnFrames,
  frameKey,
  frameOfKey,
  instancesBefore,
  NEGATIVE,
  negativeFrames,
  videoIndexMapper,
} from "../slp/label_count.ts";
import { LabelTable, rowsOf } from "../slp/label_table.ts";
import { withLabelsFile } from "../slp/labels_file.ts";
import { trackNames } from "../slp/skeleton_list.ts";
import { type UserPose, userPoseReader } from "../slp/user_poses.ts";
import { videosIn } from "../slp/video_list.ts";
import type { DataFrame } from "./core/label_choice.ts";

const FRAME_COLUMNS = ["video", "frame_idx", "instance_id_start", "instance_id_end"];
/** An `instance_type` that is neither a label nor a prediction, and fits any numeric column. */
const SKIPPED_INSTANCE = 127;

export interface LabelledFrame extends Omit<DataFrame, "file" | "picture"> {
  /** Its row in the table of frames. Absent if it has only masks, boxes, centroids or regions. */
  readonly row: number | undefined;
  /** The poses that a person has placed. */
  readonly animals: number;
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
  const posesAt = userPoseReader(file);
  const tracks = trackNames(file);
  const drawn = drawnFrames(file);
  const negative = new Set(negativeFrames(file).map(({ id, frame }) => frameKey(id, frame)));
  const instances = withPredicted ? LabelTable.open(file, "instances") : undefined;
  const predictionsBefore = instances ? instancesBefore(instances, PREDICTED_INSTANCE) : () => 0;
  const frames: LabelledFrame[] = [];
  let row = -1;
  for (const [id = 0, frame = 0, start = 0, end = 0] of rowsOf(table, FRAME_COLUMNS)) {
    row++;
    const video = videoAt(id);
    const own = Array.from(posesAt(start, end), (pose) => digestPose(pose, tracks[pose.track]));
    const isDrawn = drawn.delete(frameKey(video, frame));
    const isUnlabelled = own.length === 0 && !isDrawn;
    const isNegative = isUnlabelled && negative.has(frameKey(id, frame));
    const isPredicted = isUnlabelled && !isNegative;
    if (isPredicted && predictionsBefore(end) <= predictionsBefore(start)) continue;
    const text = own.length === 0 || isDrawn ? undefined : own.toSorted().join(";");
    frames.push({ video, frame, row, poses: text, animals: own.length, isPredicted, isNegative });
  }
  for (const key of drawn) {
    frames.push({
      ...frameOfKey(key),
      row: undefined,
      poses: undefined,
      animals: 0,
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
    const isGone = ([id = 0, frame = 0]: readonly number[]) =>
      keys.has(frameKey(videoAt(id), frame));
    const frames = LabelTable.open(file, "frames");
    const instances = LabelTable.open(file, "instances");
    if (frames?.isColumnar && instances?.isColumnar) {
      detachInstances(frames, instances, rows);
    } else {
      frames?.rewrite(
        "instance_id_end",
        ["instance_id_start"],
        ([start], row) => rows.has(row) ? start : undefined,
      );
    }
    if (frames?.has("is_negative")) {
      frames.rewrite("is_negative", ["video", "frame_idx"], (row) => isGone(row) ? 0 : undefined);
    }
    // Neither of these numbers is a frame.
    LabelTable.open(file, NEGATIVE.table)?.rewrite(
      "frame_idx",
      NEGATIVE.columns,
      (row) => isGone(row) ? 2 ** 32 - 1 : undefined,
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

/**
 * Empties frames within the rules of format 3: the last range ends with the table, and an instance
 * outside every range has the frame -1. Its type changes too, because sleap-io's lazy loading finds
 * labels by their type, and takes any other row in a range for a prediction.
 */
function detachInstances(
  frames: LabelTable,
  instances: LabelTable,
  rows: ReadonlySet<number | undefined>,
): void {
  const replace = (column: string, value: number) =>
    instances.rewrite(column, ["frame_id"], ([row]) => rows.has(row) ? value : undefined);
  replace("instance_type", SKIPPED_INSTANCE);
  if (!instances.isSigned("frame_id")) return;
  replace("frame_id", -1);
  frames.rewrite(
    "instance_id_start",
    ["instance_id_end"],
    ([end], row) => rows.has(row) ? end : undefined,
  );
}

function videoMapper(file: File, path: string): (id: number) => number {
  const frames = LabelTable.open(file, "frames");
  if (!frames?.rows) return (id) => id;
  return videoIndexMapper(frames, videosIn(file, path).map(({ dataset }) => dataset));
}

/** Returns a digest of a pose's track and visible points. */
function digestPose({ xs, ys, visible }: UserPose, track = ""): string {
  // NaN and zero each have several encodings.
  const canonical = (value = NaN) => Number.isNaN(value) ? Infinity : value + 0;
  const values = new Float64Array(2 * xs.length).fill(-Infinity);
  visible.forEach((isVisible, at) => {
    if (!isVisible) return;
    values[2 * at] = canonical(xs[at]);
    values[2 * at + 1] = canonical(ys[at]);
  });
  return createHash("sha256").update(`${track}\0`).update(new Uint8Array(values.buffer)).digest(
    "base64",
  );
}
