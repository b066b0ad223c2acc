/** Records which version of a recording the user has chosen. It changes no `.slp` file. */

import { badInput, UsageError } from "../../base/usage_error.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { shownPath } from "../../os/shown_path.ts";
import { taskOf } from "./core/job_record.ts";
import type { PoseFile, RecordingVersions } from "./core/recording_state.ts";
import { planSelection, versionIn } from "./core/selection_plan.ts";
import type { SurveyedStudy } from "./core/study_survey.ts";
import { planAcceptance, unlinkedFiles } from "./core/unlinked_files.ts";
import type { StudyState } from "./study_state.ts";
import { applyUpkeep } from "./study_upkeep.ts";
import { unreadableText } from "./study_warnings.ts";

/** Makes the unlinked files that the paths name versions of their videos. Returns those files. */
export async function acceptUnlinked(
  paths: readonly string[],
  study: SurveyedStudy,
  state: StudyState,
): Promise<ReadonlySet<string>> {
  const files = (await state.decide(unlinkedFiles, study)).intersection(new Set(paths));
  const changes = await state.decide(planAcceptance, study, files);
  await applyUpkeep(state, { changes, marks: new Map() });
  return files;
}

/**
 * Makes the named files count, or in the named folders one file of each recording that has a choice.
 * Returns the files whose corrections were set aside.
 *
 * @throws {UsageError} If a path names no version, or two name different versions of one recording.
 */
export async function selectVersions(
  paths: readonly string[],
  videos: readonly RecordingVersions[],
  study: StudyState,
): Promise<string[]> {
  const selected = new Map<RecordingVersions, PoseFile>();
  for (const path of paths) {
    const within = videos.filter(({ files }) => files.some((file) => isWithin(path, file.path)));
    if (within.length === 0) {
      throw new UsageError(
        `${shownPath(path)} has no version of a recording in this study. Give --use one of the ` +
          "files or folders that `sleap-rtc export` names.",
      );
    }
    for (const video of within) {
      // A choice would forget the corrections in a file that the user cannot look at.
      const [fault] = video.unreadable;
      if (fault !== undefined) throw badInput(unreadableText(fault));
      const file = video.files.find((one) => one.path === path) ??
        versionIn(study.inventory.paths, path, video);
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
  await applyUpkeep(study, await study.decide(planSelection, selected));
  for (const { provenance } of selected.keys().flatMap(({ trackings }) => trackings)) {
    const task = taskOf(provenance);
    if (task !== undefined) await study.known.seen.forget(task);
  }
  return [...selected].flatMap(([{ files }, { poses, ancestors }]) =>
    files.filter((one) =>
      one.isCorrected && !one.isRejected && one.poses !== poses && !ancestors.includes(one.poses)
    ).map(({ path }) => path)
  );
}
