/**
 * Refuses labels from which a type of model cannot learn. These are the conditions of SLEAP's
 * training window, and those on which sleap-nn would fail only after the upload.
 */

import { badInput } from "../base/usage_error.ts";
import { classesKey } from "../sleap/config/derived_values.ts";
import { treeFault } from "../sleap/labels/core/skeleton_tree.ts";
import { findCrowdedFrame } from "../sleap/labels/slp/crowded_frame.ts";
import { withLabelsFile } from "../sleap/labels/slp/labels_file.ts";
import { skeletonEdges } from "../sleap/labels/slp/skeleton_list.ts";
import { usedTrackNames } from "../sleap/labels/slp/used_tracks.ts";
import { someNames } from "../text/name_list.ts";
import { edgeNames, type LabelsInfo } from "./further_labels.ts";

/** The model types that learn only from poses. Others also take centroids, boxes or masks. */
const POSE_MODELS = [
  ...["single_instance", "centered_instance", "bottomup"],
  ...["multi_class_topdown", "multi_class_bottomup"],
];

/** A frame in which a person has labelled several animals. */
interface Crowd {
  readonly path: string;
  readonly frame: number;
  readonly animals: number;
}

/** @throws {UsageError} If the labels lack something that one of these model types learns from. */
export async function requireLearnable(
  modelTypes: readonly string[],
  labels: LabelsInfo,
): Promise<void> {
  const names = someNames(labels.training.map(({ path }) => path));
  const poseModel = modelTypes.find((type) => POSE_MODELS.includes(type));
  if (poseModel !== undefined && labels.training.every(({ instances }) => instances === 0)) {
    throw badInput(
      `A ${poseModel} model learns from poses, but ${names} has only other annotations. ` +
        "Label poses in SLEAP, or add --config with a model for centroids, boxes or masks.",
    );
  }
  const crowd = modelTypes.includes("single_instance") ? await findCrowd(labels) : undefined;
  if (crowd !== undefined) {
    throw badInput(
      `A single_instance model needs one animal per frame, but frame index ${crowd.frame} of ` +
        `${crowd.path} has ${crowd.animals}. Remove the extra animal in SLEAP, or use --type topdown.`,
    );
  }
  if (modelTypes.includes("bottomup")) await requireTree(labels);
  if (modelTypes.some((type) => classesKey(type) !== undefined)) await requireTracks(labels);
}

/** Returns the first frame with several animals, in any of the files. */
export async function findCrowd({ training, validation }: LabelsInfo): Promise<Crowd | undefined> {
  for (const { path } of [...training, ...validation]) {
    const found = await withLabelsFile(path, "r", findCrowdedFrame);
    if (found !== undefined) return { path, ...found };
  }
  return undefined;
}

async function requireTracks({ training }: LabelsInfo): Promise<void> {
  for (const { path } of training) {
    if ((await withLabelsFile(path, "r", (file) => usedTrackNames(file, false))).length > 0) return;
  }
  throw badInput(
    "An identity model learns the animals' names from their tracks, but no labelled animal in " +
      `${someNames(training.map(({ path }) => path))} has a track. Assign tracks in SLEAP, or ` +
      "train a model without identities, such as --type topdown.",
  );
}

async function requireTree({ training: [first], validation }: LabelsInfo): Promise<void> {
  const [edges = []] = await withLabelsFile(first.path, "r", skeletonEdges);
  const fault = treeFault(first.nodes, edges);
  if (fault !== undefined) {
    throw badInput(
      `A bottomup model needs a skeleton that is a tree with one root, but the skeleton of ` +
        `${first.path} ${fault}. In SLEAP, draw the edges outwards from one body part, so that ` +
        "exactly one leads to each other part, or use --type topdown.",
    );
  }
  // sleap-nn computes the validation loss with the validation labels' own edges, in their order.
  const wanted = (await edgeNames(first)).map((edge) => edge.join("-")).join(", ");
  for (const other of validation) {
    const got = (await edgeNames(other)).map((edge) => edge.join("-")).join(", ");
    if (got === wanted) continue;
    throw badInput(
      `${other.path} has the edges ${got || "(none)"}, but ${first.path} has ${wanted}. ` +
        "Use labels with the same skeleton, in the same order.",
    );
  }
}
