/** Renders the ranking of a sweep for the terminal. */

import { basename } from "node:path";
import { count, formatLoss, formatPixels, formatRate } from "../../text/amount.ts";
import type { SweepRow } from "../../results/sweep_row.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { FILE_SEPARATOR, withoutSeed } from "../../planning/sweep_cells.ts";
import { validationText } from "../../sleap/labels/core/metrics_overview.ts";
import { overlapWarning } from "../../sleap/labels/core/validation_overlap.ts";
import { type Column, tableLines } from "./table.ts";

/** The runs of one line: one, or its repeats over seeds, best first. */
type Runs = readonly SweepRow[];
type NumberKey = { [Key in keyof SweepRow]: SweepRow[Key] extends number | null ? Key : never }[
  keyof SweepRow
];

/** Returns a sweep's table, then its warnings and failures. Empty columns are omitted. */
export function sweepLines(rows: readonly SweepRow[]): string[] {
  const lines = [
    ...Map.groupBy(rows, (row) => row.rank === null ? row : `${row.type} ${row.rank}`).values(),
  ];
  const column = (head: string, text: (runs: Runs) => string | undefined): Column<Runs>[] =>
    lines.some(text) ? [{ head, droppedAt: 0, cell: (runs) => text(runs) || "-" }] : [];
  const range = (head: string, key: NumberKey, format: (value: number) => string = String) =>
    column(head, (runs) => rangeText(runs.flatMap((run) => run[key] ?? []), format));
  const columns = [
    range("RANK", "rank"),
    column("SETTING", settingText),
    column("MODEL", ([first]) => first?.type ?? undefined),
    range("mAP", "map", formatRate),
    range("PRECISION", "precision", formatRate),
    range("RECALL", "recall", formatRate),
    range("MEDIAN ERROR", "error_median_px", formatPixels),
    column("MEASURED ON", basisText),
    range("TEST ERROR", "test_error_median_px", formatPixels),
    range("VAL LOSS", "val_loss", formatLoss),
    column(
      "FOLDER",
      (runs) => runs.flatMap(({ folder }) => folder ? basename(folder) : []).join(" "),
    ),
  ];
  return [
    ...tableLines(lines, columns.flat(), { columns: Infinity, isColored: false }),
    ...new Set(rows.flatMap(({ warning }) => warning ? cleanText(`Warning: ${warning}`) : [])),
    ...rows.flatMap(({ setting, validation_overlap: overlap }) => {
      const warning = overlapWarning(overlap ?? "none");
      return warning === undefined ? [] : cleanText(`Warning for ${setting}: ${warning}`);
    }),
    ...rows.flatMap(({ setting, job_id, failure }) =>
      failure === null ? [] : cleanText(`${setting} (${job_id}): ${failure}`)
    ),
  ];
}

function settingText([first, ...repeats]: Runs): string | undefined {
  if (first === undefined || repeats.length === 0) return first?.setting;
  return [withoutSeed(first.setting), count(1 + repeats.length, "seed")].filter(Boolean).join(", ");
}

function basisText(runs: Runs): string {
  const frames = runs.flatMap((run) => run.validation_frames || []);
  const files = runs.flatMap((run) => run.validation_file?.split(FILE_SEPARATOR) ?? []);
  if (frames.length === 0) return "";
  const least = Math.min(...frames);
  const most = Math.max(...frames);
  return (least < most ? `${least} to ` : "") + validationText(most, [...new Set(files)]);
}

function rangeText(values: readonly number[], format: (value: number) => string): string {
  if (values.length === 0) return "";
  return [...new Set([Math.min(...values), Math.max(...values)].map(format))].join(" to ");
}
