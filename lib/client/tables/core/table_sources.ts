/** Decides where each table of one recording comes from: a file that exists, this computer, or a worker. */

import { missingTable, NO_FRAMES } from "../../../sleap/labels/tables/core/table_result.ts";
import {
  EXPORT_FORMATS,
  EXPORT_REVISION,
  EXPORT_TYPES,
  type ExportFormat,
  exportFormatOf,
  isTableFormat,
  type TableFormat,
} from "../../../sleap/runner/prediction_export.ts";
import type { Decision, Inventory, Unreadable } from "../../study/core/inventory.ts";
import type { ExportNames } from "../../study/core/path_rules.ts";
import { provenanceAt } from "../../study/core/record_lookup.ts";
import {
  isWorkPlace,
  tableName,
  type TableRecord,
  TABLES_FOLDER,
  type TablesRecord,
} from "../../study/core/study_records.ts";
import { tableState } from "../../study/core/study_tables.ts";
import { judgeExports, type PlacedExport } from "../../study/core/video_exports.ts";
import { locate } from "../../study/core/video_search.ts";
import { isOtherContent } from "./known_recordings.ts";
import type { ReadyRecording } from "./study_listing.ts";
import type { TableProblem } from "./table_problem.ts";

/** What became of a table that this computer was asked to write. */
export type Draft =
  | {
    readonly type: "written";
    readonly path: string;
    readonly sha256: string;
  }
  | { readonly type: "empty" }
  | { readonly type: "failed"; readonly reason: string };

/** One file may count for two recordings, if a folder was copied together with its choices. */
export function draftKey({ state, file }: ReadyRecording, format: ExportFormat): string {
  return JSON.stringify([state.predictions, format, file.sha256, file.path]);
}

export interface TableContext {
  readonly home: string;
  readonly record: TablesRecord;
  readonly drafts: ReadonlyMap<string, Draft>;
  /** Returns the place to which a job downloads a recording's exports. */
  workPlaceOf(recording: ReadyRecording): ExportNames;
}

/** A table, and the file that has its content. That may be the table itself. */
export interface TableSource {
  readonly record: TableRecord;
  /** Absent if there is nothing to write. */
  readonly from: string | undefined;
}

/** What a recording gets. */
export type TableChoice =
  | {
    readonly type: "tables";
    /** By their paths in the folder of the tables. */
    readonly tables: ReadonlyMap<string, TableSource>;
    readonly forWorker: readonly ExportFormat[];
    readonly exports: readonly PlacedExport[];
  }
  | { readonly type: "to_write"; readonly formats: readonly TableFormat[] }
  | { readonly type: "problem"; readonly problem: TableProblem };

/** What lies at the path of a table. A file is ours only if it has the bytes that the record lists. */
export type Occupant =
  | { readonly type: "none" }
  | { readonly type: "ours"; readonly record: TableRecord }
  | { readonly type: "foreign"; readonly sha256: string }
  | { readonly type: "unknown"; readonly fault: Unreadable };

export function* occupantOf(
  inventory: Inventory,
  { home, record }: Pick<TableContext, "home" | "record">,
  table: string,
): Decision<Occupant> {
  const path = inventory.paths.join(home, TABLES_FOLDER, table);
  const fault = yield* inventory.ifUnknown("sha256", path);
  if (fault !== undefined) return { type: "unknown", fault };
  const sha256 = (yield* inventory.ifPresent("sha256", path)) ?? null;
  const own = [record.arriving?.[table], record.tables[table]].find((one) =>
    one?.sha256 === sha256
  );
  if (own !== undefined) return { type: "ours", record: own };
  return sha256 === null ? { type: "none" } : { type: "foreign", sha256 };
}

