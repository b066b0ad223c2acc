/** Ranks the runs of a sweep by their validation metrics, and writes the table for a spreadsheet. */

import { join } from "node:path";
import { csvCell } from "../base/text/csv.ts";
import type { SweepRow } from "../client/job/sweep_row.ts";
import { readText, TextFileError } from "../os/disk/text_file.ts";
import type { ResultFiles } from "../sleap/labels/model_metrics.ts";
import { TrainingLogParser } from "../sleap/runner/training_log.ts";
import { readModelQuality } from "./model_quality.ts";

/** The table's name among a sweep's results. */
export const SWEEP_TABLE = "sweep.csv";
const LOG_TEXT = { what: "training log", bytesMax: 64 * 1024 ** 2 };
const COLUMNS = [
  ...["rank", "setting", "type", "map", "precision", "recall", "error_median_px", "error_p95_px"],
  ...["val_loss", "folder", "job_id", "failure"],
  ...["validation_frames", "validation_file", "validation_overlap"],
] as const;

/** One run of a sweep. */
export interface SweepRun extends Pick<SweepRow, "setting" | "job_id" | "failure"> {
  /** Absent if it has failed. */
  readonly results: ResultFiles | undefined;
}

/**
 * Returns a row for each run. Each model type is ranked by itself, and failed runs come last.
 *
 * @param onUnreadable Called for each unreadable file.
 */
export async function rankSweep(
  runs: readonly SweepRun[],
  onUnreadable: (reason: string) => void,
): Promise<SweepRow[]> {
  const rows: (SweepRow & { readonly order: readonly number[] })[] = [];
  for (const { results, ...run } of runs) {
    const [metrics] = results === undefined ? [] : await readModelQuality(results, onUnreadable);
    const { type = null, map = null, precision = null, recall = null, counted } = metrics ?? {};
    const { error_median_px = null, error_p95_px = null } = metrics ?? {};
    const { validation_frames = null, validation_file = null, validation_overlap = null } =
      metrics ?? {};
    const val_loss = results === undefined ? null : await leastLoss(results, onUnreadable);
    // For body parts, precision and recall only measure visibility, so they are not ranked.
    const f1 = counted === "animals" && precision && recall ? 2 / (1 / precision + 1 / recall) : 0;
    rows.push({
      ...{ rank: null, ...run, type, map, precision, recall, error_median_px, error_p95_px },
      ...{ validation_frames, validation_file, validation_overlap, val_loss },
      folder: results?.folder ?? null,
      order: [-(map ?? 0), -f1, error_median_px ?? Number.MAX_VALUE, val_loss ?? Number.MAX_VALUE],
    });
  }
  const trained = Map.groupBy(rows.filter(({ failure }) => failure === null), ({ type }) => type);
  const ranked = [...trained.values()].flatMap((group) =>
    group.toSorted((one, other) =>
      one.order.map((value, at) => value - (other.order[at] ?? 0)).find(Boolean) ?? 0
    ).map((row, at) => ({ ...row, rank: at + 1 }))
  );
  return [...ranked, ...rows.filter(({ failure }) => failure !== null)]
    .map(({ order: _order, ...row }) => row);
}

/** Returns the table as CSV, with text escaped against formula injection. */
export function sweepCsv(rows: readonly SweepRow[]): string {
  return [COLUMNS, ...rows.map((row) => COLUMNS.map((name) => row[name]))]
    .map((cells) => `${cells.map(csvCell).join(",")}\r\n`).join("");
}

async function leastLoss(
  { folder, files }: ResultFiles,
  onUnreadable: (reason: string) => void,
): Promise<number | null> {
  const log = files.find(({ path }) => path.split("/").at(-1) === "training_log.csv");
  if (log === undefined) return null;
  try {
    const losses = new TrainingLogParser().push(await readText(join(folder, log.path), LOG_TEXT))
      .flatMap((entry) => entry.kind === "row" && entry.row.isOver ? entry.row.valLoss ?? [] : []);
    return losses.length === 0 ? null : losses.reduce((one, other) => Math.min(one, other));
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    onUnreadable(error.message);
    return null;
  }
}
