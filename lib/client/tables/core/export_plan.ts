/**
 * Decides what an export does to the tables of a study.
 *
 * 1. Every video and pose file in the study is accounted for: it is behind a table, it is left out by a
 *    named rule, or it is reported. A version that is not ruled out makes the export fail.
 * 2. Nothing is deleted, replaced or forgotten because of something unknown. An unknown file that could
 *    decide a table makes the export fail.
 * 3. A good table is removed only after its replacement is in place. That includes the combined table.
 * 4. A table is current only while everything that it was made from is unchanged: the poses, the video
 *    behind its name, and the source of its times.
 * 5. No table is lost unless it can be made again. Any other keeps a name, or is retired to a folder
 *    beside the tables.
 *
 * Invariants 2 and 3 rest on one mechanism. A recording that cannot get its tables is _held_: its
 * name, its tables and its entry in the record stay as they are. Any plan can therefore be carried
 * out, even while tables are still to be written, and the next plan continues from there.
 */

import {
  EXPORT_FORMATS,
  type ExportFormat,
  type TableFormat,
} from "../../../sleap/runner/prediction_export.ts";
import type { Decision, Inventory, Unreadable } from "../../study/core/inventory.ts";
import { spellingKey } from "../../study/core/path_spelling.ts";
import {
  type KnownRecording,
  tableName,
  type TableRecord,
  TABLES_FOLDER,
  type TablesRecord,
} from "../../study/core/study_records.ts";
import type { SurveyedStudy } from "../../study/core/study_survey.ts";
import { isMadeFrom } from "../../study/core/study_tables.ts";
import { recordedFilesOf } from "../../study/core/tracking.ts";
import type { PlacedExport } from "../../study/core/video_exports.ts";
import { withCombinedWish } from "./combined_plan.ts";
import { dropPaths, dropRecordings, isNamedBy } from "./dropped_recordings.ts";
import { isOtherContent } from "./known_recordings.ts";
import { lastCopiesAmong, renamedTables } from "./last_copies.ts";
import { sortedByName } from "./recording_names.ts";
import {
  isReady,
  type ListedRecording,
  listRecordings,
  type ReadyRecording,
} from "./study_listing.ts";
import { problemKind, type TableProblem } from "./table_problem.ts";
import { chooseTables, occupantOf, type TableContext, type TableSource } from "./table_sources.ts";
import { findStrayFiles, type StrayFile } from "./stray_files.ts";
import {
  mayDecideTable,
  missingCopies,
  missingCopyFolders,
  poseFolders,
} from "./unknown_folders.ts";
import { findUntrackedVideos, type SubmittedVideo } from "./untracked_videos.ts";

/** What the user asks for, and what the export has done so far. */
export interface ExportRequest extends Pick<TableContext, "drafts" | "workPlaceOf"> {
  /** Absent before the first export. */
  readonly saved: TablesRecord | undefined;
  readonly submitted: readonly SubmittedVideo[];
  readonly formats?: readonly ExportFormat[] | undefined;
  readonly maxTracks?: number | undefined;
  readonly combined?: boolean | undefined;
  /** Absolute paths. */
  readonly use?: readonly string[] | undefined;
  readonly drop?: readonly string[] | undefined;
  /** The files that were sent to a worker, each with the reason if its export has failed. */
  readonly sent: ReadonlyMap<string, string | undefined>;
}

export interface PlannedRecording extends ListedRecording {
  /** Its tables after the plan, by their paths in their folder. Absent if it is held. */
  readonly tables?: ReadonlyMap<string, TableSource> | undefined;
  /** Set if it is held because another recording has to keep its name. */
  readonly isDisplaced?: boolean;
  /** The exports that jobs have saved of it. */
  readonly exports?: readonly PlacedExport[];
}

/** A file that becomes a table, in place of one of ours or of nothing. */
export interface TablePlacement {
  readonly from: string;
  /** Its path in the folder of the tables. */
  readonly table: string;
  readonly record: TableRecord;
}

export interface ExportPlan {
  readonly study: SurveyedStudy;
  /** In the order of their names. */
  readonly recordings: readonly PlannedRecording[];
  readonly dropped: readonly ListedRecording[];
  /** The record once the plan has been carried out. */
  readonly record: TablesRecord;
  /** The record meanwhile. It recognizes the old tables and the new ones. */
  readonly interimRecord: TablesRecord;
  readonly placements: readonly TablePlacement[];
  /** The tables that leave their folder before the placements, because they cannot be made again. */
  readonly retirements: readonly string[];
  /** The tables that are removed after the placements. */
  readonly removals: readonly string[];
  readonly toWrite: ReadonlyMap<ReadyRecording, readonly TableFormat[]>;
  readonly forWorker: ReadonlyMap<ReadyRecording, readonly ExportFormat[]>;
  /** The unknown files and folders that could decide a table, besides those of single recordings. */
  readonly unreadable: readonly Unreadable[];
  /** The proofreading copies and their folders that records name, and that are gone. */
  readonly missing: readonly string[];
  /** Those that the user has not decided on. */
  readonly strays: readonly StrayFile[];
  readonly droppedFiles: readonly string[];
  /** The old tables that cannot be removed, because the user has edited them. */
  readonly edited: readonly string[];
}

