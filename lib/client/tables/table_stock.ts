/** Looks for the files that have a recording's poses already: its tables, and the exports of jobs. */

import { dirname, join } from "node:path";
import { isWithin } from "../../os/platform/paths.ts";
import {
  EXPORT_FORMATS,
  EXPORT_REVISION,
  EXPORT_TYPES,
  type ExportFormat,
  exportFormatOf,
  isTableFormat,
} from "../../sleap/runner/prediction_export.ts";
import { isWorkPlace, tableName, TABLES_FOLDER } from "../study/core/file_names.ts";
import type { TableRecord } from "../study/core/ledger.ts";
import { counts, type PlacedExport, recordingViewOf } from "../study/core/recording_state.ts";
import type { DecidedStudy } from "../study/core/study.ts";
import { hasNothingToExport, judgeExports, tableState } from "../study/saved_exports.ts";
import { faultOf, ifPresent, type StudyDisk } from "../study/study_disk.ts";
import { locate } from "../study/video_search.ts";
import type { Occupant, Stock, Supply, TableSource } from "./core/export_plan.ts";
import type { TableProblem } from "./core/table_problem.ts";
import { isReady, type ReadyRow, type RecordingRow } from "./core/table_rows.ts";
import { workPlaceOf } from "./work_folder.ts";

interface StockContext {
  readonly disk: StudyDisk;
  readonly study: DecidedStudy;
  /** The files that were sent to a worker, each with the reason if its export has failed. */
  readonly sent: ReadonlyMap<string, string | undefined>;
}

export async function readStock(
  rows: readonly RecordingRow[],
  context: StockContext,
): Promise<Stock> {
  const { ledger } = context.study;
  const ready = rows.filter(isReady);
  const wanted = ready.flatMap(({ name }) => ledger.formats.map((one) => tableName(name, one)));
  const occupants = new Map<string, Occupant>();
  for (
    const table of new Set([...Object.keys({ ...ledger.tables, ...ledger.arriving }), ...wanted])
  ) {
    occupants.set(table, await occupantOf(table, context));
  }
  const supplies = new Map<RecordingRow, Supply>();
  for (const row of ready) supplies.set(row, await supplyOf(row, occupants, context));
  return { occupants, supplies };
}

export function newTableRecord({ file }: ReadyRow, sha256: string | null): TableRecord {
  return { sha256, input: file.sha256, poses: file.poses, revision: EXPORT_REVISION };
}

async function occupantOf(table: string, { disk, study }: StockContext): Promise<Occupant> {
  const { arriving, tables } = study.ledger;
  const path = join(study.scan.home, TABLES_FOLDER, table);
  const found = await disk.sha256(path);
  if (found.state === "unknown") return { type: "unknown", fault: faultOf(path, found) };
  const sha256 = found.state === "present" ? found.value : null;
  const record = [arriving?.[table], tables[table]].find((one) => one?.sha256 === sha256);
  if (record !== undefined) return { type: "ours", record };
  return sha256 === null ? { type: "none" } : { type: "foreign", sha256 };
}

async function supplyOf(
  row: ReadyRow,
  occupants: Stock["occupants"],
  context: StockContext,
): Promise<Supply> {
  const { disk, study: { ledger: { formats }, scan: { home } }, sent } = context;
  const { video, file, recording } = row;
  const sources = await currentTables(row, occupants, context);
  const lacking = formats.filter((format) => !sources.has(format));
  const downloads = lacking.length > 0 ? [workPlaceOf(row, home)] : [];
  const exports = await judgeExports(disk, recordingViewOf(recording, file.run), downloads);
  const job = downloads[0] && await ifPresent(disk.provenance(downloads[0].record));
  const codes = job?.stage_outcomes?.map(({ code }) => code) ?? [];
  for (const format of lacking) {
    // An analysis file holds its video's path, so it is written anew for a video that has moved.
    const isUsable = format !== "h5" || (video.place ?? video.path) === video.path;
    const source = isUsable ? await exportedTable(row, format, { exports, disk }) : undefined;
    // A video without animals gets no NWB file, for example.
    const isEmpty = codes.includes("export_skipped") && !codes.includes("export_failed") &&
      [job?.request.options["export"]].flat().includes(format) &&
      !job?.results.some(({ path }) => exportFormatOf(path) === format) &&
      await hasNothingToExport(disk, file.path, format);
    if (source !== undefined) sources.set(format, source);
    else if (isEmpty) sources.set(format, { record: newTableRecord(row, null), from: undefined });
  }
  const forWorker = formats.filter((format) => !sources.has(format) && !isTableFormat(format));
  // A script would take a job's export in the folder of the tables for one of them.
  const stray = exports.find(({ file, state }) =>
    state !== "missing" && isWithin(join(home, TABLES_FOLDER), file)
  );
  const reason = sent.get(file.path);
  const isOld = sent.has(file.path) && exports.some(({ state }) => state === "outdated");
  return {
    sources,
    problem: stray
      ? { type: "edited", path: stray.file }
      : await misleadingVideo(row, forWorker, disk),
    workerProblem: reason === undefined
      ? { type: isOld ? "old_worker" : "not_written" }
      : { type: "export_failed", reason },
  };
}

