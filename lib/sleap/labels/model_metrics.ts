/**
 * Reads how well trained models did on their validation labels, from sleap-nn's JSON metrics. The
 * `.npz` files beside them are pickles, which can run code, and are never opened.
 */

import { join } from "node:path";
import { z } from "zod";
import { readTextInline, TextFileError, type TextKind } from "../../os/disk/text_file.ts";
import { decodeJson } from "../../protocol/name/decode.ts";
import { modelTypeIn } from "../config/model_pipeline.ts";
import { readSavedTraining, type SavedTraining } from "../config/saved_training.ts";
import { writerVersion } from "../config/writer_version.ts";
import { compareVersions } from "../runner/sleap_nn_version.ts";
import { distinctSets } from "./core/metrics_overview.ts";
import type { ErrorFigures, ModelMetrics } from "./core/metrics_row.ts";
import { overlapOf, type SplitRecord } from "./core/validation_overlap.ts";

/** The file in which sleap-nn saves a model's complete configuration. */
export const TRAINING_CONFIG = "training_config.yaml";
/** How that file is read. */
export const CONFIG_TEXT = { what: "model configuration", bytesMax: 1024 ** 2 };
/** They hold one distance for each labelled point. Higher: a worker's file takes more memory. */
const METRICS_TEXT = { what: "metrics file", bytesMax: 64 * 1024 ** 2 };
/** The first sleap-nn that saves metrics as JSON. It saves none if it finds no animal. */
const METRICS_SINCE = "0.3.2";
const WEAKEST_MAX = 3;

/** sleap-nn writes null for NaN, and omits what does not apply to a model type. */
const figure = z.number().nullable().default(null);
const ratesSchema = z.object({ precision: figure, recall: figure });

const metricsSchema = z.object({
  distance_metrics: z.object({
    p50: figure,
    p95: figure,
    /** A row of body parts for each matched animal, or one distance for each centroid. */
    dists: z.array(z.union([z.array(z.number().nullable()), z.number().nullable()])).default([]),
    /** The place of each row. */
    frame_idxs: z.array(z.unknown()).catch([]),
    video_paths: z.array(z.unknown()).catch([]),
  }).optional(),
  voc_metrics: z.object({ "oks_voc.mAP": figure }).optional(),
  detection_metrics: ratesSchema.optional(),
  visibility_metrics: ratesSchema.optional(),
});

type SavedMetrics = z.infer<typeof metricsSchema>;

/** Downloaded results. Paths are relative to the folder, with forward slashes. */
export interface ResultFiles {
  readonly folder: string;
  readonly files: readonly { readonly path: string }[];
  /** Overrides reading, for results that are not in `folder`. */
  readonly readText?: (path: string, kind: TextKind) => Promise<string>;
}

/**
 * Reads one of the results.
 *
 * @throws {TextFileError} If it is missing, unreadable, too large or not text.
 */
export function readResultText(
  results: ResultFiles,
  path: string,
  kind: TextKind,
): Promise<string> {
  return results.readText?.(path, kind) ?? readTextInline(join(results.folder, path), kind);
}

/** Returns the folders of the sleap-nn models among results, each empty or ending in a slash. */
export function modelFoldersIn({ files }: ResultFiles): string[] {
  const paths = new Set(files.map(({ path }) => path));
  return [...paths].filter((path) => path.split("/").at(-1) === TRAINING_CONFIG)
    .map((path) => path.slice(0, -TRAINING_CONFIG.length))
    .filter((folder) => paths.has(`${folder}best.ckpt`));
}

/**
 * Returns the metrics of each model and validation set. A model without any has one row of nulls.
 *
 * @param unread Called with the error for each file that cannot be read.
 * @param recordOf Gets a model's folder within the results, and its type.
 */
