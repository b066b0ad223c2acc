/**
 * Gives downloaded results the names that sleap-nn would use. It replaces an earlier file only if a
 * provenance record has that file's digest, and moves any other aside.
 */

import { join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { Failure } from "../../base/failure.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { FileSet } from "../../os/disk/file_set.ts";
import { EARLIER_TAG, taggedPath } from "../../os/disk/tagged_path.ts";
import { namesIn, pathKind } from "../../os/folder_content.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import type { FinishedRun } from "../../remote/run/following.ts";
import { moveProvenance, type Provenance, readProvenance } from "../../results/provenance.ts";
import { moveIfAbsent } from "../../results/safe_move.ts";
import { PROVENANCE_NAME, provenancePathOf } from "../../sleap/runner/result_files.ts";

/** The names that a local trainer gives its files. */
export interface UsualNames {
  /** Whether sleap-nn overwrites a file of this name. A worker must not overwrite any other. */
  overwrites(name: string): boolean;
  /** Maps result names to the names that sleap-nn would use, where they differ. */
  renames?(names: readonly string[]): ReadonlyMap<string, string>;
}

/**
 * Renames the results that the download has given the job's ID because their names were taken. A
 * result keeps its name if another result has taken sleap-nn's.
 *
 * @returns The new name of each file that was moved aside, by its old name.
 * @throws {Failure} If a file cannot be moved aside.
 */
export async function takeUsualNames(
  { jobId, folder, files }: Pick<FinishedRun, "jobId" | "folder" | "files">,
  call: UsualNames,
): Promise<ReadonlyMap<string, string>> {
  const kept = new Map<string, string>();
  // Another training has finished in this folder meanwhile, and the files there describe its model.
  if (files.some(({ path }) => path === `best.${jobId}.ckpt`)) return kept;
  const originalName = (path: string) => path.replace(`.${jobId}`, "");
  const originalNames = files.map(({ path }) => originalName(path));
  const renamed = call.renames?.(originalNames);
  const recorded = await recordedResults(folder, originalNames);
  const names = new Map(files.map(({ path }) => [path, path]));
  for (const { path } of files) {
    const name = renamed?.get(originalName(path)) ?? originalName(path);
    if (name === path || !call.overwrites(name)) continue;
    // Only the disk knows whether `Left` and `left` are one name.
    const results = new FileSet([...names.values()].map((each) => join(folder, each)));
    if (results.find(join(folder, name)) !== undefined) continue;
    const aside = await moveAsideUnlessRecorded(folder, name, recorded);
    if (aside !== undefined) kept.set(name, aside);
    await renamePath(join(folder, path), join(folder, name));
    names.set(path, name);
  }
  const recordOf = (name: string) => provenancePathOf(join(folder, name));
  for (const [from, to] of kept) {
    await moveProvenance(recordOf(from), recordOf(to), (path) => kept.get(path));
  }
  const finalName = (path: string) => names.get(path) ?? path;
  for (const [from, to] of names) await moveProvenance(recordOf(from), recordOf(to), finalName);
  const record = join(folder, PROVENANCE_NAME);
  if ((await readProvenance(record))?.job_id === jobId) {
    await moveProvenance(record, record, finalName);
  }
  return kept;
}

/** Returns the results in the records of these names and of the folder, including displaced records. */
async function recordedResults(
  folder: string,
  names: readonly string[],
): Promise<Provenance["results"]> {
  const stems = [PROVENANCE_NAME, ...names.map(provenancePathOf)]
    .map((name) => name.replace(/json$/, ""));
  const results: Provenance["results"] = [];
  for (const name of await namesIn(folder)) {
    if (!stems.some((stem) => name.startsWith(stem))) continue;
    results.push(...(await readProvenance(join(folder, name)))?.results ?? []);
  }
  return results;
}

/** Returns the file's new name, or `undefined` if replacing it loses nothing. */
async function moveAsideUnlessRecorded(
  folder: string,
  name: string,
  recorded: Provenance["results"],
): Promise<string | undefined> {
  const path = join(folder, name);
  try {
    const kind = await pathKind(path);
    if (kind === undefined) return undefined;
    const digests = recorded.filter((one) => one.path === name).map(({ sha256 }) => sha256);
    const isKnown = kind === "file" && digests.length > 0;
    if (isKnown && digests.includes((await digestFile(path)).sha256)) return undefined;
    for (let number = 1;; number++) {
      const aside = taggedPath(name, EARLIER_TAG, number);
      if (await moveIfAbsent(path, join(folder, aside))) return aside;
    }
  } catch (cause) {
    throw new Failure(
      "no_place",
      `Cannot move the earlier ${path} aside: ${errorMessage(cause)}. ` +
        "The new results are beside it, with the job's ID in their names. Rename them yourself.",
      { cause },
    );
  }
}
