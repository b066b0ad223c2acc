/** Protects the tables that may be all that is left of their poses (invariant 5). */

import { EXPORT_FORMATS } from "../../../sleap/runner/prediction_export.ts";
import type { Decision, Inventory } from "../../study/core/inventory.ts";
import { tableName, type TableRecord, TABLES_FOLDER } from "../../study/core/study_records.ts";
import type { SurveyedStudy } from "../../study/core/study_survey.ts";
import { digestsIn, isEditOf, isOtherContent } from "./known_recordings.ts";
import type { ListedRecording } from "./study_listing.ts";
import { occupantOf, type TableContext, type TableSource } from "./table_sources.ts";

/**
 * Returns those of the outgoing tables that cannot be made again. A table is also expendable if its
 * file was corrected in place, because that is how every table is renewed.
 */
export function* lastCopiesAmong(
  inventory: Inventory,
  outgoing: ReadonlyMap<string, TableRecord>,
  { study, record }: { readonly study: SurveyedStudy } & Pick<TableContext, "record">,
): Decision<string[]> {
  if (outgoing.size === 0) return [];
  const files = new Map(
    study.recordings.flatMap(({ state }) => state.files).map((one) => [one.path, one]),
  );
  const videos = new Map(
    study.recordings.flatMap(({ state, video }) => state.files.map((one) => [one, video])),
  );
  const kept = digestsIn([...files.values()]);
  const owners = new Map(
    Object.entries(record.recordings)
      .flatMap(([name, known]) => EXPORT_FORMATS.map((format) => [tableName(name, format), known])),
  );
  const last: string[] = [];
  for (const [table, { input, poses }] of outgoing) {
    if (kept.has(input) || kept.has(poses)) continue;
    const known = owners.get(table);
    const source = known && inventory.paths.resolve(study.home, known.source ?? known.predictions);
    const file = source === undefined ? undefined : files.get(source);
    const video = file && videos.get(file);
    if (known && file && video && !isOtherContent(video, known) && isEditOf(file, known)) continue;
    // Its file may now belong to a study within this one.
    if (source && (yield* inventory.ifPresent("sha256", source)) === input) continue;
    last.push(table);
  }
  return last;
}

/** Returns the tables of a lost recording under its new name, unless a file is in the way. */
export function* renamedTables(
  inventory: Inventory,
  { name, earlier }: ListedRecording,
  context: TableContext,
): Decision<Map<string, TableSource> | undefined> {
  if (earlier === undefined || earlier.name === name) return undefined;
  const tables = new Map<string, TableSource>();
  for (const format of EXPORT_FORMATS) {
    const old = tableName(earlier.name, format);
    const table = tableName(name, format);
    const record = context.record.tables[old];
    if (!record?.sha256) continue;
    const target = yield* occupantOf(inventory, context, table);
    // An interrupted export may have placed it already.
    const place = target.type === "none" ? old : table;
    const found = yield* occupantOf(inventory, context, place);
    if (found.type === "none") continue;
    if (found.type !== "ours" || found.record.sha256 !== record.sha256) return undefined;
    tables.set(table, { record, from: inventory.paths.join(context.home, TABLES_FOLDER, place) });
  }
  return tables;
}
