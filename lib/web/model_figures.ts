/** Formats a model's metrics for the page. */

import { formatPixels, formatRate } from "../text/amount.ts";
import { cleanText } from "../text/terminal_text.ts";
import {
  distinctSets,
  missedFilesWarnings,
  missedSetNames,
  overallFigures,
  setName,
  validationText,
  withoutParts,
  zeroMapReason,
} from "../sleap/labels/core/metrics_overview.ts";
import type { Accuracy, ModelFigures, ModelMetrics } from "../sleap/labels/core/metrics_row.ts";
import { overlapWarning, testOverlapWarning } from "../sleap/labels/core/validation_overlap.ts";
import type { PageMetrics } from "./page/job_model.ts";

/**
 * Returns the figures of each of one model's validation sets, after their total if there are several,
 * and then those on its test labels.
 */
export function pageMetricsOf(rows: readonly ModelMetrics[]): PageMetrics[] {
  const sets = distinctSets(rows);
  const [first] = sets;
  const hasSeveral = sets.length > 1;
  const total = overallFigures(rows);
  if (first === undefined || total === undefined) return [];
  const { test, validation_overlap: overlap } = first;
  const tested = test ? [shown("test labels", test, test.files)] : [];
  const untested = testOverlapWarning(first.test_overlap ?? "none");
  if (untested) tested.push({ setName: "test labels", figures: [["Warning", untested]] });
  if (first.validation_set === null) {
    const why = first.missing_reason === "validation_overlap" ? overlapWarning(overlap) : undefined;
    return [{ setName: "", figures: why === undefined ? [] : [["Warning", why]] }, ...tested];
  }
  const each = sets.map((row) => {
    const name = hasSeveral ? setName(row, sets) ?? `validation set ${row.validation_set}` : "";
    const files = row.validation_file === null ? [] : [row.validation_file];
    return shown(name, { ...row, frames: row.validation_frames }, files);
  });
  const pooled = { ...withoutParts(total, sets), missed_files: missedSetNames(sets) };
  const all = shown("all files", pooled, total.validation_files);
  return [...hasSeveral ? [all] : [], ...each, ...tested];
}

function shown(
  name: string,
  measured: Omit<Accuracy, "files">,
  files: readonly string[],
): PageMetrics {
  const warnings = missedFilesWarnings(measured.missed_files);
  const figures: PageMetrics["figures"] = [
    ["Median error", formatPixels(measured.error_median_px)],
    ["95th percentile", formatPixels(measured.error_p95_px)],
    ...otherFigures(measured),
    ["Error measured on", validationText(measured.frames, files)],
    ["Warning", warnings.join(" ")],
  ];
  return {
    setName: cleanText(name),
    figures: figures.filter(([, value]) => value !== "")
      .map(([name, value]) => [name, cleanText(value)]),
  };
}

function otherFigures(metrics: ModelFigures): PageMetrics["figures"] {
  const counted = metrics.counted === "animals" ? "animals" : "body parts";
  const named = metrics.identity_accuracy;
  const weakest = metrics.weakest_parts
    .map((part) => `${part.name} ${formatPixels(part.error_median_px)}`);
  return [
    ["mAP", formatRate(metrics.map)],
    ["Why the mAP is 0", zeroMapReason(metrics) ?? ""],
    [`Precision (${counted})`, formatRate(metrics.precision)],
    [`Recall (${counted})`, formatRate(metrics.recall)],
    ["Animals with the right name", named === undefined ? "" : formatRate(named)],
    ["Weakest body parts", weakest.join(", ")],
    ["Never found, or not labelled", metrics.unmatched_parts.join(", ")],
  ];
}
