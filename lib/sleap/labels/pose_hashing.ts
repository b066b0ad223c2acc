/**
 * Computes the signature of a file's poses, in constant memory. Saving a file changes its bytes even
 * without an edit, so the digest leaves out the layout, the order of rows, suggestions and paths.
 *
 * Studies record these digests, so the computation must never change.
 */

import { createHash } from "node:crypto";
import type { File } from "h5wasm/node";
import { isPose, USER_INSTANCE } from "./core/pose_columns.ts";
import {
  DIFFERING_RANGES_MAX,
  type PoseDifference,
  type PoseSignature,
  SAMPLED_POSES,
} from "./core/pose_signature.ts";
import { reviewMarkSchema } from "./review/review_source.ts";
import { requireOrderedRanges } from "./slp/frame_ranges.ts";
import { damaged } from "./slp/hdf5_number.ts";
import { LabelTable, rowsOf } from "./slp/label_table.ts";
import { withLabelsFile } from "./slp/labels_file.ts";
import { RowCursor } from "./slp/row_cursor.ts";
import { skeletonsOf, storedMetadata, trackNames } from "./slp/skeleton_list.ts";

const FRAME_COLUMNS = ["video", "frame_idx", "instance_id_start", "instance_id_end"];
/** The columns that are read, with their places in a cursor's row. */
const POSE = {
  instance_type: 0,
  track: 1,
  from_predicted: 2,
  point_id_start: 3,
  point_id_end: 4,
} as const;
const POINT = { x: 0, y: 1, visible: 2 } as const;
const OTHER_TABLES = ["masks", "bboxes", "centroids"];
/** A tracker without a limit may start this many tracks in a long video. */
const TRACKS_MAX = 1_000_000;
/** An interrupted copy may leave a file of full size, whose last blocks are zeros. */
const ZEROS = "a part of it is zeros";

const coordinates = new Float32Array(2);
const coordinateBits = new Int32Array(coordinates.buffer);

/** @throws {LabelsRefused} If the file is not as SLEAP writes it. */
export function readPoseSignature(path: string): Promise<PoseSignature> {
  return withLabelsFile(path, "r", (file) => {
    const { sums, sample } = hashPoses(file);
    const text = JSON.stringify([sums, trackNames(file, TRACKS_MAX), skeletonsOf(file)]);
    const hasOthers = OTHER_TABLES.some((name) => LabelTable.open(file, name)?.rows);
    return {
      digest: hasOthers ? null : createHash("sha256").update(text).digest("hex").slice(0, 32),
      sample,
      isSelection: reviewMarkSchema.safeParse(storedMetadata(file)).success,
    };
  });
}

/** @throws {LabelsRefused} If a file is not as SLEAP writes it. */
export async function readPoseDifference(one: string, other: string): Promise<PoseDifference> {
  // What one file adds to a frame, the other takes away.
  const sums = new Map<number, number>();
  for (const [path, sign] of [[one, 1], [other, -1]] as const) {
    await withLabelsFile(path, "r", (file) => {
      const names = trackNames(file, TRACKS_MAX).map((name) =>
        createHash("sha256").update(String(name)).digest().readInt32LE()
      );
      forEachPose(file, ({ frame, low, track, role }) => {
        const hash = mix(mix(low, names[track] ?? 0), role);
        sums.set(frame, ((sums.get(frame) ?? 0) + sign * hash) | 0);
      });
    });
  }
  const frames = Float64Array.from(sums.keys().filter((frame) => sums.get(frame) !== 0)).sort();
  const ranges: [number, number][] = [];
  for (const frame of frames) {
    const last = ranges.at(-1);
    if (last?.[1] === frame - 1) last[1] = frame;
    else if (ranges.length < DIFFERING_RANGES_MAX) ranges.push([frame, frame]);
    else break;
  }
  return { frames: frames.length, ranges };
}

/** Gives each pose two 32-bit hashes, whose sums do not depend on the order of the poses. */
function hashPoses(file: File): { sums: number[]; sample: number[] } {
  const sample: number[] = [];
  let lowSum = 0;
  let highSum = 0;
  forEachPose(file, ({ low, high, isEmpty, track, role }) => {
    if (!isEmpty) keepSmallest(sample, low >>> 0);
    lowSum = (lowSum + mix(mix(low, track), role)) >>> 0;
    highSum = (highSum + mix(mix(high, role), track)) >>> 0;
  });
  return { sums: [lowSum, highSum], sample };
}

interface HashedPose {
  readonly frame: number;
  /** Two hashes of its frame and coordinates. */
  readonly low: number;
  readonly high: number;
  readonly isEmpty: boolean;
  readonly track: number;
  /** Encodes its video, whether it is a label, and whether it was made from a prediction. */
  readonly role: number;
}

function forEachPose(file: File, take: (pose: HashedPose) => void): void {
  requireOrderedRanges(file);
  const poses = new RowCursor(file, "instances", Object.keys(POSE));
  const labelled = new RowCursor(file, "points", Object.keys(POINT));
  const predicted = new RowCursor(file, "pred_points", Object.keys(POINT));
  const frames = rowsOf(LabelTable.open(file, "frames"), FRAME_COLUMNS);
  let zeroFrames = 0;
  for (const [video = 0, frame = 0, start = 0, end = 0] of frames) {
    // A first frame without animals is the only row that may be all zeros.
    if (video + frame + end === 0 && ++zeroFrames > 1) throw damaged(ZEROS);
    for (let pose = start; pose < end; pose++) {
      poses.seek(pose);
      const type = poses.value(POSE.instance_type);
      if (!isPose(type)) continue;
      const points = type === USER_INSTANCE ? labelled : predicted;
      let low = mix(1, frame);
      let high = mix(2, frame);
      let isEmpty = true;
      let isZero = true;
      const pointEnd = poses.value(POSE.point_id_end);
      for (let point = poses.value(POSE.point_id_start); point < pointEnd; point++) {
        points.seek(point);
        const x = points.value(POINT.x);
        const y = points.value(POINT.y);
        const isVisible = points.value(POINT.visible) !== 0;
        const isShown = isVisible && Number.isFinite(x + y);
        coordinates[0] = isShown ? x : Infinity;
        coordinates[1] = isShown ? y : Infinity;
        const xBits = coordinateBits[0] ?? 0;
        const yBits = coordinateBits[1] ?? 0;
        low = mix(mix(low, xBits), yBits);
        high = mix(mix(high, yBits), xBits);
        isEmpty &&= !isShown;
        isZero &&= x === 0 && y === 0 && !isVisible;
      }
      if (isZero) throw damaged(ZEROS);
      const role = 4 * video + 2 * type + Number(poses.value(POSE.from_predicted) >= 0);
      take({ frame, low, high, isEmpty, track: poses.value(POSE.track), role });
    }
  }
}

/** Adds a word to a hash, with the constants of MurmurHash3's finalizer. */
function mix(hash: number, word: number): number {
  let bits = (Math.imul(hash, 0x9e3779b1) + word) | 0;
  bits = Math.imul(bits ^ bits >>> 16, 0x85ebca6b);
  bits = Math.imul(bits ^ bits >>> 13, 0xc2b2ae35);
  return bits ^ bits >>> 16;
}

function keepSmallest(sample: number[], hash: number): void {
  if (hash >= (sample[SAMPLED_POSES - 1] ?? Infinity) || sample.includes(hash)) return;
  sample.push(hash);
  sample.sort((one, other) => one - other).splice(SAMPLED_POSES);
}
