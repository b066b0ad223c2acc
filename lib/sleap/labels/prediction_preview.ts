/** Reads an overview of a predictions file of any length, and the poses that SLEAP shows in some frames. */

import type { File } from "h5wasm/node";
import { isPose, USER_INSTANCE } from "./core/pose_columns.ts";
import type { PoseRange, PoseWindow, PredictionPreview } from "./preview_schema.ts";
import { PresenceTimeline } from "./presence_timeline.ts";
import { shownPoses, type StoredPose } from "./shown_poses.ts";
import { partialFrames } from "./stored_provenance.ts";
import { LabelTable } from "./slp/label_table.ts";
import { withLabelsFile } from "./slp/labels_file.ts";
import { LabelsRefused } from "./slp/refusal.ts";
import { isLabels } from "./slp/signature.ts";
import { skeletonEdges, trackNames } from "./slp/skeleton_list.ts";
import { videoCrops } from "./slp/video_crops.ts";
import { videosIn } from "./slp/video_list.ts";

/** The tracks that are described. Higher: a larger answer for a badly fragmented video. */
const TRACKS_MAX = 2_000;
/** Longer names of tracks are cut off. */
const NAME_LENGTH_MAX = 100;
/** Limits on what is drawn of one frame. */
const ANIMALS_MAX = 100;
const NODES_MAX = 200;
/** The poses that are read of one frame. Higher: a damaged file takes more memory. */
const STORED_POSES_MAX = 100_000;
/** The size of a window of poses. Higher: fewer requests while playing, but slower jumps. */
const WINDOW_FRAMES_MAX = 500;
const WINDOW_POINTS = 50_000;

/** The values of `instance_type` index the tables of their points. */
const POINT_TABLES = ["points", "pred_points"];
const POSE_COLUMNS = [
  "frame_id",
  "instance_type",
  "track",
  "from_predicted",
  "skeleton",
  "point_id_start",
  "point_id_end",
];

interface Pose extends StoredPose {
  readonly skeleton: number;
  readonly pointStart: number;
  readonly pointEnd: number;
}

type Rows = readonly [start: number, end: number];
const ALL: Rows = [0, Infinity];

/**
 * Returns a preview of the first video that has frames, or `undefined` if no video has any.
 *
 * @throws {LabelsRefused} If the file is not as SLEAP writes it.
 */
export async function previewPredictions(path: string): Promise<PredictionPreview | undefined> {
  if (!await isLabels(path)) throw new LabelsRefused(`${path} is not a SLEAP predictions file`);
  return await withLabelsFile(path, "r", (file) => {
    const [video] = rowsOf(file, "frames", "video").next().value ?? [];
    if (video === undefined) return undefined;
    // A frame's ID is its row in the table. The frames of other videos have no number.
    const numbers = new Float64Array(LabelTable.open(file, "frames")?.rows ?? 0);
    let row = 0;
    for (const [index, frame = 0] of rowsOf(file, "frames", "video", "frame_idx")) {
      numbers[row++] = index === video ? frame : NaN;
    }
    const frames = () => numbers.values().filter((frame) => !Number.isNaN(frame));
    const [first, last] = boundsOf(frames());
    const presence = new PresenceTimeline(first, last);
    for (const frame of frames()) presence.addFrame(frame);
    const labelledFrames = countAnimals(file, numbers, presence);
    const videos = videosIn(file, path);
    const names = trackNames(file);
    const shape = videos[video]?.shape;
    const points = POINT_TABLES.reduce((sum, name) => sum + (openTable(file, name)?.rows ?? 0), 0);
    const pointsPerFrame = points / numbers.length;
    return {
      video,
      videos: videos.length,
      videoPath: videos[video]?.files[0],
      shape,
      crop: videoCrops(file, path).get(video),
      size: shape ?? extentOf(file),
      first,
      last,
      partial: partialFrames(file),
      windowFrames: Math.min(Math.ceil(WINDOW_POINTS / pointsPerFrame), WINDOW_FRAMES_MAX),
      labelledFrames,
      timeline: presence.animals(),
      tracks: presence.longestTracks(TRACKS_MAX)
        .map((track) => ({ ...track, name: names[track.id]?.slice(0, NAME_LENGTH_MAX) })),
      trackCount: presence.trackCount,
    };
  });
}

/** Adds the animals of the frames that have a number. Returns how many frames show user labels. */
function countAnimals(file: File, numbers: Float64Array, presence: PresenceTimeline): number {
  let labelledFrames = 0;
  for (const [id, poses] of shownFrames(file, ALL)) {
    const frame = numbers[id] ?? NaN;
    if (Number.isNaN(frame)) continue;
    for (const { track } of poses) presence.addAnimal(frame, track);
    if (poses.some(({ isLabel }) => isLabel)) labelledFrames++;
  }
  return labelledFrames;
}

/** Yields the ID and the shown poses of each frame among some instances, which are stored frame by frame. */
function* shownFrames(file: File, rows: Rows): Generator<[id: number, poses: readonly Pose[]]> {
  let poses: Pose[] = [];
  let frameId = NaN;
  // An instance's ID is its row in the table.
  let id = Math.max(0, rows[0]);
  for (const slice of slicesOf(file, "instances", rows, POSE_COLUMNS)) {
    const [frameIds = [], types, tracks, sources, skeletons, starts, ends] = slice;
    for (let row = 0; row < frameIds.length; row++, id++) {
      if (frameIds[row] !== frameId && poses.length > 0) {
        yield [frameId, shownPoses(poses)];
        poses = [];
      }
      frameId = frameIds[row] ?? NaN;
      if (poses.length === STORED_POSES_MAX || !isPose(types?.[row])) continue;
      poses.push({
        id,
        isLabel: types?.[row] === USER_INSTANCE,
        track: tracks?.[row] ?? -1,
        source: sources?.[row] ?? -1,
        skeleton: skeletons?.[row] ?? 0,
        pointStart: starts?.[row] ?? 0,
        pointEnd: ends?.[row] ?? 0,
      });
    }
  }
  if (poses.length > 0) yield [frameId, shownPoses(poses)];
}

