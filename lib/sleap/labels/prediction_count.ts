/**
 * Counts the animals, tracks and body parts in a predictions file. Reads its tables a slice at a time, so
 * that a day of predictions takes seconds and little memory.
 */

import type { File } from "h5wasm/node";
import { type PredictionCount, weightedMedian } from "./prediction_summary.ts";
import { LabelTable } from "./slp/label_table.ts";
import { withLabelsFile } from "./slp/labels_file.ts";
import { isLabels } from "./slp/signature.ts";
import { skeletonsOf } from "./slp/skeleton_list.ts";

/** Points that are searched for a missing body part. Higher: the search may exceed the reader's deadline. */
const POINTS_MAX = 500_000_000;

/** The values of the column that marks predictions. */
const LABELLED = 0;
const PREDICTED = 1;

type AnimalCount = Omit<PredictionCount, "missingParts" | "hasOnlyCentroids">;

/**
 * The prediction tables, each with the columns that identify a row's frame. One animal may be in
 * several, for example as a pose and a mask.
 */
const FOUND: Readonly<Record<string, readonly string[]>> = {
  instances: ["frame_id"],
  masks: ["video", "frame_idx"],
  bboxes: ["video", "frame_idx"],
  centroids: ["video", "frame_idx"],
};

/**
 * Counts the predictions in the `.slp` file at `path`. User labels count only in a file without any, and
 * only if they have tracks, as after proofread poses were tracked again.
 *
 * @throws {Error} If it is not a labels file, or its tables are invalid.
 */
export async function countPredictions(path: string): Promise<PredictionCount> {
  const nothing = `${path} is not a SLEAP predictions file`;
  // Check first, because the library prints its own errors for other files.
  if (!await isLabels(path)) throw new Error(nothing);
  return await withLabelsFile(path, "r", (file) => {
    if (!file.keys().includes("instances")) throw new Error(nothing);
    const counts = Object.entries(FOUND)
      .map(([name, place]) => ({
        name,
        ...animalsIn(LabelTable.open(file, name), place, PREDICTED),
      }));
    const { name, ...count } = counts.reduce((most, one) =>
      one.animals > most.animals ? one : most
    );
    if (count.animals === 0) {
      const labels = animalsIn(LabelTable.open(file, "instances"), ["frame_id"], LABELLED);
      if (labels.tracks > 0) {
        return { ...labels, missingParts: [], hasOnlyCentroids: false, hasLabels: true };
      }
    }
    const hasPoses = counts.some((one) => one.name === "instances" && one.animals > 0);
    const skeletons = skeletonsOf(file) ?? [];
    // sleap-nn writes a lone centroid model's results as poses with this one body part.
    const hasOnlyCentroids = hasPoses ? skeletons.join() === "centroid" : name === "centroids";
    const missingParts = hasPoses ? missingPartsIn(file, skeletons) : [];
    const hasLabels = (LabelTable.open(file, "points", Infinity)?.rows ?? 0) > 0;
    return { ...count, missingParts, hasOnlyCentroids, ...(hasLabels && { hasLabels }) };
  });
}

/** Assumes that the rows of a frame are consecutive. */
function animalsIn(
  table: LabelTable | undefined,
  place: readonly string[],
  wanted: number,
): AnimalCount {
  const framesWith = new Map<number, number>();
  const tracks = new Set<number>();
  let animals = 0;
  let frames = 0;
  let untrackedMax = 0;
  let inFrame = 0;
  let untracked = 0;
  let lastFirst = NaN;
  let lastSecond = NaN;
  const endFrame = () => {
    if (inFrame === 0) return;
    frames++;
    framesWith.set(inFrame, (framesWith.get(inFrame) ?? 0) + 1);
    untrackedMax = Math.max(untrackedMax, untracked);
    inFrame = untracked = 0;
  };
  // An empty table may have no columns, and older tables have no column that marks predictions.
  const kind = ["instance_type", "is_predicted"].find((column) => table?.rows && table.has(column));
  const trackColumn = table?.has("track") ? ["track"] : [];
  const slices = kind && table?.slices(kind, ...place, ...trackColumn) || [];
  for (const [kinds = [], ...columns] of slices) {
    const trackIds = columns[place.length];
    const [firsts = [], seconds = firsts] = columns.slice(0, place.length);
    for (let row = 0; row < kinds.length; row++) {
      if (kinds[row] !== wanted) continue;
      if (firsts[row] !== lastFirst || seconds[row] !== lastSecond) endFrame();
      lastFirst = firsts[row] ?? NaN;
      lastSecond = seconds[row] ?? NaN;
      animals++;
      inFrame++;
      const track = trackIds?.[row] ?? -1;
      if (track < 0) untracked++;
      else tracks.add(track);
    }
  }
  endFrame();
  const perFrame = weightedMedian([...framesWith]);
  const perFrameMax = Math.max(0, ...framesWith.keys());
  return { animals, frames, perFrame, perFrameMax, untrackedMax, tracks: tracks.size };
}

/** Stops reading as soon as every body part was seen, which is usually in the first slice. */
function missingPartsIn(file: File, skeletons: readonly (readonly string[])[]): string[] {
  const instances = LabelTable.open(file, "instances");
  const points = LabelTable.open(file, "pred_points", Infinity);
  if (!instances || !points?.rows || points.rows > POINTS_MAX) return [];
  const unseen = skeletons.map((names) => new Set(names.keys()));
  const used = new Set<number>();
  let slices = points.slices("x", "visible");
  let from = 0;
  let xs: ArrayLike<number> = [];
  let visibles: ArrayLike<number> = [];
  const isFound = (point: number) => {
    if (point < from) [slices, from, xs] = [points.slices("x", "visible"), 0, []];
    while (point >= from + xs.length) {
      const slice = slices.next();
      if (slice.done) return false;
      from += xs.length;
      [xs = [], visibles = []] = slice.value;
    }
    return visibles[point - from] !== 0 && Number.isFinite(xs[point - from]);
  };
  for (
    const [kinds = [], ids = [], starts = []] of instances.slices(
      "instance_type",
      "skeleton",
      "point_id_start",
    )
  ) {
    for (let row = 0; row < kinds.length; row++) {
      const id = ids[row] ?? 0;
      const parts = unseen[id];
      if (kinds[row] !== PREDICTED || parts === undefined) continue;
      used.add(id);
      for (const part of parts) if (isFound((starts[row] ?? 0) + part)) parts.delete(part);
    }
    if (unseen.every(({ size }) => size === 0)) break;
  }
  const names = [...used].flatMap((id) =>
    skeletons[id]?.filter((_, at) => unseen[id]?.has(at)) ?? []
  );
  return [...new Set(names)];
}
