/** Says which of a recording's files and exports must not be used, and what to do instead. */

import { basename, dirname, relative } from "node:path";
import { count } from "../../text/amount.ts";
import { shownPath } from "../../os/shown_path.ts";
import { cleanText } from "../../text/terminal_text.ts";
import type { VideoExport } from "../../sleap/quality/core/proofreading.ts";
import { exportFormatOf } from "../../sleap/runner/prediction_export.ts";
import { TABLES_RECORD } from "../../sleap/runner/result_files.ts";
import { exportCommand, useFlag } from "../view/export_command.ts";
import { CORRECTION_ENDING, OLD_COPY_RECORD } from "./compat/old_records.ts";
import { FOLDER_RECORD, isPoseFile } from "./core/file_names.ts";
import { type RecordedModelFile, type StudyJob, weightsOf } from "./core/job_record.ts";
import type { PlacedExport, RecordingState, RecordingView } from "./core/recording_state.ts";
import type { Unreadable } from "./core/scan.ts";

/** A video, as one job's results show it. */
export interface ReportedVideo {
  readonly video: RecordingState;
  /** The job's file. Its neighbours are named without their folder. */
  readonly file: string;
  /** The job's record. Only its own formats can be missing. */
  readonly record: StudyJob | undefined;
}

/** Warns if no file of the recording counts, or if an export is out of date and nothing replaces it. */
export function studyWarning(reported: ReportedVideo): string | undefined {
  const { video, file } = reported;
  const problem = versionProblem(video);
  if (problem !== undefined) return cleanText(problem);
  const due = dueExports(reported);
  if (video.file === null || due.length === 0) return undefined;
  const names = (some: readonly VideoExport[]) =>
    [...new Set(some.map((one) => nameBeside(file, one.file)))].join(", ");
  const isKept = (one: VideoExport) =>
    video.exports.some(({ file, state, place }) =>
      state === "current" && place.usualPathOf(file) === one.file
    );
  const sentences = [...Map.groupBy(due, (one) => isKept(one) ? "kept" : one.state)].map(
    ([state, some]) => {
      const [is, was] = some.length === 1 ? ["is", "was"] : ["are", "were"];
      const texts: Readonly<Record<string, string>> = {
        stale: video.state === "corrected"
          ? `${is} older than the corrections in ${nameBeside(file, video.file ?? "")}`
          : `${is} out of date`,
        kept: `${was} not replaced, because it was edited or comes from elsewhere`,
        missing: `${is} missing`,
        changed: `${was} edited or replaced after the export`,
        outdated:
          `${was} written by an earlier release, and may be wrong or lack poses. Upgrade any older worker`,
      };
      return `${names(some)} ${texts[state]}.`;
    },
  );
  // A study that was exported before remembers its formats.
  const formats = video.tables.length > 0
    ? []
    : due.flatMap((one) => exportFormatOf(one.file) ?? []);
  return cleanText(
    `${sentences.join(" ")} For current tables, run: ${exportCommand(dirname(file), formats)}`,
  );
}

/** Explains why none of a recording's files counts, if that is so. */
export function versionProblem({ state, versions, verdict }: RecordingView): string | undefined {
  if (verdict.type === "unreadable") return unreadableText(verdict.fault);
  const [first] = versions;
  if (first === undefined) return undefined;
  if (state === "conflict") {
    const names = versions.map(shownPath).join(" and ");
    const choice = `${exportCommand(dirname(first))} ${useFlag(first)}`;
    if (versions.length === 1) return `${doubtText(first)} If it should count, run: ${choice}`;
    return `${names} are different versions of the same video, so none counts. ` +
      `Choose one with --use, as in: ${choice}`;
  }
  const left = verdict.type === "lost" ? verdict.left?.path : undefined;
  return left && lossText(first, `${exportCommand(dirname(left))} ${useFlag(left)}`);
}

const REVIEW_AGAIN = "Delete it, and repeat `sleap-rtc review --swaps`, which keeps all copies.";
/** By the ending of a damaged record's name. */
const REPAIRS = [
  [TABLES_RECORD, "Delete it, and repeat `sleap-rtc export` with your formats."],
  [FOLDER_RECORD, REVIEW_AGAIN],
  [OLD_COPY_RECORD, REVIEW_AGAIN],
  [CORRECTION_ENDING, "Delete it."],
] as const;

/** Names a file or folder that cannot be read, with the reason and the next step. */
export function unreadableText({ path, reason, cause }: Unreadable): string {
  if (cause === "unsupported") return reason;
  const name = shownPath(path);
  if (cause === "busy") return `${name} is open in another program. Close it, and export again.`;
  if (cause === "other") {
    return `Cannot read ${name}: ${reason}. Check its disk and its permissions.`;
  }
  const damage = isPoseFile(path)
    ? "damaged, or is still being saved"
    : "damaged or from a later release";
  const repair = REPAIRS.find(([ending]) => path.endsWith(ending))?.[1];
  return `${name} is ${damage}. ${repair ?? "Restore it, or move it away."}`;
}

/** Says that a recording's only file needs a choice. */
export function doubtText(file: string): string {
  return `Only ${shownPath(file)} is left, and no record shows that it is a correction.`;
}

/**
 * Says that the file that counts has left the study.
 *
 * @param choice The command that lets another version count.
 */
export function lossText(file: string, choice: string): string {
  return `The corrected or chosen version, ${
    shownPath(file)
  }, is no longer with these predictions. ` +
    `Put it back, or give it up with: ${choice}`;
}

/** Warns if the videos were predicted with different weights. */
export function mixedModelWarning(
  reported: readonly { readonly name: string; readonly model: readonly RecordedModelFile[] }[],
): string | undefined {
  const byModel = Map.groupBy(reported, ({ model }) => weightsOf(model));
  byModel.delete("");
  if (byModel.size < 2) return undefined;
  const groups = [...byModel.values()].slice(0, 3).map(({ length, 0: first }) =>
    `${count(length, "video")} such as ${cleanText(first?.name ?? "")}`
  );
  return `These predictions come from ${byModel.size} different models: ${groups.join(", and ")}.`;
}

/** Returns the exports that are not current, and that no current one replaces. */
function dueExports({ video, file, record }: ReportedVideo): VideoExport[] {
  const all: (VideoExport & Partial<PlacedExport>)[] = [...video.exports, ...video.tables];
  return all.filter((one) => {
    const format = exportFormatOf(one.file);
    if (one.state === "current") return false;
    const isRequested = one.place?.predictions === file &&
      record?.results.some(({ path }) => exportFormatOf(path) === format);
    if (one.state === "missing" && !isRequested) return false;
    // A script reads the study's tables, and the usual name beside the file that counts. Nothing replaces those.
    const isRead = one.place === undefined ||
      one.place.predictions === video.file && !video.tables.length;
    return isRead ||
      !all.some((other) => other.state === "current" && exportFormatOf(other.file) === format);
  });
}

function nameBeside(file: string, other: string): string {
  return relative(dirname(file), dirname(other)) === "" ? basename(other) : shownPath(other);
}
