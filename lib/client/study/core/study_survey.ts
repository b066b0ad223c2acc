/** Lists a whole study: its folders, its recordings, and what cannot be read in it. */

import { nameOf } from "../../../sleap/runner/foreign_path.ts";
import { TABLES_RECORD } from "../../../sleap/runner/result_files.ts";
import { ownedFilesIn } from "./file_owners.ts";
import type { Decision, Inventory, Unreadable } from "./inventory.ts";
import { isTrackerOnly } from "./job_record.ts";
import { isPoseFile } from "./pose_files.ts";
import { folderFault } from "./record_lookup.ts";
import type { TrackedVideo } from "./recording_groups.ts";
import { judgeVersions, type RecordingVersions } from "./recording_state.ts";
import {
  type FoundResult,
  groupResults,
  type ResultRule,
  stoppedResults,
} from "./result_search.ts";
import {
  exportedAround,
  type FolderRule,
  type FolderTree,
  isListed,
  maySearch,
  visibleIn,
} from "./study_folders.ts";
import { guessHome, wholeTree } from "./study_reach.ts";
import { TABLES_FOLDER } from "./study_records.ts";
import { filesOf, type Tracking } from "./tracking.ts";
import { groupByBodyParts } from "./tracking_lookup.ts";
import { findMovedVideos } from "./video_search.ts";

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
  /** The partial results among those. */
  readonly stopped: readonly FoundResult[];
  /** The folders, records and `.slp` files that may hide further recordings or versions. */
  readonly unreadable: readonly Unreadable[];
}

/**
 * Returns the study that any of its folders belongs to.
 *
 *     mice/videos/a.mp4   <- from here too, the answer is mice
 *     mice/results/
 *
 * @throws {UsageError} If it has too many folders.
 */
export function* findStudy(inventory: Inventory, folder: string): Decision<SurveyedStudy> {
  const { paths } = inventory;
  const own = yield* surveyStudy(inventory, folder);
  if ([own.recordings, own.stopped, own.unreadable].some(({ length }) => length > 0)) return own;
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
  const home = marked ?? (yield* guessHome(inventory, folder));
  const tree = yield* wholeTree(inventory, home);
  const owned = yield* ownedFilesIn(inventory, tree);
  const otherStudies = otherStudiesIn(tree);
  const isElsewhere = ({ predictions }: Tracking) =>
    otherStudies.some((other) => predictions && paths.isWithin(other, predictions));
  const own = owned.trackings.filter((one) => !isElsewhere(one));
  const { groups, leftOut: unused } = yield* groupResults(inventory, own);
  const recordings: StudyRecording[] = [];
  for (const group of groups) recordings.push(...yield* recordingsOf(inventory, group));
  const all = yield* withMovedVideos(inventory, recordings, tree);
  const leftOut = new Map<string, FolderRule | ResultRule>(tree.leftOut);
  for (const tracking of owned.trackings) {
    const rule = isElsewhere(tracking) ? "other_study" : unused.get(tracking);
    for (const file of rule ? filesOf(tracking) : []) if (rule) leftOut.set(file, rule);
  }
  const unreadable = [...owned.unreadable];
  for (const inner of tree.folders) {
    const fault = yield* folderFault(inventory, inner);
    if (fault !== undefined) unreadable.push(fault);
  }
  return {
    home,
    folders: tree.folders,
    recordings: all,
    videos: new Set(all.flatMap(({ video }) => video.place ?? [])),
    leftOut,
    stopped: yield* stoppedResults(inventory, unused),
    unreadable,
  };
}

/**
 * Whether its poses were tracked or chosen without their video. A study of nothing but poses has no video
 * to confuse.
 */
export function lacksVideo(
  { video, state: { files, file } }: Pick<StudyRecording, "video" | "state">,
  { recordings }: SurveyedStudy,
): boolean {
  const { tracking, copy } = files.find(({ path }) => path === file) ?? {};
  const isAdopted = copy !== undefined && copy.record.source === nameOf(copy.path);
  const isUnknown = isTrackerOnly(tracking?.provenance) ||
    isAdopted && video.fingerprint === undefined;
  return video.isUnverified === true && isUnknown &&
    recordings.some((one) => one.video.fingerprint !== undefined);
}

/** Returns the subfolders that have been exported by themselves. */
export function otherStudiesIn({ leftOut }: Pick<SurveyedStudy, "leftOut">): string[] {
  return [...leftOut].flatMap(([path, rule]) =>
    rule === "other_study" && !isPoseFile(path) ? path : []
  );
}

/** Returns the recordings among the trackings of one video. */
function* recordingsOf(
  inventory: Inventory,
  group: readonly FoundResult[],
): Decision<StudyRecording[]> {
  const { video } = group.find(({ video }) => video.place) ?? group[0] ?? {};
  const subjects = yield* groupByBodyParts(inventory, group.map(({ tracking }) => tracking));
  const recordings: StudyRecording[] = [];
  for (const trackings of subjects) {
    const state = yield* judgeVersions(inventory, trackings);
    // The record of a copy outlasts the copy and its predictions.
    const isThere = state.predictions || state.files.length + state.unreadable.length > 0;
    if (video && isThere) recordings.push({ video, state, sharesVideo: subjects.length > 1 });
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
