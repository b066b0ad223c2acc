/**
 * Decides what an export does to the tables of a study.
 *
 * 1. Nothing is deleted, replaced or forgotten because of something unknown.
 * 2. A good table is removed only after its replacement is in place. That includes the combined table.
 * 3. A table is current only while everything that it was made from is unchanged: the poses, the video
 *    behind its name, and the source of its times.
 * 4. No table is lost unless it can be made again. Any other is retired to a folder beside the tables.
 *
 * Invariants 1 and 2 rest on one mechanism. A recording that cannot get its tables is _held_: its name,
 * its tables and its entry in the ledger stay as they are. Any plan can therefore be carried out, even
 * while tables are still to be written, and the next plan continues from there.
 */

import {
  EXPORT_FORMATS,
  type ExportFormat,
  isTableFormat,
  type TableFormat,
} from "../../../sleap/runner/prediction_export.ts";
import { tableName, TABLES_FOLDER } from "../../study/core/file_names.ts";
import type { StudyEntry, StudyLedger, TableRecord } from "../../study/core/ledger.ts";
import type { Unreadable } from "../../study/core/scan.ts";
import { type DecidedStudy, dropKey } from "../../study/core/study.ts";
import { hasPosesOf, isOverwritten } from "../../study/core/verdict.ts";
import { missingPaths } from "./open_questions.ts";
import { sortedByName } from "./table_names.ts";
import type { TableProblem } from "./table_problem.ts";
import { isReady, type ReadyRow, type RecordingRow, withHeldNames } from "./table_rows.ts";

/** A table, and the file that has its content. That may be the table itself. */
export interface TableSource {
  readonly record: TableRecord;
  /** Absent if there is nothing to write. */
  readonly from: string | undefined;
}

/** What lies at the path of a table. A file is ours only if it has the bytes that the ledger lists. */
export type Occupant =
  | { readonly type: "none" }
  | { readonly type: "ours"; readonly record: TableRecord }
  | { readonly type: "foreign"; readonly sha256: string }
  | { readonly type: "unknown"; readonly fault: Unreadable };

/** The files that have the poses of one recording already. */
export interface Supply {
  /** Also has its current tables in formats that are no longer wanted. */
  readonly sources: Map<ExportFormat, TableSource>;
  /** Set if no table can be made now. */
  problem: TableProblem | undefined;
  /** Why it still lacks the formats that only a worker makes. */
  readonly workerProblem: TableProblem;
}

/** What an export has found in and around the folder of the tables. */
export interface Stock {
  /** By their paths in that folder: all that the ledger lists, and all that a recording wants. */
  readonly occupants: ReadonlyMap<string, Occupant>;
  readonly supplies: ReadonlyMap<RecordingRow, Supply>;
}

export interface PlannedRow extends RecordingRow {
  /** Its tables after the plan, by their paths in their folder. Empty if it is held. */
  readonly tables: ReadonlyMap<string, TableSource>;
  readonly isHeld: boolean;
  readonly toWrite: readonly TableFormat[];
  readonly forWorker: readonly ExportFormat[];
}

/** A file that becomes a table, in place of one of ours or of nothing. */
export interface TablePlacement {
  readonly from: string;
  /** Its path in the folder of the tables. */
  readonly table: string;
  readonly record: TableRecord;
}

export interface ExportPlan {
  /** In the order of their names. */
  readonly rows: readonly PlannedRow[];
  /** The ledger once the plan has been carried out. */
  readonly ledger: StudyLedger;
  /** The ledger meanwhile. It recognizes the old tables and the new ones. */
  readonly interim: StudyLedger;
  readonly placements: readonly TablePlacement[];
  /** The tables that leave their folder before the placements, because they cannot be made again. */
  readonly retirements: readonly string[];
  /** The tables that are removed after the placements. */
  readonly removals: readonly string[];
  /** The old tables that have to stay, because they are edited or unreadable. */
  readonly blocked: readonly string[];
}

const NONE: Occupant = { type: "none" };

export function planExport(
  study: DecidedStudy,
  listed: readonly RecordingRow[],
  stock: Stock,
): ExportPlan {
  const { ledger: old, scan } = study;
  const pathOf = (table: string) => scan.paths.join(scan.home, TABLES_FOLDER, table);
  const occupantOf = (table: string) => stock.occupants.get(table) ?? NONE;
  const supplied = listed.map((row) => withTables(row, stock, { study, pathOf }));
  const rows = sortedByName(withHeldNames(supplied, ({ isHeld }) => isHeld))
    .map((row): PlannedRow => row.isHeld ? { ...row, tables: new Map() } : row);
  const tables = new Map(rows.flatMap((row) => [...row.tables]));
  const placements = [...tables].flatMap(([table, { record, from }]) =>
    from === undefined || from === pathOf(table) ? [] : { from, table, record }
  );
  const untouched = new Set(
    rows.filter(({ isHeld, last }) => isHeld && last)
      .flatMap(({ name }) => EXPORT_FORMATS.map((format) => tableName(name, format))),
  );
  // An interrupted export has not recorded whose its new tables are. They may be a held recording's.
  for (const table of rows.some(({ isHeld }) => isHeld) ? Object.keys(old.arriving ?? {}) : []) {
    if (!tables.has(table)) untouched.add(table);
  }
  const outgoing = new Map<string, TableRecord>();
  const blocked: string[] = [];
  for (const table of Object.keys({ ...old.tables, ...old.arriving })) {
    const found = occupantOf(table);
    if (untouched.has(table) || tables.get(table)?.from === pathOf(table)) continue;
    if (found.type === "ours" && found.record.sha256 !== null) outgoing.set(table, found.record);
    if (found.type === "ours" || found.type === "none" || tables.get(table)?.from) continue;
    blocked.push(pathOf(table));
    untouched.add(table);
  }
  const retirements = lastCopiesAmong(outgoing, rows, study);
  const kept = (all: StudyLedger["arriving"] = {}) =>
    Object.entries(all).filter(([table]) => untouched.has(table));
  const records = [...tables].map(([table, { record }]) => [table, record]);
  const arriving = Object.fromEntries(placements.map(({ table, record }) => [table, record]));
  const absent = [...scan.unreadable, ...missingPaths(study, rows)].map((one) =>
    dropKey(one, scan)
  );
  return {
    rows,
    ledger: {
      ...old,
      recordings: Object.fromEntries(rows.flatMap((row) => entryOf(row, study))),
      tables: Object.fromEntries([...records, ...kept(old.tables)]),
      arriving: Object.fromEntries(kept(old.arriving)),
      dropped_paths: [...new Set(old.dropped_paths).intersection(new Set(absent))].sort(),
    },
    interim: {
      ...old,
      tables: { ...old.tables, ...Object.fromEntries(outgoing) },
      arriving: { ...old.arriving, ...arriving },
    },
    placements,
    retirements,
    removals: [...outgoing.keys()].filter((one) =>
      !(one in arriving) && !retirements.includes(one)
    ),
    blocked,
  };
}