/**
 * Returns the poses of one video in a range of frames. Only their rows are read of the
 * instances and points.
 *
 * @throws {LabelsRefused} If the file is not as SLEAP writes it.
 */
export function readPoses(path: string, { video, from, to }: PoseRange): Promise<PoseWindow> {
  return withLabelsFile(path, "r", (file) => {
    const columns = ["video", "frame_idx", "instance_id_start", "instance_id_end"];
    const frames = new Map<number, { frame: number; poses: readonly Pose[] }>();
    const instanceIds: number[] = [];
    let id = 0;
    // This scans every frame for each window, so it makes no array per row.
    for (const [videos, indexes = [], starts, ends] of slicesOf(file, "frames", ALL, columns)) {
      for (let row = 0; row < indexes.length; row++, id++) {
        const frame = indexes[row] ?? NaN;
        if (!(videos?.[row] === video && frame >= from && frame < to)) continue;
        if (frames.size >= to - from) continue;
        frames.set(id, { frame, poses: [] });
        instanceIds.push(starts?.[row] ?? 0, ends?.[row] ?? 0);
      }
    }
    for (const [id, poses] of shownFrames(file, boundsOf(instanceIds))) {
      const found = frames.get(id);
      if (found !== undefined) found.poses = poses.slice(0, ANIMALS_MAX);
    }
    const all = [...frames.values()].flatMap(({ poses }) => poses);
    const [labelled, predicted] = POINT_TABLES.map((name, type) => {
      const own = all.filter(({ isLabel }) => isLabel === (type === USER_INSTANCE));
      return pointsIn(file, name, own.flatMap(pointIds));
    });
    return {
      edges: skeletonEdges(file).map((edges) => edges.slice(0, 2 * NODES_MAX)),
      frames: [...frames.values()].map(({ frame, poses }) => ({
        frame,
        animals: poses.map((pose) => {
          const { isLabel, track, skeleton } = pose;
          const points = pointIds(pose).map((id) =>
            (isLabel ? labelled : predicted)?.get(id) ?? null
          );
          return { track: track < 0 ? null : track, skeleton, points };
        }),
      })).sort((one, other) => one.frame - other.frame),
    };
  });
}

function pointIds({ pointStart: start, pointEnd: end }: Pose): number[] {
  return Array.from({ length: Math.min(end - start, NODES_MAX) }, (_, node) => start + node);
}

/** Returns the visible points among `ids`, to a hundredth of a pixel. */
function pointsIn(
  file: File,
  table: string,
  ids: readonly number[],
): Map<number, [number, number]> {
  const wanted = new Set(ids);
  const [first, last] = boundsOf(ids);
  const points = new Map<number, [number, number]>();
  const rows = rowsBetween(file, table, [first, last + 1], ["x", "y", "visible"]);
  let id = Math.max(0, first);
  for (const [x = NaN, y = NaN, isVisible] of rows) {
    if (wanted.has(id) && isVisible !== 0 && Number.isFinite(x + y)) {
      points.set(id, [Math.round(100 * x) / 100, Math.round(100 * y) / 100]);
    }
    id++;
  }
  return points;
}

/** Returns a picture size that holds all points, for labels that do not record their video's. */
function extentOf(file: File): PredictionPreview["size"] {
  let width = 1;
  let height = 1;
  for (const table of POINT_TABLES) {
    for (const [x = NaN, y = NaN] of rowsOf(file, table, "x", "y")) {
      if (Number.isFinite(x + y)) [width, height] = [Math.max(width, x), Math.max(height, y)];
    }
  }
  return { width: Math.ceil(1.05 * width), height: Math.ceil(1.05 * height) };
}

function boundsOf(numbers: Iterable<number>): Rows {
  let least = Infinity;
  let most = -Infinity;
  for (const number of numbers) [least, most] = [Math.min(least, number), Math.max(most, number)];
  return [least, most];
}

function openTable(file: File, name: string): LabelTable | undefined {
  const table = LabelTable.open(file, name, POINT_TABLES.includes(name) ? Infinity : undefined);
  // A table without rows may have no columns either.
  return table?.rows === 0 ? undefined : table;
}

function slicesOf(
  file: File,
  name: string,
  rows: Rows,
  columns: readonly string[],
): Iterable<readonly Float64Array[]> {
  return openTable(file, name)?.slicesBetween(rows, ...columns) ?? [];
}

function rowsOf(file: File, name: string, ...columns: string[]): Generator<number[], undefined> {
  return rowsBetween(file, name, ALL, columns);
}

function* rowsBetween(
  file: File,
  name: string,
  rows: Rows,
  columns: readonly string[],
): Generator<number[], undefined> {
  for (const slice of slicesOf(file, name, rows, columns)) {
    for (let row = 0; row < (slice[0]?.length ?? 0); row++) {
      yield slice.map((column) => column[row] ?? NaN);
    }
  }
}
