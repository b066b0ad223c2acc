/** Tells the user why recordings have no table, once for all that have the same reason. */

import { RESUME_ADVICE } from "../view/partial_results.ts";
import { dirname } from "node:path";
import { count } from "../../text/amount.ts";
import { someNames } from "../../text/name_list.ts";
import { ancestorsOf, isWithin } from "../../os/platform/paths.ts";
import { shellWord } from "../../os/shell_word.ts";
import { shownPath } from "../../os/shown_path.ts";
import type { PoseDifference } from "../../sleap/labels/core/pose_signature.ts";
import type { Unreadable } from "../study/core/inventory.ts";
import { recordedPath } from "../study/local_paths.ts";
import type { StudyState } from "../study/study_state.ts";
import { doubtText, lostAdvice, lostVersion, unreadableText } from "../study/study_warnings.ts";
import { exportCommand, useFlag } from "../view/export_command.ts";
import { mayBeDropped } from "./core/dropped_recordings.ts";
import type { ExportPlan } from "./core/export_plan.ts";
import type { StrayFile } from "./core/stray_files.ts";
import type { ListedRecording } from "./core/study_listing.ts";
import { problemKind, type TableProblem } from "./core/table_problem.ts";

/** Reasons and conflicts that are listed. The index has all recordings. */
const LISTED_MAX = 5;

/**
 * Returns the lines that explain the problems, with the commands that settle them.
 *
 * @param blocked Further files that could not be replaced or removed.
 */
export async function problemLines(
  plan: ExportPlan,
  blocked: readonly string[],
  state: StudyState,
): Promise<string[]> {
  const faults = [...plan.unreadable];
  const edited: string[] = [];
  for (const path of blocked) {
    const fault = await state.decide((inventory) => inventory.ifUnknown("sha256", path));
    if (fault === undefined) edited.push(path);
    else faults.push(fault);
  }
  const lines = [
    ...await recordingLines(plan, state),
    ...strayLines(plan.strays.filter(({ isPartial }) => !isPartial), plan.study.home),
    ...partialLines(plan.strays.filter(({ isPartial }) => isPartial), plan.study.home),
    ...missingLines(plan),
    ...unreadableLines(faults, plan),
  ];
  return edited.length > 0 ? [...lines, foreignText(edited)] : lines;
}

/** Offers each file, and the widest folders that hold no file of a recording. */
function strayLines(strays: readonly StrayFile[], home: string): string[] {
  const [first] = strays;
  if (first === undefined) return [];
  const names = someNames(strays.map(({ path }) => shownPath(path)));
  const places = new Set(strays.map(({ path, folder }) => folder ?? path));
  const [has, it] = strays.length === 1 ? ["has", "it"] : ["have", "them"];
  return [
    `${names} ${has} poses that are in no table. Export ${
      it === "it" ? it : "one"
    }, or leave ${it} out:`,
    `  ${exportCommand(home)} ${useFlag(first.path)}`,
    `  ${dropCommand(home, [...places])}`,
  ];
}

function partialLines(strays: readonly StrayFile[], home: string): string[] {
  const paths = strays.map(({ path }) => path);
  if (paths.length === 0) return [];
  return [
    `The results of a stopped job get no table, but were edited in ${
      someNames(paths.map(shownPath))
    }. Merge the corrections into the complete predictions in SLEAP, if you need them. Then run:`,
    `  ${dropCommand(home, paths)}`,
  ];
}

function missingLines({ missing, study: { home } }: ExportPlan): string[] {
  if (missing.length === 0) return [];
  const [has, it] = missing.length === 1 ? ["has", "it"] : ["have", "them"];
  return [
    `${
      someNames(missing.map(shownPath))
    } ${has} gone since the review, perhaps with corrections. ` +
    `Put ${it} back, or repeat the review with the new folder as --output. To give ${it} up:`,
    `  ${dropCommand(home, missing)}`,
  ];
}

function dropCommand(home: string, paths: readonly string[]): string {
  const flags = paths.map((path) => `--drop ${shellWord(recordedPath(home, path))}`);
  return [exportCommand(home), ...flags].join(" ");
}

