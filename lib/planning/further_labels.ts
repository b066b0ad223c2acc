/** Validates a training's additional labels files, for training or for validation. */

import { basename } from "node:path";
import { count } from "../text/amount.ts";
import { someNames } from "../text/name_list.ts";
import { formatFrames, frameRanges } from "../base/frames.ts";
import { badInput, UsageError } from "../base/usage_error.ts";
import type { InputFile } from "../sleap/labels/input_bundle.ts";
import { type Corrections, readCorrections } from "../sleap/labels/review/corrected_review.ts";
import { inspectPackage, type PackageDetails } from "../sleap/labels/training_package.ts";
import { withLabelsFile } from "../sleap/labels/slp/labels_file.ts";
import { skeletonEdges } from "../sleap/labels/slp/skeleton_list.ts";
import { transferName } from "../sleap/labels/transfer_name.ts";
import { nameOf } from "../sleap/runner/foreign_path.ts";

/** The summaries of all labels files of a training. */
export interface LabelsInfo {
  readonly training: readonly [PackageDetails, ...PackageDetails[]];
  readonly validation: readonly PackageDetails[];
}

/** An additional labels file, and a summary of its contents. */
export interface AdditionalLabels {
  readonly input: InputFile;
  readonly details: PackageDetails;
}

/**
 * Inspects `files`, and gives each a numbered subfolder of `folder` among the inputs, because
 * several are often called `labels.slp`.
 *
 * @param first The job's first labels file. One model can only learn one skeleton, so all must
 *   match it.
 * @throws {UsageError} If a skeleton differs.
 * @throws {PackageRefused} If a file is unusable for training.
 */
export async function additionalLabels(
  files: readonly string[],
  folder: "more" | "validation",
  first: PackageDetails,
): Promise<readonly AdditionalLabels[]> {
  const labels: AdditionalLabels[] = [];
  const isAdditional = folder === "more";
  for (const [index, local] of files.entries()) {
    const details = await inspectPackage(local, { frames: "anywhere", isAdditional });
    await requireSameSkeleton(first, details, isAdditional ? ["edges", "symmetries"] : []);
    labels.push({
      input: { path: `${folder}/${index + 1}/${transferName(basename(local))}`, local },
      details,
    });
  }
  return labels;
}

/** Collects the summaries of a training's files. */
export function labelsInfo(
  first: PackageDetails,
  more: readonly AdditionalLabels[],
  validation: readonly AdditionalLabels[],
): LabelsInfo {
  return {
    training: [first, ...more.map(({ details }) => details)],
    validation: validation.map(({ details }) => details),
  };
}

/**
 * Compares the keypoints and `links` of two files. sleap-nn refuses training labels whose links differ,
 * but would mix up keypoints that are in another order.
 *
 * @throws {UsageError} If they differ.
 */
async function requireSameSkeleton(
  first: PackageDetails,
  other: PackageDetails,
  links: readonly ("edges" | "symmetries")[],
): Promise<void> {
  for (const kind of ["keypoints", ...links] as const) {
    const wanted = await listOf(first, kind);
    const got = await listOf(other, kind);
    if (wanted === got) continue;
    throw badInput(
      `${other.path} has the ${kind} ${got}, but ${first.path} has ${wanted}. ` +
        `Use labels with the same skeleton${kind === "keypoints" ? ", in the same order" : ""}.`,
    );
  }
}

/** Returns the edges of the skeleton that is trained, in their order, as pairs of names. */
export async function edgeNames({ path, nodes }: PackageDetails): Promise<string[][]> {
  const [edges = []] = await withLabelsFile(path, "r", skeletonEdges);
  return edges.map((edge) => edge.map((node) => nodes[node] ?? ""));
}

async function listOf(
  { path, nodes }: PackageDetails,
  kind: "keypoints" | "edges" | "symmetries",
): Promise<string> {
  if (kind === "keypoints") return nodes.join(", ");
  const [links = []] = await withLabelsFile(path, "r", (file) => skeletonEdges(file, kind));
  // SLEAP 1.4 stores each symmetry in both directions.
  const names = links.map((link) =>
    (kind === "edges" ? link : link.toSorted()).map((node) => nodes[node]).join("-")
  );
  return [...new Set(names)].toSorted().join(", ") || "(none)";
}

/**
 * Checks that no file would teach a model to ignore an animal, or to repeat a mistake.
 *
 * @param learnsPredictions Whether a configuration trains on predicted animals too.
 * @throws {UsageError} If a file has half corrected frames, or a review's predictions would be learnt.
 *   Those were chosen for being wrong.
 */
export async function requireWholeCorrections(
  files: readonly string[],
  learnsPredictions: boolean,
): Promise<void> {
  for (const file of files) {
    const { isReview, halfCorrected } = await readCorrections(file);
    if (isReview && learnsPredictions) {
      throw new UsageError(
        `${file} is a review, and the configuration would train on its uncorrected predictions. ` +
          "Set data_config.user_instances_only to true.",
      );
    }
    if (learnsPredictions || halfCorrected.length === 0) continue;
    throw badInput(
      `${file} has predicted animals without a label in ${
        count(halfCorrected.length, "labelled frame")
      }: ${framesText(halfCorrected)}, counted from 0. The model would learn to ignore them. ` +
        "In SLEAP, double-click each remaining prediction to label it, or delete it if it is no animal.",
    );
  }
}

function framesText(frames: Corrections["halfCorrected"]): string {
  const byVideo = [...Map.groupBy(frames, ({ video }) => video)].map(([video, own]) => {
    const ranges = frameRanges(own.map(({ frame }) => frame).join());
    const name = typeof video === "string" ? nameOf(video) : `video ${video}`;
    return `${someNames(ranges.map((range) => formatFrames([range])))} of ${name}`;
  });
  return someNames(byVideo);
}
