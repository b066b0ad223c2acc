/** Warns if a training's networks see less of a frame than an animal covers. */

import { type AnimalSize, viewWarnings } from "../sleap/config/receptive_field.ts";
import { animalSizes } from "../sleap/labels/slp/animal_size.ts";
import { withLabelsFile } from "../sleap/labels/slp/labels_file.ts";
import type { ConfigSource } from "./config_option.ts";

/** The keys that change what a network sees. */
const VIEW_KEYS = /backbone_config|preprocessing/;

/**
 * Returns the warnings for training on the files `labels`.
 *
 * @param sweep A sweep that tries several views needs no warning about the configured one.
 */
export async function networkWarnings(
  configs: readonly ConfigSource[],
  labels: readonly string[],
  sweep: readonly string[],
): Promise<string[]> {
  if (configs.length === 0 || sweep.some((axis) => VIEW_KEYS.test(axis))) return [];
  const files: AnimalSize[][] = [];
  for (const path of labels) {
    files.push(await withLabelsFile(path, "r", (file) => animalSizes(file, path)));
  }
  const warnings = configs.flatMap((config) => viewWarnings(config, files.flat()));
  const hasDefaults = warnings.length > 0 && configs.some(({ isDefault }) => isDefault);
  const advice = "To change the defaults, save them with --write-config FOLDER, and edit them.";
  return hasDefaults ? [...warnings, advice] : warnings;
}
