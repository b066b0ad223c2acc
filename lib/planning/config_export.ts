/** Saves the default configurations for a set of labels, so that the user can edit them. */

import { join } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import { UsageError } from "../base/usage_error.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { editYaml } from "../sleap/config/yaml_text.ts";
import { InputBundle } from "../sleap/labels/input_bundle.ts";
import { inspectPackage } from "../sleap/labels/training_package.ts";
import { runnerCalled } from "../sleap/runner/registry.ts";
import {
  configOverrides,
  trainingFieldsOf,
  type TrainingValues,
} from "../sleap/runner/training_option.ts";
import { defaultsFor } from "./config_option.ts";
import { additionalLabels, labelsInfo } from "./further_labels.ts";
import { asUsageError } from "./input_option.ts";
import { requireLearnable } from "./label_requirements.ts";
import type { TrainingOptions } from "./training_inputs.ts";

/** The options of a training that affect its default configurations, or rule them out. */
export type ConfigExport =
  & TrainingValues
  & Pick<TrainingOptions, "file" | "type">
  & Partial<Pick<TrainingOptions, "configs" | "resume" | "runner" | "moreFiles" | "valLabels">>;

/**
 * Writes one file for each model into `folder`, and returns their paths. Never replaces a file.
 *
 * @throws {UsageError} If the labels do not suit the type, or a file exists.
 */
export async function writeDefaultConfigs(
  options: ConfigExport,
  folder: string,
): Promise<string[]> {
  const { file, type, runner = "sleap-nn" } = options;
  if ([options.configs ?? [], options.resume ?? []].flat().length > 0) {
    throw new UsageError("--write-config saves the defaults. Remove --config and --resume.");
  }
  if (runnerCalled(runner)?.hasConfigurations !== true) {
    throw new UsageError(`--runner ${runner} has no configuration. Remove it.`);
  }
  const configs = await asUsageError(file, async () => {
    await using bundle = await InputBundle.open(file);
    const first = await inspectPackage(bundle.labels.local, { frames: "anywhere" });
    const more = await additionalLabels(options.moreFiles ?? [], "more", first);
    const validation = await additionalLabels(options.valLabels ?? [], "validation", first);
    const labels = labelsInfo(first, more, validation);
    const defaults = await defaultsFor(labels, type);
    await requireLearnable(defaults.map(({ modelType }) => modelType), labels);
    return defaults;
  });
  const edits = configOverrides(trainingFieldsOf(options))
    .map(([key, yaml]) => ({ path: key.split("."), yaml }));
  const files = configs.map(({ modelType, text }) => ({
    path: join(folder, `${modelType}.yaml`),
    text,
  }));
  const taken = files.find(({ path }) => isVisibleSync(path));
  if (taken !== undefined) {
    throw new UsageError(`${taken.path} exists. Move it away, or choose another folder.`);
  }
  try {
    await Deno.mkdir(folder, { recursive: true });
    for (const { path, text } of files) {
      await Deno.writeTextFile(path, editYaml(text, edits), { createNew: true });
    }
  } catch (cause) {
    throw new UsageError(`Cannot write to ${folder}: ${errorMessage(cause)}`, { cause });
  }
  return files.map(({ path }) => path);
}