/** Returns the tables that are still current, under whichever name an earlier export has left them. */
async function currentTables(
  { name, video, file, last, recording }: ReadyRow,
  occupants: Stock["occupants"],
  { disk, study: { ledger, scan } }: StockContext,
): Promise<Map<ExportFormat, TableSource>> {
  const view = recordingViewOf(recording, file.run);
  const arrived = Object.entries(ledger.arriving ?? {}).filter(([, { input }]) =>
    input === file.sha256
  );
  const sources = new Map<ExportFormat, TableSource>();
  for (const format of EXPORT_FORMATS) {
    const usual = last && tableName(last.name, format);
    const others = arrived.flatMap(([table]) => exportFormatOf(table) === format ? table : []);
    for (const table of new Set([usual ?? [], tableName(name, format), others].flat())) {
      const found = occupants.get(table);
      if (found?.type !== "ours" || sources.has(format)) continue;
      const { record } = found;
      // Equal poses may be those of another video, such as another empty arena.
      const isOwn = table === usual || counts(view, record.input);
      const namesOldVideo = format === "h5" && table !== tableName(name, format);
      const lacksVideo = video.place !== undefined && (record.lacks_video || namesOldVideo);
      if (!isOwn || lacksVideo) continue;
      if (await tableState(disk, { ...record, format }, view) !== "current") continue;
      // Version 0.8.0 also recorded the export of a stopped job as empty.
      if (record.sha256 === null && !await hasNothingToExport(disk, file.path, format)) continue;
      const from = record.sha256 === null ? undefined : join(scan.home, TABLES_FOLDER, table);
      sources.set(format, { record, from });
    }
  }
  return sources;
}

async function exportedTable(
  row: ReadyRow,
  format: ExportFormat,
  { exports, disk }: { readonly exports: readonly PlacedExport[]; readonly disk: StudyDisk },
): Promise<TableSource | undefined> {
  const saved = exports.find((one) =>
    one.state === "current" && exportFormatOf(one.file) === format
  );
  const sha256 = saved && await ifPresent(disk.sha256(saved.file));
  if (saved === undefined || sha256 === undefined) return undefined;
  const record = newTableRecord(row, sha256);
  const needsVideo = EXPORT_TYPES[format].reads === "times" && isWorkPlace(saved.file);
  if (needsVideo && row.video.place === undefined) record.lacks_video = true;
  return { record, from: saved.file };
}

/** A job reads the video that the pose file names, whatever has that name now. */
async function misleadingVideo(
  { video, file }: ReadyRow,
  formats: readonly ExportFormat[],
  disk: StudyDisk,
): Promise<TableProblem | undefined> {
  if (!video.place || !formats.some((format) => EXPORT_TYPES[format].reads)) return undefined;
  const [path = ""] = await ifPresent(disk.videoFiles(file.path)) ?? [];
  const place = await locate(disk, { path }, dirname(file.path));
  if (place === undefined || place === video.place) return undefined;
  if (await ifPresent(disk.fingerprint(place)) === video.fingerprint) return undefined;
  return { type: "video_renamed", video: video.place, file: file.path };
}
