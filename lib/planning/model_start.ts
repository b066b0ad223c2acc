/** Finds the checkpoints that a training's models start from, and reads which frames those have seen. */

import { dirname, join, resolve } from "node:path";
import { readModelProvenance, type RequestInfo } from "../results/provenance.ts";
import { readText, TextFileError } from "../os/disk/text_file.ts";
import { modelTypeIn } from "../sleap/config/model_pipeline.ts";
import { readSavedTraining, type SavedTraining } from "../sleap/config/saved_training.ts";
import { overlapOf, wasSplitAgain } from "../sleap/labels/core/validation_overlap.ts";
import type { FrameHistory } from "../sleap/labels/data_set/core/learnt_frames.ts";
import type { FileFrames } from "../sleap/labels/data_set/frame_pictures.ts";
import type { LabelledFrame } from "../sleap/labels/data_set/labelled_frames.ts";
import { readSavedSplit } from "../sleap/labels/data_set/saved_split.ts";
import { fingerprintFile } from "../sleap/labels/fingerprint.ts";
import { CONFIG_TEXT, TRAINING_CONFIG } from "../sleap/labels/model_metrics.ts";
import type { ConfigSource } from "./config_option.ts";
import { splitRecordOf } from "./model_quality.ts";

/** A model of a training that starts from a checkpoint or from pretrained weights. */
export interface ModelStart {
  readonly modelType: string;
  readonly history: FrameHistory;
  /** Returns whether sleap-nn would draw the checkpoint's own split from the frames with this digest. */
  repeatsSplit(frameOrder: string): boolean;
}

/** A trained model's folder, without the trainings before it. */
interface EarlierTraining extends Pick<FrameHistory, "isComplete" | "isValidationClean"> {
  readonly learntFiles: readonly FileFrames<LabelledFrame>[];
  readonly validatedFiles: readonly FileFrames<LabelledFrame>[];
  readonly type: string | undefined;
  readonly settings: SavedTraining;
  readonly request: RequestInfo | undefined;
}

/**
 * Returns the start of each model that does not begin with random weights.
 *
 * @param labels The training's files.
 * @param isSwept Whether a sweep may change the settings of the split.
 */
export async function modelStarts(
  configs: readonly ConfigSource[],
  labels: readonly string[],
  isSwept: boolean,
): Promise<ModelStart[]> {
  const starts: ModelStart[] = [];
  for (const { modelType, text, checkpoint, files } of configs) {
    const pretrained = files.filter(({ key }) => key.endsWith("_weights"));
    const weights = checkpoint ? [checkpoint] : pretrained.map(({ input }) => input.local);
    const { own: [first, ...others], all } = await readLineage(
      weights.map((path) => dirname(path)),
    );
    if (first === undefined) continue;
    const own = [first, ...others];
    const isSameDraw = !isSwept && others.length === 0 && first.isValidationClean &&
      first.type === modelType && isSameRandomSplit(first.settings, readSavedTraining(text));
    const earlierOrder = first.request?.frame_order;
    const hasSameFiles = earlierOrder === undefined && await isTrainedOn(first, labels);
    starts.push({
      modelType,
      history: {
        learnt: all.flatMap(({ learntFiles }) => learntFiles).flatMap(({ frames }) => frames),
        isComplete: all.every(({ isComplete }) => isComplete),
        validated: own.flatMap(({ validatedFiles }) => validatedFiles).flatMap(({ frames }) =>
          frames
        ),
        isValidationClean: others.length === 0 && first.isValidationClean,
      },
      repeatsSplit: (order) => isSameDraw && (order === earlierOrder || hasSameFiles),
    });
  }
  return starts;
}

/** Returns the trainings in the folders `models`, and in `all` also every training before them. */
export async function readLineage(
  models: readonly string[],
): Promise<Record<"own" | "all", EarlierTraining[]>> {
  const folders = new Set(models.map((path) => resolve(path)));
  const { size } = folders;
  const all: EarlierTraining[] = [];
  // A set also yields the entries that are added while it is read.
  for (const folder of folders) {
    const training = await readEarlierTraining(folder);
    const earlier = training.settings.startingWeights.map((path) => dirname(resolve(path)));
    // A model that has replaced its own checkpoint has also replaced that one's split.
    all.push(earlier.includes(folder) ? { ...training, isComplete: false } : training);
    for (const next of earlier) folders.add(next);
  }
  return { own: all.slice(0, size), all };
}

async function readEarlierTraining(folder: string): Promise<EarlierTraining> {
  const config = await readText(join(folder, TRAINING_CONFIG), CONFIG_TEXT).catch(
    (error: unknown) => {
      if (error instanceof TextFileError) return "";
      throw error;
    },
  );
  const type = modelTypeIn(config);
  const settings = readSavedTraining(config);
  const provenance = await readModelProvenance(folder);
  const record = splitRecordOf(provenance, type);
  const learnt = await readSavedSplit(folder, "train");
  return {
    type,
    settings,
    request: provenance?.request,
    learntFiles: learnt ?? [],
    isComplete: learnt !== undefined && !wasSplitAgain(settings, record),
    validatedFiles: await readSavedSplit(folder, "val") ?? [],
    isValidationClean: overlapOf(settings, record) === "none",
  };
}

function isSameRandomSplit(earlier: SavedTraining, now: SavedTraining): boolean {
  return earlier.validationFiles.length === 0 && !earlier.isGrouped && !now.isGrouped &&
    earlier.seed !== null && earlier.seed === now.seed &&
    earlier.validationFraction === now.validationFraction;
}

/** The records of earlier releases lack the order of the frames, but identify the files. */
async function isTrainedOn(
  { settings, request }: EarlierTraining,
  labels: readonly string[],
): Promise<boolean> {
  if (labels.length !== settings.trainingFiles.length) return false;
  for (const [index, path] of labels.entries()) {
    if (request?.inputs.files[index]?.fingerprint !== await fingerprintFile(path)) return false;
  }
  return true;
}
