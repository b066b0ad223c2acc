/** Finds out what a prediction's models and inputs are, as far as this computer can tell. */

import { pathKind } from "../os/folder_content.ts";
import { readModelOutput, type TrainedModelFolder } from "../sleap/labels/model_folder.ts";
import { LabelsRefused } from "../sleap/labels/slp/refusal.ts";
import { isLabels } from "../sleap/labels/slp/signature.ts";
import type { PredictionFacts } from "../sleap/runner/ignored_option.ts";
import { givenAmong, type GivenOptions } from "../sleap/runner/option_group.ts";
import type { Detection } from "../sleap/runner/tracker_fault.ts";
import { isLabelsName } from "./folder_input.ts";
import type { TrainingModels } from "./training_models.ts";

const EMBEDDING = "embedding";
/** Model types whose poses have the body parts of their skeleton. */
const POSE_MODEL = /^(single_instance|bottomup|centered_instance|multi_class_\w+)$/;
/** Only for these options is it worth opening existing predictions. */
const DETECTION_OPTIONS = ["features", "scoring_method", "tracking_target_instance_count"];

/** What a prediction reads. `training` has the models that are not on this computer. */
export interface PredictionInputs {
  readonly files: readonly string[];
  readonly models: readonly TrainedModelFolder[];
  readonly training: TrainingModels | undefined;
}

/** The facts that decide which options work. */
export interface TrackerFacts extends PredictionFacts {
  /** Each kind that the tracker may get. */
  readonly detections: readonly Detection[];
  readonly mayHaveVectors: boolean;
}

interface ModelOutput {
  readonly type: string | undefined;
  readonly bodyParts?: number | undefined;
}

/** @throws {InputRefused} If a model's configuration cannot be read. */
export async function readPredictionFacts(
  { files, models, training }: PredictionInputs,
  options: GivenOptions,
): Promise<TrackerFacts> {
  const outputs = remoteOutputs(training) ?? await Promise.all(models.map(readModelOutput));
  const modelTypes = outputs.map(({ type }) => type);
  // Existing predictions may have been saved with their vectors, and an embedding model alone needs them.
  const mayHaveVectors = outputs.length === 0 || modelTypes.includes(EMBEDDING) ||
    training?.isDownloaded === false && modelTypes.includes(undefined) && files.every(isLabelsName);
  const detections: Detection[] = outputs.length === 0
    ? await existingKinds(files, options)
    : mayHaveVectors && defaultsToVectors(options)
    ? ["other"]
    : predictedKinds(outputs, options);
  const mayHaveMasks = detections.includes("masks") || detections.includes("other");
  return { modelTypes, input: await inputKind(files), detections, mayHaveMasks, mayHaveVectors };
}

/** With an embedding model, the classic tracker's default features and score are those of vectors. */
function defaultsToVectors(options: GivenOptions): boolean {
  const { tracker = "classic", appearance_weight: weight = 0, features, scoring_method } = options;
  return tracker === "classic" && Number(weight) === 0 && !(features && scoring_method);
}

function remoteOutputs(training: TrainingModels | undefined): ModelOutput[] | undefined {
  if (training?.published !== undefined) return training.published.types.map((type) => ({ type }));
  if (training?.isDownloaded !== false) return undefined;
  // Each folder of several is named after its model's type. A single one has no type in its name.
  const { folders } = training;
  return folders.map((folder) => ({
    type: folders.length > 1 ? /\.(\w+)\/$/.exec(folder)?.[1] : undefined,
  }));
}

function predictedKinds(outputs: readonly ModelOutput[], options: GivenOptions): Detection[] {
  const types = outputs.map(({ type }) => type);
  if (options["centroid_only"] || String(types) === "centroid") return ["points"];
  if (types.some((type) => type?.endsWith("_segmentation"))) return ["masks"];
  const pose = outputs.find(({ type = "" }) => POSE_MODEL.test(type));
  if (pose !== undefined) return poseKinds(pose.bodyParts);
  return types.some((type) => type?.startsWith("bbox_")) ? ["other"] : [...poseKinds(), "masks"];
}

function poseKinds(bodyParts?: number): Detection[] {
  return bodyParts === undefined ? ["poses", "points"] : [bodyParts === 1 ? "points" : "poses"];
}

/** Only a single file is opened. The files of a batch may differ, and each fails at once by itself. */
async function existingKinds(
  [file = "", ...others]: readonly string[],
  options: GivenOptions,
): Promise<Detection[]> {
  const unknown: Detection[] = [...poseKinds(), "masks"];
  const isNeeded = others.length === 0 && givenAmong(options, DETECTION_OPTIONS).length > 0;
  if (!isNeeded || await pathKind(file) !== "file" || !await isLabels(file)) return unknown;
  const { withLabelsFile } = await import("../sleap/labels/slp/labels_file.ts");
  const { skeletonsOf } = await import("../sleap/labels/slp/skeleton_list.ts");
  try {
    return await withLabelsFile(file, "r", (labels) => {
      if (labels.keys().includes("masks")) return unknown;
      const [skeleton, ...more] = skeletonsOf(labels) ?? [];
      return more.length > 0 ? ["poses"] : poseKinds(skeleton?.length);
    });
  } catch (error) {
    // The job reports damaged labels when it lists their videos.
    if (error instanceof LabelsRefused) return unknown;
    throw error;
  }
}

/** sleap-nn tells labels from videos by their names. An archive or a folder may hold either. */
async function inputKind(files: readonly string[]): Promise<PredictionFacts["input"]> {
  const labels = files.filter((file) => /\.slp$/i.test(file)).length;
  if (labels > 0) return labels === files.length ? "labels" : undefined;
  const [first = ""] = files;
  return await pathKind(first) === "file" && !/\.zip$/i.test(first) ? "video" : undefined;
}
