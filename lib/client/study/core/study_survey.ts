/** Lists a whole study: its folders, its recordings, and what cannot be read in it. */

import { badInput } from "../../../base/usage_error.ts";
import { copiesLyingIn, sourceOf } from "./copy_links.ts";
import type { Decision, Inventory, Unreadable } from "./inventory.ts";
import { folderFault } from "./record_lookup.ts";
import type { TrackedVideo } from "./recording_groups.ts";
import { judgeVersions, type RecordingVersions } from "./recording_state.ts";
import { describeResult, groupResults, type ResultRule, resultsIn } from "./result_search.ts";
import { versionsIn } from "./saved_as.ts";
import {
  exportedAround,
  type FolderRule,
  type FolderTree,
  isListed,
  maySearch,
  visibleIn,
  walkFolders,
} from "./study_folders.ts";
import { outermost, reachOf, withProject } from "./study_reach.ts";
import { TABLES_FOLDER, TABLES_RECORD } from "./study_records.ts";
import { groupByBodyParts, recordedFilesOf, type Tracking, trackingOf } from "./trackings.ts";
import { findMovedVideos } from "./video_search.ts";

const STUDY_FOLDERS_MAX = 100_000;

/** One recording of a study. */
export interface StudyRecording {
  readonly video: TrackedVideo;
  readonly state: RecordingVersions;
  /** Whether its video has other recordings, with other body parts. */
  readonly sharesVideo: boolean;
}

export interface SurveyedStudy {
  /** The folder that has its tables. */
  readonly home: string;
  readonly folders: readonly string[];
  readonly recordings: readonly StudyRecording[];
  /** The paths of their videos, as far as those were found. */
  readonly videos: ReadonlySet<string>;
  /** The folders and results in it that belong to no recording. */
  readonly leftOut: ReadonlyMap<string, FolderRule | ResultRule>;
  /** The folders, records and `.slp` files that may hide further recordings or versions. */
  readonly unreadable: readonly Unreadable[];
}

/**
 * Returns the study that any of its folders belongs to.
 *
 * @throws {UsageError} If it has too many folders.
 */
export function* findStudy(inventory: Inventory, folder: string): Decision<SurveyedStudy> {
  const { paths } = inventory;
  const own = yield* surveyStudy(inventory, folder);
  if (own.recordings.length > 0 || own.unreadable.length > 0) return own;
  if (yield* isListed(inventory, paths.join(own.home, TABLES_RECORD))) return own;
  if (!(yield* maySearch(inventory, paths.dirname(folder)))) return own;
  // A folder of videos belongs to the study that has their results beside it.
  const above = yield* surveyStudy(inventory, paths.dirname(folder));
  const hasVideos = above.recordings
    .some(({ video }) => video.place && paths.isWithin(folder, video.place));
  return hasVideos ? above : own;
}

/**
 * Returns the study of the results and copies in `folder`.
 *
 * @param isHome Whether the folder is known to be the study's own.
 * @throws {UsageError} If it has too many folders.
 */
export function* surveyStudy(
  inventory: Inventory,
  folder: string,
  isHome = false,
): Decision<SurveyedStudy> {
  const { paths } = inventory;
  const isMarked = isHome || (yield* visibleIn(inventory, folder)).folders.has(TABLES_FOLDER);
  const [marked] = isMarked ? [folder] : yield* exportedAround(inventory, folder);
  const start = marked ?? folder;
  const inner = yield* treeOf(inventory, start, marked);
  const reach = yield* reachAround(inventory, start, inner);
  const outer = reach === start ? inner : yield* treeOf(inventory, reach, marked);
  const home = marked ?? reach;
  const tree = home === start ? inner : outer;
  const otherStudies = otherStudiesIn(tree);
  const searched = new Set([...tree.folders, ...outer.folders]);
  const results = (yield* resultsAmong(inventory, searched))
    .filter((file) => !otherStudies.some((other) => paths.isWithin(other, file)));
  const { groups, leftOut } = yield* groupResults(inventory, results);
  const recordings: StudyRecording[] = [];
  for (const group of groups) {
    const { video } = group.find(({ video }) => video.place) ?? group[0] ?? {};
    if (video === undefined) continue;
    const all: Tracking[] = [];
    for (const { predictions } of group) all.push(yield* trackingOf(inventory, predictions));
    const subjects = (yield* groupByBodyParts(inventory, all)).filter((trackings) =>
      trackings.flatMap(recordedFilesOf).some((path) => paths.isWithin(home, path))
    );
    for (const trackings of subjects) {
      const state = yield* judgeVersions(inventory, trackings);
      recordings.push({ video, state, sharesVideo: subjects.length > 1 });
    }
  }
  const ofCopies = yield* recordingsOfCopies(inventory, tree, recordings);
  const all = yield* withMovedVideos(inventory, [...recordings, ...ofCopies], tree);
  return {
    home,
    folders: tree.folders,
    recordings: all,
    videos: new Set(all.flatMap(({ video }) => video.place ?? [])),
    leftOut: new Map<string, FolderRule | ResultRule>([...tree.leftOut, ...leftOut]),
    unreadable: yield* unreadableIn(inventory, tree),
  };
}

