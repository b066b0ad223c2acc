/** Sets the results that `track --replace` has replaced aside, in a hidden folder that no study reads. */

import { basename, dirname, join } from "node:path";
import type { JobId } from "../../../base/id.ts";
import { pathExistsSync } from "../../../os/disk/existence.ts";
import { taggedPath } from "../../../os/disk/tagged_path.ts";
import { parentJobId } from "../../../protocol/job/task.ts";
import { readProvenance } from "../../../results/provenance.ts";
import { hasFilesAt, moveIfAbsent } from "../../../results/safe_move.ts";
import {
  PROVENANCE_NAME,
  provenancePathOf,
  REPLACED_FOLDER,
} from "../../../sleap/runner/result_files.ts";

/** Returns the folder that a file is set aside in. */
export function replacedFolderOf(file: string): string {
  return join(dirname(file), REPLACED_FOLDER);
}

/**
 * Moves the unedited results of `run` into a subfolder named after its job. Does nothing if the
 * predictions were edited, or are another run's by now. The record moves last, so that a second call
 * finishes an interrupted one.
 *
 * @throws {Error} If a file cannot be read or moved.
 */
export async function setResultsAside(predictions: string, run: JobId): Promise<void> {
  const folder = dirname(predictions);
  const recordPath = [provenancePathOf(predictions), join(folder, PROVENANCE_NAME)]
    .find((path) => pathExistsSync(path));
  if (recordPath === undefined) return;
  const record = await readProvenance(recordPath);
  if (record?.job_id !== run) return;
  const names: string[] = [];
  // Other people may write to the folder, so a record cannot name a file outside it.
  for (const file of record.results.filter(({ path }) => path === basename(path))) {
    if (await hasFilesAt(folder, [file])) names.push(file.path);
  }
  if (pathExistsSync(predictions) && !names.includes(basename(predictions))) return;
  names.push(basename(recordPath));
  const usual = join(replacedFolderOf(predictions), parentJobId(run));
  let target = usual;
  for (let number = 2; names.some((name) => pathExistsSync(join(target, name))); number++) {
    target = `${usual}.${number}`;
  }
  await Deno.mkdir(target, { recursive: true });
  for (const name of names) {
    const to = join(target, name);
    if (!await moveIfAbsent(join(folder, name), to)) throw new Error(`${to} already exists`);
  }
}

/** Moves a quality table or a proofreading copy out of the way of a new one. `tag` joins its name. */
export async function setFileAside(file: string, tag: string): Promise<void> {
  const usual = join(replacedFolderOf(file), basename(file));
  await Deno.mkdir(dirname(usual), { recursive: true });
  for (let number = 1;; number++) {
    if (await moveIfAbsent(file, taggedPath(usual, tag, number))) return;
  }
}
