/** Guesses which folder holds the study around a folder, until an export has marked one. */

import { dirname, join, resolve } from "node:path";
import { ancestorsOf, commonFolder, isWithin } from "../../os/platform/paths.ts";
import { isPredictionsFile } from "../../sleap/runner/result_files.ts";
import { OLD_COPY_RECORD } from "./compat/old_records.ts";
import { isPoseFile, likeness } from "./core/file_names.ts";
import { inputOf } from "./core/job_record.ts";
import { firstCopyIn, resultsIn } from "./folder_records.ts";
import { ifPresent, type StudyDisk } from "./study_disk.ts";
import { foldersAround, maySearch, wholeTree } from "./study_folders.ts";
import { locate } from "./video_search.ts";

/**
 * Returns the folder that a first export in `folder` marks, or `undefined` if that has no results.
 *
 * @throws {UsageError} If it has too many folders.
 */
export async function guessHome(disk: StudyDisk, folder: string): Promise<string | undefined> {
  const start = await withProject(disk, folder);
  const reaches: string[] = [];
  for (const inner of (await wholeTree(disk, folder)).folders) {
    if (await hasRecords(disk, inner)) reaches.push(await reachOf(disk, inner));
  }
  return reaches.length > 0 || start !== folder ? outermost([start, ...reaches]) : undefined;
}

/**
 * Returns the folder that holds results together with their videos and copies.
 *
 *     mice/day1/a.mp4
 *     mice/day1/predictions/   <- from here
 *     mice/proofread/          <- or from here, the answer is mice
 */
export async function reachOf(disk: StudyDisk, folder: string): Promise<string> {
  const copy = await firstCopyIn(disk, folder);
  const results = copy ? dirname(copy.record.source) : folder;
  const links = (await ifPresent(disk.folderRecord(results)))?.copy_folders ?? [];
  const named = [results, copy?.folder ?? folder, ...links.map((link) => resolve(results, link))];
  const around = await foldersAround(disk, folder);
  const shared = [folder];
  for (const other of new Set([...named, ...await foldersOfJob(disk, results)])) {
    const common = commonFolder([folder, other]);
    if (common === undefined || !around.includes(common) || !await maySearch(disk, common)) {
      continue;
    }
    if (!named.includes(other) || await existsUnderAnyName(disk, other, folder)) {
      shared.push(common);
    }
  }
  return await withProject(disk, outermost(shared));
}

async function hasRecords(disk: StudyDisk, folder: string): Promise<boolean> {
  return (await resultsIn(disk, folder)).length > 0 ||
    (await disk.names(folder)).files.values().some(isPoseFile) &&
      await firstCopyIn(disk, folder) !== undefined;
}

/**
 * Returns whether a folder that a record in `folder` names exists, or seems to have been renamed. It may
 * be neither, because the relative paths in the records of a copied folder can lead anywhere.
 *
 *     mice/proofread/      its record names ../tracked/day1, which is missing
 *     mice/results/day1/   <- has results, so the answer is true
 */
async function existsUnderAnyName(
  disk: StudyDisk,
  named: string,
  folder: string,
): Promise<boolean> {
  let missing: string | undefined;
  for (const one of ancestorsOf(named)) {
    if ((await disk.folder(one)).state !== "absent") break;
    missing = one;
  }
  // A path such as `../..` exists wherever its record has been moved.
  if (missing === undefined) {
    return !isWithin(named, folder) || (await disk.names(named)).files.values().some(isPoseFile);
  }
  const { files, folders } = await disk.names(dirname(missing));
  for (const name of folders.difference(files)) {
    const sibling = join(dirname(missing), name);
    if (isWithin(sibling, folder)) continue;
    if (await hasRecords(disk, sibling + named.slice(missing.length))) return true;
  }
  return false;
}

/**
 * Returns the folder of a job's videos, if that lies beside its results. Up to version 0.3.0, only a
 * folder of copies has a record, so for such a job it also returns those beside the results.
 */
async function foldersOfJob(disk: StudyDisk, results: string): Promise<string[]> {
  const job = (await resultsIn(disk, results))[0]?.job;
  const input = inputOf(job);
  const place = input && await locate(disk, input, results);
  const videos = dirname(place ?? input?.path ?? results);
  const common = commonFolder([results, videos]) ?? results;
  // `--recursive` repeats the videos' subfolders below the output folder.
  const isBeside = ancestorsOf(results).indexOf(common) <= 1 + likeness(videos, results) &&
    (place !== undefined || (await disk.folder(videos)).state === "unknown");
  const found = isBeside ? [videos] : [];
  const above = dirname(isBeside ? common : results);
  const isOld = /^0\.[0-3]\./.test(job?.request.sleap_rtc_version ?? "");
  if (!isOld || !await maySearch(disk, above)) return found;
  for (const name of (await disk.names(above)).folders) {
    if (await ifPresent(disk.file(join(above, name, OLD_COPY_RECORD)))) {
      found.push(join(above, name));
    }
  }
  return found;
}

/**
 * Returns the project directly above a folder, or else the folder. One further up may be a whole lab's.
 *
 *     mice/labels.slp, or mice/models/
 *     mice/day1/                         <- from here, the answer is mice
 */
async function withProject(disk: StudyDisk, folder: string): Promise<string> {
  const above = dirname(folder);
  if (await isProject(disk, folder)) return folder;
  return await maySearch(disk, above) && await isProject(disk, above) ? above : folder;
}

async function isProject(disk: StudyDisk, folder: string): Promise<boolean> {
  const { files, folders } = await disk.names(folder);
  const names = [...files].filter((name) => isPoseFile(name) && !/\.pkg\.slp$/i.test(name));
  // A file that lies among predictions is a version of those, and not the project's labels.
  return folders.has("models") || names.length > 0 && !names.some(isPredictionsFile);
}

/** @param folders Each is above or below all others. */
function outermost(folders: readonly string[]): string {
  return folders.reduce((one, other) => isWithin(other, one) ? other : one);
}
