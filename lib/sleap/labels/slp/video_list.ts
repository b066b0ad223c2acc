/** Reads the list of videos in an `.slp` file, and writes labels that list them at other paths. */

import { Dataset, File } from "h5wasm/node";
import { z } from "zod";
import { videoPattern } from "../../../base/video_type.ts";
import { asciiJson } from "../core/ascii_json.ts";
import type { VideoCrop } from "../core/video_crop.ts";
import { TEXTS_MAX, textsIn } from "./label_texts.ts";
import { withLabelsFile } from "./labels_file.ts";
import { LabelsRefused } from "./refusal.ts";
import { videoCrops } from "./video_crops.ts";
import { type VideoShape, videoShapeSchema } from "../../../protocol/job/video_source.ts";

/** Maximum images in one image-sequence video. */
const PICTURES_MAX = 200_000;

/** An entry in the video list. Unknown fields are preserved. */
const listedSchema = z.looseObject({
  filename: z.union([z.string(), z.array(z.string())]).optional(),
  filenames: z.array(z.string()).max(PICTURES_MAX).optional(),
  backend: z.looseObject({
    filename: z.union([z.string(), z.array(z.string())]).nullish(),
    filenames: z.array(z.string()).max(PICTURES_MAX).nullish(),
    dataset: z.string().nullish(),
  }).optional(),
});
type Listed = z.infer<typeof listedSchema>;

/** A video that an `.slp` file names. */
export interface ListedVideo {
  /** Its paths as stored in the labels: one video file, or one image per frame. */
  readonly files: readonly string[];
  /** The shape that the labels record. SLEAP 1.4 and older record none. */
  readonly shape?: VideoShape | undefined;
  /** The dataset with its frames, in an HDF5 video or in the labels themselves. */
  readonly dataset?: string | undefined;
}

/**
 * Returns the external videos of the file at `path`, each with its index in the list.
 *
 * @throws {LabelsRefused} If the list is missing or invalid.
 */
export async function listVideos(path: string): Promise<(ListedVideo & { index: number })[]> {
  const videos = await readVideos(path);
  return videos.flatMap((video, index) => video.files.length === 0 ? [] : [{ index, ...video }]);
}

/**
 * Returns all videos of the file at `path`. Embedded ones have no files.
 *
 * @throws {LabelsRefused} As {@linkcode listVideos}.
 */
export async function readVideos(path: string): Promise<ListedVideo[]> {
  return await withLabelsFile(path, "r", (file) => videosIn(file, path));
}

/** Like {@linkcode readVideos}, for an open file. */
export function videosIn(file: File, path: string): ListedVideo[] {
  return videoEntries(file, path).map(describeVideo);
}

/**
 * Returns the entries in the list of videos, with all their fields.
 *
 * @throws {LabelsRefused} As {@linkcode listVideos}.
 */
export function videoEntries(file: File, path: string): Listed[] {
  // An HDF5 video is not labels, and refers to no other file.
  if (videoPattern("hdf5").test(path) && !file.keys().includes("videos_json")) return [];
  return videoTexts(file, path).map((text, index) => decodeVideo(text, index, path));
}

/** Returns the video that an entry describes, or `undefined` if the entry is invalid. */
export function listedVideo(entry: unknown): ListedVideo | undefined {
  const video = listedSchema.safeParse(entry).data;
  return video && describeVideo(video);
}

function describeVideo(video: Listed): ListedVideo {
  const dataset = video.backend?.dataset;
  const [frames, height, width] = [video.backend?.["shape"]].flat();
  const shape = videoShapeSchema.safeParse({ frames, height, width }).data;
  return { files: filesOf(video), ...(dataset && { dataset }), ...(shape && { shape }) };
}

/**
 * Returns the first file of each video, and its entry as JSON and its crop for another labels file.
 * Embedded videos refer to `path`.
 */
