/** Decides which files an export has to send. */

import { basename, dirname, join, resolve } from "node:path";
import { isVisibleSync, pathExistsSync } from "../../os/disk/existence.ts";
import { count } from "../../text/amount.ts";
import { UsageError } from "../../base/usage_error.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { shownPath } from "../../os/shown_path.ts";
import type { TrackingOptions } from "../../planning/tracking_request.ts";
import { readWarnings } from "../../sleap/labels/result_warnings.ts";
import { exportFormatOf } from "../../sleap/runner/prediction_export.ts";
import { isQualityFile } from "../../sleap/runner/result_files.ts";
import { failedExports } from "../../sleap/runner/warning_outcome.ts";
import { exportedInput, exportPathsIn, type ExportPlace } from "../local/export_place.ts";
import { counts } from "./core/recording_state.ts";
import { isForeign } from "./core/runs.ts";
import { copiesListedIn } from "./folder_records.ts";
import { ifPresent } from "./study_disk.ts";
import type { StudyState } from "./study_state.ts";
import { exportCommand } from "../view/export_command.ts";

/**
 * Returns whether the last export has read this version of the file, and has all that is asked for.
 *
 * @param study Must know of the place.
 * @throws {UsageError} If the place has the exports of another file.
 */
export async function hasCurrentExports(
  place: ExportPlace,
  study: StudyState,
  { exports, options }: Pick<TrackingOptions, "exports" | "options">,
): Promise<boolean> {
  const results = await place.results();
  const { folder, files, record } = results;
  const input = exportedInput(results.record);
  if (record === undefined || input === undefined) return false;
  study.disk.addProvenance(place.record, record);
  if (input.sha256 !== await ifPresent(study.disk.sha256(place.predictions))) {
    if (place.isBesideSource || !await isOtherFile(input.path, place.predictions, study)) {
      return false;
    }
    throw new UsageError(
      `The exports of ${place.predictions} would replace those of ${input.path} in ${folder}. ` +
        "Choose another --output, or name both files in one command.",
    );
  }
  const sound = (await study.video(place.predictions)).exports
    .filter((one) => one.input === input.sha256 && !one.isOutdated).map(({ file }) => file);
  return record.request.options["max_tracks"] === options["max_tracks"] &&
    files.length === record.results.length && files.some(({ path }) => isQualityFile(path)) &&
    exports.every((format) => files.some(({ path }) => exportFormatOf(path) === format)) &&
    exportPathsIn(results).every((path) => sound.includes(path)) &&
    // The user may have moved an edited export away, to make room for the current one.
    files.every(({ path }) => pathExistsSync(place.usualPathOf(join(folder, path)))) &&
    failedExports(await readWarnings(results), record.stage_outcomes).length === 0;
}

/**
 * Returns the files of the named folders that Save As has left behind, each with its corrected
 * version. Their tables would have the usual names, and lack the corrections.
 */
export async function supersededFiles(
  files: readonly string[],
  named: readonly string[],
  study: StudyState,
): Promise<Map<string, string>> {
  const paths = new Set(files.map((file) => resolve(file)));
  const given = new Set(named.map((path) => resolve(path)));
  const superseded = new Map<string, string>();
  for (const path of paths.difference(given)) {
    const video = await study.video(path);
    const { file } = video;
    const isLeft = file !== null && dirname(file) === dirname(path) && paths.has(file) &&
      video.files.some((one) => one.path === path && !counts(video, one.sha256));
    if (isLeft && given.values().some((folder) => isWithin(folder, path))) {
      superseded.set(path, file);
    }
  }
  return superseded;
}

/** Warns of each named folder of copies that has only a part of its study. */
export async function partialStudyWarnings(
  named: readonly string[],
  study: StudyState,
): Promise<string[]> {
  const warnings: string[] = [];
  const paths = named.map((path) => resolve(path));
  for (const folder of paths) {
    if ((await copiesListedIn(study.disk, folder)).length === 0) continue;
    const { recordings, outliers } = await study.around(folder);
    const unconfirmed = outliers.filter(({ mayConfirm, run }) => mayConfirm && !isForeign(run));
    const absent = [...recordings, ...unconfirmed].flatMap(({ files }) =>
      files.some((one) => paths.some((path) => isWithin(path, one.path))) ? [] : files.slice(0, 1)
    );
    if (absent[0] === undefined) continue;
    warnings.push(
      `Warning: ${shownPath(folder)} has no copy of ${
        count(absent.length, "tracked video")
      }, such ` +
        `as ${shownPath(absent[0].path)}. For the whole study, run: ${exportCommand(folder)}`,
    );
  }
  return warnings;
}

/** The recorded path may also be that of the same file on the disk that the study was copied from. */
async function isOtherFile(recorded: string, file: string, study: StudyState): Promise<boolean> {
  if (!isVisibleSync(recorded) || await Deno.realPath(recorded) === await Deno.realPath(file)) {
    return false;
  }
  const then = await study.video(recorded);
  const now = await study.video(file);
  const isSameVideo = now.provenance !== undefined &&
    now.provenance.job_id === then.provenance?.job_id;
  return !(isSameVideo && basename(recorded) === basename(file) &&
    now.files.some((one) => one.path === file && counts(now, one.sha256)));
}
