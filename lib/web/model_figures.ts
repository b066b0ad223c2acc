/** Formats a model's metrics for the page. */

import { formatPixels, formatRate } from "../base/text/amount.ts";
import { cleanText } from "../protocol/name/terminal_text.ts";
import {
  distinctSets,
  overallError,
  setName,
  validationText,
} from "../sleap/labels/core/metrics_overview.ts";
import type { ErrorFigures, ModelMetrics } from "../sleap/labels/core/metrics_row.ts";
import { overlapWarning } from "../sleap/labels/core/validation_overlap.ts";
import type { PageMetrics } from "./page/job_model.ts";

/** Follows the error itself, because a wide table may show the warning's column only after scrolling. */
const REMARKS = { none: "", unknown: " (may be too good)", some: " (too good)" } as const;

/** Returns the figures of each of one model's validation sets, after their total if there are several. */
export function pageMetricsOf(rows: readonly ModelMetrics[]): PageMetrics[] {
  const sets = distinctSets(rows);
  const [first, second] = sets;
  const total = overallError(rows);
  if (first === undefined || total === undefined) return [];
  if (first.validation_set === null) return [{ setName: "", figures: [] }];
  const warning = overlapWarning(first.validation_overlap) ?? "";
  const shown = (
    name: string,
    error: ErrorFigures,
    files: readonly string[],
    others: PageMetrics["figures"],
  ): PageMetrics => {
    const figures: PageMetrics["figures"] = [
      ["Median error", formatPixels(error.error_median_px) + REMARKS[first.validation_overlap]],
      ["95th percentile", formatPixels(error.error_p95_px)],
      ...others,
      ["Error measured on", validationText(error.validation_frames, files)],
      ["Warning", warning],
    ];
    return {
      setName: cleanText(name),
      figures: figures.filter(([, value]) => value !== "")
        .map(([name, value]) => [name, cleanText(value)]),
    };
  };
  const each = sets.map((row) => {
    const name = second ? setName(row, sets) ?? `validation set ${row.validation_set}` : "";
    return shown(
      name,
      row,
      row.validation_file === null ? [] : [row.validation_file],
      otherFigures(row),
    );
  });
  return second ? [shown("all files", total, total.validation_files, []), ...each] : each;
}

function otherFigures(metrics: ModelMetrics): PageMetrics["figures"] {
  const counted = metrics.counted === "animals" ? "animals" : "body parts";
  const weakest = metrics.weakest_parts
    .map((part) => `${part.name} ${formatPixels(part.error_median_px)}`);
  return [
    ["mAP", formatRate(metrics.map)],
    [`Precision (${counted})`, formatRate(metrics.precision)],
    [`Recall (${counted})`, formatRate(metrics.recall)],
    ["Weakest body parts", weakest.join(", ")],
    ["Never found, or not labelled", metrics.unmatched_parts.join(", ")],
  ];
}
