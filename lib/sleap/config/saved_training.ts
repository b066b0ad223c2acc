/** Reads what a configuration says about a training's labels, its split and its starting weights. */

import { z } from "zod";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { settingsIn } from "./legacy_config.ts";
import { writerVersion } from "./writer_version.ts";
import { editYaml, valueAt } from "./yaml_text.ts";

/** sleap-nn's default. */
export const VALIDATION_FRACTION = 0.1;
/** The default of recent versions of sleap-nn. */
export const DEFAULT_SEED = 42;
/** The folder of a job's inputs for the frames that were held out from its training files. */
export const HELD_OUT_FOLDER = "held_out";
/** Lists the file of each held-out set. It is a comment, because sleap-nn refuses unknown keys. */
const HELD_OUT_COMMENT = /^# validation_frames_held_out_from: (.*)\r?\n?/m;

const pathsSchema = z.union([z.string().min(1).transform((path) => [path]), z.array(z.string())])
  .catch([]);

const dataSchema = z.object({
  train_labels_path: pathsSchema,
  val_labels_path: pathsSchema,
  test_file_path: pathsSchema,
  validation_fraction: z.number().catch(VALIDATION_FRACTION),
  use_same_data_for_val: z.boolean().catch(false),
  user_instances_only: z.boolean().catch(true),
  split: z.unknown().optional(),
  skeletons: z.array(z.object({ nodes: z.array(z.object({ name: z.coerce.string() })) })).catch([]),
});
const headSchema = z.object({
  confmaps: z.object({ part_names: z.array(z.coerce.string()) }).optional().catch(undefined),
  pafs: z.object({ edges: z.array(z.array(z.coerce.string())) }).optional().catch(undefined),
});
const modelSchema = z.object({
  pretrained_backbone_weights: pathsSchema,
  pretrained_head_weights: pathsSchema,
  head_configs: z.record(z.string(), headSchema.nullable()).catch({}),
});
const trainerSchema = z.object({
  resume_ckpt_path: pathsSchema,
  seed: z.int().nullable().catch(DEFAULT_SEED),
});
const sectionsSchema = z.record(z.string(), z.unknown()).catch({});

/** The settings of a training. Those that its configuration omits have sleap-nn's defaults. */
export interface SavedTraining {
  readonly trainingFiles: readonly string[];
  /** The files that its validation frames are from. Empty if sleap-nn draws them itself. */
  readonly validationFiles: readonly string[];
  readonly testFiles: readonly string[];
  readonly validationFraction: number;
  readonly validatesOnTraining: boolean;
  /** Whether the frames are split by video or identity instead of at random. */
  readonly isGrouped: boolean;
  readonly usesPredictions: boolean;
  /** Null if each run draws another split. */
  readonly seed: number | null;
  /** The checkpoint that it resumed, or else its pretrained weights. */
  readonly startingWeights: readonly string[];
  /** The body parts of its labels, in order. Empty unless it records exactly one skeleton. */
  readonly skeleton: readonly string[];
  /** The body parts that the model predicts, in order, if it names them. */
  readonly parts: readonly string[] | undefined;
  /** The edges by which a bottom-up model groups them. */
  readonly edges: readonly (readonly string[])[] | undefined;
}

/** Reads a configuration, usually one that sleap-nn has saved with a model. */
export function readSavedTraining(text: string): SavedTraining {
  const sections = sectionsSchema.parse(settingsIn(text));
  const data = dataSchema.parse(sectionsSchema.parse(sections["data_config"]));
  const model = modelSchema.parse(sectionsSchema.parse(sections["model_config"]));
  const trainer = trainerSchema.parse(sectionsSchema.parse(sections["trainer_config"]));
  const head = Object.values(model.head_configs).find(Boolean);
  const [skeleton, ...others] = data.skeletons;
  return {
    trainingFiles: data.train_labels_path,
    validationFiles: data.val_labels_path.length > 0 ? data.val_labels_path : heldOutFiles(text),
    testFiles: data.test_file_path,
    validationFraction: data.validation_fraction,
    validatesOnTraining: data.use_same_data_for_val,
    isGrouped: Boolean(data.split),
    usesPredictions: !data.user_instances_only,
    seed: trainer.seed,
    startingWeights: trainer.resume_ckpt_path.length > 0
      ? trainer.resume_ckpt_path
      : [...new Set([...model.pretrained_backbone_weights, ...model.pretrained_head_weights])],
    skeleton: others.length > 0 ? [] : skeleton?.nodes.map(({ name }) => name) ?? [],
    parts: head?.confmaps?.part_names,
    edges: head?.pafs?.edges,
  };
}

/** Returns the settings that choose the validation frames among given labels, or null if chance does. */
export function splitSettings(text: string): string | null {
  const { validationFiles, validatesOnTraining, validationFraction, seed } = readSavedTraining(
    text,
  );
  if (validatesOnTraining || validationFiles.length > 0) return String(validatesOnTraining);
  const groups = valueAt(settingsIn(text), ["data_config", "split"]);
  if (groups) return JSON.stringify(groups);
  return seed === null ? null : JSON.stringify([seed, validationFraction]);
}

function heldOutFiles(text: string): readonly string[] {
  const decoded = decodeJson(HELD_OUT_COMMENT.exec(text)?.[1] ?? "[]", pathsSchema);
  return decoded.ok ? decoded.value : [];
}

/**
 * Moves the validation files of a training on held-out frames into a comment. Another training would
 * otherwise validate on all frames of these files. The model's `labels_gt.val.*.slp` cannot take
 * their place, because sleap-nn would also train on those frames.
 */
export function withHeldOutComment(text: string): string {
  const { trainingFiles, validationFiles } = readSavedTraining(text);
  const isSplit = validationFiles.some((file) => trainingFiles.includes(file));
  if (!isSplit || HELD_OUT_COMMENT.test(text)) return text;
  const comment = `# validation_frames_held_out_from: ${JSON.stringify(validationFiles)}`;
  return `${comment}\n${withoutValidationFiles(text)}`;
}

/**
 * Removes the files of held-out frames from a trained model's configuration, for another training.
 * Earlier releases saved them as its validation files.
 */
export function withoutHeldOutFiles(text: string): string {
  if (HELD_OUT_COMMENT.test(text)) return text.replace(HELD_OUT_COMMENT, "");
  if (writerVersion(text) === undefined || /\bval_labels_path: null$/m.test(text)) return text;
  const { trainingFiles, validationFiles } = readSavedTraining(text);
  const isHeldOut = validationFiles.length > 0 &&
    validationFiles.every((file) => trainingFiles.includes(file));
  return isHeldOut ? withoutValidationFiles(text) : text;
}

function withoutValidationFiles(text: string): string {
  return editYaml(text, [{ path: ["data_config", "val_labels_path"], yaml: "null" }]);
}
