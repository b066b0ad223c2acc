/** Decides which of a study's unknown folders could change its tables (invariant 2). */

import { copiesListedIn } from "../../study/core/copy_links.ts";
import type { Decision, Inventory, Unreadable } from "../../study/core/inventory.ts";
import type { PathRules } from "../../study/core/path_rules.ts";
import { folderFault, folderRecordOf } from "../../study/core/record_lookup.ts";
import type { TablesRecord } from "../../study/core/study_records.ts";
import type { StudyRecording, SurveyedStudy } from "../../study/core/study_survey.ts";
import type { SubmittedVideo } from "./untracked_videos.ts";
import { isListed, visibleIn } from "../../study/core/study_folders.ts";

/** The folders in which macOS and Linux mount disks. */
const MOUNTS = /^\/(Volumes|mnt|(run\/)?media(\/[^/]+)?)$/;
const UNMOUNTED: Omit<Unreadable, "path"> = {
  kind: "listing",
  reason: "it seems to be unmounted",
  isDamaged: false,
  isBusy: false,
};

/** A folder of proofreading copies that is no longer found. */
interface MissingFolder {
  readonly place: string;
  /** Set if it is unknown, because it cannot be read, or its whole disk seems to be away. */
  readonly fault: Unreadable | undefined;
}

/**
 * Any folder may hold results, except those of models, and a link to an archive of videos whose
 * results are known to lie elsewhere.
 */
export function* mayDecideTable(
  inventory: Inventory,
  { path, kind }: Unreadable,
  { study: { home, recordings }, record, submitted }: {
    readonly study: SurveyedStudy;
    readonly record: TablesRecord;
    readonly submitted: readonly SubmittedVideo[];
  },
): Decision<boolean> {
  const { paths } = inventory;
  if (kind !== "listing") return true;
  const isInside = (file: string | undefined) =>
    file !== undefined && paths.isWithin(path, paths.resolve(home, file));
  const known = Object.entries(record.recordings);
  if (known.some(([, { predictions, source }]) => isInside(predictions) || isInside(source))) {
    return true;
  }
  if (record.pose_folders?.some(isInside)) return true;
  if (submitted.some(({ outputFolder }) => isInside(outputFolder))) return true;
  if (paths.isWithin(paths.join(home, "models"), path)) return false;
  const hasVideos = known.some(([name]) => isInside(name)) ||
    recordings.some(({ video }) => isInside(video.unreadAt));
  const isLink = yield* isListed(inventory, path);
  return !(hasVideos && isLink);
}

/**
 * Returns the folders of copies that the study's records name, and that are no longer
 * found. Such a folder may be deleted, but also moved or unmounted with corrections in it.
 *
 *     mice/predictions/.sleap-rtc-study.json   names ../first with the ID 1, and ../second with 2
 *     mice/done/.sleap-rtc-study.json          has the ID 1
 *     mice/second/                             <- the answer
 */
export function* missingCopyFolders(
  inventory: Inventory,
  { home, folders, recordings }: SurveyedStudy,
): Decision<MissingFolder[]> {
  const { paths } = inventory;
  const results = recordings.flatMap(({ state }) => state.trackings)
    .flatMap(({ predictions }) => predictions ? paths.dirname(predictions) : []);
  const links: { folder: string; place: string; id: string | undefined }[] = [];
  for (const folder of new Set([...results, ...folders])) {
    const { copy_folders, copy_folder_ids } = yield* folderRecordOf(inventory, folder);
    for (const link of copy_folders) {
      links.push({ folder, place: paths.resolve(folder, link), id: copy_folder_ids?.[link] });
    }
  }
  const found = new Set<string | undefined>();
  for (const folder of [...folders, ...links.map(({ place }) => place)]) {
    found.add((yield* folderRecordOf(inventory, folder)).id);
  }
  const missing = new Map<string, MissingFolder>();
  for (const { folder, place, id } of links) {
    // Without an ID, a folder in the study may just have been renamed.
    const isFound = id === undefined
      ? paths.isWithin(home, place) || (yield* copiesListedIn(inventory, place)).byPath.size > 0
      : found.has(id);
    if (isFound) continue;
    const fault = yield* folderFault(inventory, place);
    // That holds the recordings in the folder.
    if (fault && results.includes(folder)) continue;
    const isAway = !fault && id !== undefined && !paths.isWithin(home, place) &&
      (yield* seemsUnmounted(inventory, place));
    missing.set(place, { place, fault: isAway ? { ...UNMOUNTED, path: place } : fault });
  }
  return [...missing.values()];
}

/** Returns the proofreading copies that records name, and that have gone. They may have had corrections. */
export function* missingCopies(
  inventory: Inventory,
  { state: { trackings, versions } }: StudyRecording,
): Decision<string[]> {
  const missing: string[] = [];
  for (const { path, record } of trackings.flatMap(({ copies }) => copies)) {
    // A file that has counted is missed as a lost version instead. One that was only chosen has no base.
    if (record.base === undefined || versions.includes(path)) continue;
    if ((yield* inventory.fact("file", path)).state === "absent") missing.push(path);
  }
  return missing;
}

/**
 * Judges by the nearest folder that is left of a path.
 *
 *     /srv/usb/proofread       true, if usb is empty
 *     /Volumes/usb/proofread   true, if only Volumes is left, and likewise for a missing drive
 *     /home/ada/old/proofread  false, if ada has other files
 */
function* seemsUnmounted(inventory: Inventory, place: string): Decision<boolean> {
  for (const above of inventory.paths.ancestorsOf(place)) {
    if (!(yield* inventory.ifPresent("folder", above))) continue;
    if (MOUNTS.test(above)) return true;
    const { files, folders } = yield* visibleIn(inventory, above);
    return files.size + folders.size === 0;
  }
  return true;
}

/** Returns the folders that have files of a recording, or had some before they became unknown. */
export function poseFolders(
  paths: PathRules,
  study: SurveyedStudy,
  record: TablesRecord,
): string[] {
  const { home, recordings, unreadable } = study;
  const seen = recordings.flatMap(({ state }) => state.judge.members.map(paths.dirname));
  const hidden = (record.pose_folders ?? []).map((folder) => paths.resolve(home, folder))
    .filter((folder) => unreadable.some(({ path }) => paths.isWithin(path, folder)));
  return [...new Set([...seen, ...hidden])].map((folder) => paths.recordedPath(home, folder))
    .sort();
}
