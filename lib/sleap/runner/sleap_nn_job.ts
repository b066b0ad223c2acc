/** The schemas of sleap-nn jobs. */

import { z } from "zod";
import { utf8Length } from "../../base/utf8.ts";
import { jobFields, runNameSchema } from "../../protocol/job/job_spec.ts";
import { relativePathSchema } from "../../protocol/job/manifest.ts";
import {
  DEPENDENCIES_MAX,
  trainerNeedSchema,
  trainerVersionSchema,
} from "../../protocol/job/run.ts";
import { SENT_KEYS } from "../config/config_files.ts";
import { EXPORT_FORMATS } from "./prediction_export.ts";
import { predictionShape, trackingOptionsSchema } from "./tracking_option.ts";
import { trainingFields } from "./training_field.ts";

/** Maximum size of an inline configuration. Higher: reservations grow; lower: long ones fail. */
export const CONFIG_BYTES_MAX = 256 * 1024;
/** Maximum total size of the configurations after the first. */
const NEXT_CONFIGS_BYTES_MAX = CONFIG_BYTES_MAX / 2;
/** Maximum models that one job trains or tracks with. */
export const MODELS_MAX = 8;

/** Maximum predictions per job. Each starts sleap-nn again. */
export const PREDICTIONS_MAX = 200;

const CONFIG_WANTED =
  `config_content must be a sleap-nn YAML configuration of at most ${CONFIG_BYTES_MAX / 1024} ` +
  "KiB; export one in SLEAP (Predict → Run Training) and pass it with --config";

const configSchema = z.string({ error: CONFIG_WANTED }).refine(
  (text) =>
    text.trim() !== "" && !text.includes("\0") &&
    utf8Length(text) <= CONFIG_BYTES_MAX,
  CONFIG_WANTED,
);

/** The options of one prediction. */
const predictionFields = {
  ...predictionShape("field"),
  /** Tracking options, and others that are passed through to sleap-nn. */
  options: trackingOptionsSchema.optional(),
};

/** Further predictions with the same labels and models, each into a numbered file. */
const nextPredictionsSchema = z.array(z.strictObject(predictionFields)).max(PREDICTIONS_MAX - 1)
  .optional();

/**
 * Additional label files. Higher: command lines exceed system limits; lower: large studies fail.
 */
const labelsSchema = z.array(relativePathSchema).min(1).max(200);

/** The fields of both kinds of job. */
const sleapNnFields = {
  runner: z.literal("sleap-nn"),
  ...jobFields,
  /** The only version of sleap-nn that may run it. */
  trainer_version: trainerVersionSchema.optional(),
  /** Set if its inputs rule out some supported versions. */
  trainer_need: trainerNeedSchema.optional(),
  /** Set if some labels are in format 3. A worker that cannot convert them refuses the unknown field. */
  labels_format: z.literal(3).optional(),
  /**
   * Set if the labels are a temporary package made from the owner's videos, so the results must
   * refer to those videos. `if_possible` if the owner can recover the package, as from an archive.
   */
  restore_source_videos: z.union([z.boolean(), z.literal("if_possible")]).optional(),
};

/** A training. Omitted options keep their values from the configuration. */
export const trainingSchema = z.strictObject({
  kind: z.literal("train"),
  ...sleapNnFields,
  ...trainingFields,
  config_content: configSchema,
  /** Allows a smaller batch if the GPU runs out of memory. */
  auto_batch_size: z.literal(true).optional(),
  /** The configurations of the models after the first, in training order. */
  next_config_contents: z.array(configSchema).max(MODELS_MAX - 1).refine(
    (texts) => utf8Length(texts.join("")) <= NEXT_CONFIGS_BYTES_MAX,
    `The configurations after the first must total at most ${NEXT_CONFIGS_BYTES_MAX} bytes`,
  ).optional(),
  /** The model types, only for display and folder names. The configurations are authoritative. */
  model_types: z.array(runNameSchema).min(1).max(MODELS_MAX).optional(),
  /** More labels to train on, by their paths in the manifest of the job's inputs. */
  more_packages: labelsSchema.optional(),
  /** Validation labels, instead of a split of the training labels: one file, or one for each. */
  val_packages: labelsSchema.optional(),
  /** A checkpoint to resume from, by its path in the manifest of the job's inputs. */
  resume_ckpt: relativePathSchema.optional(),
  /** The same for each model after the first; null if it starts from scratch. */
  next_resume_ckpts: z.array(relativePathSchema.nullable()).max(MODELS_MAX - 1).optional(),
  /** Other uploaded files that a configuration names: the model's index, the key and the input. */
  config_files: z.array(z.strictObject({
    model: z.int().min(0).max(MODELS_MAX - 1),
    key: z.enum(SENT_KEYS),
    path: relativePathSchema,
  })).max(MODELS_MAX * SENT_KEYS.length).optional(),
  /** The options of the prediction after training, if `predict` is set. */
  prediction: z.strictObject({
    ...predictionFields,
    /** Already trained models to use together with the job's own. */
    models: z.array(relativePathSchema).max(MODELS_MAX).optional(),
  }).optional(),
  next_predictions: nextPredictionsSchema,
}).refine(
  ({ more_packages: { length: more } = [], val_packages: { length } = [""] }) =>
    length === 1 || length === more + 1,
  "Use one validation labels file, or one for each training labels file",
);
export type Training = z.infer<typeof trainingSchema>;

/** A prediction with trained models, on labels or a video (`package`). */
export const trackingSchema = z.strictObject({
  kind: z.literal("track"),
  ...sleapNnFields,
  batch_size: trainingFields.batch_size,
  /** Model folders among the job's inputs, in any order. Empty to track existing predictions. */
  models: z.array(relativePathSchema).max(MODELS_MAX),
  ...predictionFields,
  next_predictions: nextPredictionsSchema,
  /** Formats to export the predictions in. */
  export: z.array(z.enum(EXPORT_FORMATS)).min(1).max(EXPORT_FORMATS.length).optional(),
  /** Exports and measures the input as it is. */
  export_only: z.literal(true).optional(),
  /** The number of ranges that the video is split into. Without `shard`, the task merges them. */
  shards: z.int().min(2).max(DEPENDENCIES_MAX).optional(),
  /** The range to predict, from 0. */
  shard: z.int().min(0).optional(),
}).refine(
  ({ shard, shards = 0 }) => shard === undefined || shard < shards,
  "`shard` must be less than `shards`",
).refine(
  ({ models, options, export_only }) =>
    export_only || models.length > 0 || options?.["tracking"] === true,
  "A model is required, unless `tracking` is used on existing predictions",
).refine(
  (spec) =>
    !spec.export_only ||
    spec.export !== undefined && spec.models.length === 0 && !spec.options?.["tracking"],
  "`export_only` needs `export`, and takes neither a model nor `tracking`",
);
export type TrackingRequest = z.infer<typeof trackingSchema>;
