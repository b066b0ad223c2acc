/** Decides which folders make up the study around a folder. Before its first export, that is a guess. */

import { badInput } from "../../../base/usage_error.ts";
import { foreignPathOf, sharedTail } from "../../../sleap/runner/foreign_path.ts";
import { isPredictionsFile } from "../../../sleap/runner/result_files.ts";
import { copiesListedIn, copiesLyingIn } from "./copy_links.ts";
import { type Decision, type Inventory, remembered } from "./inventory.ts";
import { inputOf } from "./job_record.ts";
import type { PathRules } from "./path_rules.ts";
import { asListed } from "./path_spelling.ts";
import { isPoseFile } from "./pose_files.ts";
import { linkedFolders, provenanceOf } from "./record_lookup.ts";
import { resultsIn } from "./result_search.ts";
import {
  exportedAround,
  foldersAround,
  type FolderTree,
  mayBeStudy,
  maySearch,
  visibleIn,
  walkFolders,
} from "./study_folders.ts";
import { OLD_COPY_RECORD } from "./study_records.ts";
import { locate } from "./video_search.ts";

const STUDY_FOLDERS_MAX = 100_000;
/** The folders that any command but `export` searches. Higher: every job ends later. */
const NEARBY_FOLDERS_MAX = 2_000;

/** @throws {UsageError} If it has too many folders. */
export const wholeTree = remembered(function* (inventory, top: string): Decision<FolderTree> {
  const tree = yield* walkFolders(inventory, top, { max: STUDY_FOLDERS_MAX, followsLinks: true });
  if (tree.isComplete) return tree;
  throw badInput(`${top} has too many subfolders. Name the folder of one study.`);
});

/** Returns the folders in which the other files of the results or copies in `folder` are looked for. */
export const treeAround = remembered(function* (inventory, folder: string): Decision<FolderTree> {
  const [marked] = yield* exportedAround(inventory, folder);
  if (marked !== undefined && inventory.isThorough) return yield* wholeTree(inventory, marked);
  const top = marked ?? (yield* reachOf(inventory, folder));
  const tree = (yield* (marked ? mayBeStudy : maySearch)(inventory, top))
    ? yield* nearbyTree(inventory, top)
    : undefined;
  return tree?.folders.includes(yield* asListed(inventory, top, folder))
    ? tree
    : yield* walkFolders(inventory, folder, { max: 1, followsLinks: false });
});

/** Links are left out, because they may lead to a share that has nothing to do with these results. */
const nearbyTree = remembered((inventory, top: string): Decision<FolderTree> =>
  walkFolders(inventory, top, { max: NEARBY_FOLDERS_MAX, followsLinks: false })
);

/**
 * Returns the folder that a first export in `folder` marks as the study.
 *
 * @throws {UsageError} If it has too many folders.
 */
export function* guessHome(inventory: Inventory, folder: string): Decision<string> {
  const reaches = [yield* withProject(inventory, folder)];
  for (const inner of (yield* wholeTree(inventory, folder)).folders) {
    if (yield* hasResultsOrCopies(inventory, inner)) reaches.push(yield* reachOf(inventory, inner));
  }
  return outermost(inventory.paths, reaches);
}

/**
 * Returns the folder that holds results together with their videos and copies.
 *
 *     mice/day1/a.mp4
 *     mice/day1/predictions/   <- from here
 *     mice/proofread/          <- or from here, the answer is mice
 */
function* reachOf(inventory: Inventory, folder: string): Decision<string> {
  const { paths } = inventory;
  const [copy] = (yield* copiesLyingIn(inventory, folder)).values();
  const source = copy && paths.resolve(copy.folder, copy.record.source);
  const results = source ? paths.dirname(source) : folder;
  const withVideos = yield* withInputs(inventory, results);
  const related = [
    results,
    withVideos,
    copy?.folder ?? folder,
    ...yield* linkedFolders(inventory, results),
  ];
  const around = yield* foldersAround(inventory, folder);
  const shared = [folder];
  for (const other of new Set(related)) {
    const common = paths.commonFolder([folder, other]);
    if (common === undefined || !around.includes(common)) continue;
    if (!(yield* maySearch(inventory, common))) continue;
    const isNamed = other === results || other !== withVideos;
    if (!isNamed || (yield* existsUnderAnyName(inventory, other, folder))) shared.push(common);
  }
  const reach = outermost(paths, shared);
  const isUnlinked = yield* hasOldCopiesBeside(inventory, reach, results);
  return yield* withProject(inventory, isUnlinked ? paths.dirname(reach) : reach);
}