/** Names the unknown paths that are no recording's problem. */
function unreadableLines(
  faults: readonly Unreadable[],
  { study, recordings }: ExportPlan,
): string[] {
  const named = new Set(
    recordings.map(({ problem }) => problem?.type === "unreadable" && problem.fault.path),
  );
  const others = faults.filter(({ path }) => !named.has(path));
  const lines = others.slice(0, LISTED_MAX).map(unreadableText);
  const more = others.length - lines.length;
  if (more > 0) lines.push(`--verbose lists ${count(more, "more path")} that cannot be read.`);
  const first = others.find((fault) => study.unreadable.includes(fault));
  if (first === undefined) return lines;
  return [...lines, `If it has no results of this study: ${dropCommand(study.home, [first.path])}`];
}

async function recordingLines(
  { recordings, study }: ExportPlan,
  state: StudyState,
): Promise<string[]> {
  const command = exportCommand(study.home);
  const all = recordings.filter(({ problem }) => problem !== undefined);
  const edited = foreignText(
    all.flatMap(({ problem }) => problem?.type === "edited" ? problem.path : []),
  );
  const textOf = ({ problem }: ListedRecording) =>
    problem && problemText(problem, { command, edited });
  const conflicts = all.filter(({ problem }) => problem && problemKind(problem) === "conflict");
  // A choice between folders settles all recordings of a group.
  const groups = [
    ...Map.groupBy(conflicts, (one) => hasSeparateSources(one) ? one.problem?.type : one).values(),
  ];
  const paragraphs: { size: number; lines: () => Promise<string[]> | string[] }[] = [
    ...groups.map((some) => ({
      size: some.length,
      lines: () => conflictLines(some, command, state),
    })),
    ...[...Map.groupBy(all, textOf)].flatMap(([text, some]) =>
      text === undefined
        ? []
        : { size: some.length, lines: () => [`${recordingNames(some)}: ${text}`] }
    ),
  ];
  const lines: string[] = [];
  for (const paragraph of paragraphs.slice(0, LISTED_MAX)) lines.push(...await paragraph.lines());
  const more = paragraphs.slice(LISTED_MAX).reduce((sum, { size }) => sum + size, 0);
  if (more > 0) lines.push(`The index lists ${count(more, "more recording")} with a problem.`);
  const absent = all.find((one) => mayBeDropped(one) && one.problem?.type !== "unreadable");
  if (absent === undefined) return lines;
  return [...lines, `To continue without a recording: ${command} --drop ${shellWord(absent.name)}`];
}

/** Returns whole sentences, which do not name the recording. A conflict needs several lines. */
function problemText(
  problem: TableProblem,
  { command, edited }: { readonly command: string; readonly edited: string },
): string | undefined {
  switch (problem.type) {
    case "conflict":
    case "doubt":
      return undefined;
    case "unreadable":
      return unreadableText(problem.fault);
    case "lost_predictions":
      return `The predictions are no longer in ${
        shownPath(dirname(problem.predictions))
      }. Put them back, anywhere in the study.${
        problem.left ? ` To use the others, run: ${command} ${useFlag(problem.left)}` : ""
      }`;
    case "lost_version":
      return `${lostVersion(problem.file)} ${lostAdvice(problem.left)}`;
    case "lost":
      return `The predictions are not in the study. Put them back, or run \`sleap-rtc results ${problem.job}\`.`;
    case "failed":
      return problem.job === undefined
        ? "The tracking has failed. Repeat `track` with --resume."
        : `The tracking has failed. Run \`sleap-rtc rerun ${problem.job} --failed\`.`;
    case "unfinished":
      return `The predictions have not arrived yet. Run \`sleap-rtc follow ${problem.job}\`.`;
    case "stopped":
      return `The prediction was stopped early. ${RESUME_ADVICE}`;
    case "video_replaced":
      return `${
        shownPath(problem.video)
      } is not the video that was tracked. Put that one back, or ` +
        `track the new one. If it has the same frames, run: ${command} ${useFlag(problem.file)}`;
    case "other_video":
      return `${shownPath(problem.file)} has the poses of another video or tracking, of ${
        shownPath(problem.video)
      }. ` +
        `Put the right file back. If this is the right one, run: ${command} ${
          useFlag(problem.file)
        }`;
    case "no_video":
      return "Its poses were tracked without their video, so they may be those of another recording. " +
        "Open their file in SLEAP, select the video, save, and track that file in their place.";
    case "video_renamed":
      return `${
        shownPath(problem.file)
      } refers to its video by a name that another video has now. ` +
        `Open it in SLEAP, choose File > Replace Videos, and select ${shownPath(problem.video)}.`;
    case "name_taken":
      return `Its table will be called ${problem.name}, once the problem of that recording is settled.`;
    case "edited":
      return edited;
    case "export_failed":
      return `The export has failed: ${problem.reason}`;
    case "old_worker":
      return "The worker's exports may be wrong. Upgrade it, and export again.";
    case "not_written":
      return "The export is unfinished, or the file has changed meanwhile. Export again.";
    default:
      return problem satisfies never;
  }
}

