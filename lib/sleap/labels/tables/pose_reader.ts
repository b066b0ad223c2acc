/** Reads the poses that SLEAP shows in each video of a file, in the order of their frames. */

import type { File } from "h5wasm/node";
import { isPose, USER_INSTANCE } from "../core/pose_columns.ts";
import { shownInPlace, type StoredPose } from "../shown_poses.ts";
import { requireOrderedRanges } from "../slp/frame_ranges.ts";
import { damaged } from "../slp/hdf5_number.ts";
import { frameKey, frameOfKey, videoIndexMapper } from "../slp/label_count.ts";
import { LabelTable } from "../slp/label_table.ts";
import { RowCursor } from "../slp/row_cursor.ts";
import { joinSkeletons, placesIn } from "./core/joined_skeleton.ts";
import { orderRows } from "./core/row_order.ts";
import { POINT_VALUES, type TablePose, type TableShape } from "./core/table_pose.ts";
import { NO_TRACK, TrackSurvey } from "./core/track_layout.ts";
import type { PoseHeader, TableVideo } from "./pose_header.ts";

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
  readonly skeleton: number;
  readonly score: number;
  readonly trackingScore: number;
  readonly firstPoint: number;
}

interface PoseFrame {
  readonly frame: number;
  readonly poses: readonly PoseRow[];
  /** Whether the file lists it several times, as a script that joins two files may. */
  readonly isRepeated: boolean;
}

/** What a pass over the frames of one video finds. */
export interface VideoSurvey {
  readonly shape: TableShape;
  readonly tracks: TrackSurvey;
  /** The number of skeletons that have poses. */
  readonly skeletons: number;
  readonly hasRepeatedFrame: boolean;
}

/** Its methods throw `LabelsRefused` if the tables do not fit together. */
export class PoseReader {
  readonly header: PoseHeader;
  readonly #hasTrackingScores: boolean;
  /** For each video, its rows in the table of frames. */
  readonly #frameRows: readonly Uint32Array[];
  readonly #frames: RowCursor;
  readonly #poses: RowCursor;
  readonly #labelledPoints: RowCursor;
  readonly #predictedPoints: RowCursor;

  constructor(file: File, header: PoseHeader) {
    this.header = header;
    this.#hasTrackingScores = header.format >= FORMAT_WITH_TRACKING_SCORES;
    requireOrderedRanges(file);
    this.#frameRows = frameRows(file, header.videos);
    this.#frames = new RowCursor(file, "frames", Object.keys(FRAME));
    const columns = Object.keys(POSE).slice(0, this.#hasTrackingScores ? undefined : -1);
    this.#poses = new RowCursor(file, "instances", columns);
    this.#labelledPoints = new RowCursor(file, "points", Object.keys(POINT).slice(0, -1));
    this.#predictedPoints = new RowCursor(file, "pred_points", Object.keys(POINT));
  }

  /** Counts the stored frames of a video, with any repeats. */
  frameCount(video: TableVideo): number {
    return this.#frameRows[video.index]?.length ?? 0;
  }

  /** Yields each stored frame of a video once, without reading any point. */
  *frames(video: TableVideo): Generator<PoseFrame> {
    let pending: PoseFrame | undefined;
    for (const row of this.#frameRows[video.index] ?? []) {
      const next = this.#readFrame(row);
      if (pending?.frame === next.frame) {
        pending = { ...next, poses: [...pending.poses, ...next.poses], isRepeated: true };
        continue;
      }
      if (pending !== undefined) yield pending;
      pending = next;
    }
    if (pending !== undefined) yield pending;
  }

  /** @param onProgress Called for each frame. */
  survey(video: TableVideo, onProgress: () => void): VideoSurvey {
    const tracks = new TrackSurvey(this.header.tracks);
    const used = new Set<number>();
    let lastFrame: number | undefined;
    let hasRepeatedFrame = false;
    for (const { frame, poses, isRepeated } of this.frames(video)) {
      tracks.add(poses.map(({ track }) => track));
      for (const { skeleton } of poses) used.add(skeleton);
      lastFrame = frame;
      hasRepeatedFrame ||= isRepeated;
      onProgress();
    }
    const shown = this.header.skeletons.filter((_, at) => used.size > 0 ? used.has(at) : at === 0);
    const shape = { ...tracks.layout(), skeleton: joinSkeletons(shown), lastFrame };
    return { shape, tracks, skeletons: used.size, hasRepeatedFrame };
  }

  /** Yields every pose of a video with its points, whose array is reused for the next pose. */
  *poses(
    video: TableVideo,
    { skeleton: { parts }, slotsOf }: TableShape,
    onFrame: () => void = () => {},
  ): Generator<TablePose> {
    const points = new Float64Array(parts.length * POINT_VALUES.length);
    const places = this.header.skeletons.map((skeleton) => placesIn(parts, skeleton));
    for (const { frame, poses } of this.frames(video)) {
      const slots = slotsOf(poses.map(({ track }) => track));
      for (const [at, pose] of poses.entries()) {
        this.#readPoints(pose, places[pose.skeleton] ?? [], points);
        const { score, trackingScore } = pose;
        yield { frame, slot: slots[at] ?? 0, score, trackingScore, points };
      }
      onFrame();
    }
  }

  #readFrame(row: number): PoseFrame {
    this.#frames.seek(row);
    const poses: PoseRow[] = [];
    const end = this.#frames.value(FRAME.instance_id_end);
    for (let at = this.#frames.value(FRAME.instance_id_start); at < end; at++) {
      const pose = this.#readPose(at);
      if (pose !== undefined) poses.push(pose);
    }
    const frame = this.#frames.value(FRAME.frame_idx);
    return { frame, poses: shownInPlace(poses), isRepeated: false };
  }

