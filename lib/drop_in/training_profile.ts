/** Reads and edits the keys that `sleap-train` uses, in YAML or in the JSON of SLEAP 1.4. */

import { z } from "zod";
import { badInput, UsageError } from "../base/usage_error.ts";
import { decode } from "../protocol/decoding/decode.ts";
import { editSettings } from "../sleap/config/legacy_config.ts";
import { localSettings, type TrainerSettings, yamlValue } from "./train_call.ts";

/** The keys that each change sets. */
const KEYS = [
  ["labels", "data_config.train_labels_path"],
  ["validation", "data_config.val_labels_path"],
  ["test", "data_config.test_file_path"],
  ["weights", "model_config.pretrained_backbone_weights"],
  ["weights", "model_config.pretrained_head_weights"],
  ["savesViz", "trainer_config.visualize_preds_during_training"],
  ["keepsViz", "trainer_config.keep_viz"],
] as const;

/** New values. A key keeps its value if the change is `undefined`. */
type Changes = Readonly<Record<typeof KEYS[number][0], string | true | null | undefined>>;

const textSchema = z.string().nullish().transform((text) => text || undefined);
const legacySchema = z.object({
  data: z.object({
    labels: z.object({ training_labels: textSchema, validation_labels: textSchema }).nullish(),
  }).nullish(),
  model: z.object({}),
  outputs: z.object({
    run_name: textSchema,
    run_name_prefix: textSchema,
    runs_folder: textSchema,
    save_visualizations: z.unknown().optional(),
    zmq: z.object({
      subscribe_to_controller: z.boolean().nullish(),
      controller_address: textSchema,
      publish_updates: z.boolean().nullish(),
      publish_address: textSchema,
    }).nullish(),
  }).nullish(),
});

/** A configuration of either format. */
export interface TrainingProfile {
  readonly trainingLabels: readonly string[];
  readonly validationLabels: readonly string[];
  readonly trainer: Partial<TrainerSettings>;
  /** A run name that is lost when sleap-nn converts the configuration. */
  readonly ignoredRunName?: string | undefined;
  /** Returns the text with the changes, in the same format. */
  edited(changes: Changes): string;
}

/** @throws {UsageError} If `text`, the content of `file`, is invalid. */
export function openTrainingProfile(text: string, file: string): TrainingProfile {
  const isLegacy = file.endsWith(".json");
  const edited = (changes: Changes) => {
    const edits = KEYS.flatMap(([name, key]) => {
      const value = changes[name];
      const isList = !isLegacy && value !== null && (name === "labels" || name === "validation");
      return value === undefined ? [] : { path: key.split("."), value: isList ? [value] : value };
    });
    try {
      return editSettings(text, edits);
    } catch (cause) {
      const problem = isLegacy ? "is not valid JSON" : "does not have sleap-nn's sections";
      throw new UsageError(`${file} ${problem}.`, { cause, kind: "bad_input" });
    }
  };
  if (isLegacy) return { ...legacyProfile(text, file), edited };
  const { data_config: data, trainer_config: trainer } = localSettings(yamlValue(text, file), file);
  return {
    trainingLabels: data?.train_labels_path ?? [],
    validationLabels: data?.val_labels_path ?? [],
    trainer: trainer ?? {},
    edited,
  };
}

function legacyProfile(text: string, file: string): Omit<TrainingProfile, "edited"> {
  const decoded = decode(yamlValue(text, file), legacySchema);
  if (!decoded.ok) throw badInput(`${decoded.reason} (${file})`);
  const { data, outputs } = decoded.value;
  const { zmq } = outputs ?? {};
  const port = (isOn: unknown, address: string | undefined) =>
    isOn && address ? Number(address.split(":").at(-1)) : null;
  const trainer_config = {
    ckpt_dir: outputs?.runs_folder,
    // sleap-nn's conversion keeps only the prefix of the name.
    run_name: outputs?.run_name_prefix,
    visualize_preds_during_training: outputs?.save_visualizations,
    zmq: {
      controller_port: port(zmq?.subscribe_to_controller, zmq?.controller_address),
      publish_port: port(zmq?.publish_updates, zmq?.publish_address),
    },
  };
  return {
    trainingLabels: [data?.labels?.training_labels ?? []].flat(),
    validationLabels: [data?.labels?.validation_labels ?? []].flat(),
    trainer: localSettings({ trainer_config }, file).trainer_config ?? {},
    ignoredRunName: outputs?.run_name,
  };
}