export function recordingNames(recordings: readonly { readonly name: string }[]): string {
  return someNames(recordings.map(({ name }) => name));
}

/** Returns the predictions that each competing version comes from. */
function sourcesOf({ state }: ListedRecording): (string | undefined)[] {
  return (state?.versions ?? []).map((version) => {
    const file = state?.files.find(({ path }) => path === version);
    return file?.basis === undefined ? version : file.tracking.predictions;
  });
}

function hasSeparateSources(recording: ListedRecording): boolean {
  const sources = sourcesOf(recording);
  return sources.length > 1 && !sources.includes(undefined) &&
    new Set(sources).size === sources.length;
}

async function conflictLines(
  recordings: readonly ListedRecording[],
  command: string,
  { observer }: StudyState,
): Promise<string[]> {
  const [first] = recordings;
  const versions = first?.state?.versions ?? [];
  const [one = "", other] = versions;
  if (other === undefined) {
    return [
      `${first?.name}: ${doubtText(one)} If it should count, run: ${command} ${useFlag(one)}`,
    ];
  }
  const difference = await observer.difference(one, other);
  const where = difference.state === "present" ? framesText(difference.value) : "";
  if (recordings.length === 1) {
    const subject = versions.length === 2 ? "which differ" : "of which the first two differ";
    return [
      `${first?.name} has ${versions.length} versions, ${subject}${where}. Choose one:`,
      ...versions.map((version) => `  ${command} ${useFlag(version)}`),
    ];
  }
  const corrected = recordings.filter(({ state }) => state?.files.some((file) => file.isCorrected));
  const note = corrected.length === 0 ? "" : `, and ${corrected.length} of them corrected`;
  const cause = first?.problem?.type === "doubt"
    ? "have a file that may be a correction or a copy"
    : `were tracked more than once${note}`;
  return [
    `${count(recordings.length, "recording")} ${cause}: ` +
    `${recordingNames(recordings)}. The first differs${where}. Choose the results that count:`,
    ...choices(recordings).map((paths) => `  ${command} ${paths.map(useFlag).join(" ")}`),
  ];
}

/** Returns the folders of each tracking, or the files of the first recording if they share a folder. */
function choices(recordings: readonly ListedRecording[]): string[][] {
  const rivalries = recordings.map((recording) => {
    const folders = sourcesOf(recording).map((source) => dirname(source ?? ""));
    return folders.map((folder, at) => widestFolder(folder, folders.toSpliced(at, 1)));
  });
  if (rivalries.flat().includes(undefined)) {
    return (recordings[0]?.state?.versions ?? []).map((one) => [one]);
  }
  // The folders of several days that never compete are one choice.
  const groups: string[][] = [];
  for (const folder of new Set(rivalries.flat().filter((one) => one !== undefined).sort())) {
    const rivals = new Set(rivalries.filter((one) => one.includes(folder)).flat());
    const group = groups.find((others) => !others.some((other) => rivals.has(other)));
    if (group === undefined) groups.push([folder]);
    else group.push(folder);
  }
  return groups.slice(0, LISTED_MAX);
}

/** Returns the highest folder at or above `folder` that holds none of `others`. */
function widestFolder(folder: string, others: readonly string[]): string | undefined {
  return ancestorsOf(folder).findLast((one) => !others.some((other) => isWithin(one, other)));
}

function framesText(difference: PoseDifference): string {
  if (difference.frames === 0) return "";
  const { frames, ranges } = difference;
  const listed = ranges.map(([first, last]) => first === last ? `${first}` : `${first}-${last}`);
  const rest = frames - ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);
  return ` in frame${frames === 1 ? "" : "s"} ${listed.join(", ")}${
    rest > 0 ? ` and ${rest} more` : ""
  }`;
}

/** Says that files of the user's are in the way. */
function foreignText(paths: readonly string[]): string {
  const [first = ""] = paths;
  const more = paths.length > 1 ? ` and ${count(paths.length - 1, "more file")}` : "";
  const [was, it] = more ? ["were", "them"] : ["was", "it"];
  return `${
    shownPath(first)
  }${more} ${was} edited, or not written by this command. Move ${it} away.`;
}