/** Returns the subfolders that have been exported by themselves. */
export function otherStudiesIn({ leftOut }: Pick<SurveyedStudy, "leftOut">): string[] {
  return [...leftOut].flatMap(([path, rule]) => rule === "other_study" ? path : []);
}

function* treeOf(
  inventory: Inventory,
  top: string,
  study: string | undefined,
): Decision<FolderTree> {
  const limits = { max: STUDY_FOLDERS_MAX, followsLinks: true, study };
  const tree = yield* walkFolders(inventory, top, limits);
  if (tree.isComplete) return tree;
  throw badInput(`${top} has too many subfolders. Name the folder of one study.`);
}

/** Returns the folder that may have other trackings of the recordings below `top`. */
function* reachAround(inventory: Inventory, top: string, tree: FolderTree): Decision<string> {
  const isInOtherStudy = (yield* exportedAround(inventory, top)).some((study) => study !== top);
  if (isInOtherStudy) return top;
  const reaches = [yield* withProject(inventory, top)];
  for (const folder of tree.folders) {
    const results = yield* resultsIn(inventory, folder);
    const copies = yield* copiesLyingIn(inventory, folder);
    if (results.length + copies.size > 0) reaches.push(yield* reachOf(inventory, folder));
  }
  return outermost(inventory.paths, reaches);
}

function* resultsAmong(inventory: Inventory, folders: Iterable<string>): Decision<string[]> {
  const results = new Set<string>();
  for (const folder of folders) {
    for (const file of yield* resultsIn(inventory, folder)) results.add(file);
    // The predictions may be on another disk than their copies.
    for (const copy of (yield* copiesLyingIn(inventory, folder)).values()) {
      const source = yield* sourceOf(inventory, copy);
      if (source !== undefined) results.add(source);
    }
  }
  return [...results];
}

/** A copy stands for its recording if the predictions are archived. */
function* recordingsOfCopies(
  inventory: Inventory,
  { folders }: FolderTree,
  found: readonly StudyRecording[],
): Decision<StudyRecording[]> {
  const listed = new Set(found.flatMap(({ state }) => state.judge.members));
  const recordings: StudyRecording[] = [];
  for (const folder of folders) {
    for (const copy of (yield* copiesLyingIn(inventory, folder)).values()) {
      if (listed.has(copy.path) || (yield* sourceOf(inventory, copy)) !== undefined) continue;
      const state = yield* judgeVersions(inventory, [yield* trackingOf(inventory, copy.path)]);
      if (state.files.length + state.unreadable.length === 0) continue;
      const result = yield* describeResult(inventory, state.files[0]?.path ?? copy.path);
      if (typeof result === "string") continue;
      for (const path of state.judge.members) listed.add(path);
      recordings.push({ video: result.video, state, sharesVideo: false });
    }
  }
  return recordings;
}

function* withMovedVideos(
  inventory: Inventory,
  recordings: readonly StudyRecording[],
  { folders }: FolderTree,
): Decision<StudyRecording[]> {
  const videos = new Set(recordings.map(({ video }) => video));
  const moved = yield* findMovedVideos(inventory, [...videos], folders);
  return recordings.map((one) => ({ ...one, video: moved.get(one.video) ?? one.video }));
}

function* unreadableIn(inventory: Inventory, { folders }: FolderTree): Decision<Unreadable[]> {
  const unreadable: Unreadable[] = [];
  for (const folder of folders) {
    const fault = yield* folderFault(inventory, folder);
    if (fault !== undefined) unreadable.push(fault);
    else unreadable.push(...(yield* versionsIn(inventory, folder)).unreadable);
  }
  return unreadable;
}
