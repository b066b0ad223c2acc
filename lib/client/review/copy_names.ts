/**
 * Names the copies of a study's predictions within one folder.
 *
 * A name depends on the other videos: `a.predictions.slp` would become `day1/a.predictions.slp` once
 * there is a second day. A video therefore keeps the copy that the study knows of, so that it never
 * gets a second one, and a namesake is never mistaken for it.
 */

import { basename, dirname, join, relative } from "node:path";
import { UsageError } from "../../base/usage_error.ts";
import { commonFolder, isWithin } from "../../os/platform/paths.ts";
import type { StudyState } from "../study/study_state.ts";
import { copiesListedIn } from "../study/core/copy_links.ts";
import { copiesOf } from "../study/core/tracking_lookup.ts";
import { areRelated } from "../study/core/pose_files.ts";
import { requireReadable } from "../study/study_upkeep.ts";

/**
 * Returns the path of each predictions file's copy.
 *
 * @throws {UsageError} If the folder holds the predictions themselves, or its record is damaged.
 */
export async function assignCopies(
  files: readonly string[],
  folder: string,
  study: StudyState,
): Promise<Map<string, string>> {
  const { byPath: listed } = await study.decide(copiesListedIn, folder);
  await requireReadable(study, folder);
  // A copy stands for its video if the predictions are archived.
  const inside = files.find((file) => isWithin(folder, file) && !listed.has(file));
  if (inside !== undefined) {
    throw new UsageError(
      `${folder} contains the predictions themselves, such as ${inside}. Choose another --output.`,
    );
  }
  const taken = new Set(listed.keys().map(keyOf));
  const root = commonFolder([...new Set(files.filter((file) => !listed.has(file)).map(homeOf))]);
  const freePath = async (file: string) => {
    let path = join(folder, nameBelow(root, file));
    // A copy is also recognized if its record was lost.
    for (
      let number = 1;
      taken.has(keyOf(path)) || await study.decide(areRelated, path, file) === false;
      number++
    ) {
      path = join(
        folder,
        `${basename(homeOf(file))}${number === 1 ? "" : `-${number}`}`,
        basename(file),
      );
    }
    taken.add(keyOf(path));
    return path;
  };
  const copies = new Map<string, string>();
  for (const file of files) {
    const own = listed.get(file) ??
      (await study.decide(copiesOf, file)).find(({ path }) => listed.has(path));
    copies.set(file, own?.path ?? await freePath(file));
  }
  return copies;
}

/** The folder `predictions` beside each video says nothing about that video. */
function homeOf(file: string): string {
  const folder = dirname(file);
  return basename(folder) === "predictions" ? dirname(folder) : folder;
}

/** Files on several drives have no common root. */
function nameBelow(root: string | undefined, file: string): string {
  const folder = root === undefined ? homeOf(file).replace(":", "") : relative(root, homeOf(file));
  return join(".", folder, basename(file));
}

/** macOS and Windows treat `Trial1` and `trial1` as the same name. */
function keyOf(name: string): string {
  return name.normalize().toLowerCase();
}
