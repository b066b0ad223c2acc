/**
 * Carries out a plan in the folder of a study's tables.
 *
 * Each new table is complete and recorded as arriving before it replaces anything, and old tables are
 * removed last. An interrupted export therefore leaves only whole tables, and recognizes all of them.
 */

import { dirname, join } from "node:path";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { removeIfEmpty, removeIfPresent } from "../../os/file_removal.ts";
import { infoIfPresent } from "../../os/folder_content.ts";
import { flushNames, flushTree } from "../../os/platform/flushing.ts";
import { ancestorsOf } from "../../os/platform/paths.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import {
  isWorkPlace,
  RETIRED_FOLDER,
  spellingKey,
  TABLES_FOLDER,
} from "../study/core/file_names.ts";
import type { StudyDisk } from "../study/study_disk.ts";
import { changeUnlessBusy } from "./busy_file.ts";
import type { ExportPlan, TablePlacement } from "./core/export_plan.ts";
import { changedMeanwhile, type StudyFiles } from "./study_files.ts";
import { newDraftPath } from "./work_folder.ts";

const TABLE_ENDING = /(\.analysis|\.predictions\.rendered)?\.\w+$/;

/** What the plans of one export have done so far. All paths are absolute. */
export interface TableChanges {
  readonly written: Set<string>;
  readonly removed: Set<string>;
  /** The new paths of the tables that were retired. */
  readonly retired: Set<string>;
}

/**
 * @param disk The snapshot that the plan was made from.
 * @throws {UsageError} If a table or its source has changed since then.
 * @throws {FileBusy} If a table is open in another program. The plan then ends as if interrupted.
 */
export async function applyPlan(
  plan: ExportPlan,
  { home, files, disk }: {
    readonly home: string;
    readonly files: StudyFiles;
    readonly disk: StudyDisk;
  },
  changes: TableChanges,
): Promise<void> {
  const { placements, retirements, removals } = plan;
  const folder = join(home, TABLES_FOLDER);
  const drafts = new Map<TablePlacement, string>();
  for (const placement of placements) drafts.set(placement, await draftFor(placement, home));
  const changing = [...placements.map(({ table }) => table), ...retirements, ...removals];
  for (const table of changing) await files.requireUnchanged(join(folder, table));
  if (placements.length > 0) await files.save(plan.interim);
  for (const table of retirements) {
    changes.retired.add(await retireTable(home, table));
    await removeTable(folder, table, changes);
  }
  // On a disk that ignores case, removing `a.csv` afterwards would remove the new `A.csv`.
  const placed = new Set(placements.map(({ table }) => spellingKey(table)));
  const isRespelt = (table: string) => placed.has(spellingKey(table));
  for (const table of removals.filter(isRespelt)) await removeTable(folder, table, changes);
  const folders = new Set(placements.map(({ table }) => dirname(join(folder, table))));
  for (const one of folders) await Deno.mkdir(one, { recursive: true });
  for (const [{ table, record: { sha256 } }, draft] of drafts) {
    const path = join(folder, table);
    const { size: bytes } = await Deno.stat(draft);
    await changeUnlessBusy(path, () => renamePath(draft, path));
    changes.written.add(path);
    if (sha256) await disk.known.addMoved(path, { bytes, sha256 });
  }
  for (const one of folders) await flushNames(one);
  for (const table of removals.filter((one) => !isRespelt(one))) {
    await removeTable(folder, table, changes);
  }
  await files.save(plan.ledger);
}

/** Moves a table to a free name among the retired ones, and returns its new path. */
async function retireTable(home: string, table: string): Promise<string> {
  const path = join(home, TABLES_FOLDER, table);
  for (let number = 1;; number++) {
    const name = number === 1 ? table : table.replace(TABLE_ENDING, ` (${number})$&`);
    const target = join(home, RETIRED_FOLDER, name);
    await Deno.mkdir(dirname(target), { recursive: true });
    if (await infoIfPresent(target)) continue;
    await changeUnlessBusy(path, () => renamePath(path, target));
    await flushNames(dirname(target));
    return target;
  }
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

async function removeTable(folder: string, table: string, changes: TableChanges): Promise<void> {
  const path = join(folder, table);
  await changeUnlessBusy(path, () => removeIfPresent(path));
  changes.written.delete(path);
  changes.removed.add(path);
  const above = ancestorsOf(dirname(path));
  for (const one of above.slice(0, above.indexOf(folder))) await removeIfEmpty(one);
}
