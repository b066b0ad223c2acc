/** Writes sample packages and demo predictions, using `@talmolab/sleap-io.js`. */

import {
  Instance,
  LabeledFrame,
  Labels,
  loadSlp,
  PredictedInstance,
  saveSlp,
  Skeleton,
  Video,
} from "@talmolab/sleap-io.js";
import { File, Group, ready } from "h5wasm/node";
import { encodePicture } from "./picture.ts";
import { ANIMAL_EDGES, ANIMAL_NODES, drawWalk } from "./sample_animal.ts";

/** The entry in a package's video list for an embedded first video. */
const EMBEDDED_VIDEO = {
  filename: ".",
  dataset: "video0/video",
  format: "png",
  channel_order: "RGB",
} as const;

/**
 * Writes a training package of a synthetic walking animal, with every frame labelled and embedded.
 * The same seed gives the same frames and labels.
 *
 * @throws {Error} If the path does not end in `.pkg.slp`, a number is out of range, or the file
 *   cannot be written.
 */
export async function writeSamplePackage(
  path: string,
  options: { frames: number; seed: number; width: number; height: number },
): Promise<void> {
  const { frames, width, height } = options;
  if (!path.endsWith(".pkg.slp")) {
    throw new Error(`The path ${path} must end in .pkg.slp`);
  }
  checkRange("frames", frames, 1, 1_000);
  checkRange("width", width, 32, 1_024);
  checkRange("height", height, 32, 1_024);
  const walk = drawWalk(options);
  const pictures = walk.map(({ picture }) => encodePicture(picture));
  const shape: [number, number, number, number] = [frames, height, width, 1];
  const video = new Video({
    filename: "sample_animal.mp4",
    // The library writes only this metadata. The images are embedded below.
    backendMetadata: { ...EMBEDDED_VIDEO, shape },
  });
  const skeleton = new Skeleton({
    name: "sample_animal",
    nodes: [...ANIMAL_NODES],
    edges: [...ANIMAL_EDGES],
  });
  const labeledFrames = walk.map(({ keypoints }, frameIdx) =>
    new LabeledFrame({
      video,
      frameIdx,
      instances: [Instance.fromArray(keypoints.map((point) => [...point]), skeleton)],
    })
  );
  const provenance = { made_by: "sleap-rtc", seed: options.seed };
  const labels = new Labels({ labeledFrames, videos: [video], skeletons: [skeleton], provenance });
  await saveSlp(labels, path);
  await embedPictures(path, pictures);
}

/** One predicted animal. */
export interface PredictedFrame {
  /** The index among the package's labelled frames. */
  readonly frame: number;
  /** x and y of each keypoint in pixels. */
  readonly points: readonly (readonly [x: number, y: number])[];
}

/**
 * Writes predictions that refer to the frames in the package at `path`.
 *
 * @throws {Error} If a frame is not in the package, or the file cannot be written.
 */
export async function writePredictions(
  path: string,
  output: string,
  predicted: readonly PredictedFrame[],
): Promise<void> {
  const labels = await loadSlp(path, { openVideos: false });
  const labelled = labels.labeledFrames.filter((frame) => frame.hasUserInstances);
  const videos = new Map(labels.videos.map((video) => {
    const filename = video.hasEmbeddedImages ? path : video.filename;
    const { sourceVideo } = video;
    // Embedded frames stay in the package, so the output must name that file and their dataset.
    const backendMetadata = { ...video.backendMetadata, filename };
    return [video, new Video({ filename, backendMetadata, sourceVideo, openBackend: false })];
  }));
  const labeledFrames = predicted.map(({ frame, points }) => {
    const source = labelled[frame];
    const skeleton = source?.userInstances[0]?.skeleton;
    const video = source === undefined ? undefined : videos.get(source.video);
    if (source === undefined || skeleton === undefined || video === undefined) {
      throw new Error(
        `${path} has no labelled frame ${frame}; it has ${labelled.length} frames`,
      );
    }
    const instance = PredictedInstance.fromArray(points.map((point) => [...point]), skeleton, 1);
    return new LabeledFrame({ video, frameIdx: source.frameIdx, instances: [instance] });
  });
  const { skeletons } = labels;
  const provenance = { made_by: "sleap-rtc demo" };
  await saveSlp(
    new Labels({ labeledFrames, videos: [...videos.values()], skeletons, provenance }),
    output,
  );
}

function checkRange(name: string, value: number, min: number, max: number): void {
  if (!Number.isSafeInteger(value) || value < min || value > max) {
    throw new Error(`${name} must be a whole number from ${min} to ${max}, not ${value}`);
  }
}

/**
 * Adds the PNG `pictures` to the package at `path` as frames 0, 1, … of its first video.
 *
 * SLEAP expects one zero-padded row per image. `@talmolab/sleap-io.js` (0.5.9) concatenates them
 * into one row, which SLEAP's own reader (sleap-io 0.9.5 for Python) cannot decode.
 *
 * @throws {Error} If the file cannot be written.
 */
async function embedPictures(path: string, pictures: readonly Uint8Array[]): Promise<void> {
  await ready;
  const rowBytes = Math.max(...pictures.map((picture) => picture.length));
  const rows = new Int8Array(pictures.length * rowBytes);
  pictures.forEach((picture, index) => rows.set(picture, index * rowBytes));
  const file = new File(path, "a");
  try {
    const group = file.create_group("video0");
    if (!(group instanceof Group)) {
      throw new Error(`Cannot add frames to ${path}`);
    }
    const video = group.create_dataset({
      name: "video",
      data: rows,
      shape: [pictures.length, rowBytes],
      dtype: "<b",
    });
    video.create_attribute("format", EMBEDDED_VIDEO.format);
    video.create_attribute("channel_order", EMBEDDED_VIDEO.channel_order);
    group.create_dataset({
      name: "frame_numbers",
      data: Int32Array.from(pictures.keys()),
      shape: [pictures.length],
      dtype: "<i4",
    });
    group.create_dataset({
      name: "frame_sizes",
      data: Int32Array.from(pictures, (picture) => picture.length),
      shape: [pictures.length],
      dtype: "<i4",
    });
  } finally {
    file.close();
  }
}
