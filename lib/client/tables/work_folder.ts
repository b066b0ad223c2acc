/** Manages a study's hidden folder, which has unfinished tables, measurements and videos' timestamps. */

import { randomUUID } from "node:crypto";
import { join, resolve } from "node:path";
import { sha256OfText } from "../../files/transfer/file_digest.ts";
import { removeIfEmpty, removeIfPresent } from "../../os/file_removal.ts";
import { namesInSync, removeTree } from "../../os/folder_content.ts";
import { exportStems } from "../../planning/result_stems.ts";
import { isExportedFile } from "../../sleap/runner/result_files.ts";
import { ExportPlace } from "../local/export_place.ts";
import { TABLES_WORK } from "../study/core/file_names.ts";
import type { ExportPlan } from "./core/export_plan.ts";
import { isReady, type ReadyRow } from "./core/table_rows.ts";

const DRAFT_ENDING = ".draft";
/** Every release names what it puts there by a digest or a UUID. */
const OWN_NAME = /^[\da-f-]{16,}(\.draft|\.times)?$/;

/** Returns the subfolder for one version of a recording. */
export function workFolderOf({ name, file }: ReadyRow): string {
  return sha256OfText(`${name} ${file.sha256}`).slice(0, 16);
}

/** Returns the place to which a job downloads a recording's exports. */
export function workPlaceOf(recording: ReadyRow, home: string): ExportPlace {
  const { path } = recording.file;
  const [stem] = exportStems([path], join(home, TABLES_WORK), [workFolderOf(recording)]);
  return new ExportPlace(path, stem);
}

/** Returns a free path for a file that is to become a table. */
export async function newDraftPath(home: string): Promise<string> {
  await Deno.mkdir(join(home, TABLES_WORK), { recursive: true });
  return join(home, TABLES_WORK, `${randomUUID()}${DRAFT_ENDING}`);
}

/**
 * Removes what the study no longer needs. While a recording has a problem, any download may still
 * become its table, so only drafts are removed.
 */
export async function removeOldWork(home: string, { rows, ledger }: ExportPlan): Promise<void> {
  const work = join(home, TABLES_WORK);
  const names = namesInSync(work).filter((name) => OWN_NAME.test(name));
  const isComplete = rows.every(({ problem }) => problem === undefined);
  const downloads = new Set(names.length > 0 ? rows.filter(isReady).map(workFolderOf) : []);
  const recorded = new Set(
    Object.values(ledger.recordings).flatMap(({ facts, clock }) => [
      facts?.measured && resolve(home, facts.measured, ".."),
      clock?.times && join(work, clock.times),
    ]),
  );
  for (const name of names.filter((one) => isComplete || one.endsWith(DRAFT_ENDING))) {
    const path = join(work, name);
    if (downloads.has(name)) {
      // A job that only had to measure a file has exported it too.
      for (const one of namesInSync(path).filter(isExportedFile)) {
        await removeIfPresent(join(path, one));
      }
    } else if (!recorded.has(path)) await removeTree(path);
  }
  await removeIfEmpty(work);
}
