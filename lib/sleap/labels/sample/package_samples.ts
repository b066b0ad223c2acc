/** Reads a package's labelled frames for the demo trainer, using `@talmolab/sleap-io.js`. */

import { type LabeledFrame, type Labels, loadSlp, type Video } from "@talmolab/sleap-io.js";
import { externalFramesError, inspectPackage } from "../training_package.ts";
import { decodePicture, shrink } from "./picture.ts";
import { PackageRefused } from "../slp/refusal.ts";

/** An animal in a frame. Frames with several animals appear several times, with the same pixels. */
export interface Sample {
  /** The frame's index among the labelled frames. */
  readonly frame: number;
  /** The frame shrunk to a square of grey values from 0 to 1. */
  readonly pixels: Float32Array;
  /** x and y of each keypoint, from 0 to 1 of the frame's width and height; NaN where invisible. */
  readonly keypoints: Float32Array;
  /** The frame's own size in pixels. */
  readonly width: number;
  readonly height: number;
}

/** The demo trainer's dataset. */
export interface Samples {
  /** Side length in pixels. */
  readonly size: number;
  readonly nodes: readonly string[];
  readonly samples: readonly Sample[];
  /** Animals left out, because they have another skeleton or no visible keypoint. */
  readonly skipped: number;
}

/**
 * Reads the labelled frames of the package at `path`, scaled down to `size` × `size` pixels.
 *
 * @throws {PackageRefused} As {@linkcode inspectPackage}, and if any video is external, or a frame
 *   is missing or cannot be decoded.
 */
export async function readSamples(path: string, { size }: { size: number }): Promise<Samples> {
  const info = await inspectPackage(path);
  // Loading frames opens every video, even if it is an arbitrary file or a network address.
  const elsewhere = info.videos.filter(({ files }) => files.length > 0);
  if (elsewhere.length > 0) throw externalFramesError(path, elsewhere);
  const labels = await load(path, { withFrames: true });
  try {
    return await samplesOf(path, labels, size);
  } finally {
    labels.videos.forEach(closeVideo);
  }
}

async function load(path: string, { withFrames }: { withFrames: boolean }): Promise<Labels> {
  try {
    return await loadSlp(path, { openVideos: withFrames });
  } catch (cause) {
    const got = "it is an HDF5 file without SLEAP labels";
    throw new PackageRefused("not_sleap", path, { got, cause });
  }
}

async function samplesOf(path: string, labels: Labels, size: number): Promise<Samples> {
  const labelled = labels.labeledFrames.filter((frame) => frame.hasUserInstances);
  const nodes = labelled[0]?.userInstances[0]?.skeleton.nodeNames ?? [];
  const samples: Sample[] = [];
  let skipped = 0;
  for (const [frame, labelledFrame] of labelled.entries()) {
    const { picture, pixels } = await pixelsOf(path, labelledFrame, size);
    for (const instance of labelledFrame.userInstances) {
      const isAlike = instance.skeleton.nodeNames.join("\n") === nodes.join("\n");
      if (!isAlike || instance.nVisible === 0) {
        skipped++;
        continue;
      }
      const places = instance.points.flatMap(({ xy: [x, y], visible }) =>
        visible ? [x / picture.width, y / picture.height] : [NaN, NaN]
      );
      const { width, height } = picture;
      samples.push({ frame, pixels, keypoints: Float32Array.from(places), width, height });
    }
  }
  if (samples.length === 0) {
    throw new PackageRefused("no_labels", path, { got: "it has no visible keypoints" });
  }
  return { size, nodes, samples, skipped };
}

async function pixelsOf(path: string, frame: LabeledFrame, size: number) {
  const bytes = await frame.video.getFrameBuffer(frame.frameIdx);
  if (bytes === null) {
    const got = `it has no image for labelled frame ${frame.frameIdx}`;
    throw new PackageRefused("frames_missing", path, { got });
  }
  try {
    const picture = decodePicture(bytes);
    return { picture, pixels: shrink(picture, size) };
  } catch (cause) {
    const got = `the image for frame ${frame.frameIdx} cannot be decoded`;
    throw new PackageRefused("picture_unreadable", path, { got, cause });
  }
}

/**
 * Closes `video` and its file. The library (0.5.9) reopens the package for each embedded video, and
 * its own `close` leaks that handle.
 */
function closeVideo(video: Video): void {
  let backend: unknown = video.backend;
  while (isRecord(backend) && "inner" in backend) backend = backend["inner"];
  const file = isRecord(backend) ? backend["file"] : undefined;
  video.close();
  if (isRecord(file) && typeof file["close"] === "function") file["close"]();
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}
