/** Decides which of a study's unknown folders could change its tables (invariant 2). */

import { copiesListedIn } from "../../study/core/copy_links.ts";
import type { Decision, Inventory, Unreadable } from "../../study/core/inventory.ts";
import type { PathRules } from "../../study/core/path_rules.ts";
import { isPoseFile } from "../../study/core/pose_files.ts";
import { folderFault, linkedFolders } from "../../study/core/record_lookup.ts";
import type { TablesRecord } from "../../study/core/study_records.ts";
import type { SurveyedStudy } from "../../study/core/study_survey.ts";
import type { SubmittedVideo } from "./untracked_videos.ts";
import { isListed } from "../../study/core/study_folders.ts";

/**
 * Any folder may hold results, except those of models, and a link to an archive of videos whose
 * results are known to lie elsewhere. A damaged pose file has nothing to export, so it matters only
 * where it may be the remains of a version.
 */
export function* mayDecideTable(
  inventory: Inventory,
  { path, kind, isDamaged }: Unreadable,
  { study: { home, recordings }, record, submitted }: {
    readonly study: SurveyedStudy;
    readonly record: TablesRecord;
    readonly submitted: readonly SubmittedVideo[];
  },
): Decision<boolean> {
  const { paths } = inventory;
  if (isDamaged && isPoseFile(path)) {
    const folder = paths.dirname(path);
    return recordings.some(({ state }) =>
      state.judge.members.map(paths.dirname).includes(folder)
    ) ||
      (record.pose_folders?.includes(paths.recordedPath(home, folder)) ?? false);
  }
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
 * Returns the folders outside the study that its results name as having their copies, and that have
 * none. Such a folder may be deleted, but also moved or unmounted with corrections in it.
 *
 *     mice/predictions/.sleap-rtc-study.json   names ../../checked
 *     checked/                                 <- the answer, if it is gone or empty
 */
export function* missingCopyFolders(
  inventory: Inventory,
  { home, recordings }: SurveyedStudy,
): Decision<string[]> {
  const { paths } = inventory;
  const trackings = recordings.flatMap(({ state }) => state.trackings);
  const byRun = Map.groupBy(trackings.flatMap(({ copies }) => copies), ({ record }) => record.run);
  const byFolder = Map.groupBy(
    trackings,
    ({ predictions }) => predictions && paths.dirname(predictions),
  );
  const missing = new Set<string>();
  for (const [folder, own] of byFolder) {
    // Links are relative, so those of a moved or copied folder of results lead nowhere.
    const found = own.flatMap(({ provenance }) => byRun.get(provenance?.job_id) ?? [])
      .map((copy) => paths.basename(copy.folder));
    for (const linked of folder ? yield* linkedFolders(inventory, folder) : []) {
      if (paths.isWithin(home, linked) || found.includes(paths.basename(linked))) continue;
      const { byPath } = yield* copiesListedIn(inventory, linked);
      if (byPath.size === 0 && !(yield* folderFault(inventory, linked))) missing.add(linked);
    }
  }
  return [...missing];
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
