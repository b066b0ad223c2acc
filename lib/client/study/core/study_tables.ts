/** Finds the tables that `export` has written for a recording, and judges each by its content. */

import type { VideoExport } from "../../../sleap/quality/core/proofreading.ts";
import { EXPORT_FORMATS, type ExportFormat } from "../../../sleap/runner/prediction_export.ts";
import { TABLES_RECORD } from "../../../sleap/runner/result_files.ts";
import { mayLackPoses } from "./export_revision.ts";
import { type Decision, type Inventory, remembered } from "./inventory.ts";
import { exportedAround } from "./study_folders.ts";
import { tableName, type TableRecord, TABLES_FOLDER, type TablesRecord } from "./study_records.ts";
import { recordedFilesOf, type Tracking } from "./tracking.ts";
import type { InputJudge } from "./video_exports.ts";

/** Returns whether something was made from the poses that count, perhaps before their file was saved again. */
export function isMadeFrom(
  { current, counts }: InputJudge,
  { input, poses }: Pick<TableRecord, "input" | "poses">,
): boolean {
  return poses === current?.poses || counts(input);
}

/** Returns the state of a table that nobody has edited. */
export function* tableState(
  inventory: Inventory,
  table: TableRecord & { readonly format: ExportFormat },
  judge: InputJudge,
): Decision<VideoExport["state"]> {
  if (!isMadeFrom(judge, table)) return "stale";
  return (yield* mayLackPoses(inventory, table, judge.current)) ? "outdated" : "current";
}

export function* judgeTables(
  inventory: Inventory,
  judge: InputJudge,
  trackings: readonly Tracking[],
): Decision<VideoExport[]> {
  const { paths } = inventory;
  const homes = new Set<string>();
  for (const file of judge.members) {
    for (const home of yield* exportedAround(inventory, paths.dirname(file))) homes.add(home);
  }
  const judged: VideoExport[] = [];
  for (const home of homes) {
    const { names, tables } = yield* tablesIn(inventory, home);
    const [name] = trackings.flatMap(recordedFilesOf).flatMap((file) => names.get(file) ?? []);
    if (name === undefined) continue;
    for (const format of EXPORT_FORMATS) {
      const path = tableName(name, format);
      const table = tables[path];
      if (table === undefined) continue;
      const file = paths.join(home, TABLES_FOLDER, path);
      const sha256 = yield* inventory.ifPresent("sha256", file);
      if (sha256 === undefined) continue;
      const state = sha256 === table.sha256
        ? yield* tableState(inventory, { ...table, format }, judge)
        : "changed";
      judged.push({ file, state, table: `${TABLES_FOLDER}/${path}` });
    }
  }
  return judged;
}

/** Returns whether a file has counted in the last export of its study. */
export function* wasExported(inventory: Inventory, file: string): Decision<boolean> {
  const [home] = yield* exportedAround(inventory, inventory.paths.dirname(file));
  return home !== undefined && (yield* tablesIn(inventory, home)).sources.has(file);
}

/** `names` maps the predictions of a study to the names of their recordings. */
const tablesIn = remembered(function* (
  inventory,
  home: string,
): Decision<{ names: Map<string, string>; sources: Set<string>; tables: TablesRecord["tables"] }> {
  const { paths } = inventory;
  const record = yield* inventory.ifPresent("tablesRecord", paths.join(home, TABLES_RECORD));
  const names = new Map<string, string>();
  const sources = new Set<string>();
  for (const [name, { predictions, source }] of Object.entries(record?.recordings ?? {})) {
    names.set(paths.resolve(home, predictions), name);
    if (source !== undefined) sources.add(paths.resolve(home, source));
  }
  return { names, sources, tables: record?.tables ?? {} };
});
