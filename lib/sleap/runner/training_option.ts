/**
 * The options of `sleap-rtc train` that set one number. An option's flag, its validation on the laptop
 * and the worker, its sweep, and its place in sleap-nn's configuration are all generated from its row.
 */

import { z } from "zod";
import { SLOTS_MAX } from "../../base/limits.ts";

interface TrainingRow {
  /** Its name in the TypeScript API. Its flag has the same words. */
  readonly key: string;
  /** Its name in a job's specification. */
  readonly field: string;
  /** A whole number from 1, or a fraction above 0. */
  readonly kind: "count" | "rate";
  readonly max: number;
  /** The keys of the configuration that it overrides. Only an option that has some can be swept. */
  readonly configKeys: readonly string[];
  /** Its help text. */
  readonly purpose: string;
  /** If it also takes `auto`, the field that is then true in a job. */
  readonly autoField?: string;
  /** The value that changes nothing, and that a job leaves out. */
  readonly neutral?: number;
}

export const RATE_MIN = 1e-10;
export const BATCH_SIZE_MAX = 256;
export const BATCH_SIZE_KEYS = [
  "trainer_config.train_data_loader.batch_size",
  "trainer_config.val_data_loader.batch_size",
] as const;

/** The limits are the original sleap-rtc's. */
const ROWS = [{
  key: "epochs",
  field: "max_epochs",
  kind: "count",
  max: 10_000,
  configKeys: ["trainer_config.max_epochs"],
  purpose: "Maximum number of epochs",
}, {
  key: "batchSize",
  field: "batch_size",
  kind: "count",
  max: BATCH_SIZE_MAX,
  autoField: "auto_batch_size",
  configKeys: BATCH_SIZE_KEYS,
  purpose: "Examples per batch; auto starts again with half as many if the GPU runs out of memory",
}, {
  key: "gpus",
  field: "gpus",
  kind: "count",
  max: SLOTS_MAX,
  neutral: 1,
  configKeys: [],
  purpose: "Number of GPUs to use on one worker (default: 1); the batch size is per GPU",
}, {
  key: "learningRate",
  field: "learning_rate",
  kind: "rate",
  max: 1,
  configKeys: ["trainer_config.optimizer.lr"],
  purpose: "Learning rate",
}] as const satisfies readonly TrainingRow[];

type Row = typeof ROWS[number];
export type TrainingOption = TrainingRow & Pick<Row, "key" | "field">;
export const TRAINING_OPTIONS: readonly TrainingOption[] = ROWS;

/** The options that `--sweep` takes, by the words of their flags. Those of later rows come first. */
export const SWEPT_OPTIONS: ReadonlyMap<string, TrainingOption> = new Map(
  TRAINING_OPTIONS.filter(({ configKeys }) => configKeys.length > 0)
    .map((option) => [flagWords(option), option] as const).toReversed(),
);

type ValueOf<One> = One extends { readonly autoField: string } ? number | "auto" : number;
/** The values of those options, by their keys. */
export type TrainingValues = { readonly [One in Row as One["key"]]?: ValueOf<One> | undefined };

/** Returns the words of an option's flag, such as `learning-rate`. */
export function flagWords({ key }: TrainingOption): string {
  return key.replace(/[A-Z]/g, "-$&").toLowerCase();
}

/** Returns the schemas for a job's description. A worker's limits are checked later, in its specification. */
export function describedShape(): {
  [One in Row as One["key"]]: z.ZodOptional<z.ZodType<ValueOf<One>>>;
};
export function describedShape(): Record<string, z.ZodType> {
  return Object.fromEntries(TRAINING_OPTIONS.map(({ key, kind, autoField }) => {
    const number = kind === "count" ? z.int().min(1) : z.number().positive();
    const error = 'Must be a whole number of 1 or more, or "auto"';
    return [key, (autoField ? z.union([number, z.literal("auto")], { error }) : number).optional()];
  }));
}

/** Returns the schemas for a job's specification. */
export function specifiedShape(): { [One in Row as One["field"]]: z.ZodOptional<z.ZodNumber> };
export function specifiedShape(): Record<string, z.ZodType> {
  return Object.fromEntries(TRAINING_OPTIONS.map(({ field, kind, max }) => {
    const number = kind === "count" ? z.int().min(1) : z.number().min(RATE_MIN);
    return [field, number.max(max).optional()];
  }));
}

/** Returns the fields of a job for the options that are set. */
export function trainingFieldsOf(values: TrainingValues): Record<string, number | true> {
  const fields: Record<string, number | true> = {};
  for (const { key, field, autoField = field, neutral } of TRAINING_OPTIONS) {
    const value = values[key];
    if (value === "auto") fields[autoField] = true;
    else if (value !== undefined && value !== neutral) fields[field] = value;
  }
  return fields;
}

/** Returns each key of the configuration that a job's fields override, with its value. */
export function configOverrides(
  fields: { readonly [Field in Row["field"]]?: number | true | undefined },
): [key: string, value: string][] {
  return TRAINING_OPTIONS.flatMap(({ field, configKeys }) => {
    const value = fields[field];
    return value === undefined ? [] : configKeys.map((key): [string, string] => [key, `${value}`]);
  });
}
