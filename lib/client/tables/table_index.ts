/** Describes each recording of an exported study, for programs and as the rows of its index. */

import { join } from "node:path";
import { csvCell, withoutFormula } from "../../text/csv.ts";
import { QUALITY_FLAG_KINDS } from "../../sleap/quality/video_quality.ts";
import type { ExportFormat } from "../../sleap/runner/prediction_export.ts";
import type { ExportedRecording } from "./export_types.ts";
import { localPaths } from "../study/local_paths.ts";
import { tableName, TABLES_FOLDER, type TablesRecord } from "../study/core/study_records.ts";
import { timeSourceOf } from "./core/combined_plan.ts";
import type { ListedRecording } from "./core/study_listing.ts";
import { type ProblemKind, problemKind } from "./core/table_problem.ts";

/** A recording, and why it has no current table. */
export interface IndexRow extends Omit<ExportedRecording, "file"> {
  readonly file: string | null;
  readonly problem: ProblemKind | null;
}

export function indexRow(
  recording: ListedRecording,
  { home, record, model }: {
    readonly home: string;
    readonly record: TablesRecord;
    readonly model: string | null;
  },
): IndexRow {
  const { name, video, file, problem } = recording;
  const known = problem ? undefined : record.recordings[name];
  const { flags, fps = null, warnings = [], frames } = known?.facts ?? {};
  const tableIn = (format: ExportFormat) => known && record.tables[tableName(name, format)];
  const tableWarnings = record.formats.flatMap((format) => tableIn(format)?.warnings ?? []);
  const formats = record.formats.filter((format) => tableIn(format)?.sha256);
  return {
    name,
    video: video.place ?? video.unreadAt ?? video.recorded,
    tables: Object.fromEntries(
      formats.map((format) => [format, join(home, TABLES_FOLDER, tableName(name, format))]),
    ),
    file: file?.path ?? null,
    corrected: file?.isCorrected ?? false,
    model,
    job: file?.tracking.provenance?.job_id ?? null,
    fps,
    flags: flags ? QUALITY_FLAG_KINDS.filter((kind) => flags.includes(kind)) : null,
    warnings: [...new Set([...warnings, ...tableWarnings])],
    frames: frames ?? { tracked: null, total: null },
    times: known ? timeSourceOf(known) : null,
    problem: problem ? problemKind(problem) : null,
  };
}

/** Returns the index. Its paths are relative to the study, so that a move does not change it. */
export function indexCsv(
  rows: readonly IndexRow[],
  formats: readonly ExportFormat[],
  home: string,
): string {
  const paths = localPaths();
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