/** @throws {UsageError} If `drop` names nothing that can be dropped. */
export function* planExport(
  inventory: Inventory,
  study: SurveyedStudy,
  request: ExportRequest,
): Decision<ExportPlan> {
  const { home } = study;
  const { drop = [], use: chosen = [], submitted } = request;
  const record = yield* recordWithOptions(inventory, home, request);
  const untracked = yield* findUntrackedVideos(inventory, study, submitted);
  const nameOf = (path: string) => inventory.paths.recordedPath(home, path);
  const unknown: Unreadable[] = [];
  for (const fault of [...study.unreadable, ...untracked.unreadable]) {
    if (yield* mayDecideTable(inventory, fault, { study, record, submitted })) unknown.push(fault);
  }
  const gone = yield* missingCopyFolders(inventory, study);
  unknown.push(...gone.flatMap(({ fault }) => fault ?? []));
  const missing = gone.map(({ place }) => place);
  const givenUp: string[] = [];
  for (const recording of study.recordings) {
    const copies = yield* missingCopies(inventory, recording);
    missing.push(...copies);
    // A choice of a version is also one against those that have gone.
    if (chosen.includes(recording.state.file ?? "")) givenUp.push(...copies);
  }
  const strays = yield* findStrayFiles(inventory, study);
  const droppable = new Set([...unknown.map(({ path }) => path), ...missing]);
  record.dropped_paths = dropPaths([...droppable].map(nameOf), record, [
    ...drop,
    ...givenUp.map(nameOf),
  ]);
  const named = strays.filter(({ path }) => drop.some((text) => isNamedBy(text, nameOf(path))));
  record.dropped_poses = [
    ...new Set([...record.dropped_poses ?? [], ...named.map(({ poses }) => poses)]),
  ];
  const droppedPaths = new Set(record.dropped_paths);
  const isKept = (path: string) => !droppedPaths.has(nameOf(path));
  const unreadable = unknown.filter(({ path }) => isKept(path));

  const input = { record, untracked: untracked.videos, unreadable, chosen };
  const listed = yield* listRecordings(inventory, study, input);
  const context = { home, record, drafts: request.drafts, workPlaceOf: request.workPlaceOf };
  const { planned, toWrite, forWorker } = yield* planRecordings(inventory, listed, {
    context,
    request,
  });
  const dropped = dropRecordings(listed, record, {
    typed: drop,
    shown: shownNames(planned),
    files: named.map(({ path }) => nameOf(path)),
  });
  record.dropped = [...dropped.keys()];
  record.dropped_videos = Object.fromEntries(dropped);
  const isDropped = ({ name, file }: ListedRecording) => dropped.has(name) && file === undefined;

  const droppedPoses = new Set([
    ...record.dropped_poses,
    ...listed.filter(isDropped).flatMap(({ state }) =>
      state?.files.map(({ poses }) => poses) ?? []
    ),
  ]);
  record.dropped_poses = [...droppedPoses];
  const isOpen = ({ poses, isIgnored }: StrayFile) => !isIgnored && !droppedPoses.has(poses);

  const recordings = sortedByName(withHeldNames(planned.filter((one) => !isDropped(one))));
  const changes = yield* planChanges(inventory, recordings, { ...context, study });
  return {
    study,
    recordings,
    dropped: listed.filter(isDropped),
    record: {
      ...record,
      recordings: knownRecordings(inventory, home, recordings),
      tables: changes.tables,
      arriving: changes.arriving,
      pose_folders: poseFolders(inventory.paths, study, record),
    },
    interimRecord: {
      ...record,
      tables: { ...record.tables, ...changes.replaced },
      arriving: {
        ...record.arriving,
        ...Object.fromEntries(changes.placements.map((one) => [one.table, one.record])),
      },
    },
    placements: changes.placements,
    retirements: changes.retirements,
    removals: changes.removals,
    toWrite,
    forWorker,
    unreadable: [...unreadable, ...changes.unreadable],
    missing: missing.filter((path) => isKept(path) && !unknown.some((one) => one.path === path)),
    strays: strays.filter(isOpen),
    droppedFiles: strays.filter((one) => !isOpen(one)).map(({ path }) => path),
    edited: changes.edited,
  };
}

