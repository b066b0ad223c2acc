/**
 * Reads how well trained models did on their validation labels, from sleap-nn's JSON metrics. The
 * `.npz` files beside them are pickles, which can run code, and are never opened.
 */

import { join } from "node:path";
import { TextFileError, type TextKind } from "../../os/disk/text_file.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { modelTypeIn } from "../config/model_pipeline.ts";
import { readSavedTraining, type SavedTraining } from "../config/saved_training.ts";
import { writerVersion } from "../config/writer_version.ts";
import { compareVersions } from "../runner/sleap_nn_version.ts";
import { distinctSets } from "./core/metrics_overview.ts";
import type {
  Accuracy,
  ModelFigures,
  ModelMetrics,
  ValidationFigures,
} from "./core/metrics_row.ts";
import {
  type EvaluatedSet,
  figuresOf,
  labelledAnimals,
  metricsSchema,
  pooledFigures,
  type SavedMetrics,
} from "./core/saved_metrics.ts";
import { overlapOf, type SplitRecord, testOverlapOf } from "./core/validation_overlap.ts";
import { readResultText, type ResultFiles } from "./result_text.ts";

/** The file in which sleap-nn saves a model's complete configuration. */
export const TRAINING_CONFIG = "training_config.yaml";
/** How that file is read. */
export const CONFIG_TEXT = { what: "model configuration", bytesMax: 1024 ** 2 };
/** They hold one distance for each labelled point. Higher: a worker's file takes more memory. */
export const METRICS_TEXT = { what: "metrics file", bytesMax: 64 * 1024 ** 2 };
/** The first sleap-nn that saves metrics as JSON. It saves none if it finds no animal. */
const METRICS_SINCE = "0.3.2";

/** Returns the folders of the sleap-nn models among results, each empty or ending in a slash. */
export function modelFoldersIn({ files }: ResultFiles): string[] {
  const paths = new Set(files.map(({ path }) => path));
  return [...paths].filter((path) => path.split("/").at(-1) === TRAINING_CONFIG)
    .map((path) => path.slice(0, -TRAINING_CONFIG.length))
    .filter((folder) => paths.has(`${folder}best.ckpt`));
}

/** What is known about models besides their metrics. Paths are relative to the results. */
export interface ModelContext {
  /** Gets a model's folder, and its type. */
  recordOf(model: string, type: string | undefined): Promise<SplitRecord>;
  /** Counts the labelled animals in a labels file, if it can be read. */
  countAnimals(labels: string): Promise<number | undefined>;
  /** Called with the error for each file that cannot be read. */
  unread(reason: string): void;
}

/**
 * Returns the metrics of each model and validation set. A model without any has one row of nulls,
 * as does one that may have learnt its validation frames, whose figures would be too good.
 */
export async function readModelMetrics(
  results: ResultFiles,
  context: ModelContext,
): Promise<ModelMetrics[]> {
  const all: ModelMetrics[] = [];
  for (const folder of modelFoldersIn(results)) {
    all.push(...await new ModelReader(results, folder, context).rows());
  }
  return all;
}

interface NumberedSet extends EvaluatedSet {
  readonly number: number;
}

/** Reads the metrics in one model's folder. */
class ModelReader {
  readonly #results: ResultFiles;
  readonly #folder: string;
  readonly #context: ModelContext;

  constructor(results: ResultFiles, folder: string, context: ModelContext) {
    this.#results = results;
    this.#folder = folder;
    this.#context = context;
  }

  async rows(): Promise<ModelMetrics[]> {
    const config = await this.#read(TRAINING_CONFIG, CONFIG_TEXT) ?? "";
    const name = this.#folder.slice(0, -1) || ".";
    const type = modelTypeIn(config);
    const training = readSavedTraining(config);
    const { skeleton, testFiles: files } = training;
    const model = { model: name, type: type ?? null };
    const record = await this.#context.recordOf(name, type);
    const validation_overlap = overlapOf(training, record);
    const test_overlap = testOverlapOf(training, record);
    const tests = await this.#sets("test", [...files.keys()]);
    const test = tests.length > 0 &&
      (test_overlap === "none" ? { test: testFigures(tests, training) } : { test_overlap });
    const sets = (await this.#sets("val", this.#validationNumbers(training))).map((
      set,
    ) => ({ ...set, model: name, validation_file: validationFiles(training)[set.number] ?? null }));
    if (sets.length === 0 || validation_overlap !== "none") {
      const reason = sets.length === 0
        ? missingReason(config, this.#numbers(/^metrics\.val\.(\d+)\./).length > 0)
        : { missing_reason: "validation_overlap" as const };
      const none = { validation_set: null, ...onValidation(figuresOf({}, [])), ...reason };
      return [{ ...model, ...none, validation_file: null, validation_overlap, ...test }];
    }
    const distinct = distinctSets(sets);
    const { counted: _, weakest_parts: _weakest, unmatched_parts: _unmatched, ...all_sets } =
      onValidation(pooledFigures(distinct, skeleton));
    return sets.map(({ number, saved, validation_file }) => ({
      ...model,
      validation_set: number,
      ...onValidation(figuresOf(saved, skeleton)),
      validation_file,
      validation_overlap,
      ...distinct.length > 1 && { all_sets },
      ...test,
    }));
  }

