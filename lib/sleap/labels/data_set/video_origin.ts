/** Reads where the videos of an `.slp` file come from, their channels, and their embedded images. */

import { createHash } from "node:crypto";
import { Dataset, type File, Group } from "h5wasm/node";
import { z } from "zod";
import { decodeJson } from "../../../protocol/decoding/decode.ts";
import { stringAttribute, textsIn } from "../slp/label_texts.ts";
import { videoCrops } from "../slp/video_crops.ts";
import { type ListedVideo, listedVideo, videoEntries } from "../slp/video_list.ts";

/** Packages of packages that are followed. */
const SOURCES_MAX = 8;

const backendSchema = z.object({
  backend: z.object({
    grayscale: z.boolean().optional().catch(undefined),
    shape: z.array(z.unknown()).optional().catch(undefined),
  }),
});
const sourceSchema = z.object({ source_video: z.looseObject({}) });

/** A package has a group for each video, so the top of each open file is listed only once. */
const topNames = new WeakMap<File, ReadonlySet<string>>();

/** A video of a labels file. */
export interface VideoOrigin {
  /** The video itself, and then each one that it was made from. An embedded video has no files. */
  readonly chain: readonly ListedVideo[];
  /** The part of the picture that the labels use, if not all of it. */
  readonly crop: string | undefined;
}

/** @throws {LabelsRefused} If the list of videos is missing or invalid. */
export function videoOrigins(file: File, path: string): VideoOrigin[] {
  const crops = videoCrops(file, path);
  return videoEntries(file, path).map((entry, index) => {
    const video = listedVideo(entry) ?? { files: [] };
    const chain = [video];
    let source = storedSource(file, video) ?? sourceSchema.safeParse(entry).data?.source_video;
    while (source !== undefined && chain.length <= SOURCES_MAX) {
      chain.push(...[listedVideo(source) ?? []].flat());
      source = sourceSchema.safeParse(source).data?.source_video;
    }
    return { chain, crop: crops.get(index)?.crop.join() };
  });
}

/**
 * Returns how sleap-io reads each video, if the labels say.
 *
 * @throws {LabelsRefused} If the list of videos is missing or invalid.
 */
export function videoColours(file: File, path: string): ("grey" | "colour" | undefined)[] {
  return videoEntries(file, path).map((entry) => {
    const { grayscale, shape } = backendSchema.safeParse(entry).data?.backend ?? {};
    if (grayscale !== undefined) return grayscale ? "grey" : "colour";
    const channels = Number(
      shape?.[3] ?? imagesOf(file, listedVideo(entry) ?? { files: [] })?.attrs["channels"]?.value,
    );
    return channels === 1 ? "grey" : channels > 0 ? "colour" : undefined;
  });
}

/** Returns a function that gives the digest of a frame's image, if the video is embedded. */
export function imageDigester(
  file: File,
  video: ListedVideo,
): (frame: number) => string | undefined {
  const images = imagesOf(file, video);
  const numbers = images && memberAt(file, `${groupOf(video)}/frame_numbers`);
  const count = images?.shape?.[0];
  if (!(numbers instanceof Dataset) || numbers.shape?.[0] !== count) return () => undefined;
  const rows = new Map([numbers.to_array()].flat().map((frame, row) => [Number(frame), row]));
  return (frame) => {
    const row = rows.get(frame);
    const [image] = row === undefined ? [] : [images?.slice([[row, row + 1]])].flat();
    if (!ArrayBuffer.isView(image)) return undefined;
    const bytes = new Uint8Array(image.buffer, image.byteOffset, image.byteLength);
    // Each package pads its images with zeros to the length of the longest.
    const end = bytes.findLastIndex((byte) => byte !== 0) + 1;
    return createHash("sha256").update(bytes.subarray(0, end)).digest("hex");
  };
}

function imagesOf(file: File, { files, dataset }: ListedVideo): Dataset | undefined {
  const images = files.length === 0 && dataset ? memberAt(file, dataset) : undefined;
  return images instanceof Dataset ? images : undefined;
}

/** A package keeps each video's source next to its images, as an attribute or else a dataset. */
function storedSource(file: File, video: ListedVideo): unknown {
  const name = `${groupOf(video)}/source_video`;
  const group = video.files.length === 0 ? memberAt(file, name) : undefined;
  if (!(group instanceof Group)) return undefined;
  const stored = group.keys().includes("json") ? textAt(file, `${name}/json`) : undefined;
  const text = stored ?? stringAttribute(group, "json");
  const decoded = decodeJson(text ?? "", z.looseObject({}));
  return decoded.ok ? decoded.value : undefined;
}

function groupOf({ dataset = "" }: ListedVideo): string {
  return dataset.replace(/\/video$/, "");
}

function textAt(file: File, name: string): string | undefined {
  const dataset = memberAt(file, name);
  return dataset instanceof Dataset ? textsIn(dataset)[0] : undefined;
}

/** The library throws if a name is missing. */
function memberAt(file: File, name: string): unknown {
  const top = topNames.getOrInsertComputed(file, () => new Set(file.keys()));
  let member: unknown = file;
  let path = "";
  for (const part of name.split("/").filter(Boolean)) {
    if (!(member instanceof Group)) return undefined;
    if (!(member === file ? top.has(part) : member.keys().includes(part))) return undefined;
    member = file.get(path += `/${part}`);
  }
  return member;
}