export function portableVideos(
  file: File,
  path: string,
  moved?: ReadonlyMap<number, readonly string[]>,
): { path: string; entry: string; crop: VideoCrop | undefined }[] {
  const crops = videoCrops(file, path);
  return videoTexts(file, path).map((text, index) => {
    const video = decodeVideo(text, index, path);
    const [stored] = filesOf(video);
    const files = moved?.get(index) ?? (stored ? undefined : [path]);
    return {
      path: files?.[0] ?? stored ?? path,
      entry: asciiJson(files ? renamed(video, files) : video),
      crop: crops.get(index),
    };
  });
}

/**
 * Writes `target`: labels with other paths for some videos of `source`, which must be absolute. A text
 * cannot grow in HDF5, so `target` gets a new list of videos and links to everything else in `source`.
 *
 * @param replacements The files of each video to change, by its position in the list.
 */
export async function relinkVideos(
  { source, target }: { readonly source: string; readonly target: string },
  replacements: ReadonlyMap<number, readonly string[]>,
): Promise<void> {
  await withLabelsFile(source, "r", (original) => {
    const data = relinkedEntries(original, source, replacements);
    const file = new File(target, "w");
    try {
      for (const name of original.keys()) {
        if (name !== "videos_json") file.create_external_link(source, `/${name}`, name);
      }
      file.create_dataset({ name: "videos_json", data, dtype: "S" });
    } finally {
      file.close();
    }
  });
}

/** Returns the list of videos as JSON, with other files for the videos at the given positions. */
export function relinkedEntries(
  file: File,
  path: string,
  replacements: ReadonlyMap<number, readonly string[]>,
): string[] {
  return videoTexts(file, path).map((text, index) => {
    const video = decodeVideo(text, index, path);
    const files = replacements.get(index);
    return asciiJson(files === undefined ? video : renamed(video, files));
  });
}

/**
 * Returns the JSON of each video, as it is stored.
 *
 * @throws {LabelsRefused} If the list is missing or too long.
 */
export function videoTexts(file: File, path: string): string[] {
  const list = file.keys().includes("videos_json") ? file.get("videos_json") : null;
  if (!(list instanceof Dataset)) {
    throw new LabelsRefused(`${path} has no list of videos. Save it again in SLEAP.`);
  }
  const videos = list.shape?.[0] ?? 1;
  if (videos <= TEXTS_MAX) return textsIn(list);
  throw new LabelsRefused(
    `${path} has ${videos} videos, but a labels file can have at most ${TEXTS_MAX}. ` +
      "Remove unused videos in SLEAP, or split the labels into several files.",
  );
}

function decodeVideo(text: string, index: number, path: string): Listed {
  const decoded = listedSchema.safeParse(parsed(text));
  if (decoded.success) return decoded.data;
  throw new LabelsRefused(
    `The entry for video ${index + 1} in ${path} is damaged. Save the labels again in SLEAP.`,
  );
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // Return invalid JSON as a string, which the schema then rejects.
    return text;
  }
}

/** Returns a video's files, or none if it is embedded, which the file name `.` indicates. */
function filesOf({ filename, filenames, backend }: Listed): string[] {
  const pictures = backend?.filenames ?? filenames;
  if (pictures !== null && pictures !== undefined && pictures.length > 0) return pictures;
  const names = backend?.filename ?? filename ?? ".";
  return typeof names === "string" ? (names === "." || names === "" ? [] : [names]) : names;
}

function renamed(video: Listed, files: readonly string[]): Listed {
  const [first = ""] = files;
  const places = <Place extends { filename?: unknown; filenames?: unknown }>(place: Place) => ({
    ...place,
    ...("filename" in place
      ? { filename: Array.isArray(place.filename) ? [...files] : first }
      : {}),
    ...(Array.isArray(place.filenames) ? { filenames: [...files] } : {}),
  });
  const { backend, ...rest } = video;
  return { ...places(rest), ...(backend === undefined ? {} : { backend: places(backend) }) };
}
