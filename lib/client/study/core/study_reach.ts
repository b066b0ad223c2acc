/** Decides how far a study reaches around a folder, and finds a video's other results within that. */

import { foreignPathOf, nameOf, sharedTail } from "../../../sleap/runner/foreign_path.ts";
import { isPredictionsFile } from "../../../sleap/runner/result_files.ts";
import { copiesLyingIn, firstSourceIn } from "./copy_links.ts";
import { type Decision, type Inventory, remembered } from "./inventory.ts";
import { inputOf } from "./job_record.ts";
import type { PathRules } from "./path_rules.ts";
import { isPoseFile } from "./pose_files.ts";
import { linkedFolders, provenanceOf } from "./record_lookup.ts";
import { groupResults, resultsIn } from "./result_search.ts";
import {
  exportedAround,
  foldersAround,
  maySearch,
  visibleIn,
  walkFolders,
} from "./study_folders.ts";
import { locate } from "./video_search.ts";

/** Folders that are searched for other results of one video. Higher: every job ends later. */
const NEARBY_FOLDERS_MAX = 2_000;
/** The name of the results of one input in its own folder. It says nothing about their video. */
const UNNAMED = "predictions";

/**
 * Returns the other predictions of the same video. Only results that are named after the same video
 * are compared, so that a job does not read the records of a whole study.
 */
export function* otherResultsOf(inventory: Inventory, predictions: string): Decision<string[]> {
  const byName = yield* resultsAround(inventory, inventory.paths.dirname(predictions));
  const namesakes = byName.get(yield* nameKey(inventory, predictions)) ?? [];
  if (namesakes.length < 2) return [];
  const group = (yield* groupNamesakes(inventory, namesakes)).get(predictions) ?? [];
  return group.filter((one) => one !== predictions);
}

type ResultsByName = ReadonlyMap<string | undefined, readonly string[]>;

const resultsAround = remembered(function* (inventory, folder: string): Decision<ResultsByName> {
  const [study] = yield* exportedAround(inventory, folder);
  const reach = yield* reachOf(inventory, folder);
  return yield* resultsBelow(inventory, study === undefined ? reach : `${reach}\0${study}`);
});

/** The key has the top folder, and after a NUL the exported study to which the search belongs. */
const resultsBelow = remembered(function* (inventory, key: string): Decision<ResultsByName> {
  const [reach = "", study] = key.split("\0");
  const max = (yield* maySearch(inventory, reach)) ? NEARBY_FOLDERS_MAX : 1;
  const { folders } = yield* walkFolders(inventory, reach, { max, followsLinks: false, study });
  const names = new Map<string, string>();
  for (const folder of folders) {
    for (const file of yield* resultsIn(inventory, folder)) {
      names.set(file, yield* nameKey(inventory, file));
    }
  }
  return Map.groupBy(names.keys(), (file) => names.get(file));
});

/** Maps each of `files` to those of the same video. */
const groupNamesakes = remembered(
  function* (inventory, files: readonly string[]): Decision<Map<string, string[]>> {
    const { groups } = yield* groupResults(inventory, files);
    const lists = groups.map((group) => group.map(({ predictions }) => predictions));
    return new Map(lists.flatMap((list) => list.map((file) => [file, list])));
  },
);

function* nameKey(inventory: Inventory, file: string): Decision<string> {
  const keyOf = (path: string) => nameOf(path).replace(/\..*/s, "").normalize();
  if (keyOf(file) !== UNNAMED) return keyOf(file);
  return keyOf(inputOf(yield* provenanceOf(inventory, file))?.path ?? file);
}

/** Returns the folder that holds a folder of results or copies, with everything that belongs to them. */
export function* reachOf(inventory: Inventory, folder: string): Decision<string> {
  const { paths } = inventory;
  const [study = folder, outerStudy] = yield* exportedAround(inventory, folder);
  if (outerStudy !== undefined) return study;
  const [copy] = (yield* copiesLyingIn(inventory, folder)).values();
  const source = yield* firstSourceIn(inventory, folder);
  const results = source ? paths.dirname(source) : folder;
  const related = [
    results,
    yield* withInputs(inventory, results),
    copy?.folder ?? folder,
    ...yield* linkedFolders(inventory, results),
  ];
  const around = yield* foldersAround(inventory, folder);
  const shared = [folder];
  for (const other of new Set(related)) {
    const common = paths.commonFolder([folder, other]);
    if (common === undefined || !around.includes(common)) continue;
    if (yield* maySearch(inventory, common)) shared.push(common);
  }
  return outermost(paths, [yield* withProject(inventory, outermost(paths, shared)), study]);
}

/** Returns the folder that holds both results and their inputs, if those lie side by side. */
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

/** Returns the project directly above a folder, or else the folder. One further up may be a whole lab's. */
export function* withProject(inventory: Inventory, folder: string): Decision<string> {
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
export function outermost(paths: PathRules, folders: readonly string[]): string {
  return folders.reduce((one, other) => paths.isWithin(other, one) ? other : one);
}
