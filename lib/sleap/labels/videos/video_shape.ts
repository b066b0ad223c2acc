/** Reads the frame count and size of a video or image from its headers, without decoding frames. */

import { type FileHandle, open } from "node:fs/promises";
import { Dataset } from "h5wasm/node";
import pLimit from "p-limit";
import { BUNDLED, IS_BUNDLE } from "../../../base/bundled.ts";
import { type VideoShape, videoShapeSchema } from "../../../protocol/job/video_source.ts";
import { withLabelsFile } from "../slp/labels_file.ts";
import { isLabels } from "../slp/signature.ts";
import mediaInfoFactory, {
  type MediaInfo,
  type MediaInfoResult,
  type VideoTrack,
} from "mediainfo.js";
import { indexedFrames } from "./containers/mp4_boxes.ts";
import { readTiffLayout } from "./tiff_layout.ts";

/** Enough for a week of video. A damaged header may state any duration. */
const ESTIMATES_MAX = 1_000;

/** Files that are read at once. Higher: more memory. Lower: a hung disk holds up others. */
const READERS_MAX = 4;

/** An instance reads one file at a time. */
const idleReaders: MediaInfo[] = [];
const inTurn = pLimit(READERS_MAX);

/**
 * Returns the shapes that SLEAP may have recorded for the file, or none if its format is unknown.
 * There can be several: decoders differ on rotation, on frames that an edit list hides, and on the
 * length of a video without an index. The first is the one that plays.
 */
export async function readShapes(path: string, dataset: string | undefined): Promise<VideoShape[]> {
  const shapes = await isLabels(path)
    ? await hdf5Shapes(path, dataset)
    : await tiffShapes(path) ?? await mediaShapes(path);
  return shapes.flatMap((shape) => videoShapeSchema.safeParse(shape).data ?? []);
}

async function hdf5Shapes(path: string, dataset: string | undefined): Promise<unknown[]> {
  if (dataset === undefined) return [];
  return await withLabelsFile(path, "r", (file) => {
    const data = file.paths().includes(dataset.replace(/^\//, "")) ? file.get(dataset) : null;
    if (!(data instanceof Dataset)) return [];
    const attribute = (name: string) => Number(data.attrs[name]?.value);
    // A labels package holds only some frames of its source video.
    if ("height" in data.attrs) return [{ height: attribute("height"), width: attribute("width") }];
    const [frames, second, third, fourth] = data.shape ?? [];
    // Channels last, or channels first.
    return [{ frames, height: second, width: third }, { frames, height: fourth, width: third }];
  });
}

async function tiffShapes(path: string): Promise<unknown[] | undefined> {
  const layout = await readTiffLayout(path);
  if (layout === undefined) return undefined;
  const { pages, height, width, planes } = layout;
  return [
    // A single page may be one of a sequence of files.
    { frames: pages === 1 ? undefined : pages, height, width },
    // sleap-io takes the last axis of most three-dimensional arrays for time.
    { frames: width, height: pages === 1 ? planes : pages, width: height },
  ];
}

/** An instance that has failed is not used again, because its memory may be damaged. */
async function analyze(file: FileHandle): Promise<MediaInfoResult> {
  const reader = idleReaders.pop() ?? await mediaInfoFactory({
    locateFile: () =>
      IS_BUNDLE
        ? new URL(BUNDLED.mediaInfo, import.meta.url).href
        : import.meta.resolve("mediainfo.js/MediaInfoModule.wasm"),
  });
  const result = await reader.analyzeData((await file.stat()).size, async (size, offset) => {
    const { buffer, bytesRead } = await file.read(new Uint8Array(size), 0, size, offset);
    return buffer.subarray(0, bytesRead);
  });
  idleReaders.push(reader);
  return result;
}

async function mediaShapes(path: string): Promise<unknown[]> {
  await using file = await open(path);
  const { media } = await inTurn(() => analyze(file));
  const video = media?.track.find((track) => track["@type"] === "Video");
  if (video === undefined) {
    const image = media?.track.find((track) => track["@type"] === "Image");
    return [{ height: image?.Height, width: image?.Width }];
  }
  const { FrameCount: shown, Source_FrameCount: stored = shown, Height: height, Width: width } =
    video;
  const isRotated = Math.abs(Number(video.Rotation)) % 180 === 90;
  // OpenCV reports the length of the index, or else an estimate from the duration of the whole file.
  const general = media?.track.find((track) => track["@type"] === "General");
  const indexed = await indexedFrames(file) || (general?.Format === "AVI" ? stored : undefined);
  const counted = indexed ? [indexed] : estimatedFrames(general?.Duration, video);
  return [...new Set([shown, stored, ...counted])].flatMap((frames) => [
    { frames, height, width },
    ...(isRotated ? [{ frames, height: width, width: height }] : []),
  ]);
}

/** Returns the duration times the frame rate, rounded. Both are given to three decimals, so counts may vary. */
function estimatedFrames(
  durationS: number | undefined,
  { FrameRate: rounded, FrameRate_Num: numerator, FrameRate_Den: denominator }: VideoTrack,
): number[] {
  const rate = numerator && denominator ? numerator / denominator : rounded;
  if (durationS === undefined || rate === undefined) return [];
  const [least = 0, most = 0] = [-0.0005, 0.0005].map((error) =>
    Math.round((durationS + error) * (rate + (numerator ? 0 : error)))
  );
  return Array.from({ length: Math.min(most - least + 1, ESTIMATES_MAX) }, (_, at) => least + at);
}
