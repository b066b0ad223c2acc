/** Says which of a video's files and exports must not be used, and what to use or do instead. */

import { basename, dirname, relative } from "node:path";
import { count } from "../../base/text/amount.ts";
import type { Provenance } from "../../client/job/provenance.ts";
import { cleanText } from "../../protocol/name/terminal_text.ts";
import { staleExports } from "../../sleap/quality/proofreading.ts";
import { exportFormatOf } from "../../sleap/runner/prediction_export.ts";
import { exportCommand } from "./export_command.ts";
import { CORRECTION_ENDING } from "./study_records.ts";
import type { VideoState } from "./study_state.ts";
import type { PlacedExport } from "./video_exports.ts";

/** A video, as one job's results show it. */
export interface ReportedVideo {
  readonly video: VideoState;
  /** The job's file. Its neighbours are named without their folder. */
  readonly file: string;
  /** The job's record. Only its own formats can be missing. */
  readonly record: Provenance | undefined;
}

/** Returns at most one warning for each video. One command renews all exports of a folder. */
export function studyWarnings(reported: readonly ReportedVideo[]): (string | undefined)[] {
  const due = new Map(reported.map((one) => [one, dueExports(one)]));
  const folderOf = ({ video }: ReportedVideo) => dirname(video.file ?? "");
  const byFolder = Map.groupBy(reported.filter((one) => due.get(one)?.length), folderOf);
  const commands = new Map([...byFolder].map(([folder, all]) => {
    const input = all.length === 1 ? all[0]?.video.file ?? folder : folder;
    const formats = all.flatMap((one) => due.get(one) ?? []).flatMap(({ file }) =>
      exportFormatOf(file) ?? []
    );
    return [folder, exportCommand(input, formats, all[0]?.record?.request.options["max_tracks"])];
  }));
  return reported.map((one) => {
    const own = due.get(one) ?? [];
    const elsewhere = own.find(({ place }) =>
      !place.isBesideSource && place.predictions === one.video.file
    );
    const advice = elsewhere
      ? `To renew the exports, repeat the command that wrote them to ${dirname(elsewhere.file)}.`
      : `To renew the exports, run: ${commands.get(folderOf(one))}`;
    const sentences = [
      ...versionSentences(one),
      ...exportSentences(one, own),
      ...own.length > 0 ? [advice] : [],
    ];
    return sentences.length === 0 ? undefined : sentences.map((text) => cleanText(text)).join(" ");
  });
}

/** Explains why none of a video's files counts, if that is so. */
export function versionProblem({ state, versions, superseded }: VideoState): string | undefined {
  if (state === "conflict") {
    return `${versions.join(" and ")} are different versions of the same video, so none counts. ` +
      "Compare them in SLEAP. Once one has all your corrections, copy it over the other.";
  }
  if (superseded.length === 0) return undefined;
  const marks = superseded.map((path) => path + CORRECTION_ENDING).join(" and ");
  return `The corrections that were in ${
    versions[0]
  } are no longer there. Put that file back, or ` +
    `delete ${marks} if you have abandoned them.`;
}

/** Warns if the videos' records name different weights. */
export function mixedModelWarning(reported: readonly ReportedVideo[]): string | undefined {
  const byModel = Map.groupBy(
    reported,
    ({ video: { tracking } }) =>
      tracking?.request.models.files.filter(({ path }) => /\.(ckpt|h5)$/.test(path))
        .map(({ sha256, fingerprint }) => sha256 ?? fingerprint).sort().join() ?? "",
  );
  byModel.delete("");
  if (byModel.size < 2) return undefined;
  const groups = [...byModel.values()].slice(0, 3).map(({ length, 0: first }) =>
    `${count(length, "video")} such as ${cleanText(basename(first?.file ?? ""))}`
  );
  return `These predictions come from ${byModel.size} different models: ${
    groups.join(", and ")
  }. ` +
    "Each provenance record names its model.";
}

/** Returns the exports that only another job can replace. */
function dueExports({ video, file, record }: ReportedVideo): PlacedExport[] {
  if (video.file === null) return [];
  return video.exports.filter((one) => {
    if (one.state === "current") return false;
    const isRequested = one.place.predictions === file &&
      record?.results.some(({ path }) => exportFormatOf(path) === exportFormatOf(one.file));
    if (one.state === "missing" && !isRequested) return false;
    const others = replacements(one, video);
    // A file with several videos has several exports in one format.
    return one.place.predictions === video.file
      ? !others.some((other) => one.place.usualPathOf(other.file) === one.file)
      : others.length === 0;
  });
}

function replacements({ file }: PlacedExport, { exports }: VideoState): PlacedExport[] {
  return exports.filter((one) =>
    one.state === "current" && exportFormatOf(one.file) === exportFormatOf(file)
  );
}

function versionSentences({ video, file }: ReportedVideo): string[] {
  const problem = versionProblem(video);
  if (problem !== undefined) return [problem];
  if (video.file === null || video.files.some(({ path, counts }) => counts && path === file)) {
    return [];
  }
  const what = video.state === "corrected" ? "corrected version" : "current version";
  return [`The ${what} of the same video is ${nameBeside(file, video.file)}.`];
}

function exportSentences({ video, file }: ReportedVideo, due: readonly PlacedExport[]): string[] {
  if (video.files.length === 0) return [];
  const names = (some: readonly PlacedExport[]) =>
    [...new Set(some.map((one) => nameBeside(file, one.file)))].join(", ");
  const shown = [...due.filter(({ state }) => state === "missing"), ...staleExports(video)];
  const isKept = (one: PlacedExport) =>
    replacements(one, video).some((other) => one.place.usualPathOf(other.file) === one.file);
  const problems = Map.groupBy(shown, (one) => isKept(one) ? "kept" : one.state);
  const sentences = [...problems].map(([problem, some]) => {
    const [is, was] = some.length === 1 ? ["is", "was"] : ["are", "were"];
    const stale = video.state === "conflict"
      ? "may lack corrections"
      : some.every(({ place }) => place.predictions === video.file) && video.state !== "untouched"
      ? `${is} older than the edited ${nameBeside(file, video.file ?? "")}`
      : `${is} out of date`;
    const texts: Readonly<Record<string, string>> = {
      stale,
      missing: `${is} missing`,
      changed: `${was} edited or replaced after the export`,
      outdated:
        `${was} written by sleap-rtc 0.3.0 or earlier, and may be wrong. Upgrade any older worker`,
      kept: `${was} not replaced, because it was edited or comes from elsewhere`,
    };
    return `${names(some)} ${texts[problem]}.`;
  });
  const current = new Set(
    shown.filter((one) => !due.includes(one)).flatMap((one) => replacements(one, video)),
  );
  if (current.size === 0) return sentences;
  return [
    ...sentences,
    `The current ${current.size === 1 ? "export is" : "exports are"} ${names([...current])}.`,
  ];
}

function nameBeside(file: string, other: string): string {
  return relative(dirname(file), dirname(other)) === "" ? basename(other) : other;
}