export async function readModelMetrics(
  results: ResultFiles,
  unread: (reason: string) => void,
  recordOf: (model: string, type: string | undefined) => Promise<SplitRecord>,
): Promise<ModelMetrics[]> {
  const read = (path: string, kind: typeof CONFIG_TEXT) =>
    readResultText(results, path, kind).catch((error: unknown) => {
      if (!(error instanceof TextFileError)) throw error;
      return void unread(error.message);
    });
  const all: ModelMetrics[] = [];
  for (const folder of modelFoldersIn(results)) {
    const config = await read(`${folder}${TRAINING_CONFIG}`, CONFIG_TEXT) ?? "";
    const [name, type] = [folder.slice(0, -1) || ".", modelTypeIn(config)];
    const training = readSavedTraining(config);
    const model = { model: name, type: type ?? null };
    const validation_overlap = overlapOf(training, await recordOf(name, type));
    const sets:
      (Pick<ModelMetrics, "model" | "validation_file"> & { set: number; saved: SavedMetrics })[] =
        [];
    for (const { path } of results.files.filter(({ path }) => path.startsWith(folder))) {
      const [, set] = /^metrics\.val\.(\d+)\.json$/.exec(path.slice(folder.length)) ?? [];
      const text = set === undefined ? undefined : await read(path, METRICS_TEXT);
      if (text === undefined) continue;
      const decoded = decodeJson(text, metricsSchema);
      if (!decoded.ok) {
        unread(`Invalid metrics in ${join(results.folder, path)}: ${decoded.reason}`);
      } else {
        const validation_file = validationFiles(training)[Number(set)] ?? null;
        sets.push({ model: name, validation_file, set: Number(set), saved: decoded.value });
      }
    }
    const distinct = distinctSets(sets).map(({ saved }) => saved);
    const total = distinct.length > 1 && { all_sets: pooledError(distinct) };
    const rows = sets.toSorted((one, other) => one.set - other.set).map((one): ModelMetrics => ({
      ...{ ...model, validation_set: one.set, ...figuresOf(one.saved, training.skeleton) },
      ...{ validation_file: one.validation_file, validation_overlap, ...total },
    }));
    const hasFiles = results.files.some(({ path }) => path.startsWith(`${folder}metrics.val.`));
    const none = { validation_set: null, ...figuresOf({}, []), ...missingReason(config, hasFiles) };
    all.push(
      ...rows.length > 0
        ? rows
        : [{ ...model, ...none, validation_file: null, validation_overlap }],
    );
  }
  return all;
}

function validationFiles(training: SavedTraining): readonly string[] {
  const { validationFiles, trainingFiles, validatesOnTraining } = training;
  return validationFiles.length === 0 || validatesOnTraining ? trainingFiles : validationFiles;
}

/** Returns the error of all points of several sets, as sleap-nn computes it for one. */
function pooledError(sets: readonly SavedMetrics[]): ErrorFigures {
  const distances = sets.flatMap(({ distance_metrics }) => distance_metrics?.dists.flat() ?? [])
    .filter((distance) => distance !== null);
  const frames = sets.map(measuredFrames);
  return {
    validation_frames: frames.reduce(
      (sum, own) => sum === null || own === null ? null : sum + own,
      0,
    ),
    error_median_px: percentile(distances, 50) ?? null,
    error_p95_px: percentile(distances, 95) ?? null,
  };
}

function measuredFrames({ distance_metrics: distances }: SavedMetrics): number | null {
  if (distances === undefined || distances.frame_idxs.length !== distances.dists.length) {
    return null;
  }
  const { dists, frame_idxs: frames, video_paths: videos } = distances;
  const places = dists.flatMap((row, at) =>
    [row].flat().some((distance) => distance !== null)
      ? JSON.stringify([videos[at], frames[at]])
      : []
  );
  return new Set(places).size;
}

function missingReason(config: string, hasFiles: boolean): Pick<ModelMetrics, "missing_reason"> {
  const version = writerVersion(config);
  if (version === undefined) return {};
  if (compareVersions(version, METRICS_SINCE) < 0) return { missing_reason: "old_sleap_nn" };
  return hasFiles ? {} : { missing_reason: "not_evaluated" };
}

function figuresOf(
  metrics: SavedMetrics,
  names: readonly string[],
): Omit<ModelMetrics, "model" | "type" | `validation_${"set" | "file" | "overlap"}`> {
  const { distance_metrics: distances, detection_metrics: animals, visibility_metrics } = metrics;
  const rates = animals ?? visibility_metrics;
  const rows = distances?.dists.filter((row) => Array.isArray(row)) ?? [];
  const isNamed = rows.length > 0 && rows.every(({ length }) => length === names.length);
  const parts = (isNamed ? names : []).map((name, column) => ({
    name,
    error: percentile(rows.flatMap((row) => row[column] ?? []), 50),
  }));
  return {
    error_median_px: distances?.p50 ?? null,
    error_p95_px: distances?.p95 ?? null,
    map: metrics.voc_metrics?.["oks_voc.mAP"] ?? null,
    precision: rates?.precision ?? null,
    recall: rates?.recall ?? null,
    counted: animals ? "animals" : rates ? "body_parts" : null,
    weakest_parts: parts
      .flatMap(({ name, error }) => error === undefined ? [] : { name, error_median_px: error })
      .toSorted((one, other) => other.error_median_px - one.error_median_px).slice(0, WEAKEST_MAX),
    unmatched_parts: parts.filter(({ error }) => error === undefined).map(({ name }) => name),
    validation_frames: measuredFrames(metrics),
  };
}

/** Interpolates between neighbours, as NumPy does. */
function percentile(values: readonly number[], percent: number): number | undefined {
  const sorted = values.toSorted((one, other) => one - other);
  const place = (sorted.length - 1) * percent / 100;
  const [low, high] = [sorted[Math.floor(place)], sorted[Math.ceil(place)]];
  const weight = place % 1;
  return low === undefined || high === undefined ? undefined : low * (1 - weight) + high * weight;
}
