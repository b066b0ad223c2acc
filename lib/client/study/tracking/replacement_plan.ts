/** Describes what `track --replace` will do to earlier predictions, to the user and to the download. */

import { dirname, relative, resolve } from "node:path";
import type { JobId } from "../../../base/id.ts";
import { UsageError } from "../../../base/usage_error.ts";
import { commonFolder } from "../../../os/platform/paths.ts";
import { shownPath } from "../../../os/shown_path.ts";
import { count } from "../../../text/amount.ts";
import { someNames } from "../../../text/name_list.ts";
import type { Tracking } from "../core/trackings.ts";
import type { OutdatedPredictions } from "./earlier_predictions.ts";
import { replacedFolderOf } from "./replaced_results.ts";
import { modelName, type NamedTraining } from "../../view/job_names.ts";
import type { SubmittedTask } from "../../../results/submission_record.ts";

/** A video that is tracked again. */
interface TrackedAgain {
  readonly file: string;
  readonly trackings?: readonly Tracking[] | undefined;
}

/** Returns what a submission records, so that any later download can set the same files aside. */
export function replacementFields(
  trackings: readonly Tracking[] | undefined,
  outputFolder: string,
): Pick<SubmittedTask, "replaces"> {
  if (trackings === undefined || trackings.length === 0) return {};
  const replaces = trackings.flatMap(({ predictions, replaceable: run }) =>
    run ? { path: relative(outputFolder, predictions), run } : []
  );
  return { replaces };
}

/** Returns whether an earlier task's download sets all that a new one's would aside. */
export function replacesAll(
  { replaces = [] }: SubmittedTask,
  trackings: readonly Tracking[],
): boolean {
  return trackings.every(({ replaceable }) =>
    replaceable === undefined || replaces.some(({ run }) => run === replaceable)
  );
}

/** Returns the sentences that say which predictions move, where to, and which stay. */
export function replacementNotes(videos: readonly TrackedAgain[], isDryRun: boolean): string[] {
  const moved = videos.filter(({ trackings }) => trackings?.some((one) => one.replaceable));
  const kept = videos.filter(({ trackings }) => trackings?.some((one) => !one.replaceable));
  const folders = new Set(
    moved.flatMap(({ trackings = [] }) => trackings).filter((one) => one.replaceable)
      .map(({ predictions }) => shownPath(replacedFolderOf(predictions))),
  );
  const notes: string[] = [];
  if (moved.length > 0) {
    notes.push(
      `The earlier predictions of ${count(moved.length, "video")} ${isDryRun ? "would" : "will"} ` +
        `move to ${someNames([...folders])} when the new ones arrive.`,
    );
  }
  if (kept.length > 0) {
    notes.push(
      `The earlier predictions of ${someNames(kept.map(({ file }) => shownPath(file)))} stay, ` +
        "because they may have corrections. Choose a version when `sleap-rtc export` asks.",
    );
  }
  return notes;
}

/** Returns the refusal of a batch whose videos have predictions from another model or other options. */
export function outdatedRefusal(
  outdated: ReadonlyMap<{ readonly file: string }, OutdatedPredictions>,
  trainingOf: (id: JobId) => NamedTraining | undefined,
): UsageError {
  const lacksExports = outdated.values().find(({ change }) => change.isOnlyExports);
  if (lacksExports !== undefined) return lacksExports;
  const folder = commonFolder([...outdated.keys()].map(({ file }) => dirname(resolve(file))));
  const shown = folder && shownPath(folder);
  const where = shown === undefined || shown === "." ? "" : ` in ${shown}`;
  const videos = `${count(outdated.size, "video")}${where} ${outdated.size === 1 ? "has" : "have"}`;
  const all = [...outdated.values()].map(({ change }) => change);
  const [first] = all;
  const wanted = first && modelName(first.wanted, trainingOf);
  const models = new Set(
    all.filter(({ difference }) => difference.part === "models")
      .map(({ recorded }) => modelName(recorded, trainingOf) ?? wanted),
  );
  if (models.size === 0) {
    return new UsageError(
      `${videos} predictions ${first?.difference.words}. Add --replace to track again.`,
    );
  }
  const [earlier] = models;
  const source = models.size > 1
    ? "other models"
    : earlier === wanted
    ? "another model"
    : `the model ${earlier}`;
  return new UsageError(`${videos} predictions from ${source}. Add --replace to use ${wanted}.`);
}
