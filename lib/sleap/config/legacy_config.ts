/**
 * Shows a JSON configuration of SLEAP 1.4 or older under sleap-nn's keys, so that one set of checks
 * serves both formats. The worker's sleap-nn converts the file itself for the training.
 */

import { z } from "zod";
import { editYaml, readYaml, valueAt, type YamlFault, type YamlText } from "./yaml_text.ts";

/** TypeScript does not know `rawJSON` yet. */
declare const JSON: typeof globalThis.JSON & { rawJSON(text: string): unknown };

/** The keys that sleap-rtc reads or sets, each with the key from which sleap-nn converts it. */
const KEYS = Object.entries({
  "data_config.train_labels_path": "data.labels.training_labels",
  "data_config.val_labels_path": "data.labels.validation_labels",
  "data_config.test_file_path": "data.labels.test_labels",
  "data_config.validation_fraction": "data.labels.validation_fraction",
  "data_config.preprocessing.scale": "data.preprocessing.input_scaling",
  "data_config.preprocessing.max_height": "data.preprocessing.target_height",
  "data_config.preprocessing.max_width": "data.preprocessing.target_width",
  "data_config.preprocessing.ensure_rgb": "data.preprocessing.ensure_rgb",
  "data_config.preprocessing.ensure_grayscale": "data.preprocessing.ensure_grayscale",
  "data_config.preprocessing.crop_size": "data.instance_cropping.crop_size",
  "model_config.backbone_config": "model.backbone",
  "model_config.pretrained_backbone_weights": "model.base_checkpoint",
  "model_config.pretrained_head_weights": "model.base_checkpoint",
  "model_config.head_configs.single_instance.confmaps": "model.heads.single_instance",
  "model_config.head_configs.centroid.confmaps": "model.heads.centroid",
  "model_config.head_configs.centered_instance.confmaps": "model.heads.centered_instance",
  "model_config.head_configs.bottomup": "model.heads.multi_instance",
  "model_config.head_configs.multi_class_bottomup": "model.heads.multi_class_bottomup",
  "model_config.head_configs.multi_class_topdown": "model.heads.multi_class_topdown",
  "trainer_config.max_epochs": "optimization.epochs",
  "trainer_config.train_data_loader.batch_size": "optimization.batch_size",
  "trainer_config.optimizer.lr": "optimization.initial_learning_rate",
  "trainer_config.visualize_preds_during_training": "outputs.save_visualizations",
  "trainer_config.keep_viz": "outputs.keep_viz_images",
});
const HEADS = ["model_config.head_configs", "model.heads"] as const;

const legacySchema = z.object({ model: z.object({ heads: z.looseObject({}) }) });
const sectionSchema = z.looseObject({}).catch({});

/** A configuration under sleap-nn's keys. */
export interface ConfigSettings extends YamlText {
  readonly isLegacy: boolean;
  /** Returns the name that a key has in the file. */
  keyOf(path: readonly string[]): string;
}

/** Reads a configuration of either format. */
export function readSettings(text: string): ConfigSettings | YamlFault {
  const read = readYaml(text);
  if ("reason" in read) return read;
  if (!legacySchema.safeParse(read.value).success) {
    return { ...read, isLegacy: false, keyOf: (path) => path.join(".") };
  }
  const value = KEYS.reduce(
    (settings, [key, legacy]) => {
      // sleap-nn's conversion skips a key that is null.
      const given = valueAt(read.value, legacy.split(".")) ?? null;
      return given === null ? settings : withValue(settings, key.split("."), given);
    },
    withValue({}, HEADS[0].split("."), {}),
  );
  const lineOf = (path: readonly string[]) => read.lineOf(legacyKey(path).split("."));
  return { value, isLegacy: true, keyOf: legacyKey, lineOf };
}

/** Returns the settings of a configuration, or `undefined` if it is not valid YAML. */
export function settingsIn(text: string): unknown {
  const read = readSettings(text);
  return "value" in read ? read.value : undefined;
}

/**
 * Sets some of sleap-nn's keys in a configuration of either format.
 *
 * @throws {Error} If a key does not fit the configuration, or one of SLEAP 1.4 is not valid JSON.
 */
export function editSettings(
  text: string,
  edits: readonly { readonly path: readonly string[]; readonly value: unknown }[],
): string {
  const read = readSettings(text);
  if ("reason" in read || !read.isLegacy) {
    return editYaml(text, edits.map(({ path, value }) => ({ path, yaml: JSON.stringify(value) })));
  }
  // The conversion on workers of earlier releases refuses `1` for a scale of `1.0`.
  const config: unknown = JSON.parse(
    text,
    (_key: string, value: unknown, { source = "" }: { source?: string } = {}) =>
      typeof value === "number" ? JSON.rawJSON(source) : value,
  );
  const edited = edits.reduce(
    (all, { path, value }) => withValue(all, legacyKey(path).split("."), value),
    config,
  );
  return JSON.stringify(edited, null, 2);
}

function legacyKey(path: readonly string[]): string {
  const name = path.join(".");
  const [key, legacy] = [...KEYS, HEADS].find(([key]) => `${name}.`.startsWith(`${key}.`)) ??
    ["", ""];
  return legacy + name.slice(key.length);
}

function withValue(section: unknown, [key, ...rest]: readonly string[], value: unknown): unknown {
  if (key === undefined) return value;
  const others = sectionSchema.parse(section);
  return { ...others, [key]: withValue(others[key], rest, value) };
}
