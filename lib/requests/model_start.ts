/** Finds the checkpoints that a training's models start from, and reads which frames those have seen. */

import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { readModelProvenance, type RequestInfo } from "../client/job/provenance.ts";
import { readText, TextFileError } from "../os/disk/text_file.ts";
import { namesIn } from "../os/folder_content.ts";
import { modelTypeIn } from "../sleap/config/model_pipeline.ts";
import { readSavedTraining, type SavedTraining } from "../sleap/config/saved_training.ts";
import { overlapOf, wasSplitAgain } from "../sleap/labels/core/validation_overlap.ts";
import type { FrameHistory, KnownFrame } from "../sleap/labels/data_set/core/learnt_frames.ts";
import { labelledFrames } from "../sleap/labels/data_set/labelled_frames.ts";
import { fingerprintFile } from "../sleap/labels/fingerprint.ts";
import { CONFIG_TEXT, TRAINING_CONFIG } from "../sleap/labels/model_metrics.ts";
import { withLabelsFile } from "../sleap/labels/training_package/labels_file.ts";
import { LabelsRefused } from "../sleap/labels/training_package/refusal.ts";
import type { ConfigSource } from "./config_option.ts";
import { splitRecordOf } from "./model_quality.ts";

/** The split that is saved with a model, as SLEAP 1.4 and each version of sleap-nn name it. */
const SPLIT_FILE = /^labels_(?:gt\.)?(train|val)(?:_gt)?(?:[._]\d+)?\.slp$/;

/** A model of a training that starts from a checkpoint or from pretrained weights. */
export interface ModelStart {
  readonly modelType: string;
  readonly history: FrameHistory;
  /** Returns whether sleap-nn would draw the checkpoint's own split from the frames with this digest. */
  repeatsSplit(frameOrder: string): boolean;
}

/** A trained model's folder, without the trainings before it. */
interface EarlierTraining extends FrameHistory {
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
    const { own: [first, ...others], all } = await readLineage(weights);
    if (first === undefined) continue;
    const own = [first, ...others];
    const isSameDraw = !isSwept && others.length === 0 && first.isValidationClean &&
      first.type === modelType && isSameRandomSplit(first.settings, readSavedTraining(text));
    const earlierOrder = first.request?.frame_order;
    const hasSameFiles = earlierOrder === undefined && await isTrainedOn(first, labels);
    starts.push({
      modelType,
      history: {
        learnt: all.flatMap(({ learnt }) => learnt),
        isComplete: all.every(({ isComplete }) => isComplete),
        validated: own.flatMap(({ validated }) => validated),
        isValidationClean: others.length === 0 && first.isValidationClean,
      },
      repeatsSplit: (order) => isSameDraw && (order === earlierOrder || hasSameFiles),
    });
  }
  return starts;
}

/** Returns the trainings that made `weights`, and in `all` also every training before them. */
async function readLineage(
  weights: readonly string[],
): Promise<Record<"own" | "all", EarlierTraining[]>> {
  const folders = new Set(weights.map((path) => dirname(resolve(path))));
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
  const [type, settings] = [modelTypeIn(config), readSavedTraining(config)];
  const provenance = await readModelProvenance(folder);
  const record = splitRecordOf(provenance, type);
  const learnt = await savedFrames(folder, "train");
  return {
    type,
    settings,
    request: provenance?.request,
    learnt: learnt ?? [],
    isComplete: learnt !== undefined && !wasSplitAgain(settings, record),
    validated: await savedFrames(folder, "val") ?? [],
    isValidationClean: overlapOf(settings, record) === "none",
  };
}

/** Returns `undefined` if the files are missing or damaged. The user is then warned of the figures. */
async function savedFrames(
  folder: string,
  part: "train" | "val",
): Promise<KnownFrame[] | undefined> {
  const names = existsSync(folder) ? await namesIn(folder) : [];
  const files: KnownFrame[][] = [];
  for (const name of names.filter((name) => SPLIT_FILE.exec(name)?.[1] === part)) {
    const path = join(folder, name);
    try {
      files.push(await withLabelsFile(path, "r", (file) => labelledFrames(file, path, true)));
    } catch (error) {
      if (error instanceof LabelsRefused) return undefined;
      throw error;
    }
  }
  return files.length === 0 ? undefined : files.flat();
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
