/** Inspects a labels file before training, without opening its videos. */

import { deepLabCutConversion, isDeepLabCutTable } from "./conversion_advice.ts";
import { countLabels, type LabelCount } from "./slp/label_count.ts";
import { withLabelsFile } from "./slp/labels_file.ts";
import { LabelsRefused, PackageRefused } from "./slp/refusal.ts";
import { describeContent, hdf5Bytes, isHdf5, SIGNATURE_BYTES } from "./slp/signature.ts";
import { skeletonsOf } from "./slp/skeleton_list.ts";
import { type ListedVideo, videosIn } from "./slp/video_list.ts";

export { PackageRefused, type RefusalReason } from "./slp/refusal.ts";

/** A video of a package. It has no files if its frames are embedded. */
export interface VideoInfo extends ListedVideo {
  readonly labelledFrames: number;
}

export interface PackageDetails {
  readonly path: string;
  readonly bytes: number;
  /** Frames with user labels: poses, masks, boxes, centroids or regions. */
  readonly labelledFrames: number;
  /** Frames that a person has marked as showing no animal. */
  readonly negativeFrames: number;
  /** User-labelled poses. */
  readonly instances: number;
  /** The keypoints of the first skeleton, which is the one that is trained. */
  readonly nodes: readonly string[];
  readonly videos: readonly VideoInfo[];
}

/** Maximum videos listed in an error. */
const LISTED_MAX = 5;

/**
 * Inspects the package at `path`. It opens no video or other file that the package names.
 *
 * @param options.frames Whether labelled frames must be embedded, or may be in external videos.
 * @param options.isAdditional Whether other files have the animals, so that negative frames suffice.
 * @throws {PackageRefused} If a worker could not train on it.
 */
export async function inspectPackage(
  path: string,
  { frames = "inside", isAdditional = false }: {
    readonly frames?: "inside" | "anywhere";
    readonly isAdditional?: boolean;
  } = {},
): Promise<PackageDetails> {
  const bytes = await checkContent(path);
  const info = await readInfo(path);
  const { labelledFrames, negativeFrames, instances, nodes, videos } = info;
  if (labelledFrames === 0 && !(isAdditional && negativeFrames > 0)) {
    throw withoutLabels(path, info);
  }
  const elsewhere = videos.filter((video) => video.files.length > 0 && video.labelledFrames > 0);
  if (frames === "inside" && elsewhere.length > 0) throw externalFramesError(path, elsewhere);
  return { path, bytes, labelledFrames, negativeFrames, instances, nodes, videos };
}

async function readInfo(path: string) {
  const refusal = (cause?: unknown) =>
    new PackageRefused("not_sleap", path, {
      got: "it is an HDF5 file without SLEAP labels",
      cause,
    });
  return await withLabelsFile(path, "r", (file) => {
    const listed = file.keys().includes("videos_json") ? videosIn(file, path) : [];
    const skeletons = skeletonsOf(file);
    const counted = countLabels(file, listed.map(({ dataset }) => dataset));
    if (skeletons === undefined || counted === undefined) {
      throw refusal();
    }
    const videos = listed.map(({ files }, index) => ({
      files,
      labelledFrames: counted.ofVideo.get(index) ?? 0,
    }));
    return { ...counted, nodes: skeletons[0] ?? [], videos };
  }).catch((cause) => {
    throw cause instanceof LabelsRefused ? cause : refusal(cause);
  });
}

/** Checks that the file has an HDF5 signature and is not truncated. Returns its size. */
async function checkContent(path: string): Promise<number> {
  const { head, bytes } = await readHead(path);
  if (bytes === 0) throw new PackageRefused("empty", path, { got: "the file is empty" });
  if (isDeepLabCutTable(new TextDecoder().decode(head))) {
    const advice = deepLabCutConversion(path);
    throw new PackageRefused("not_hdf5", path, { got: "it is a table of DeepLabCut", advice });
  }
  if (!isHdf5(head)) {
    throw new PackageRefused("not_hdf5", path, { got: `it is ${describeContent(head)}` });
  }
  const wanted = hdf5Bytes(head);
  if (wanted !== undefined && bytes < wanted) {
    const got = `the file is incomplete (${bytes} of ${wanted} bytes)`;
    throw new PackageRefused("incomplete", path, { got, advice: "Copy or download it again" });
  }
  return bytes;
}

async function readHead(path: string): Promise<{ head: Uint8Array; bytes: number }> {
  const advice = "Check the path";
  try {
    // Check the type first: opening a FIFO blocks until it has a writer.
    const info = await Deno.stat(path);
    if (!info.isFile) {
      const got = info.isDirectory ? "it is a folder" : "it is not a regular file";
      throw new PackageRefused("not_a_file", path, { got, advice });
    }
    using file = await Deno.open(path);
    const head = new Uint8Array(SIGNATURE_BYTES);
    const count = await file.read(head) ?? 0;
    return { head: head.subarray(0, count), bytes: info.size };
  } catch (cause) {
    if (cause instanceof Deno.errors.NotFound) {
      throw new PackageRefused("no_such_file", path, {
        got: "the file does not exist",
        advice,
        cause,
      });
    }
    if (cause instanceof Deno.errors.PermissionDenied) {
      const got = "you do not have permission to read it";
      throw new PackageRefused("not_readable", path, {
        got,
        advice: "Check the file's permissions",
        cause,
      });
    }
    throw cause;
  }
}

function withoutLabels(path: string, { frames, negativeFrames }: LabelCount): PackageRefused {
  if (negativeFrames > 0) {
    return new PackageRefused("no_labels", path, {
      got: "it has frames that are marked as empty, but none with a labelled animal",
      advice: "Train on it as a second file, after labels with animals",
    });
  }
  const got = frames === 0
    ? "it has no labelled frames"
    : `it has ${frames} predicted frames but no labelled frames`;
  const advice = "Label some frames in SLEAP first. Predictions do not count as labels";
  return new PackageRefused("no_labels", path, { got, advice });
}

/** Returns the error for labels whose frames are in the external `videos`. */
export function externalFramesError(path: string, videos: readonly ListedVideo[]): PackageRefused {
  const listed = videos.slice(0, LISTED_MAX).map(({ files: [first] }) => JSON.stringify(first));
  const more = videos.length > LISTED_MAX ? ` and ${videos.length - LISTED_MAX} more` : "";
  const got = `it does not include the images from ${listed.join(", ")}${more}`;
  return new PackageRefused("frames_elsewhere", path, { got });
}