export function* chooseTables(
  inventory: Inventory,
  recording: ReadyRecording,
  context: TableContext,
): Decision<TableChoice> {
  const { formats } = context.record;
  const { name, earlier, video } = recording;
  const isRenamed = earlier !== undefined && earlier.name !== name;
  // An analysis file holds its video's path, so it is written anew for a video that has moved.
  const namesVideo = (format: ExportFormat) => format === "h5" && video.place !== undefined;
  const sources = new Map<ExportFormat, TableSource | undefined>();
  for (const format of formats) {
    const old = yield* existingTable(inventory, recording, { ...context, format });
    const hasGainedVideo = old?.record.lacks_video && video.place !== undefined;
    sources.set(format, hasGainedVideo || isRenamed && namesVideo(format) ? undefined : old);
  }
  const lacking = formats.filter((format) => sources.get(format) === undefined);
  const downloads = lacking.length > 0 ? [context.workPlaceOf(recording)] : [];
  const exports = yield* judgeExports(inventory, recording.state.judge, downloads);
  const toWrite: TableFormat[] = [];
  const forWorker: ExportFormat[] = [];
  for (const format of lacking) {
    const draft = context.drafts.get(draftKey(recording, format));
    const usable = video.isMoved && namesVideo(format) ? [] : exports;
    if (draft?.type === "failed") {
      return { type: "problem", problem: { type: "export_failed", reason: draft.reason } };
    }
    const source = (isTableFormat(format) ? draftedTable(recording, format, draft) : undefined) ??
      (yield* downloadedTable(inventory, recording, { format, exports: usable, downloads }));
    if (source !== undefined) sources.set(format, source);
    else if (isTableFormat(format)) toWrite.push(format);
    else forWorker.push(format);
  }
  // Invariant 3: its tables in earlier formats stay until a worker has made the new ones.
  for (const format of forWorker.length > 0 ? EXPORT_FORMATS : []) {
    const old = yield* existingTable(inventory, recording, { ...context, format });
    if (old !== undefined && sources.get(format) === undefined) sources.set(format, old);
  }
  const problem = (yield* obstacleTo(inventory, recording, { ...context, sources, exports })) ??
    (yield* misleadingVideo(inventory, recording, forWorker));
  if (problem !== undefined) return { type: "problem", problem };
  if (toWrite.length > 0) return { type: "to_write", formats: toWrite };
  const tables = new Map<string, TableSource>();
  for (const [format, source] of sources) {
    if (source !== undefined) tables.set(tableName(recording.name, format), source);
  }
  return { type: "tables", tables, forWorker, exports };
}

/** Returns a table that is still current (invariant 4), under whichever name an earlier export has left it. */
function* existingTable(
  inventory: Inventory,
  { name, video, file, earlier, state: { judge } }: ReadyRecording,
  context: TableContext & { readonly format: ExportFormat },
): Decision<TableSource | undefined> {
  const { format, record: { arriving = {} } } = context;
  const usual = tableName(earlier?.name ?? name, format);
  const candidates = new Set([usual, tableName(name, format)]);
  for (const table in arriving) {
    if (arriving[table]?.input === file.sha256 && exportFormatOf(table) === format) {
      candidates.add(table);
    }
  }
  for (const table of candidates) {
    const found = yield* occupantOf(inventory, context, table);
    if (found.type !== "ours") continue;
    if ((yield* tableState(inventory, { ...found.record, format }, judge)) !== "current") continue;
    // Equal poses may be those of another video, such as another empty arena.
    const isOwn = earlier && table === usual && !isOtherContent(video, earlier.known);
    if (!isOwn && !judge.counts(found.record.input)) continue;
    const path = inventory.paths.join(context.home, TABLES_FOLDER, table);
    return { record: found.record, from: found.record.sha256 === null ? undefined : path };
  }
  return undefined;
}

function newRecord({ file }: ReadyRecording, sha256: string | null): TableRecord {
  return { sha256, input: file.sha256, poses: file.poses, revision: EXPORT_REVISION };
}

