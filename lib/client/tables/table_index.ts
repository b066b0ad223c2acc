/** Describes each recording of an exported study, for programs and as the rows of its index. */

import { join } from "node:path";
import { csvCell } from "../../text/csv.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { QUALITY_FLAG_KINDS } from "../../sleap/quality/video_quality.ts";
import type { ExportFormat } from "../../sleap/runner/prediction_export.ts";
import type { ExportedRecording } from "./export_types.ts";
import {
  recordedPath,
  tableName,
  TABLES_FOLDER,
  type TablesRecord,
} from "../study/study_records.ts";
import type { ListedRecording, TableProblem } from "./study_listing.ts";

/** A recording, and why it has no current table. */
export interface IndexRow extends Omit<ExportedRecording, "file"> {
  readonly file: string | null;
  readonly problem: TableProblem["kind"] | null;
}

export function indexRow(
  recording: ListedRecording,
  problem: TableProblem | undefined,
  { home, record, model }: {
    readonly home: string;
    readonly record: TablesRecord;
    readonly model: string | null;
  },
): IndexRow {
  const { name, video, file } = recording;
  const { flags, fps = null, warnings = [] } = record.recordings[name]?.facts ?? {};
  const formats = problem
    ? []
    : record.formats.filter((format) => record.tables[tableName(name, format)]?.sha256);
  return {
    name,
    video: video.place ?? video.recorded,
    tables: Object.fromEntries(
      formats.map((format) => [format, join(home, TABLES_FOLDER, tableName(name, format))]),
    ),
    file: file?.path ?? null,
    corrected: file?.isCorrected ?? false,
    model,
    job: file?.family.tracking?.job_id ?? null,
    fps,
    flags: flags ? QUALITY_FLAG_KINDS.filter((kind) => flags.includes(kind)) : null,
    warnings,
    problem: problem?.kind ?? null,
  };
}

/** Returns the index. Its paths are relative to the study, so that a move does not change it. */
export function indexCsv(
  rows: readonly IndexRow[],
  formats: readonly ExportFormat[],
  home: string,
): string {
  // `csvCell` would put an apostrophe before such a name, which a script could then not open.
  const pathOf = (path: string | null | undefined) =>
    path && isWithin(home, path)
      ? recordedPath(home, path).replace(/^[=+\-@\t\r]/, "./$&")
      : path ?? null;
  const head = [
    ...["video", ...formats, "problem", "corrected", "source_file", "video_file"],
    ...["model", "job", "fps", "flags", "warnings"],
  ];
  const lines = rows.map((row) =>
    [
      ...[row.name, ...formats.map((format) => pathOf(row.tables[format])), row.problem].map(
        csvCell,
      ),
      row.file === null ? "" : row.corrected,
      ...[pathOf(row.file), pathOf(row.video), row.model, row.job, row.fps].map(csvCell),
      ...[row.flags?.join(" ") || null, row.warnings.join(" ") || null].map(csvCell),
    ].join(",")
  );
  return [head.join(","), ...lines].map((line) => `${line}\r\n`).join("");
}