  #readPose(row: number): PoseRow | undefined {
    const { skeletons, tracks } = this.header;
    const cursor = this.#poses;
    cursor.seek(row);
    const type = cursor.value(POSE.instance_type);
    if (!isPose(type)) return undefined;
    const skeleton = cursor.value(POSE.skeleton);
    const firstPoint = cursor.value(POSE.point_id_start);
    if (cursor.value(POSE.point_id_end) - firstPoint !== skeletons[skeleton]?.parts.length) {
      throw damaged("a pose does not fit its skeleton");
    }
    const track = Math.max(cursor.value(POSE.track), NO_TRACK);
    if (track !== NO_TRACK && tracks[track] === undefined) {
      throw damaged("a pose has a track that is not listed");
    }
    const isLabel = type === USER_INSTANCE;
    return {
      id: cursor.value(POSE.instance_id),
      isLabel,
      track,
      skeleton,
      source: cursor.value(POSE.from_predicted),
      score: isLabel ? NaN : cursor.value(POSE.score),
      trackingScore: this.#hasTrackingScores ? cursor.value(POSE.tracking_score) : 0,
      firstPoint,
    };
  }

  /** @param places The position in the table of each of the pose's body parts. */
  #readPoints(
    { isLabel, firstPoint }: PoseRow,
    places: readonly number[],
    into: Float64Array,
  ): void {
    const cursor = isLabel ? this.#labelledPoints : this.#predictedPoints;
    const shift = this.header.format < FORMAT_WITH_CENTRES ? 0.5 : 0;
    if (places.length * POINT_VALUES.length < into.length) into.fill(NaN);
    for (let part = 0; part < places.length; part++) {
      const at = (places[part] ?? 0) * POINT_VALUES.length;
      cursor.seek(firstPoint + part);
      const x = cursor.value(POINT.x);
      const isHidden = cursor.value(POINT.visible) === 0 || isLabel && Number.isNaN(x);
      into[at] = isHidden ? NaN : x - shift;
      into[at + 1] = isHidden ? NaN : cursor.value(POINT.y) - shift;
      into[at + 2] = isLabel ? NaN : cursor.value(POINT.score);
    }
  }
}

/** Returns each video's rows of the table of frames, by frame number. SLEAP appends a new frame. */
function frameRows(file: File, videos: readonly TableVideo[]): Uint32Array[] {
  const table = LabelTable.open(file, "frames");
  if (table === undefined) throw damaged("it has no table of frames");
  if (table.rows === 0) return [];
  const indexOf = videos.length === 1
    ? () => 0
    : videoIndexMapper(table, videos.map(({ dataset }) => dataset));
  const cursor = new RowCursor(file, "frames", ["frame_idx", "video"]);
  const keyOf = (row: number): number => {
    cursor.seek(row);
    const frame = cursor.value(0);
    const video = videos[indexOf(cursor.value(1))];
    if (video === undefined) throw damaged("a frame has a video that is not listed");
    const key = frameKey(video.index, frame);
    const isValid = Number.isInteger(frame) && frameOfKey(key).video === video.index;
    if (!isValid) throw damaged(`it has a frame ${frame}`);
    return key;
  };
  const order = orderRows(table.rows, keyOf);
  if (videos.length === 1) return [order];
  const counts = videos.map(() => 0);
  for (let row = 0; row < table.rows; row++) {
    const index = frameOfKey(keyOf(row)).video;
    counts[index] = (counts[index] ?? 0) + 1;
  }
  let taken = 0;
  return counts.map((count) => order.subarray(taken, taken += count));
}
