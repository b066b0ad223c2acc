/** Ranks the runs of a sweep by their validation metrics, and writes the table for a spreadsheet. */

import { join } from "node:path";
import { csvCell } from "../text/csv.ts";
import type { SweepRow } from "../results/sweep_row.ts";
import { readText, TextFileError, type TextKind } from "../os/disk/text_file.ts";
import { splitSettings } from "../sleap/config/saved_training.ts";
import {
  measuredSets,
  missedFilesWarnings,
  missedSetNames,
  overallFigures,
} from "../sleap/labels/core/metrics_overview.ts";
import { CONFIG_TEXT, TRAINING_CONFIG } from "../sleap/labels/model_metrics.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";
import { TrainingLogParser } from "../sleap/runner/training_log.ts";
import { readModelQuality } from "./model_quality.ts";
import { FILE_SEPARATOR, withoutSeed } from "./sweep_cells.ts";

/** The table's name among a sweep's results. */
export const SWEEP_TABLE = "sweep.csv";
const LOG_TEXT = { what: "training log", bytesMax: 64 * 1024 ** 2 };
const COLUMNS = [
  ...["rank", "setting", "type", "map", "precision", "recall", "error_median_px", "error_p95_px"],
  ...["val_loss", "folder", "job_id", "failure"],
  ...["validation_frames", "validation_file", "validation_overlap"],
  ...["test_map", "test_error_median_px", "warning"],
] as const;
const OTHER_FRAMES = "The runs were validated on different frames, so their figures also differ " +
  "by chance. To compare them on the same frames, add --val-labels.";

/** One run of a sweep. */
export interface SweepRun extends Pick<SweepRow, "setting" | "job_id" | "failure"> {
  /** Absent if it has failed. */
  readonly results: ResultFiles | undefined;
}

/** A run before its rank is known. */
interface MeasuredRun {
  readonly row: SweepRow;
  /** The figures that rank it, each lower if better. */
  readonly order: readonly number[];
  /** Equal for runs with the same validation frames. */
  readonly split: string;
  readonly warnings: readonly string[];
}

/**
 * Returns a row for each run. Each model type is ranked by itself, and failed runs come last. Repeats
 * over seeds are ranked together, by their means.
 *
 * @param onUnreadable Called for each unreadable file.
 */
export async function rankSweep(
  runs: readonly SweepRun[],
  onUnreadable: (reason: string) => void,
): Promise<SweepRow[]> {
  const measured: MeasuredRun[] = [];
  for (const run of runs) measured.push(await measure(run, onUnreadable));
  const trained = measured.filter(({ row }) => row.failure === null);
  const ranked = [...Map.groupBy(trained, ({ row }) => row.type).values()].flatMap((rivals) => {
    const shared = new Set(rivals.map(({ split }) => split)).size > 1 ? [OTHER_FRAMES] : [];
    return [...Map.groupBy(rivals, ({ row }) => withoutSeed(row.setting)).values()]
      .map((repeats) => ({ repeats, order: meanOrder(repeats) })).toSorted(compareOrders)
      .flatMap(({ repeats }, at) =>
        repeats.toSorted(compareOrders).map(({ row, warnings }) => ({
          ...row,
          rank: at + 1,
          warning: [...shared, ...warnings].join(" ") || null,
        }))
      );
  });
  return [...ranked, ...measured.map(({ row }) => row).filter(({ failure }) => failure !== null)];
}

async function measure(
  { results, ...run }: SweepRun,
  onUnreadable: (reason: string) => void,
): Promise<MeasuredRun> {
  const sets = results === undefined ? [] : await readModelQuality(results, onUnreadable);
  const { type = null, validation_overlap = null, test } = sets[0] ?? {};
  const total = overallFigures(sets);
  const { map = null, precision = null, recall = null, validation_frames = null } = total ?? {};
  const { error_median_px = null, error_p95_px = null, validation_files = [] } = total ?? {};
  const validation_file = validation_files.join(FILE_SEPARATOR) || sets[0]?.validation_file || null;
  const read = (name: string, kind: TextKind) =>
    results && readRunFile(results, name, kind, onUnreadable);
  const val_loss = leastLoss(await read("training_log.csv", LOG_TEXT) ?? "");
  // For body parts, precision and recall only measure visibility, so they are not ranked.
  const countsAnimals = sets.some(({ counted }) => counted === "animals");
  const f1 = countsAnimals && precision && recall ? 2 / (1 / precision + 1 / recall) : 0;
  return {
    row: {
      rank: null,
      ...run,
      type,
      map,
      precision,
      recall,
      error_median_px,
      error_p95_px,
      validation_frames,
      validation_file,
      validation_overlap,
      val_loss,
      folder: results?.folder ?? null,
      test_map: test?.map ?? null,
      test_error_median_px: test?.error_median_px ?? null,
      warning: null,
    },
    warnings: [
      ...missedFilesWarnings(missedSetNames(sets), `The error of ${run.setting}`),
      ...missedFilesWarnings(test?.missed_files, `The test error of ${run.setting}`),
    ],
    // The error covers only the animals that were found, so missing a hard file would lower it.
    order: [
      -(map ?? 0),
      -f1,
      -measuredSets(sets).length,
      error_median_px ?? Infinity,
      val_loss ?? Infinity,
    ],
    split: splitSettings(await read(TRAINING_CONFIG, CONFIG_TEXT) ?? "") ?? run.job_id,
  };
}

function meanOrder(runs: readonly MeasuredRun[]): number[] {
  return (runs[0]?.order ?? []).map((_, at) =>
    runs.reduce((sum, { order }) => sum + (order[at] ?? 0), 0) / runs.length
  );
}

/** Two unknown figures are infinite, and their difference is NaN, which counts as equal. */
function compareOrders(
  one: Pick<MeasuredRun, "order">,
  other: Pick<MeasuredRun, "order">,
): number {
  return one.order.map((value, at) => value - (other.order[at] ?? 0)).find(Boolean) ?? 0;
}

/** Returns the table as CSV, with text escaped against formula injection. */
export function sweepCsv(rows: readonly SweepRow[]): string {
  return [COLUMNS, ...rows.map((row) => COLUMNS.map((name) => row[name]))]
    .map((cells) => `${cells.map(csvCell).join(",")}\r\n`).join("");
}

function leastLoss(log: string): number | null {
  const losses = new TrainingLogParser().push(log)
    .flatMap((entry) => entry.kind === "row" && entry.row.isOver ? entry.row.valLoss ?? [] : []);
  return losses.length === 0 ? null : losses.reduce((one, other) => Math.min(one, other));
}

async function readRunFile(
  { folder, files }: ResultFiles,
  name: string,
  kind: TextKind,
  onUnreadable: (reason: string) => void,
): Promise<string | undefined> {
  const file = files.find(({ path }) => path.split("/").at(-1) === name);
  try {
    return file && await readText(join(folder, file.path), kind);
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    return void onUnreadable(error.message);
  }
}
