/** Finds the models that a training continues, with their configurations and finished epochs. */

import { dirname, join, resolve } from "node:path";
import { isVisibleSync } from "../os/disk/existence.ts";
import { count } from "../text/amount.ts";
import { badInput } from "../base/usage_error.ts";
import { areSameStage, modelTypeIn } from "../sleap/config/model_pipeline.ts";
import { findCheckpoints } from "../sleap/labels/model_folder.ts";
import { readLastEpoch } from "../sleap/labels/model_log.ts";
import { type ConfigSource, readConfig, type ResumedModel } from "./config_option.ts";

/** The configurations that sleap-nn saves next to a checkpoint, the effective one first. */
const SAVED_CONFIGS = ["training_config.yaml", "initial_config.yaml"];
/** SLEAP 1.4 saved this next to its weights, which can be pretrained ones but cannot be resumed. */
const LEGACY_CONFIG = "training_config.json";

/** A model whose output layers a training continues. */
export interface EarlierModel {
  readonly weights: string;
  /** The text of the configuration next to the weights, if there is one. */
  readonly config: string | undefined;
  /** Otherwise a new training starts from its weights. */
  readonly isResumed: boolean;
}

/**
 * Resolves the values of `--resume` to models. A folder may hold one model or a pair.
 *
 * @throws {UsageError} If a folder holds several models that do not work together.
 */
export async function resumedModels(paths: readonly string[]): Promise<ResumedModel[]> {
  const unique = new Map<string, ResumedModel>();
  for (const path of paths) {
    const models = await Promise.all(
      (await findCheckpoints(path)).map((file) => withSavedConfig(file, SAVED_CONFIGS)),
    );
    const isPipeline = models.every(({ modelType }, at) =>
      modelType !== undefined &&
      !models.slice(at + 1).some((other) => areSameStage(modelType, other.modelType))
    );
    if (models.length > 1 && !isPipeline) {
      const folders = models.map(({ checkpoint }) => dirname(checkpoint)).join(", ");
      throw badInput(
        `${path} contains several models: ${folders}. Name each one to resume with --resume.`,
      );
    }
    for (const model of models) unique.set(resolve(model.checkpoint), model);
  }
  return [...unique.values()];
}

/** Returns the model that `config` continues. sleap-nn ignores the head weights of another type. */
export async function earlierModelOf(
  { checkpoint, files, modelType }: ConfigSource,
): Promise<EarlierModel | undefined> {
  const pretrained = files.find(({ key }) => key === "model_config.pretrained_head_weights");
  const weights = checkpoint ?? pretrained?.input.local;
  if (weights === undefined) return undefined;
  const saved = await withSavedConfig(weights, [...SAVED_CONFIGS, LEGACY_CONFIG]);
  if ((saved.modelType ?? modelType) !== modelType) return undefined;
  return { weights, config: saved.config?.text, isResumed: checkpoint !== undefined };
}

async function withSavedConfig(
  checkpoint: string,
  names: readonly string[],
): Promise<ResumedModel> {
  const file = names.map((name) => join(dirname(checkpoint), name)).find(isVisibleSync);
  if (file === undefined) return { checkpoint };
  const text = await readConfig(file);
  return { checkpoint, config: { file, text }, modelType: modelTypeIn(text) };
}

/**
 * Refuses to resume a model that has reached its epoch limit. The trainer counts earlier epochs,
 * and would fail or do nothing after the upload.
 *
 * @param epochsMax The total number of epochs, including the earlier ones.
 * @throws {UsageError} If the log next to the checkpoint shows that none is left.
 */
export async function requireEpochsLeft(
  checkpoint: string,
  epochsMax: number | undefined,
): Promise<void> {
  const trained = ((await readLastEpoch(dirname(checkpoint)))?.epoch ?? -1) + 1;
  if (epochsMax === undefined || trained < epochsMax) return;
  throw badInput(
    `${checkpoint} was already trained for ${count(trained, "epoch")}, and the limit is ` +
      `${epochsMax} in total. ` +
      `Use --epochs ${trained + epochsMax} to train it for ${epochsMax} more.`,
  );
}
