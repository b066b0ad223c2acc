/**
 * Reads an overview of a predictions file of any length, and its poses in a range of frames. A frame
 * without predictions shows its user labels, because those are what a tracker follows in proofread files.
 */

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

/** The values of `instance_type`, which index the tables of their points. */
const [LABELLED, PREDICTED] = [0, 1];
const POINT_TABLES = ["points", "pred_points"];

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
      size: shape ?? extentOf(file),
      first,
      last,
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
  const shownTypes = new Int8Array(numbers.length).fill(-1);
  for (const wanted of [PREDICTED, LABELLED]) {
    const columns = ["instance_type", "frame_id", "track"];
    for (const [types = [], ids, tracks] of slicesOf(file, "instances", ALL, columns)) {
      for (let row = 0; row < types.length; row++) {
        const id = ids?.[row] ?? 0;
        const frame = numbers[id] ?? NaN;
        if (types[row] !== wanted || Number.isNaN(frame)) continue;
        if (wanted === LABELLED && shownTypes[id] === PREDICTED) continue;
        shownTypes[id] = wanted;
        presence.addAnimal(frame, tracks?.[row] ?? -1);
      }
    }
  }
  return shownTypes.filter((type) => type === LABELLED).length;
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
    const frames = new Map<number, { frame: number; byType: number[][][] }>();
    const instanceIds: number[] = [];
    let id = 0;
    // This scans every frame for each window, so it makes no array per row.
    for (const [videos, indexes = [], starts, ends] of slicesOf(file, "frames", ALL, columns)) {
      for (let row = 0; row < indexes.length; row++, id++) {
        const frame = indexes[row] ?? NaN;
        if (!(videos?.[row] === video && frame >= from && frame < to)) continue;
        if (frames.size >= to - from) continue;
        frames.set(id, { frame, byType: [[], []] });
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
    for (const [type = -1, id = 0, ...animal] of instances) {
      const animals = frames.get(id)?.byType[type];
      if (animals !== undefined && animals.length < ANIMALS_MAX) animals.push(animal);
    }
    const found = [...frames.values()].map(({ frame, byType }) => {
      const type = byType[PREDICTED]?.length ? PREDICTED : LABELLED;
      return { frame, type, animals: byType[type] ?? [] };
    });
    const points = POINT_TABLES.map((name, type) => {
      const animals = found.flatMap((one) => one.type === type ? one.animals : []);
      return pointsIn(file, name, animals.flatMap(pointIds));
    });
    return {
      edges: skeletonEdges(file).map((edges) => edges.slice(0, 2 * NODES_MAX)),
      frames: found.map(({ frame, type, animals }) => ({
        frame,
        animals: animals.map((animal) => {
          const [track = -1, skeleton = 0] = animal;
          const own = pointIds(animal).map((id) => points[type]?.get(id) ?? null);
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
function pointsIn(
  file: File,
  table: string,
  ids: readonly number[],
): Map<number, [number, number]> {
  const [wanted, [first, last]] = [new Set(ids), boundsOf(ids)];
  const points = new Map<number, [number, number]>();
  const rows = rowsBetween(file, table, [first, last + 1], ["x", "y", "visible"]);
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
  for (const table of POINT_TABLES) {
    for (const [x = NaN, y = NaN] of rowsOf(file, table, "x", "y")) {
      if (Number.isFinite(x + y)) [width, height] = [Math.max(width, x), Math.max(height, y)];
    }
  }
  return { width: Math.ceil(1.05 * width), height: Math.ceil(1.05 * height) };
}

function boundsOf(numbers: Iterable<number>): Rows {
  let [least, most] = [Infinity, -Infinity];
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
