/**
 * Carries out a plan in the folder of a study's tables.
 *
 * Each new table is complete and recorded as arriving before it replaces anything, and old tables are
 * removed last. An interrupted export therefore leaves only whole tables, and recognizes all of them.
 */

import { dirname, join } from "node:path";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { removeIfEmpty, removeIfPresent } from "../../os/file_removal.ts";
import { flushNames, flushTree } from "../../os/platform/flushing.ts";
import { ancestorsOf } from "../../os/platform/paths.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import { isWorkPlace, TABLES_FOLDER } from "../study/core/study_records.ts";
import { changedMeanwhile, type StudyState } from "../study/study_state.ts";
import type { ExportPlan, TablePlacement } from "./core/export_plan.ts";
import { tableNameKey } from "./core/recording_names.ts";
import type { StudyFiles } from "./study_files.ts";
import { newDraftPath } from "./work_folder.ts";

/**
 * @param state The snapshot that the plan was made from.
 * @throws {UsageError} If a table or its source has changed since then.
 */
export async function applyPlan(
  plan: ExportPlan,
  files: StudyFiles,
  state: StudyState,
): Promise<void> {
  const { placements, removals, study: { home } } = plan;
  const folder = join(home, TABLES_FOLDER);
  const drafts = new Map<TablePlacement, string>();
  for (const placement of placements) drafts.set(placement, await draftFor(placement, home));
  const changing = [...placements.map(({ table }) => table), ...removals];
  await state.requireUnchanged(changing.map((table) => join(folder, table)));
  if (placements.length > 0) await files.save(plan.interimRecord);
  // On a disk that ignores case, removing `a.csv` afterwards would remove the new `A.csv`.
  const placed = new Set(placements.map(({ table }) => tableNameKey(table)));
  const isRespelt = (table: string) => placed.has(tableNameKey(table));
  for (const table of removals.filter(isRespelt)) await removeTable(folder, table);
  const folders = new Set(placements.map(({ table }) => dirname(join(folder, table))));
  for (const one of folders) await Deno.mkdir(one, { recursive: true });
  for (const [{ table, record: { sha256 } }, draft] of drafts) {
    const { size: bytes } = await Deno.stat(draft);
    await renamePath(draft, join(folder, table));
    if (sha256) await state.known.addMoved(join(folder, table), { bytes, sha256 });
  }
  for (const one of folders) await flushNames(one);
  for (const table of removals.filter((one) => !isRespelt(one))) await removeTable(folder, table);
  await files.save(plan.record);
}

/** Returns a flushed file that may be moved. */
async function draftFor({ from, record }: TablePlacement, home: string): Promise<string> {
  const draft = isWorkPlace(from) ? from : await newDraftPath(home);
  if (draft !== from) {
    await Deno.copyFile(from, draft);
    if ((await digestFile(draft)).sha256 !== record.sha256) throw changedMeanwhile(from);
  }
  await flushTree(draft);
  return draft;
}

async function removeTable(folder: string, table: string): Promise<void> {
  await removeIfPresent(join(folder, table));
  const above = ancestorsOf(dirname(join(folder, table)));
  for (const one of above.slice(0, above.indexOf(folder))) await removeIfEmpty(one);
}
