/** Reads the poses that SLEAP shows in a file of one video, in the order of their frames. */

import type { File } from "h5wasm/node";
import { shownInPlace, type StoredPose } from "../shown_poses.ts";
import { damaged } from "../training_package/hdf5_number.ts";
import { LabelTable } from "../training_package/label_table.ts";
import { RowCursor } from "../training_package/row_cursor.ts";
import { orderRows } from "./core/row_order.ts";
import { POINT_VALUES, type TablePose } from "./core/table_pose.ts";
import type { PoseHeader } from "./pose_header.ts";
import { UnusualPoses } from "./table_result.ts";

/** The `instance_type` of a person's label. */
const LABEL = 0;
/** Earlier formats measure from a pixel's corner, and not from its centre. */
const FORMAT_WITH_CENTRES = 1.1;
const FORMAT_WITH_TRACKING_SCORES = 1.2;

/** The position of each column in its cursor. A column that a table may lack is last. */
const FRAME = { frame_idx: 0, instance_id_start: 1, instance_id_end: 2 } as const;
const POSE = {
  instance_id: 0,
  instance_type: 1,
  skeleton: 2,
  track: 3,
  from_predicted: 4,
  score: 5,
  point_id_start: 6,
  point_id_end: 7,
  tracking_score: 8,
} as const;
const POINT = { x: 0, y: 1, visible: 2, score: 3 } as const;

interface PoseRow extends StoredPose {
  readonly score: number;
  readonly trackingScore: number;
  readonly firstPoint: number;
}

/** Its methods throw `LabelsRefused` if the tables do not fit together, or {@linkcode UnusualPoses}. */
export class PoseReader {
  readonly #header: PoseHeader;
  readonly #hasTrackingScores: boolean;
  readonly #frameOrder: Uint32Array;
  readonly #frames: RowCursor;
  readonly #poses: RowCursor;
  readonly #labelledPoints: RowCursor;
  readonly #predictedPoints: RowCursor;

  constructor(file: File, header: PoseHeader) {
    this.#header = header;
    this.#hasTrackingScores = header.format >= FORMAT_WITH_TRACKING_SCORES;
    this.#frameOrder = frameOrder(file);
    this.#frames = new RowCursor(file, "frames", Object.keys(FRAME));
    const columns = Object.keys(POSE).slice(0, this.#hasTrackingScores ? undefined : -1);
    this.#poses = new RowCursor(file, "instances", columns);
    this.#labelledPoints = new RowCursor(file, "points", Object.keys(POINT).slice(0, -1));
    this.#predictedPoints = new RowCursor(file, "pred_points", Object.keys(POINT));
  }

  /** Yields every stored frame, without reading any point. */
  *frames(): Generator<{ readonly frame: number; readonly poses: readonly PoseRow[] }> {
    let previous: number | undefined;
    for (const row of this.#frameOrder) {
      this.#frames.seek(row);
      const frame = this.#frames.value(FRAME.frame_idx);
      if (!Number.isSafeInteger(frame) || frame < 0) throw damaged(`it has a frame ${frame}`);
      if (frame === previous) throw new UnusualPoses(`it lists frame ${frame} twice`);
      previous = frame;
      const poses: PoseRow[] = [];
      const end = this.#frames.value(FRAME.instance_id_end);
      for (let at = this.#frames.value(FRAME.instance_id_start); at < end; at++) {
        poses.push(this.#readPose(at));
      }
      yield { frame, poses: shownInPlace(poses) };
    }
  }

  /** Yields every pose with its points, whose array is reused for the next pose. */
  *poses(): Generator<TablePose> {
    const points = new Float64Array(this.#header.skeleton.parts.length * POINT_VALUES.length);
    for (const { frame, poses } of this.frames()) {
      for (const [place, pose] of poses.entries()) {
        this.#readPoints(pose, points);
        const { track, score, trackingScore } = pose;
        yield { frame, place, track, score, trackingScore, points };
      }
    }
  }

  #readPose(row: number): PoseRow {
    const { skeleton, isLikeFirst, tracks } = this.#header;
    const cursor = this.#poses;
    cursor.seek(row);
    if (isLikeFirst[cursor.value(POSE.skeleton)] === false) {
      throw new UnusualPoses("it has several skeletons");
    }
    const firstPoint = cursor.value(POSE.point_id_start);
    if (cursor.value(POSE.point_id_end) - firstPoint !== skeleton.parts.length) {
      throw damaged("a pose does not fit its skeleton");
    }
    const track = cursor.value(POSE.track);
    if (track >= tracks.length) throw damaged("a pose has a track that is not listed");
    const isLabel = cursor.value(POSE.instance_type) === LABEL;
    return {
      id: cursor.value(POSE.instance_id),
      isLabel,
      track,
      source: cursor.value(POSE.from_predicted),
      score: isLabel ? NaN : cursor.value(POSE.score),
      trackingScore: this.#hasTrackingScores ? cursor.value(POSE.tracking_score) : 0,
      firstPoint,
    };
  }

  #readPoints({ isLabel, firstPoint }: PoseRow, into: Float64Array): void {
    const cursor = isLabel ? this.#labelledPoints : this.#predictedPoints;
    const shift = this.#header.format < FORMAT_WITH_CENTRES ? 0.5 : 0;
    let row = firstPoint;
    for (let at = 0; at < into.length; at += POINT_VALUES.length) {
      cursor.seek(row++);
      const x = cursor.value(POINT.x);
      const isHidden = cursor.value(POINT.visible) === 0 || isLabel && Number.isNaN(x);
      into[at] = isHidden ? NaN : x - shift;
      into[at + 1] = isHidden ? NaN : cursor.value(POINT.y) - shift;
      into[at + 2] = isLabel ? NaN : cursor.value(POINT.score);
    }
  }
}

/** Returns the rows of the table of frames by frame number. SLEAP appends a newly labelled frame. */
function frameOrder(file: File): Uint32Array {
  const table = LabelTable.open(file, "frames");
  if (table === undefined) throw damaged("it has no table of frames");
  const cursor = new RowCursor(file, "frames", ["frame_idx"]);
  return orderRows(table.rows, (row) => {
    cursor.seek(row);
    return cursor.value(FRAME.frame_idx);
  });
}