/**
 * Returns whether a folder that a record in `folder` names exists, or seems to have been renamed. It may
 * be neither, because the relative paths in the records of a copied folder can lead anywhere.
 *
 *     mice/proofread/      its record names ../tracked/day1, which is missing
 *     mice/results/day1/   <- has results, so the answer is true
 */
function* existsUnderAnyName(
  inventory: Inventory,
  named: string,
  folder: string,
): Decision<boolean> {
  const { paths } = inventory;
  let missing: string | undefined;
  for (const one of paths.ancestorsOf(named)) {
    if ((yield* inventory.fact("folder", one)).state !== "absent") break;
    missing = one;
  }
  // A path such as `../..` exists wherever its record has been moved.
  if (missing === undefined) {
    return !paths.isWithin(named, folder) || (yield* hasResultsOrCopies(inventory, named)) ||
      (yield* visibleIn(inventory, named)).files.values().some(isPoseFile);
  }
  const { files, folders } = yield* visibleIn(inventory, paths.dirname(missing));
  for (const name of folders.difference(files)) {
    const sibling = paths.join(paths.dirname(missing), name);
    if (paths.isWithin(sibling, folder)) continue;
    if (yield* hasResultsOrCopies(inventory, sibling + named.slice(missing.length))) return true;
  }
  return false;
}

function* hasResultsOrCopies(inventory: Inventory, folder: string): Decision<boolean> {
  return (yield* resultsIn(inventory, folder)).length > 0 ||
    (yield* copiesLyingIn(inventory, folder)).size > 0 ||
    (yield* copiesListedIn(inventory, folder)).byPath.size > 0;
}

/**
 * Up to version 0.3.0, only the folder of the copies has a record. So the neighbours of results from
 * that time are searched.
 *
 *     mice/tracked/                           <- from here, the answer is true
 *     mice/proofread/.sleap-rtc-copies.json
 */
function* hasOldCopiesBeside(
  inventory: Inventory,
  folder: string,
  results: string,
): Decision<boolean> {
  const { paths } = inventory;
  const [first] = yield* resultsIn(inventory, results);
  const version = first && (yield* provenanceOf(inventory, first))?.request.sleap_rtc_version;
  const above = paths.dirname(folder);
  if (!/^0\.[0-3]\./.test(version ?? "") || !(yield* maySearch(inventory, above))) return false;
  const { files, folders } = yield* visibleIn(inventory, above);
  for (const name of folders.difference(files)) {
    if (yield* inventory.ifPresent("file", paths.join(above, name, OLD_COPY_RECORD))) return true;
  }
  return false;
}

/**
 * Returns the folder that holds both results and their inputs, if those lie side by side.
 *
 *     mice/videos/day1/a.mp4
 *     mice/results/day1/       <- from here, the answer is mice
 */
function* withInputs(inventory: Inventory, folder: string): Decision<string> {
  const { paths } = inventory;
  const [first] = yield* resultsIn(inventory, folder);
  const input = first ? inputOf(yield* provenanceOf(inventory, first)) : undefined;
  const found = input && (yield* locate(inventory, input, folder));
  const place = found?.place ?? found?.unreadAt;
  const common = place && paths.commonFolder([folder, paths.dirname(place)]);
  if (!place || !common) return folder;
  // `--recursive` repeats the videos' subfolders below the output folder.
  const repeated = sharedTail(
    foreignPathOf(paths.dirname(place)).parts,
    foreignPathOf(folder).parts,
  );
  return paths.ancestorsOf(folder).indexOf(common) <= 1 + repeated ? common : folder;
}

/**
 * Returns the project directly above a folder, or else the folder. One further up may be a whole lab's.
 *
 *     mice/labels.slp, or mice/models/
 *     mice/day1/                         <- from here, the answer is mice
 */
function* withProject(inventory: Inventory, folder: string): Decision<string> {
  const above = inventory.paths.dirname(folder);
  if (yield* isProject(inventory, folder)) return folder;
  return (yield* maySearch(inventory, above)) && (yield* isProject(inventory, above))
    ? above
    : folder;
}

const isProject = remembered(function* (inventory, folder: string): Decision<boolean> {
  const { files, folders } = yield* visibleIn(inventory, folder);
  const names = [...files].filter((name) => isPoseFile(name) && !/\.pkg\.slp$/i.test(name));
  // A file that lies among predictions is a version of those, and not the project's labels.
  return folders.has("models") || names.length > 0 && !names.some(isPredictionsFile);
});

/** @param folders Each is above or below all others. */
function outermost(paths: PathRules, folders: readonly string[]): string {
  return folders.reduce((one, other) => paths.isWithin(other, one) ? other : one);
}