  /** Returns the validation sets that sleap-nn has saved, or else those of the configuration. */
  #validationNumbers(training: SavedTraining): number[] {
    const saved = this.#numbers(/^labels_gt\.val\.(\d+)\.slp$/);
    if (saved.length > 0) return saved;
    // sleap-nn evaluates at most one set for each training file.
    return [...validationFiles(training).keys()].slice(0, training.trainingFiles.length);
  }

  /**
   * Returns the sets of a split, or none if no metrics can be read. Each of the `expected` ones counts
   * even without metrics, or a model would be judged only where it has found animals.
   */
  async #sets(
    split: "val" | "test",
    expected: readonly number[],
  ): Promise<NumberedSet[]> {
    const saved = new Map<number, SavedMetrics>();
    const present = this.#numbers(new RegExp(`^metrics\\.${split}\\.(\\d+)\\.json$`));
    for (const number of present) {
      const metrics = await this.#metrics(`metrics.${split}.${number}.json`);
      if (metrics !== undefined) saved.set(number, metrics);
    }
    if (saved.size === 0) return [];
    const numbers = [...new Set([...present, ...expected])].toSorted((one, other) => one - other);
    const sets = [];
    for (const number of numbers) {
      const metrics = saved.get(number) ?? {};
      const labels = `${this.#folder}labels_gt.${split}.${number}.slp`;
      // The count only weighs a set against others. The matched animals are its lower bound.
      const animals = numbers.length === 1 ? undefined : labelledAnimals(metrics) ??
        await this.#context.countAnimals(labels) ??
        (metrics.distance_metrics?.dists.length || undefined);
      sets.push({ number, saved: metrics, animals });
    }
    return sets;
  }

  /** Returns the number that `pattern` captures in each of the model's files. */
  #numbers(pattern: RegExp): number[] {
    return this.#results.files.filter(({ path }) => path.startsWith(this.#folder))
      .flatMap(({ path }) => pattern.exec(path.slice(this.#folder.length))?.[1] ?? []).map(Number);
  }

  async #metrics(name: string): Promise<SavedMetrics | undefined> {
    const text = await this.#read(name, METRICS_TEXT);
    if (text === undefined) return undefined;
    const decoded = decodeJson(text, metricsSchema);
    if (decoded.ok) return decoded.value;
    const path = join(this.#results.folder, this.#folder, name);
    return void this.#context.unread(`Invalid metrics in ${path}: ${decoded.reason}`);
  }

  async #read(name: string, kind: TextKind): Promise<string | undefined> {
    try {
      return await readResultText(this.#results, this.#folder + name, kind);
    } catch (error) {
      if (!(error instanceof TextFileError)) throw error;
      return void this.#context.unread(error.message);
    }
  }
}

function testFigures(sets: readonly NumberedSet[], training: SavedTraining): Accuracy {
  const { skeleton, testFiles: files } = training;
  const figures = { files, ...pooledFigures(sets, skeleton) };
  const missed = sets.filter(({ saved }) => (saved.distance_metrics?.p50 ?? null) === null)
    .flatMap(({ number }) => files[number] ?? []);
  if (figures.error_median_px === null || missed.length === 0) return figures;
  return { ...figures, missed_files: missed };
}

function onValidation({ frames, ...figures }: ModelFigures): ValidationFigures {
  return { ...figures, validation_frames: frames };
}

function validationFiles(training: SavedTraining): readonly string[] {
  const { validationFiles, trainingFiles, validatesOnTraining } = training;
  return validationFiles.length === 0 || validatesOnTraining ? trainingFiles : validationFiles;
}

function missingReason(config: string, hasFiles: boolean): Pick<ModelMetrics, "missing_reason"> {
  const version = writerVersion(config);
  if (version === undefined) return {};
  if (compareVersions(version, METRICS_SINCE) < 0) return { missing_reason: "old_sleap_nn" };
  return hasFiles ? {} : { missing_reason: "not_evaluated" };
}
