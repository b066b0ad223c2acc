/** Removes the partial results that a resumed prediction has replaced. */

import { basename, dirname, join } from "node:path";
import { pathExistsSync } from "../os/disk/existence.ts";
import { removeIfPresent } from "../os/file_removal.ts";
import { readProvenance, type RequestInfo } from "./provenance.ts";
import type { SavedResults } from "./result_folder.ts";
import { hasFilesAt } from "./safe_move.ts";

/**
 * A script that reads all predictions in a folder would otherwise count those frames twice. If any of
 * the files was edited, all stay.
 */
export async function removeCompleted(
  { record: path, job_id }: NonNullable<RequestInfo["completes"]>,
  saved: SavedResults,
): Promise<void> {
  const record = await readProvenance(path);
  if (record?.job_id !== job_id) return;
  const folder = dirname(path);
  // A new result with the same name and content is the same file.
  const taken = new Set(saved.files.map((file) => join(saved.folder, file.path)));
  const files = record.results.filter((file) =>
    file.path === basename(file.path) && !taken.has(join(folder, file.path)) &&
    pathExistsSync(join(folder, file.path))
  );
  if (files.length > 0 && !await hasFilesAt(folder, files)) return;
  for (const file of files) await removeIfPresent(join(folder, file.path));
  await removeIfPresent(path);
}
