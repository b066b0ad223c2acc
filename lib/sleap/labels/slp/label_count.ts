/**
 * Counts the user-labelled frames in each video of an `.slp` file: poses, masks, boxes, centroids
 * and regions. It streams the tables, which may have millions of predictions.
 */

import type { File } from "h5wasm/node";
import { PREDICTED_INSTANCE, USER_INSTANCE } from "../core/pose_columns.ts";
import { LabelTable, rowsOf } from "./label_table.ts";
import { TEXTS_MAX } from "./label_texts.ts";
import { LabelsRefused } from "./refusal.ts";

/** Where formats before 3 list the frames that a person has marked as showing no animal. */
export const NEGATIVE = { table: "negative_frames", columns: ["video_id", "frame_idx"] };
/** The annotation tables other than poses. */
export const DRAWN = ["masks", "bboxes", "centroids", "rois"] as const;
/**
 * Maximum frames with such annotations. Higher: untrusted labels use more memory; lower: large ones
 * fail.
 */
const DRAWN_FRAMES_MAX = 5_000_000;
/** The multiplier that packs a video and a frame index into one exact number. */
const FRAMES_OF_VIDEO_MAX = 2 ** 40;

export interface LabelCount {
  /** All frames in the file, including predicted ones. */
  readonly frames: number;
  readonly labelledFrames: number;
  /** Frames that a person has marked as showing no animal. */
  readonly negativeFrames: number;
  /** User-labelled poses. */
  readonly instances: number;
  /** Labelled frames by video index. */
  readonly ofVideo: ReadonlyMap<number, number>;
  /** Frames of each video with predicted poses. */
  readonly predictedOfVideo: Uint32Array;
  /** Frames of each video without any pose. */
  readonly emptyOfVideo: Uint32Array;
}

/**
 * Counts the labels in `file`, or returns `undefined` if it has no label tables.
 *
 * @param datasets The image dataset of each video, if it is embedded.
 * @throws {LabelsRefused} If the tables are invalid or too large.
 */
export function countLabels(
  file: File,
  datasets: readonly (string | undefined)[],
): LabelCount | undefined {
  const frames = LabelTable.open(file, "frames");
  const instances = LabelTable.open(file, "instances");
  if (frames === undefined || instances === undefined) return undefined;
  const drawn = drawnFrames(file);
  const ofVideo = new Map<number, number>();
  const predictedOfVideo = new Uint32Array(datasets.length);
  const emptyOfVideo = new Uint32Array(datasets.length);
  const add = (video: number) => {
    ofVideo.set(video, (ofVideo.get(video) ?? 0) + 1);
    if (ofVideo.size <= TEXTS_MAX) return;
    throw new LabelsRefused(`The labels have frames from more than ${TEXTS_MAX} videos`);
  };
  for (const key of drawn) add(frameOfKey(key).video);
  const usersBefore = instancesBefore(instances, USER_INSTANCE);
  const predictionsBefore = instancesBefore(instances, PREDICTED_INSTANCE);
  if (frames.rows > 0) {
    const indexOf = videoIndexMapper(frames, datasets);
    const columns = ["video", "frame_idx", "instance_id_start", "instance_id_end"];
    for (const [videos, indices, starts, ends] of frames.slices(...columns)) {
      videos?.forEach((video, row) => {
        const start = starts?.[row] ?? 0;
        const end = ends?.[row] ?? 0;
        const users = usersBefore(end) - usersBefore(start);
        const predictions = predictionsBefore(end) - predictionsBefore(start);
        const place = indexOf(video);
        if (predictions > 0) predictedOfVideo[place] = (predictedOfVideo[place] ?? 0) + 1;
        if (users + predictions === 0) emptyOfVideo[place] = (emptyOfVideo[place] ?? 0) + 1;
        if (users > 0 && !drawn.has(frameKey(place, indices?.[row] ?? 0))) add(place);
      });
    }
  }
  const labelledFrames = [...ofVideo.values()].reduce((sum, count) => sum + count, 0);
  return {
    frames: frames.rows,
    labelledFrames,
    negativeFrames: negativeFrames(file).reduce((count) => count + 1, 0),
    instances: usersBefore(instances.rows),
    ofVideo,
    predictedOfVideo,
    emptyOfVideo,
  };
}

