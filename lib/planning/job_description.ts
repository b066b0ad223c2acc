/** Defines a job's options as plain data. They are saved with the job, so that it can be rerun. */

import { resolve } from "node:path";
import { z } from "zod";
import { UsageError } from "../base/usage_error.ts";
import type { JobKind } from "../protocol/job/job_kind.ts";
import { DEPENDENCIES_MAX, trainerVersionSchema } from "../protocol/job/run.ts";
import { jobIdSchema } from "../protocol/name/name.ts";
import { prioritySchema } from "../protocol/worker/shares.ts";
import { PIPELINE_TYPES } from "../sleap/config/model_pipeline.ts";
import { QUALITY_FLAG_KINDS } from "../sleap/quality/video_quality.ts";
import { EXPORT_FORMATS } from "../sleap/runner/prediction_export.ts";
import { predictionShape } from "../sleap/runner/tracking_option.ts";
import { describedShape } from "../sleap/runner/training_option.ts";

const path = z.string().min(1);
const paths = z.array(path).readonly();
const trainingShape = describedShape();

const commonSchema = z.object({
  runName: z.string().optional(),
  worker: z.string().optional(),
  priority: prioritySchema.optional(),
  minGpuMemory: z.int().min(0).optional(),
  durationMs: z.number().positive().optional(),
  output: path.optional(),
  maps: z.array(z.object({ from: z.string(), to: z.string() })).readonly().default([]),
  noCache: z.boolean().default(false),
  noWait: z.boolean().default(false),
  reattach: z.number().min(0).max(86_400).default(10),
  failoverAfter: z.number().min(2).max(86_400).optional(),
  noFailover: z.boolean().default(false),
});
/** The options that all kinds of job have. */
export type JobOptions = z.infer<typeof commonSchema>;

const descriptionSchema = z.discriminatedUnion("kind", [
  commonSchema.extend({
    kind: z.literal("train"),
    file: path,
    moreFiles: paths.default([]),
    runner: z.string().default("sleap-nn"),
    trainerVersion: trainerVersionSchema.optional(),
    configs: paths.default([]),
    type: z.enum(PIPELINE_TYPES).optional(),
    ...trainingShape,
    valLabels: paths.default([]),
    resume: z.union([path.transform((one) => [one]), paths]).default([]),
    predict: z.boolean().default(false),
    sequential: z.boolean().default(false),
    sweep: z.array(z.string()).readonly().default([]),
    /** The indexes of the models that a rerun trains, among all that the configurations describe. */
    onlyModels: z.array(z.int().min(0)).readonly().optional(),
  }),
  commonSchema.extend({
    kind: z.literal("track"),
    files: paths,
    recursive: z.boolean().default(false),
    models: paths.default([]),
    after: jobIdSchema.optional(),
    trainerVersion: trainerVersionSchema.optional(),
    runner: z.string().default("sleap-nn"),
    batchSize: trainingShape.batchSize,
    ...predictionShape("key"),
    exports: z.array(z.enum(EXPORT_FORMATS)).readonly().default([]),
    options: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]).optional())
      .default({}),
    /** The quality rules that are turned off. Defaults to the setting. */
    ignoreFlags: z.array(z.enum(QUALITY_FLAG_KINDS)).readonly().optional(),
    shards: z.union([z.literal("off"), z.int().min(1).max(DEPENDENCIES_MAX)]).optional(),
    resume: z.boolean().default(false),
    replace: z.boolean().default(false),
    /** The result stems of videos that a rerun leaves out. */
    skip: paths.optional(),
  }),
  commonSchema.extend({ kind: z.literal("run"), command: z.string(), files: paths }),
]) satisfies z.ZodType<{ kind: JobKind }>;
/** A training, a prediction or a custom command. */
export type JobDescription = z.infer<typeof descriptionSchema>;

/**
 * Returns a description with its defaults, and without any other field.
 *
 * @throws {UsageError} If a field is missing or invalid.
 */
export function parseDescription(given: unknown): JobDescription {
  const parsed = descriptionSchema.safeParse(given);
  if (parsed.success) return parsed.data;
  const faults = parsed.error.issues.map(({ path, message }) => `${path.join(".")}: ${message}`);
  throw new UsageError(`Invalid job options: ${faults.join("; ")}`);
}

/** Makes a description's paths absolute, so that it is valid in any working directory. */
export function withAbsolutePaths(description: JobDescription): JobDescription {
  const all = (paths: readonly string[]) => paths.map((path) => resolve(path));
  const output = description.output && resolve(description.output);
  if (description.kind === "train") {
    const { file, moreFiles, configs, valLabels, resume } = description;
    return {
      ...description,
      output,
      file: resolve(file),
      moreFiles: all(moreFiles),
      configs: all(configs),
      valLabels: all(valLabels),
      resume: all(resume),
    };
  }
  const models = description.kind === "track" && { models: all(description.models) };
  return { ...description, ...models, output, files: all(description.files) };
}

/** Returns the options that all kinds of job have, with their defaults. */
export function parseJobOptions(given: unknown): JobOptions {
  return commonSchema.parse(given);
}

/** Returns whether a job exports existing files as they are: it has neither a model nor a tracker. */
export function describesExport(
  { exports, models, after, options }: Extract<JobDescription, { kind: "track" }>,
): boolean {
  return exports.length > 0 && models.length === 0 && after === undefined &&
    options["tracking"] !== true;
}
