/** Reads everything but the poses that the tables of a pose file need, as sleap-io reads it. */

import { Dataset, type File } from "h5wasm/node";
import { z } from "zod";
import { decodeJson } from "../../../protocol/decoding/decode.ts";
import type { VideoCrop } from "../core/video_crop.ts";
import { storedProvenance } from "../stored_provenance.ts";
import { textsIn } from "../slp/label_texts.ts";
import { LabelsRefused } from "../slp/refusal.ts";
import { readSkeletons } from "../slp/skeleton_list.ts";
import { slpFormat } from "../slp/slp_format.ts";
import { videoCrops } from "../slp/video_crops.ts";
import { relinkedEntries, videosIn, videoTexts } from "../slp/video_list.ts";
import { jsonMembers, jsonObject, mapStrings, pythonJson } from "./core/python_text.ts";
import type { Skeleton } from "./core/stored_skeleton.ts";
import { sleapIoVideoName } from "./core/video_name.ts";

/** Higher: untrusted labels use more memory; lower: a badly fragmented tracking fails. */
const TRACKS_MAX = 1_000_000;

/** A script may name a track with a number. */
const trackSchema = z.tuple([z.unknown(), z.union([z.string(), z.number()])]);
const shapeSchema = z.tuple([z.int().min(0)], z.unknown());

export interface TableVideo {
  /** Its position in the file's list. */
  readonly index: number;
  /** One video file, or one image per frame. */
  readonly files: string | string[];
  /** The dataset with its frames, in an HDF5 video or in the pose file itself. */
  readonly dataset: string | undefined;
  /** 0 if the file does not record it. */
  readonly frames: number;
  readonly backendJson: string;
}

export interface PoseHeader {
  /** The version of the `.slp` format. */
  readonly format: number;
  readonly skeletons: readonly Skeleton[];
  readonly tracks: readonly string[];
  readonly videos: readonly TableVideo[];
  readonly provenanceJson: string;
}

/** How the tables refer to other files. */
export interface TableNames {
  /** Replaces the path of a video that is one file. */
  readonly video?: string | undefined;
  /** Rewrites the paths in a text, if the tables are for another computer. */
  readonly translate?: (text: string) => string;
  /** A copy of the pose file whose list of videos counts. */
  readonly relinked?: File | undefined;
}

/**
 * @param path The file's absolute path, with forward slashes.
 * @throws {LabelsRefused} If it is no pose file.
 */
export function readPoseHeader(file: File, path: string, names: TableNames): PoseHeader {
  if (!file.keys().includes("metadata")) throw invalid(path, "metadata");
  const format = slpFormat(file);
  if (format === undefined) throw invalid(path, "format version");
  const skeletons = readSkeletons(file);
  if (skeletons?.every(({ parts }) => new Set(parts).size === parts.length) !== true) {
    throw invalid(path, "skeleton");
  }
  const { translate = String } = names;
  const provenance = jsonObject(storedProvenance(file).set("filename", pythonJson(path)));
  return {
    format,
    skeletons,
    tracks: readTrackNames(file, path),
    videos: readVideos(file, path, names),
    provenanceJson: mapStrings(provenance, translate),
  };
}

function readTrackNames(file: File, path: string): string[] {
  const list = file.keys().includes("tracks_json") ? file.get("tracks_json") : null;
  return (list instanceof Dataset ? textsIn(list, TRACKS_MAX) : []).map((text) => {
    const track = decodeJson(text, trackSchema);
    if (!track.ok) throw invalid(path, "list of tracks");
    return String(track.value[1]);
  });
}

function readVideos(
  file: File,
  path: string,
  { video: videoPath, translate = String, relinked = file }: TableNames,
): TableVideo[] {
  const crops = videoCrops(file, path);
  const stored = videoTexts(relinked, path);
  // A job relinks an external video, which changes the order of its entry's keys.
  const reordered = relinkedEntries(relinked, path, new Map());
  return videosIn(relinked, path).map((video, index) => {
    const names = video.files.map((name) => sleapIoVideoName(translate(name)));
    const [first] = names;
    const isEmbedded = first === undefined;
    const entry = (isEmbedded ? stored : reordered)[index] ?? "";
    const backend = jsonMembers(mapStrings(jsonMembers(entry).get("backend") ?? "", translate));
    const singleFile = isEmbedded ? translate(path) : videoPath ?? first;
    const files = backend.has("filenames") || names.length > 1 ? names : singleFile;
    const shape = decodeJson(backend.get("shape") ?? "", shapeSchema);
    const crop = crops.get(index);
    if (crop !== undefined) addCrop(backend, crop, shape.ok ? shape.value : undefined);
    return {
      index,
      files,
      dataset: video.dataset,
      frames: shape.ok ? shape.value[0] : 0,
      backendJson: jsonObject(backend.set("filename", pythonJson(files))),
    };
  });
}

/** The poses of a cropped video are relative to the crop, so an analysis file must record it. */
function addCrop(
  backend: Map<string, string>,
  { crop, fill }: VideoCrop,
  shape: readonly unknown[] | undefined,
): void {
  const [left, top, right, bottom] = crop;
  const cropped = shape?.toSpliced(1, 2, bottom - top, right - left);
  const added = JSON.stringify({ source_shape: shape, shape: cropped, crop, crop_fill: fill });
  for (const [key, json] of jsonMembers(added)) backend.set(key, json);
}

function invalid(path: string, part: string): LabelsRefused {
  return new LabelsRefused(`${path} has no valid ${part}. Save it again in SLEAP.`);
}
