/**
 * Writes a SLEAP project whose suggested frames have predictions. Skeletons and videos are copied
 * as text, because sleap-io.js would change them, and sleap-nn refuses labels with unequal skeletons.
 * Predictions lose nothing in the layout before format 3, which every release of SLEAP opens.
 */

import { File, ready } from "h5wasm/node";
import { asciiJson } from "../core/ascii_json.ts";
import { PREDICTED_INSTANCE } from "../core/pose_columns.ts";
import { CROPS_NAME } from "../slp/video_crops.ts";
import type { ReviewCandidate } from "./core/frame_choice.ts";
import { type PortableVideo, REVIEW_MARK, type ReviewSource, videoKey } from "./review_source.ts";

/** The version of the `.slp` format that has these tables. */
const FORMAT_ID = 1.4;
/** HDF5 limits an attribute of fixed length to 64 kB. The skeletons of format 3 may need more. */
const FIXED_TEXT_MAX = 64_000;

type Columns = readonly (readonly [name: string, dtype: string])[];

const POINTS: Columns = [["x", "<d"], ["y", "<d"], ["visible", "<B"], ["complete", "<B"]];
const TABLES = {
  frames: [
    ["frame_id", "<Q"],
    ["video", "<I"],
    ["frame_idx", "<Q"],
    ["instance_id_start", "<Q"],
    ["instance_id_end", "<Q"],
  ],
  instances: [
    ["instance_id", "<q"],
    ["instance_type", "<B"],
    ["frame_id", "<Q"],
    ["skeleton", "<I"],
    ["track", "<i"],
    ["from_predicted", "<q"],
    ["score", "<f"],
    ["point_id_start", "<Q"],
    ["point_id_end", "<Q"],
    ["tracking_score", "<f"],
  ],
  points: POINTS,
  pred_points: [...POINTS, ["score", "<d"]],
} satisfies Record<string, Columns>;

/** A frame to suggest. */
export type SuggestedFrame =
  & Pick<ReviewCandidate, "frame" | "animals">
  & Omit<PortableVideo, "path">;

/** Writes the project, replacing any file at `path`. */
export async function writeReviewProject(
  path: string,
  suggested: readonly SuggestedFrame[],
  { metadata, jobId }: Pick<ReviewSource, "metadata"> & { readonly jobId: string },
): Promise<void> {
  const videos = new Map(suggested.map((one) => [videoKey(one), one]));
  const keys = [...videos.keys()];
  const positionOf = (one: SuggestedFrame) => keys.indexOf(videoKey(one));
  const crops = [...videos.values()].flatMap(({ crop }, video) => crop ? { video, ...crop } : []);
  const tracks = [
    ...new Set(suggested.flatMap(({ animals }) => animals.flatMap(({ track }) => track ?? []))),
  ];
  const frames: number[][] = [];
  const instances: number[][] = [];
  const points: number[][] = [];
  // Frames without animals get a row too. sleap-io takes the numbers of videos for positions in the
  // list only if every video has one.
  for (const [id, one] of suggested.entries()) {
    const { frame, animals } = one;
    const first = instances.length;
    frames.push([id, positionOf(one), frame, first, first + animals.length]);
    for (const { skeleton, track, score, points: found } of animals) {
      const trackId = track === undefined ? -1 : tracks.indexOf(track);
      const range = [points.length, points.length + found.length];
      instances.push([
        instances.length,
        PREDICTED_INSTANCE,
        id,
        skeleton,
        trackId,
        -1,
        score,
        ...range,
        NaN,
      ]);
      for (const point of found) {
        points.push(point ? [point[0], point[1], 1, 0, point[2]] : [NaN, NaN, 0, 0, 0]);
      }
    }
  }
  const json = asciiJson({
    version: "2.0.0",
    ...metadata,
    videos: [],
    tracks: [],
    suggestions: [],
    negative_anchors: {},
    provenance: { made_by: REVIEW_MARK, job_id: jobId },
  });
  const suggestions = suggested.map((one) =>
    asciiJson({ video: String(positionOf(one)), frame_idx: one.frame, group: 0 })
  );
  await ready;
  const file = new File(path, "w");
  try {
    const group = file.create_group("metadata");
    group.create_attribute("format_id", FORMAT_ID);
    group.create_attribute(
      "json",
      json,
      null,
      json.length > FIXED_TEXT_MAX ? "S" : `S${json.length}`,
    );
    writeTexts(file, "videos_json", [...videos.values()].map(({ entry }) => entry));
    if (crops.length > 0) {
      // sleap-io reads it only as a text of fixed length.
      const data = JSON.stringify(crops);
      file.create_dataset({ name: CROPS_NAME, data, dtype: `S${data.length}` });
    }
    writeTexts(file, "tracks_json", tracks.map((name) => asciiJson([0, name])));
    writeTexts(file, "suggestions_json", suggestions);
    writeTable(file, "frames", frames);
    writeTable(file, "instances", instances);
    writeTable(file, "points", []);
    writeTable(file, "pred_points", points);
  } finally {
    file.close();
  }
}

function writeTexts(file: File, name: string, data: string[]): void {
  file.create_dataset({ name, data, shape: [data.length], dtype: "S" });
}

function writeTable(file: File, name: keyof typeof TABLES, rows: readonly number[][]): void {
  const dtype = TABLES[name].map(([column, type]): [string, string] => [column, type]);
  const data = new Map(dtype.map(([column], at) => [column, rows.map((row) => row[at])]));
  file.create_dataset({ name, data, shape: [rows.length], dtype });
}
