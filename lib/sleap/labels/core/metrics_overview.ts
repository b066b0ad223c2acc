/** Combines a model's validation sets, and words the frames and files that its figures rest on. */

import { count, formatRate } from "../../../text/amount.ts";
import { someNames } from "../../../text/name_list.ts";
import { nameOf } from "../../runner/foreign_path.ts";
import type { ModelFigures, ModelMetrics, TotalFigures } from "./metrics_row.ts";

/** What is said of a model whose evaluation has found nothing to measure. */
export const UNMEASURED_REASON =
  "It found no animals in its validation frames, or its training was cut off.";

/** Returns a warning if a model's error says nothing about some body parts. */
export function unmatchedPartsWarnings(parts: readonly string[] = []): string[] {
  if (parts.length === 0) return [];
  return [
    `Its error leaves out the body parts that were never found, or not labelled: ${
      someNames(parts)
    }.`,
  ];
}

/** Returns a warning if a model's error says nothing about some labels files. */
export function missedFilesWarnings(
  files: readonly string[] = [],
  subject: string = "Its error",
): string[] {
  if (files.length === 0) return [];
  return [
    `${subject} leaves out ${someNames(files)}, where it found no animals or has no metrics.`,
  ];
}

/**
 * Explains an mAP that is shown as 0 although points were found. A pose counts only if its object
 * keypoint similarity is at least 0.5. With sleap-nn's tolerance, that allows an error of 5.9% of the
 * square root of the pose's bounding box area, which is under 2.5 px for a box of 40 by 40 px.
 */
export function zeroMapReason(
  { map, error_median_px: error }: Pick<ModelFigures, "map" | "error_median_px">,
): string | undefined {
  if (error === null || formatRate(map) !== formatRate(0)) return undefined;
  return "too few poses are whole and within 6% of the animal's size; judge by the error and recall";
}

/** Returns the sets of one model that its overall error rests on. */
export function measuredSets(rows: readonly ModelMetrics[]): ModelMetrics[] {
  return distinctSets(rows).filter((row) => row.error_median_px !== null);
}

/** Names the sets of one model that its overall error leaves out, if it has such an error. */
export function missedSetNames(rows: readonly ModelMetrics[]): string[] {
  if (measuredSets(rows).length === 0) return [];
  return distinctSets(rows).filter((row) => row.error_median_px === null)
    .map((row) => setName(row, rows) ?? `validation set ${row.validation_set}`);
}

/** A model's figures on all its validation frames. */
export interface OverallFigures extends TotalFigures {
  readonly validation_files: readonly string[];
}

/** Drops repeated sets. sleap-nn evaluates a single validation file once for each training file. */
export function distinctSets<Row extends Pick<ModelMetrics, "model" | "validation_file">>(
  rows: readonly Row[],
): Row[] {
  return rows.filter(({ model, validation_file: file }, at) =>
    file === null ||
    rows.findIndex((one) => one.model === model && one.validation_file === file) === at
  );
}

/** Returns the overall figures from the rows of one model, or `undefined` if there are none. */
export function overallFigures(rows: readonly ModelMetrics[]): OverallFigures | undefined {
  const [first] = rows;
  if (first === undefined) return undefined;
  const total = first.all_sets ?? first;
  const { validation_frames, error_median_px, error_p95_px, map, precision, recall } = total;
  const { identity_accuracy } = total;
  const validation_files = measuredSets(rows).flatMap((row) => row.validation_file ?? []);
  const error = { validation_frames, error_median_px, error_p95_px };
  const names = identity_accuracy === undefined ? {} : { identity_accuracy };
  return { ...error, map, precision, recall, ...names, validation_files };
}

/** Returns the total of `rows` in the form that views take. Body parts are listed only for each set. */
export function withoutParts(total: TotalFigures, rows: readonly ModelMetrics[]): ModelFigures {
  const counted = rows.find((row) => row.counted !== null)?.counted ?? null;
  const frames = total.validation_frames;
  return { ...total, frames, counted, weakest_parts: [], unmatched_parts: [] };
}

/** Returns the name of a set's file, or its path if another of the model's sets has that name. */
export function setName(row: ModelMetrics, rows: readonly ModelMetrics[]): string | undefined {
  const { model, validation_file: file } = row;
  if (file === null) return undefined;
  const isShared = rows.some((other) =>
    other.model === model && other.validation_file !== file &&
    nameOf(other.validation_file ?? "") === nameOf(file)
  );
  return isShared ? file : nameOf(file);
}

/**
 * Words what an error rests on, as far as that is known.
 *
 * @example
 * ```ts
 * import { equal } from "node:assert/strict";
 * equal(validationText(7, ["/lab/mice.slp", "/lab/fixes.slp"]), "7 frames of mice.slp, fixes.slp");
 * equal(validationText(undefined, []), "");
 * ```
 */
export function validationText(
  frames: number | null | undefined,
  files: readonly string[],
): string {
  const names = files.length > 2 ? count(files.length, "file") : files.map(nameOf).join(", ");
  return [frames ? count(frames, "frame") : "", names].filter(Boolean).join(" of ");
}