/** Returns prefix sums: the number of instances of the type `wanted` before a row. */
export function instancesBefore(instances: LabelTable, wanted: number): (row: number) => number {
  const before = new Uint32Array(instances.rows + 1);
  let row = 0;
  for (const [types] of instances.rows === 0 ? [] : instances.slices("instance_type")) {
    for (const type of types ?? []) {
      before[row + 1] = (before[row] ?? 0) + (type === wanted ? 1 : 0);
      row++;
    }
  }
  return (row) => before[row] ?? 0;
}

/**
 * Yields the frames that a person has marked as showing no animal. Their videos are numbered as in
 * the table of frames.
 */
export function* negativeFrames(file: File): Generator<{ id: number; frame: number }> {
  const frames = LabelTable.open(file, "frames");
  if (!frames?.isColumnar) {
    const listed = rowsOf(LabelTable.open(file, NEGATIVE.table), NEGATIVE.columns);
    yield* listed.map(([id = 0, frame = 0]) => ({ id, frame }));
    return;
  }
  if (!frames.has("is_negative")) return;
  for (const [flags = [], ids, indices] of frames.slices("is_negative", "video", "frame_idx")) {
    for (let row = 0; row < flags.length; row++) {
      if (flags[row] !== 0) yield { id: ids?.[row] ?? 0, frame: indices?.[row] ?? 0 };
    }
  }
}

/**
 * Returns the frames with user annotations. Those for a whole video, such as an arena, are skipped.
 */
export function drawnFrames(file: File): Set<number> {
  const keys = new Set<number>();
  for (const name of DRAWN) {
    const table = LabelTable.open(file, name);
    if (table === undefined || table.rows === 0) continue;
    // Older files lack this column, and have only user annotations.
    const predicted = table.has("is_predicted") ? ["is_predicted"] : [];
    for (const [videos, indices, isPredicted] of table.slices("video", "frame_idx", ...predicted)) {
      videos?.forEach((video, row) => {
        const index = indices?.[row] ?? -1;
        if (video >= 0 && index >= 0 && !isPredicted?.[row]) keys.add(frameKey(video, index));
      });
      if (keys.size <= DRAWN_FRAMES_MAX) continue;
      throw new LabelsRefused(`The labels have ${name} on more than ${DRAWN_FRAMES_MAX} frames`);
    }
  }
  return keys;
}

/** Packs a video's position and a frame index into one number. */
export function frameKey(video: number, index: number): number {
  return video * FRAMES_OF_VIDEO_MAX + index;
}

/** The inverse of {@linkcode frameKey}. */
export function frameOfKey(key: number): { video: number; frame: number } {
  return { video: Math.floor(key / FRAMES_OF_VIDEO_MAX), frame: key % FRAMES_OF_VIDEO_MAX };
}

/**
 * Maps a frame's `video` to its index in the video list. Old SLEAP packages keep the numbers of
 * their source project: `video15/video` is 15, even if it is second in the list.
 */
export function videoIndexMapper(
  frames: LabelTable,
  datasets: readonly (string | undefined)[],
): (video: number) => number {
  // Format 3 always stores indexes. In an earlier one, sleap-io marks those that this guess would miss.
  if (frames.isColumnar || frames.attribute("video_ids") === "index") return (video) => video;
  const numbers = new Set<number>();
  for (const [videos] of frames.slices("video")) {
    for (const video of videos ?? []) if (numbers.size <= datasets.length) numbers.add(video);
  }
  // As in sleap-io, the numbers are indexes if their count and maximum match the list.
  if (numbers.size === datasets.length && Math.max(...numbers) === datasets.length - 1) {
    return (video) => video;
  }
  const places = new Map(datasets.map((dataset, place) => {
    const [, number] = /^video(\d+)\//.exec(dataset ?? "") ?? [];
    return [number === undefined ? place : Number(number), place];
  }));
  return (video) => places.get(video) ?? video;
}