/** Whether a file or folder that belongs to no recording could change a table. */
export function hasOpenQuestions({ unreadable, missing, strays }: ExportPlan): boolean {
  return unreadable.length + missing.length + strays.length > 0;
}

function* recordWithOptions(
  inventory: Inventory,
  home: string,
  { saved, formats, maxTracks, combined = false }: ExportRequest,
): Decision<TablesRecord> {
  const old = saved ??
    { format: 1, formats: ["csv"], dropped: [], recordings: {}, tables: {}, index: [] };
  const record = yield* withCombinedWish(inventory, old, { home, isAsked: combined });
  const wanted = new Set(formats?.length ? formats : record.formats);
  if (record.combined) wanted.add("csv");
  return {
    ...record,
    formats: EXPORT_FORMATS.filter((format) => wanted.has(format)),
    animals: maxTracks ?? record.animals,
  };
}

function* planRecordings(
  inventory: Inventory,
  recordings: readonly ListedRecording[],
  { context, request }: { readonly context: TableContext; readonly request: ExportRequest },
): Decision<Pick<ExportPlan, "toWrite" | "forWorker"> & { planned: PlannedRecording[] }> {
  const planned: PlannedRecording[] = [];
  const toWrite = new Map<ReadyRecording, readonly TableFormat[]>();
  const forWorker = new Map<ReadyRecording, readonly ExportFormat[]>();
  for (const recording of recordings) {
    if (!isReady(recording) || recording.problem !== undefined) {
      const tables = isLost(recording)
        ? yield* renamedTables(inventory, recording, context)
        : undefined;
      planned.push({ ...recording, tables });
      continue;
    }
    const choice = yield* chooseTables(inventory, recording, context);
    if (choice.type === "problem") planned.push({ ...recording, problem: choice.problem });
    else if (choice.type === "to_write") {
      toWrite.set(recording, choice.formats);
      planned.push({ ...recording, problem: { type: "not_written" } });
    } else {
      const { tables, exports } = choice;
      const needsWorker = choice.forWorker.length > 0;
      if (needsWorker) forWorker.set(recording, choice.forWorker);
      const problem = needsWorker ? workerProblem(recording, exports, request) : undefined;
      planned.push({ ...recording, tables, exports, problem });
    }
  }
  return { planned, toWrite, forWorker };
}

function isLost({ problem }: ListedRecording): boolean {
  return problem !== undefined && problemKind(problem) === "lost";
}

function workerProblem(
  { file }: ReadyRecording,
  exports: readonly PlacedExport[],
  { sent }: ExportRequest,
): TableProblem {
  const reason = sent.get(file.path);
  if (reason !== undefined) return { type: "export_failed", reason };
  const isOld = sent.has(file.path) && exports.some(({ state }) => state === "outdated");
  return { type: isOld ? "old_worker" : "not_written" };
}

/** Gives each held recording its earlier name, and also holds every recording that wants such a name. */
function withHeldNames(recordings: readonly PlannedRecording[]): PlannedRecording[] {
  const byName = Map.groupBy(recordings, ({ name }) => spellingKey(name));
  const held = new Set(recordings.filter(({ tables }) => tables === undefined));
  const displaced = new Set<PlannedRecording>();
  // The loop also visits the recordings that it adds.
  for (const holder of held) {
    const claimants = holder.earlier ? byName.get(spellingKey(holder.earlier.name)) ?? [] : [];
    for (const claimant of claimants.filter((one) => one !== holder)) {
      held.add(claimant);
      displaced.add(claimant);
    }
  }
  return recordings.map((recording): PlannedRecording => {
    if (!held.has(recording)) return recording;
    const { name, earlier, problem } = recording;
    if (!displaced.has(recording)) return { ...recording, name: earlier?.name ?? name };
    return {
      ...recording,
      name: earlier?.name ?? `${name} (new)`,
      tables: undefined,
      isDisplaced: true,
      problem: problem ?? { type: "name_taken", name },
    };
  });
}

/** Maps each recording's name to the one that the index and the problems show. */
function shownNames(recordings: readonly PlannedRecording[]): Map<string, string | undefined> {
  const shown = withHeldNames(recordings);
  return new Map(recordings.map(({ name }, at) => [name, shown[at]?.name]));
}

type Changes =
  & Pick<ExportPlan, "placements" | "retirements" | "removals" | "unreadable" | "edited">
  & Pick<TablesRecord, "tables" | "arriving">
  & { readonly replaced: TablesRecord["tables"] };

