/**
 * Names the copies of a study's predictions within one folder.
 *
 * A name depends on the other videos: `a.predictions.slp` would become `day1/a.predictions.slp` once
 * there is a second day. A video therefore keeps the copy that the study knows of, so that it never
 * gets a second one, and a namesake is never mistaken for it.
 */

import { basename, dirname, join, relative } from "node:path";
import { badInput, UsageError } from "../../base/usage_error.ts";
import { commonFolder, isWithin } from "../../os/platform/paths.ts";
import { sharePoses } from "../../sleap/labels/core/pose_signature.ts";
import { spellingKey } from "../study/core/file_names.ts";
import type { Unreadable } from "../study/core/scan.ts";
import { copiesListedIn } from "../study/folder_records.ts";
import { faultOf } from "../study/study_disk.ts";
import type { StudyState } from "../study/study_state.ts";
import { unreadableText } from "../study/study_warnings.ts";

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
  const listing = await study.disk.listing(folder);
  const faults: Unreadable[] = listing.state === "unknown" ? [faultOf(folder, listing)] : [];
  const listed = new Set(
    (await copiesListedIn(study.disk, folder, faults)).map(({ path }) => path),
  );
  if (faults[0] !== undefined) throw badInput(unreadableText(faults[0]));
  // A copy stands for its video if the predictions are archived.
  const inside = files.find((file) => isWithin(folder, file) && !listed.has(file));
  if (inside !== undefined) {
    throw new UsageError(
      `${folder} contains the predictions themselves, such as ${inside}. Choose another --output.`,
    );
  }
  const taken = new Set(listed.values().map(spellingKey));
  const root = commonFolder([...new Set(files.filter((file) => !listed.has(file)).map(homeOf))]);
  const freePath = async (file: string) => {
    let path = join(folder, nameBelow(root, file));
    for (
      let number = 1;
      taken.has(spellingKey(path)) || await isOtherFile(path, file, study);
      number++
    ) {
      path = join(
        folder,
        `${basename(homeOf(file))}${number === 1 ? "" : `-${number}`}`,
        basename(file),
      );
    }
    taken.add(spellingKey(path));
    return path;
  };
  const copies = new Map<string, string>();
  for (const file of files) {
    const { run, runs } = await study.recording(file);
    const known = [run, ...runs].flatMap((one) => one.copies).map(({ path }) => path);
    copies.set(file, [file, ...known].find((path) => listed.has(path)) ?? await freePath(file));
  }
  return copies;
}

/** A copy is also recognized if its record was lost. Any other file keeps its name. */
async function isOtherFile(path: string, predictions: string, study: StudyState): Promise<boolean> {
  if ((await study.disk.file(path)).state !== "present") return false;
  const { run } = await study.recording(predictions);
  const file = run.files.find((one) => one.path === path);
  return file === undefined || run.results.some((one) => one.path === path) ||
    file.poses !== file.sha256 && run.sample.length > 0 && !sharePoses(file.sample, run.sample);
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
