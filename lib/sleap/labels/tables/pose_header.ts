/** Reads everything but the poses that the tables of a pose file need, as sleap-io reads it. */

import { type File, Group } from "h5wasm/node";
import { z } from "zod";
import { decodeJson } from "../../../protocol/decoding/decode.ts";
import { storedProvenance } from "../stored_provenance.ts";
import { stringAttribute } from "../training_package/label_texts.ts";
import { LabelsRefused } from "../training_package/refusal.ts";
import { trackNames } from "../training_package/skeleton_list.ts";
import { relinkedEntries, videosIn, videoTexts } from "../training_package/video_list.ts";
import { jsonMembers, jsonObject, pythonJson } from "./core/python_text.ts";
import { decodeSkeletons, type Skeleton } from "./core/stored_skeleton.ts";
import { sleapIoVideoName } from "./core/video_name.ts";
import { UnusualPoses } from "./table_result.ts";

/** The first version of the `.slp` format that may store poses differently. */
const FORMAT_LIMIT = 3;
/** Higher: untrusted labels use more memory; lower: a badly fragmented tracking fails. */
const TRACKS_MAX = 1_000_000;

const shapeSchema = z.tuple([z.int().min(0)], z.unknown());

export interface PoseHeader {
  /** The version of the `.slp` format. */
  readonly format: number;
  /** The first skeleton, which the tables use. */
  readonly skeleton: Skeleton;
  /** Whether each skeleton has the body parts of the first. */
  readonly isLikeFirst: readonly boolean[];
  readonly tracks: readonly string[];
  readonly video: {
    /** One video file, or one image per frame. */
    readonly files: string | string[];
    /** 0 if the file does not record it. */
    readonly frames: number;
    readonly backendJson: string;
  };
  readonly provenanceJson: string;
}

/**
 * @param path The name by which the tables refer to the file.
 * @param videoPath Replaces the path of a video that is one file.
 * @throws {LabelsRefused} If it is no pose file.
 * @throws {UnusualPoses} If only sleap-io can export it.
 */
export function readPoseHeader(
  file: File,
  path: string,
  videoPath: string | undefined,
): PoseHeader {
  const group = file.get("metadata");
  if (!(group instanceof Group)) throw invalid(path, "metadata");
  const format = Number(group.attrs["format_id"]?.value);
  if (Number.isNaN(format)) throw invalid(path, "format version");
  if (format >= FORMAT_LIMIT) throw new UnusualPoses(`it has the newer format ${format}`);
  const metadata = jsonMembers(stringAttribute(group, "json") ?? "");
  const skeletons = decodeSkeletons(metadata);
  if (skeletons === undefined) throw invalid(path, "skeleton");
  const [skeleton = { name: "", parts: [], edges: [], symmetries: [] }] = skeletons;
  const tracks = trackNames(file, TRACKS_MAX);
  if (!tracks.every((name) => name !== undefined)) {
    throw new UnusualPoses("the name of a track is not text");
  }
  return {
    format,
    skeleton,
    isLikeFirst: skeletons.map(({ parts }) => pythonJson(parts) === pythonJson(skeleton.parts)),
    tracks,
    video: readVideo(file, path, videoPath),
    provenanceJson: jsonObject(storedProvenance(file).set("filename", pythonJson(path))),
  };
}

function readVideo(file: File, path: string, videoPath: string | undefined): PoseHeader["video"] {
  const [video, ...others] = videosIn(file, path);
  if (video === undefined) throw new UnusualPoses("it lists no video");
  if (others.length > 0) throw new UnusualPoses("it has several videos");
  const names = video.files.map(sleapIoVideoName);
  const [stored] = names;
  const isEmbedded = stored === undefined;
  // A job relinks an external video, which changes the order of its entry's keys.
  const [entry = ""] = isEmbedded ? videoTexts(file, path) : relinkedEntries(file, path, new Map());
  const backend = jsonMembers(jsonMembers(entry).get("backend") ?? "");
  const singleFile = isEmbedded ? path : videoPath ?? stored;
  const files = backend.has("filenames") || names.length > 1 ? names : singleFile;
  const shape = decodeJson(backend.get("shape") ?? "", shapeSchema);
  return {
    files,
    frames: shape.ok ? shape.value[0] : 0,
    backendJson: jsonObject(backend.set("filename", pythonJson(files))),
  };
}

function invalid(path: string, part: string): LabelsRefused {
  return new LabelsRefused(`${path} has no valid ${part}. Save it again in SLEAP.`);
}