function withTables(
  row: RecordingRow,
  { occupants, supplies }: Stock,
  { study, pathOf }: { readonly study: DecidedStudy; readonly pathOf: (table: string) => string },
): PlannedRow {
  const held = { ...row, tables: new Map(), isHeld: true, toWrite: [], forWorker: [] };
  const supply = supplies.get(row);
  if (supply === undefined || supply.problem) {
    return { ...held, problem: row.problem ?? supply?.problem };
  }
  const { formats, tables: recorded } = study.ledger;
  const { name, last } = row;
  const lacking = formats.filter((format) => !supply.sources.has(format));
  const forWorker = lacking.filter((format) => !isTableFormat(format));
  const tables = new Map<string, TableSource>();
  for (const format of EXPORT_FORMATS) {
    const table = tableName(name, format);
    const source = supply.sources.get(format);
    // Invariant 2: its tables in earlier formats stay until a worker has made the new ones.
    const isWanted = formats.includes(format) || source !== undefined && forWorker.length > 0;
    if (isWanted && source !== undefined) tables.set(table, source);
    // All its tables change their name together.
    const earlier = tableName(last?.name ?? name, format);
    for (const one of [isWanted && table, earlier !== table && earlier]) {
      const found = one ? occupants.get(one) : undefined;
      if (found?.type === "unknown") {
        return { ...held, problem: { type: "unreadable", fault: found.fault } };
      }
    }
    const found = isWanted ? occupants.get(table) : undefined;
    if (found?.type !== "foreign") continue;
    // On a disk that ignores case, the table of `a` also lies at `A`.
    const isOurs = [source?.record, recorded[earlier]].some((one) => one?.sha256 === found.sha256);
    // Without a record, only a new export can show whether a file is one of ours.
    if (!isOurs && (source || recorded[table])) {
      return { ...held, problem: { type: "edited", path: pathOf(table) } };
    }
  }
  const toWrite = lacking.filter(isTableFormat);
  if (toWrite.length > 0) return { ...held, toWrite, problem: { type: "not_written" } };
  const problem = forWorker.length > 0 ? supply.workerProblem : undefined;
  return { ...row, tables, isHeld: false, toWrite, forWorker, problem };
}

/** Invariant 4. A table whose file was corrected in place is no loss, because that renews every table. */
function lastCopiesAmong(
  outgoing: ReadonlyMap<string, TableRecord>,
  rows: readonly PlannedRow[],
  { scan }: DecidedStudy,
): string[] {
  const digests = new Set(scan.files.map(({ sha256 }) => sha256));
  const owners = new Map(
    (outgoing.size > 0 ? rows : []).flatMap(({ name, last, recording }) =>
      EXPORT_FORMATS.map((format) => [tableName(last?.name ?? name, format), recording])
    ),
  );
  return [...outgoing].flatMap(([table, { input, poses }]) => {
    const owner = owners.get(table);
    const isKept = digests.has(input) || owner !== undefined &&
        (owner.files.some((file) => hasPosesOf({ sha256: input, poses }, file)) ||
          isOverwritten(owner, owner.files, scan));
    return isKept ? [] : table;
  });
}

function entryOf(row: PlannedRow, study: DecidedStudy): [string, StudyEntry][] {
  const { name, last, isHeld } = row;
  if (!isHeld && isReady(row)) return [[name, newEntry(row, study)]];
  return last ? [[name, last.entry]] : [];
}

function newEntry({ video, file, last, label }: ReadyRow, { scan }: DecidedStudy): StudyEntry {
  const old = last?.entry.fingerprint === video.fingerprint ? last?.entry : undefined;
  return {
    video: video.path,
    fingerprint: video.fingerprint,
    source: scan.paths.recordedPath(scan.home, file.path),
    run: file.run.key,
    sha256: file.sha256,
    poses: file.poses,
    corrected: file.isCorrected,
    parts: [...file.parts],
    label,
    clock: old?.clock,
    facts: old && hasPosesOf(old, file) ? old.facts : undefined,
  };
}
