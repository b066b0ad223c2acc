/** Reads an overview of a predictions file of any length, and its poses in a range of frames. */

import type { File } from "h5wasm/node";
import type { PoseRange, PoseWindow, PredictionPreview } from "./preview_schema.ts";
import { PresenceTimeline } from "./presence_timeline.ts";
import { LabelTable } from "./training_package/label_table.ts";
import { withLabelsFile } from "./training_package/labels_file.ts";
import { LabelsRefused } from "./training_package/refusal.ts";
import { isLabels } from "./training_package/signature.ts";
import { skeletonEdges, trackNames } from "./training_package/skeleton_list.ts";
import { videosIn } from "./training_package/video_list.ts";

/** The tracks that are described. Higher: a larger answer for a badly fragmented video. */
const TRACKS_MAX = 2_000;
/** Longer names of tracks are cut off. */
const NAME_LENGTH_MAX = 100;
/** Limits on what is drawn of one frame. */
const ANIMALS_MAX = 100;
const NODES_MAX = 200;
/** The size of a window of poses. Higher: fewer requests while playing, but slower jumps. */
const WINDOW_FRAMES_MAX = 500;
const WINDOW_POINTS = 50_000;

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
    const instances = rowsOf(file, "instances", "instance_type", "frame_id", "track");
    for (const [type, id = 0, track = -1] of instances) {
      const frame = numbers[id] ?? NaN;
      if (type === 1 && !Number.isNaN(frame)) presence.addAnimal(frame, track);
    }
    const videos = videosIn(file, path);
    const names = trackNames(file);
    const shape = videos[video]?.shape;
    const pointsPerFrame = (openTable(file, "pred_points")?.rows ?? 0) / numbers.length;
    return {
      video,
      videos: videos.length,
      videoPath: videos[video]?.files[0],
      shape,
      size: shape ?? extentOf(file),
      first,
      last,
      windowFrames: Math.min(Math.ceil(WINDOW_POINTS / pointsPerFrame), WINDOW_FRAMES_MAX),
      timeline: presence.animals(),
      tracks: presence.longestTracks(TRACKS_MAX)
        .map((track) => ({ ...track, name: names[track.id]?.slice(0, NAME_LENGTH_MAX) })),
      trackCount: presence.trackCount,
    };
  });
}

/**
 * Returns the predicted poses of one video in a range of frames. Only their rows are read of the
 * instances and points.
 *
 * @throws {LabelsRefused} If the file is not as SLEAP writes it.
 */
export function readPoses(path: string, { video, from, to }: PoseRange): Promise<PoseWindow> {
  return withLabelsFile(path, "r", (file) => {
    const columns = ["video", "frame_idx", "instance_id_start", "instance_id_end"];
    const frames = new Map<number, { frame: number; animals: number[][] }>();
    const instanceIds: number[] = [];
    let id = 0;
    // This scans every frame for each window, so it makes no array per row.
    for (const [videos, indexes = [], starts, ends] of slicesOf(file, "frames", ALL, columns)) {
      for (let row = 0; row < indexes.length; row++, id++) {
        const frame = indexes[row] ?? NaN;
        if (!(videos?.[row] === video && frame >= from && frame < to)) continue;
        if (frames.size >= to - from) continue;
        frames.set(id, { frame, animals: [] });
        instanceIds.push(starts?.[row] ?? 0, ends?.[row] ?? 0);
      }
    }
    const fields = [
      "instance_type",
      "frame_id",
      "track",
      "skeleton",
      "point_id_start",
      "point_id_end",
    ];
    const instances = rowsBetween(file, "instances", boundsOf(instanceIds), fields);
    for (const [type, id = 0, ...animal] of instances) {
      const animals = frames.get(id)?.animals;
      if (type === 1 && animals !== undefined && animals.length < ANIMALS_MAX) animals.push(animal);
    }
    const found = [...frames.values()];
    const points = pointsIn(file, found.flatMap(({ animals }) => animals).flatMap(pointIds));
    return {
      edges: skeletonEdges(file).map((edges) => edges.slice(0, 2 * NODES_MAX)),
      frames: found.map(({ frame, animals }) => ({
        frame,
        animals: animals.map((animal) => {
          const [track = -1, skeleton = 0] = animal;
          const own = pointIds(animal).map((id) => points.get(id) ?? null);
          return { track: track < 0 ? null : track, skeleton, points: own };
        }),
      })),
    };
  });
}

function pointIds([, , start = 0, end = 0]: readonly number[]): number[] {
  return Array.from({ length: Math.min(end - start, NODES_MAX) }, (_, node) => start + node);
}

/** Returns the visible points among `ids`, to a hundredth of a pixel. */
function pointsIn(file: File, ids: readonly number[]): Map<number, [number, number]> {
  const [wanted, [first, last]] = [new Set(ids), boundsOf(ids)];
  const points = new Map<number, [number, number]>();
  const rows = rowsBetween(file, "pred_points", [first, last + 1], ["x", "y", "visible"]);
  let id = Math.max(0, first);
  for (const [x = NaN, y = NaN, isVisible] of rows) {
    if (wanted.has(id) && isVisible === 1 && Number.isFinite(x + y)) {
      points.set(id, [Math.round(100 * x) / 100, Math.round(100 * y) / 100]);
    }
    id++;
  }
  return points;
}

/** Returns a picture size that holds all points, for labels that do not record their video's. */
function extentOf(file: File): PredictionPreview["size"] {
  let [width, height] = [1, 1];
  for (const [x = NaN, y = NaN] of rowsOf(file, "pred_points", "x", "y")) {
    if (Number.isFinite(x + y)) [width, height] = [Math.max(width, x), Math.max(height, y)];
  }
  return { width: Math.ceil(1.05 * width), height: Math.ceil(1.05 * height) };
}

function boundsOf(numbers: Iterable<number>): Rows {
  let [least, most] = [Infinity, -Infinity];
  for (const number of numbers) [least, most] = [Math.min(least, number), Math.max(most, number)];
  return [least, most];
}

function openTable(file: File, name: string): LabelTable | undefined {
  const table = LabelTable.open(file, name, name === "pred_points" ? Infinity : undefined);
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