function draftedTable(
  recording: ReadyRecording,
  format: TableFormat,
  draft: Draft | undefined,
): TableSource | undefined {
  if (draft?.type !== "written" && draft?.type !== "empty") return undefined;
  const written = draft.type === "written" ? draft : undefined;
  const record = newRecord(recording, written?.sha256 ?? null);
  if (written === undefined) record.warnings = [missingTable(format, NO_FRAMES)];
  return { record, from: written?.path };
}

function* downloadedTable(
  inventory: Inventory,
  recording: ReadyRecording,
  { format, exports, downloads }: {
    readonly format: ExportFormat;
    readonly exports: readonly PlacedExport[];
    readonly downloads: readonly ExportNames[];
  },
): Decision<TableSource | undefined> {
  const saved = exports.find((one) =>
    one.state === "current" && exportFormatOf(one.file) === format
  );
  const sha256 = saved && (yield* inventory.ifPresent("sha256", saved.file));
  if (saved !== undefined && sha256 !== undefined) {
    const record = newRecord(recording, sha256);
    const needsVideo = EXPORT_TYPES[format].reads === "times" && isWorkPlace(saved.file);
    if (needsVideo && recording.video.place === undefined) record.lacks_video = true;
    return { record, from: saved.file };
  }
  // A video without animals gets no NWB file, for example.
  for (const place of downloads) {
    const job = yield* provenanceAt(inventory, place.record);
    const codes = job?.stage_outcomes?.map(({ code }) => code) ?? [];
    const isEmpty = codes.includes("export_skipped") && !codes.includes("export_failed") &&
      [job?.request.options["export"]].flat().includes(format) &&
      !job?.results.some(({ path }) => exportFormatOf(path) === format);
    if (isEmpty) return { record: newRecord(recording, null), from: undefined };
  }
  return undefined;
}

/** Returns a file that is in the way of a table, or that a script would take for one. */
function* obstacleTo(
  inventory: Inventory,
  { name, earlier }: ReadyRecording,
  context: TableContext & {
    readonly sources: ReadonlyMap<ExportFormat, TableSource | undefined>;
    readonly exports: readonly PlacedExport[];
  },
): Decision<TableProblem | undefined> {
  const { paths } = inventory;
  const { tables } = context.record;
  const folder = paths.join(context.home, TABLES_FOLDER);
  // All its tables change their name together.
  for (const format of EXPORT_FORMATS) {
    if (earlier === undefined || earlier.name === name) break;
    const old = yield* occupantOf(inventory, context, tableName(earlier.name, format));
    if (old.type === "unknown") return { type: "unreadable", fault: old.fault };
  }
  for (const [format, source] of context.sources) {
    const table = tableName(name, format);
    const found = yield* occupantOf(inventory, context, table);
    if (found.type === "unknown") return { type: "unreadable", fault: found.fault };
    if (found.type !== "foreign" || found.sha256 === source?.record.sha256) continue;
    // On a disk that ignores case, the table of `a` also lies at `A`.
    if (earlier && found.sha256 === tables[tableName(earlier.name, format)]?.sha256) continue;
    // Without a record, only a new export can show whether a file is one of ours.
    if (source || tables[table]) return { type: "edited", path: paths.join(folder, table) };
  }
  const stray = context.exports.find(({ file, state }) =>
    state !== "missing" && file.startsWith(folder) && paths.isWithin(folder, file)
  );
  return stray && { type: "edited", path: stray.file };
}

/** A job reads the video that the pose file names, whatever has that name now. */
function* misleadingVideo(
  inventory: Inventory,
  { video, file }: ReadyRecording,
  formats: readonly ExportFormat[],
): Decision<TableProblem | undefined> {
  if (!video.isMoved || !video.place) return undefined;
  if (!formats.some((format) => EXPORT_TYPES[format].reads)) return undefined;
  const [path = ""] = (yield* inventory.ifPresent("videoFiles", file.path)) ?? [];
  const { place } = yield* locate(inventory, { path }, inventory.paths.dirname(file.path));
  if (place === undefined || place === video.place) return undefined;
  return { type: "video_renamed", video: video.place, file: file.path };
}
