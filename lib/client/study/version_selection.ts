/** Records which version of a recording the user has chosen. It changes no `.slp` file. */

import { basename, dirname } from "node:path";
import { UsageError } from "../../base/usage_error.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { shownPath } from "../../os/shown_path.ts";
import { chooseVersion } from "./core/version_choice.ts";
import { taskOf } from "./study_folders.ts";
import { CORRECTION_ENDING, recordedPath } from "./study_records.ts";
import type { StudyState, VideoFile, VideoState } from "./study_state.ts";

/**
 * Makes the named files count, or in the named folders one file of each recording that has a choice.
 * Returns the files whose corrections were set aside.
 *
 * @throws {UsageError} If a path names no version, or two name different versions of one recording.
 */
export async function selectVersions(
  paths: readonly string[],
  videos: readonly VideoState[],
  study: StudyState,
): Promise<string[]> {
  const selected = new Map<VideoState, VideoFile>();
  for (const path of paths) {
    const within = videos.filter(({ files }) => files.some((file) => isWithin(path, file.path)));
    if (within.length === 0) {
      throw new UsageError(
        `${shownPath(path)} has no version of a recording in this study. Give --use one of the ` +
          "files or folders that `sleap-rtc export` names.",
      );
    }
    for (const video of within) {
      const file = video.files.find((one) => one.path === path) ?? versionIn(path, video);
      const other = selected.get(video);
      if (file && other && other.poses !== file.poses) {
        throw new UsageError(
          `${shownPath(other.path)} and ${shownPath(file.path)} are versions of the same ` +
            "recording. Give --use only one of them.",
        );
      }
      if (file !== undefined) selected.set(video, file);
    }
  }
  await recordSelection(selected, study);
  return [...selected].flatMap(([{ files }, { poses, ancestors }]) =>
    files.filter((one) =>
      one.isCorrected && !one.isRejected && one.poses !== poses && !ancestors.includes(one.poses)
    ).map(({ path }) => path)
  );
}

/** The predictions in a folder stand for their corrections too, wherever those are. */
function versionIn(folder: string, { files, file }: VideoState): VideoFile | undefined {
  const isTrackedIn = ({ family: { predictions }, tracking }: VideoFile) =>
    tracking !== undefined && predictions !== undefined && isWithin(folder, predictions);
  const own = files.filter((one) => isWithin(folder, one.path) || isTrackedIn(one));
  const hasChoice = file === null || files.some(({ isRejected }) => isRejected);
  if (!hasChoice || own.some(({ counts }) => counts)) return undefined;
  const uncorrected = new Set(own.flatMap(({ poses, isCorrected }) => isCorrected ? [] : poses));
  const { state, chosen: [version] } = chooseVersion(own, uncorrected);
  // A whole folder is not reason enough to give up corrections that were moved away.
  const isAbandoning = file === null && files.length === own.length && !version?.isRejected;
  return state === "conflict" || isAbandoning ? undefined : version;
}

async function recordSelection(
  selected: ReadonlyMap<VideoState, VideoFile>,
  { folders, seen }: StudyState,
): Promise<void> {
  const all = [...selected].flatMap(([{ files, families }, chosen]) => {
    const recorded = families.flatMap(({ predictions, copies }) => [
      ...predictions ? [predictions] : [],
      ...copies.map(({ path }) => path),
    ]);
    return [...new Set([...recorded, ...files.map(({ path }) => path)])].map((path) => {
      const poses = files.find((one) => one.path === path)?.poses;
      return { path, chosen, poses: poses === chosen.poses ? undefined : poses };
    });
  });
  for (const [folder, own] of Map.groupBy(all, ({ path }) => dirname(path))) {
    if (own.every(({ path, poses }) => poses === undefined && !folders.rejection(path))) continue;
    await folders.update(folder, (record) => {
      const rejected = record.rejected ??= {};
      for (const { path, poses, chosen } of own) {
        if (poses === undefined) delete rejected[basename(path)];
        else rejected[basename(path)] = { poses, chosen: recordedPath(folder, chosen.path) };
      }
    });
  }
  for (const { path } of all) {
    if (folders.correction(path)) await removeIfPresent(path + CORRECTION_ENDING);
  }
  for (const { families } of selected.keys()) {
    for (const task of families.flatMap(({ tracking }) => taskOf(tracking) ?? [])) {
      await seen.forget(task);
    }
  }
}
