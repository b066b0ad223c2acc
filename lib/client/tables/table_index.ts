/** Describes each recording of an exported study, for programs and as the rows of its index. */

import { join } from "node:path";
import { csvCell, withoutFormula } from "../../text/csv.ts";
import { QUALITY_FLAG_KINDS } from "../../sleap/quality/video_quality.ts";
import type { ExportFormat } from "../../sleap/runner/prediction_export.ts";
import type { ExportedRecording } from "./export_types.ts";
import { tableName, TABLES_FOLDER } from "../study/core/file_names.ts";
import type { StudyLedger } from "../study/core/ledger.ts";
import { LOCAL_PATHS as paths } from "../study/local_paths.ts";
import type { RecordingRow } from "./core/table_rows.ts";
import { type ProblemKind, problemKind } from "./core/table_problem.ts";

/** A recording, and why it has no current table. */
export interface IndexRow extends Omit<ExportedRecording, "file"> {
  readonly file: string | null;
  readonly problem: ProblemKind | null;
}

export function indexRow(
  row: RecordingRow,
  { home, ledger, model }: {
    readonly home: string;
    readonly ledger: StudyLedger;
    readonly model: string | null;
  },
): IndexRow {
  const { name, video, file, problem } = row;
  const known = problem ? undefined : ledger.recordings[name];
  const { flags, fps = null, warnings = [], frames } = known?.facts ?? {};
  const tableIn = (format: ExportFormat) => known && ledger.tables[tableName(name, format)];
  const tableWarnings = ledger.formats.flatMap((format) => tableIn(format)?.warnings ?? []);
  const formats = ledger.formats.filter((format) => tableIn(format)?.sha256);
  return {
    name,
    video: video.place ?? video.path,
    tables: Object.fromEntries(
      formats.map((format) => [format, join(home, TABLES_FOLDER, tableName(name, format))]),
    ),
    file: file?.path ?? null,
    corrected: file?.isCorrected ?? false,
    model,
    job: file?.run.jobId ?? null,
    fps,
    flags: flags ? QUALITY_FLAG_KINDS.filter((kind) => flags.includes(kind)) : null,
    warnings: [...new Set([...warnings, ...tableWarnings])],
    frames: frames ?? { tracked: null, total: null },
    times: known?.clock ? "video" : null,
    problem: problem ? problemKind(problem) : null,
  };
}

/** Returns the index. Its paths are relative to the study, so that a move does not change it. */
export function indexCsv(
  rows: readonly IndexRow[],
  formats: readonly ExportFormat[],
  home: string,
): string {
  const pathOf = (path: string | null | undefined) =>
    path && paths.isWithin(home, path)
      ? withoutFormula(paths.recordedPath(home, path))
      : path ?? null;
  const columns: Record<string, (row: IndexRow) => string> = {
    video: ({ name }) => csvCell(name),
    ...Object.fromEntries(
      formats.map((format) => [format, ({ tables }: IndexRow) => csvCell(pathOf(tables[format]))]),
    ),
    problem: ({ problem }) => csvCell(problem),
    corrected: ({ file, corrected }) => file === null ? "" : String(corrected),
    source_file: ({ file }) => csvCell(pathOf(file)),
    video_file: ({ video }) => csvCell(pathOf(video)),
    model: ({ model }) => csvCell(model),
    job: ({ job }) => csvCell(job),
    fps: ({ fps }) => csvCell(fps),
    flags: ({ flags }) => csvCell(flags?.join(" ") || null),
    warnings: ({ warnings }) => csvCell(warnings.join(" ") || null),
    flag_state: ({ flags }) => csvCell(flags === null ? "unmeasured" : "measured"),
    frames_tracked: ({ frames }) => csvCell(frames.tracked),
    frames_total: ({ frames }) => csvCell(frames.total),
    times: ({ times }) => csvCell(times),
  };
  const cells = Object.values(columns);
  const lines = [Object.keys(columns), ...rows.map((row) => cells.map((cellOf) => cellOf(row)))];
  return lines.map((line) => `${line.join(",")}\r\n`).join("");
}
