/** Renders the quality of trained models for the terminal. */

import { count, formatPixels, formatRate } from "../../text/amount.ts";
import {
  distinctSets,
  missedFilesWarnings,
  missedSetNames,
  setName,
  UNMEASURED_REASON,
  validationText,
  withoutParts,
  zeroMapReason,
} from "../../sleap/labels/core/metrics_overview.ts";
import type {
  ModelFigures,
  ModelMetrics,
  PredictionAccuracy,
} from "../../sleap/labels/core/metrics_row.ts";
import { overlapWarning, testOverlapWarning } from "../../sleap/labels/core/validation_overlap.ts";
import type { PathStyle } from "../terminal/output_style.ts";

/** An error of a few percent of the animal's size already gives a low mAP. */
const MAP_HINT = "1 is best; strict, so use it only to compare models";
const MISSING = {
  not_evaluated: `${UNMEASURED_REASON} Train for longer, or label more frames.`,
  old_sleap_nn: "It was trained with a sleap-nn before 0.3.2, which saved none.",
  unknown: "The trainer saved none that can be read.",
} as const;

/** Returns a few lines for each model and validation set. */
export function metricsLines(all: readonly ModelMetrics[]): string[] {
  return [...Map.groupBy(distinctSets(all), ({ model }) => model).values()].flatMap((sets) => {
    const [first] = sets;
    if (first === undefined) return [];
    const { model, type, all_sets: total, test } = first;
    const isAmbiguous = all.some((other) => other.type === type && other.model !== model);
    const name = type === null || isAmbiguous ? `the model in ${model}` : `the ${type} model`;
    const block = (frames: string, figures: ModelFigures, missed?: readonly string[]) => [
      `Quality of ${name} on ${frames}:`,
      ...figureLines(figures).map((line) => `  ${line}`),
      ...missedFilesWarnings(missed).map((warning) => `  Warning: ${warning}`),
    ];
    const untested = testOverlapWarning(first.test_overlap ?? "none");
    const tested = test
      ? block(`the test labels ${validationText(undefined, test.files)}`, test, test.missed_files)
      : untested === undefined
      ? []
      : [`No test figures for ${name}. ${untested}`];
    if (first.validation_set === null) {
      const { missing_reason: reason = "unknown", validation_overlap: overlap } = first;
      const why = reason === "validation_overlap" ? overlapWarning(overlap) : MISSING[reason];
      return [`No metrics for ${name}. ${why}`, ...tested];
    }
    return [
      ...sets.flatMap((set) =>
        block(framesText(set, sets), { ...set, frames: set.validation_frames })
      ),
      ...total
        ? block("all its validation frames", withoutParts(total, sets), missedSetNames(sets))
        : [],
      ...tested,
    ];
  });
}

/** Returns the figures of a prediction on labelled frames, and where they are saved. */
export function accuracyLines(accuracy: PredictionAccuracy, showPath: PathStyle): string[] {
  const { labelled_frames: frames, files, saved_in: file } = accuracy;
  const { counted, animal_precision: precision, animal_recall: recall } = accuracy;
  // Body parts count only in the animals that were found, so they hide the missed ones.
  const animals = counted === "animals" ? [] : foundLines("Animals", precision, recall);
  return [
    `Accuracy on the labels, in ${validationText(frames, files)}:`,
    ...[...figureLines(accuracy, animals), `Saved in ${showPath(file)}`].map((line) => `  ${line}`),
  ];
}

function framesText(metrics: ModelMetrics, sets: readonly ModelMetrics[]): string {
  const file = setName(metrics, sets);
  if (file !== undefined) return `the validation frames of ${file}`;
  return sets.length > 1 ? `validation set ${metrics.validation_set}` : "the validation frames";
}

function errorLine({ error_median_px: median, error_p95_px: p95, frames }: ModelFigures): string {
  if (median === null) return "Error: unknown, because no predicted point matches a label";
  const basis = frames ? `, measured on ${count(frames, "frame")}` : "";
  return `Error: median ${formatPixels(median)}, 95th percentile ${formatPixels(p95)}${basis}`;
}

function foundLines(what: string, precision: number | null, recall: number | null): string[] {
  if (precision === null && recall === null) return [];
  return [`${what} found: precision ${formatRate(precision)}, recall ${formatRate(recall)}`];
}

function figureLines(metrics: ModelFigures, animalLines: readonly string[] = []): string[] {
  const { map, precision, recall, counted, identity_accuracy: named } = metrics;
  const weakest = metrics.weakest_parts
    .map(({ name, error_median_px }) => `${name} (${formatPixels(error_median_px)})`);
  return [
    errorLine(metrics),
    ...map === null ? [] : [`mAP: ${formatRate(map)} (${zeroMapReason(metrics) ?? MAP_HINT})`],
    ...animalLines,
    ...named === undefined ? [] : [`Animals with the right name: ${formatRate(named)}`],
    ...foundLines(counted === "animals" ? "Animals" : "Body parts", precision, recall),
    ...weakest.length === 0 ? [] : [`Weakest body parts: ${weakest.join(", ")}`],
    ...metrics.unmatched_parts.length === 0
      ? []
      : [`Never found, or not labelled: ${metrics.unmatched_parts.join(", ")}`],
  ];
}