function* planChanges(
  inventory: Inventory,
  recordings: readonly PlannedRecording[],
  context: TableContext & { readonly study: SurveyedStudy },
): Decision<Changes> {
  const { home, record: old } = context;
  const pathOf = (table: string) => inventory.paths.join(home, TABLES_FOLDER, table);
  const tables = new Map<string, TableRecord>();
  const placements: TablePlacement[] = [];
  const untouched = new Set<string>();
  // The table of a lost recording is placed first, so that no interruption leaves it overwritten.
  for (
    const { name, earlier, tables: own } of new Set([...recordings.filter(isLost), ...recordings])
  ) {
    if (own === undefined && earlier !== undefined) {
      for (const format of EXPORT_FORMATS) untouched.add(tableName(name, format));
    }
    for (const [table, { record, from }] of own ?? []) {
      tables.set(table, record);
      if (from !== undefined && from !== pathOf(table)) placements.push({ from, table, record });
    }
  }
  // An interrupted export has not recorded whose its new tables are. They may be a held recording's.
  if (recordings.some((one) => one.tables === undefined)) {
    for (const table of Object.keys(old.arriving ?? {})) {
      if (!tables.has(table)) untouched.add(table);
    }
  }
  const replaced: TablesRecord["tables"] = {};
  for (const { table } of placements) {
    const found = yield* occupantOf(inventory, context, table);
    if (found.type === "ours") replaced[table] = found.record;
  }
  const outgoing = new Map(Object.entries(replaced).filter(([, { sha256 }]) => sha256 !== null));
  const removals: string[] = [];
  const unreadable: Unreadable[] = [];
  const edited: string[] = [];
  for (const table of Object.keys({ ...old.tables, ...old.arriving })) {
    if (untouched.has(table) || tables.get(table)?.sha256) continue;
    const found = yield* occupantOf(inventory, context, table);
    if (found.type === "ours" && found.record.sha256 !== null) {
      removals.push(table);
      outgoing.set(table, found.record);
    }
    if (found.type === "unknown") unreadable.push(found.fault);
    if (found.type === "foreign") edited.push(pathOf(table));
    if (found.type === "unknown" || found.type === "foreign") untouched.add(table);
  }
  const staying = new Set(tables.values().map(({ sha256 }) => sha256));
  for (const [table, { sha256 }] of outgoing) if (staying.has(sha256)) outgoing.delete(table);
  const retirements = yield* lastCopiesAmong(inventory, outgoing, context);
  const kept = (all: TablesRecord["arriving"] = {}) =>
    Object.entries(all).filter(([table]) => untouched.has(table));
  return {
    tables: Object.fromEntries([...tables, ...kept(old.tables)]),
    arriving: Object.fromEntries(kept(old.arriving)),
    replaced,
    placements,
    retirements,
    removals: removals.filter((table) => !retirements.includes(table)),
    unreadable,
    edited,
  };
}

function knownRecordings(
  { paths }: Inventory,
  home: string,
  recordings: readonly PlannedRecording[],
): TablesRecord["recordings"] {
  const all = new Map<string, KnownRecording>();
  for (const recording of recordings) {
    const { name, video, state, file, earlier, tables, parts, label, accepted } = recording;
    if (earlier !== undefined && (tables === undefined || isLost(recording))) {
      all.set(name, earlier.known);
      continue;
    }
    // A name is recorded for good, so it must not depend on something unknown or doubtful.
    if (state === undefined || state.unreadable.length > 0 || recording.isDisplaced) continue;
    if (recording.problem?.type === "other_video" || recording.problem?.type === "no_video") {
      continue;
    }
    const [predictions = ""] = recordedFilesOf(file?.tracking ?? state);
    const old = earlier && !isOtherContent(video, earlier.known) ? earlier.known : undefined;
    const source = file && file.path !== predictions
      ? paths.recordedPath(home, file.path)
      : undefined;
    all.set(name, {
      video: video.recorded,
      fingerprint: video.fingerprint ?? old?.fingerprint,
      predictions: paths.recordedPath(home, predictions),
      // During a conflict, the file that has counted last remains one of the versions.
      source: file ? source : old?.source,
      corrected: file ? file.isCorrected : old?.corrected,
      run: file ? file.tracking.provenance?.job_id : old?.run,
      origin: file ? recording.origin : old?.origin,
      parts,
      label,
      accepted,
      clock: old?.clock,
      facts: old?.facts && isMadeFrom(state.judge, old.facts) ? old.facts : undefined,
    });
  }
  return Object.fromEntries(all);
}
