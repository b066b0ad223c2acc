/** Gives the results of each file in a batch a unique name, without reading the disk. */

import { basename, dirname, extname, join, relative, resolve } from "node:path";
import { commonFolder } from "../os/platform/paths.ts";

/** Ends the stem, so that an export's records lie beside those of the job that tracked the file. */
export const EXPORT_ENDING = ".export";

/** Returns the default folder for the predictions on `file`. */
export function predictionsFolderOf(file: string): string {
  return join(dirname(resolve(file)), "predictions");
}

/**
 * Returns the path prefix of each file's results, such as `…/predictions/trial1`.
 *
 * Files with the same name in different folders keep their folders below `output`. Files in one
 * folder that differ only in their extension keep it.
 *
 * @param output One folder for all results. Defaults to `predictions` next to each file.
 * @param subfolders The folder of each file below `output`, if the batch is recursive.
 */
export function resultStems(
  files: readonly string[],
  output?: string,
  subfolders?: readonly string[],
): readonly string[] {
  const paths = files.map((file) => resolve(file));
  const flat = paths.map((path) => join(output ?? predictionsFolderOf(path), stemOf(path)));
  if (output === undefined) return disambiguate(flat, paths);
  if (subfolders !== undefined) {
    const stems = paths.map((path, at) =>
      resolve(output, ...safeParts(subfolders[at] ?? ""), stemOf(path))
    );
    return disambiguate(stems, paths);
  }
  const isFlat = new Set(paths.map(dirname)).size === 1 || areDistinct(flat);
  if (isFlat) return disambiguate(flat.map((stem) => resolve(stem)), paths);
  const common = commonFolder(paths.map(dirname));
  return disambiguate(
    paths.map((path) => {
      const below = common === undefined ? dirname(path) : relative(common, dirname(path));
      const folders = below.replaceAll(":", "");
      return resolve(join(output, folders, stemOf(path)));
    }),
    paths,
  );
}

/**
 * Returns the stems of files that are only exported. Without `output`, they lie beside the files.
 *
 * @param subfolders Absent for a file that is named alone, whose exports are named like those of any
 *   single job in `output`.
 */
export function exportStems(
  files: readonly string[],
  output?: string,
  subfolders?: readonly string[],
): readonly string[] {
  const stems = files.map((file, at) => {
    const name = basename(file).replace(/\.slp$/i, "");
    if (output === undefined) return resolve(dirname(file), name);
    return resolve(
      output,
      ...subfolders ? [...safeParts(subfolders[at] ?? ""), name] : ["predictions"],
    );
  });
  return disambiguate(stems, files).map((stem) => stem + EXPORT_ENDING);
}

/** A subfolder may come from a worker's record, and must not lead out of the output folder. */
function safeParts(subfolder: string): string[] {
  return subfolder.replaceAll(":", "").split(/[\\/]/).filter((part) => !/^[. ]*$/.test(part));
}

/** `fly labels.pkg.slp` becomes `fly labels`. Re-tracked predictions keep their original stem. */
function stemOf(path: string): string {
  return basename(path).replace(/(\.(pkg|predictions)\.slp|\.[^.]+)$/i, "") || basename(path);
}

/** Makes equal stems distinct: by extension, then by the whole file name, then by a number. */
function disambiguate(stems: readonly string[], paths: readonly string[]): readonly string[] {
  let names = renameEqual(stems, (stem, index) => `${stem}${extname(paths[index] ?? "")}`);
  names = renameEqual(names, (stem, index) => join(dirname(stem), basename(paths[index] ?? "")));
  while (!areDistinct(names)) names = renameEqual(names, (stem, index) => `${stem}.${index + 1}`);
  return names;
}

function renameEqual(
  stems: readonly string[],
  rename: (stem: string, index: number) => string,
): string[] {
  const groups = Map.groupBy(stems, keyOf);
  return stems.map((stem, index) =>
    groups.get(keyOf(stem))?.length === 1 ? stem : rename(stem, index)
  );
}

function areDistinct(stems: readonly string[]): boolean {
  return new Set(stems.map(keyOf)).size === stems.length;
}

/** macOS and Windows treat `Trial1` and `trial1` as the same name. */
function keyOf(stem: string): string {
  return stem.normalize("NFC").toLowerCase();
}
