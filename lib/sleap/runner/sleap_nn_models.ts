/** Lists the models that a training job trains, with their limits. */

import type { UploadedKey } from "../config/config_files.ts";
import { readTrainingConfig } from "../config/training_config.ts";
import { DEFAULT_BATCH_SIZE, type ModelRun } from "./sleap_nn_command.ts";
import type { Training } from "./sleap_nn_job.ts";

/** Returns the job's models. Each has its own configuration, and a folder named after the run. */
export function modelsOf(spec: Training): ModelRun[] {
  const texts = [spec.config_content, ...spec.next_config_contents ?? []];
  const checkpoints = [spec.resume_ckpt, ...spec.next_resume_ckpts ?? []];
  const isResumed = checkpoints.some(Boolean);
  const replaced: readonly UploadedKey[] = [
    ...(spec.val_packages === undefined ? [] : ["data_config.val_labels_path"] as const),
    ...(isResumed ? ["trainer_config.resume_ckpt_path"] as const : []),
  ];
  return texts.map((text, index) => {
    const name = modelFolderName(spec.run_name, spec.model_types ?? [], index, texts.length);
    const file = index === 0 ? "config.yaml" : `config_${index + 1}.yaml`;
    const files = (spec.config_files ?? []).filter(({ model }) => model === index);
    return {
      name,
      index,
      config: { name: file, text },
      replaced: [...replaced, ...files.map(({ key }) => key)],
      files,
      checkpoint: isResumed ? checkpoints[index] ?? null : undefined,
    };
  });
}

export function modelFolderName(
  run: string,
  types: readonly string[],
  index: number,
  count: number,
): string {
  return count === 1 ? run : `${run}.${index + 1}.${types[index] ?? "model"}`;
}

/** Returns the epochs that each model of a training may take. The job's option overrides its configuration. */
export function epochLimits(spec: Training): (number | undefined)[] {
  return modelsOf(spec).map(({ config: { text }, replaced }) => {
    if (spec.max_epochs !== undefined) return spec.max_epochs;
    const config = readTrainingConfig(text, { replaced });
    return "message" in config ? undefined : config.maxEpochs;
  });
}

/** Returns the limit that all models share, if they do. */
export function sharedEpochLimit(spec: Training): number | undefined {
  const limits = epochLimits(spec);
  const [first] = limits;
  return limits.every((limit) => limit === first) ? first : undefined;
}

export function modelBatchSize(spec: Training, { config: { text }, replaced }: ModelRun): number {
  if (spec.batch_size !== undefined) return spec.batch_size;
  const config = readTrainingConfig(text, { replaced });
  return ("message" in config ? undefined : config.batchSize) ?? DEFAULT_BATCH_SIZE;
}
