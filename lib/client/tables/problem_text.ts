/** Tells the user why recordings have no table, once for all that have the same reason. */

import { dirname } from "node:path";
import { memoized } from "../../base/memoized.ts";
import { ancestorsOf, isWithin } from "../../os/platform/paths.ts";
import { shellWord } from "../../os/shell_word.ts";
import { shownPath } from "../../os/shown_path.ts";
import type { PoseDifference } from "../../sleap/labels/core/pose_signature.ts";
import { count } from "../../text/amount.ts";
import { someNames } from "../../text/name_list.ts";
import { predictionsOf } from "../study/core/runs.ts";
import { type Missing, otherStudiesIn, type Unreadable } from "../study/core/scan.ts";
import type { DecidedStudy } from "../study/core/study.ts";
import type { Version } from "../study/core/verdict.ts";
import { recordedPath } from "../study/local_paths.ts";
import { faultOf, ifPresent, type StudyDisk } from "../study/study_disk.ts";
import { doubtText, lossText, unreadableText } from "../study/study_warnings.ts";
import { exportCommand, useFlag } from "../view/export_command.ts";
import { RESUME_ADVICE } from "../view/partial_results.ts";
import { isDroppableFolder, mayBeDropped, type RefusedChoice } from "./core/answers.ts";
import type { OpenQuestions, Stray } from "./core/open_questions.ts";
import type { TableProblem } from "./core/table_problem.ts";
import type { RecordingRow } from "./core/table_rows.ts";

/** Reasons and conflicts that are listed. The index has all recordings. */
const LISTED_MAX = 5;
const RELINK = "Open it in SLEAP, select its video, and save it.";

interface ProblemContext {
  readonly study: DecidedStudy;
  readonly disk: StudyDisk;
  readonly questions: OpenQuestions;
  /** Further files that could not be replaced or removed. */
  readonly blocked: readonly string[];
}

/** Returns the lines that explain the problems, with the commands that settle them. */
export async function problemLines(
  rows: readonly RecordingRow[],
  context: ProblemContext,
): Promise<string[]> {
  const { study, disk, questions: { strays, missing, faults }, blocked } = context;
  const problems = rows.flatMap(({ problem }) => problem ?? []);
  const named = new Set(problems.map((one) => one.type === "unreadable" && one.fault.path));
  const lost = new Set(problems.map((one) => one.type === "lost" && one.path));
  const unreadable = faults.filter(({ path }) => !named.has(path));
  const edited: string[] = [];
  for (const path of blocked) {
    const found = await disk.sha256(path);
    if (found.state === "unknown") unreadable.push(faultOf(path, found));
    else edited.push(path);
  }
  const byKind = Map.groupBy(strays, ({ outlier }) => outlier.mayConfirm || outlier.reason);
  return [
    ...await recordingLines(rows, context),
    ...byKind.values().flatMap((some) => strayLines(some, study)),
    ...missingLines(missing.filter(({ path }) => !lost.has(path)), study),
    ...unreadableLines(unreadable, study),
    ...edited.length > 0 ? [foreignText(edited)] : [],
  ];
}

export function refusedChoiceText(choice: Exclude<RefusedChoice, { type: "unreadable" }>): string {
  const path = shownPath(choice.path);
  switch (choice.type) {
    case "nothing":
      return `${path} has no version of a recording in this study. Give --use one of the files or ` +
        "folders that `sleap-rtc export` names.";
    case "no_video":
      return `The video of ${path} was not found, so its poses may be those of any recording. ${RELINK}`;
    case "twice":
      return `${path} and ${shownPath(choice.other)} are versions of the same recording. ` +
        "Give --use only one of them.";
    default:
      return choice satisfies never;
  }
}

/** @param strays All for the same reason. */
function strayLines(strays: readonly Stray[], study: DecidedStudy): string[] {
  const [first] = strays;
  if (first === undefined) return [];
  const { file, outlier: { reason, mayConfirm, video } } = first;
  const paths = strays.map(({ file }) => file.path);
  const names = someNames(paths.map(shownPath));
  const drop = `  ${dropCommand(study, widestDroppable(paths, study))}`;
  if (reason === "partial") {
    return [
      `The results of a stopped job get no table, but were edited in ${names}. Merge the ` +
      "corrections into the complete predictions in SLEAP, if you need them. Then run:",
      drop,
    ];
  }
  const [has, it] = strays.length === 1 ? ["has", "it"] : ["have", "them"];
  const fact = `${names} ${has} poses that are in no table.`;
  const subject = strays.length === 1 ? "It" : "The first";
  if (reason === "other_study") {
    return [
      `${fact} ${subject} comes from a separate study. Move it there, or leave ${it} out:`,
      drop,
    ];
  }
  if (!mayConfirm) {
    const lack = `${subject} names a video that is not here, ${shownPath(video.path)}.`;
    return [`${fact} ${lack} ${RELINK} Or leave ${it} out:`, drop];
  }
  const command = exportCommand(study.scan.home);
  const folders = new Set(paths.map((path) => dirname(path)));
  return [
    `${fact} ${subject} names the video ${shownPath(video.path)}, but no record shows that its ` +
    `poses come from that. If they do, export it. Otherwise leave ${it} out:`,
    `  ${command} ${useFlag(file.path)}`,
    ...strays.length > 1 ? [`  ${command} ${[...folders].map(useFlag).join(" ")}`] : [],
    drop,
  ];
}

/** Returns the widest folders around the files that hold nothing of a recording, or else the files. */
function widestDroppable(files: readonly string[], study: DecidedStudy): string[] {
  const isDroppable = memoized(isDroppableFolder(study));
  return [
    ...new Set(files.map((file) => ancestorsOf(dirname(file)).findLast(isDroppable) ?? file)),
  ];
}

function missingLines(missing: readonly Missing[], study: DecidedStudy): string[] {
  if (missing.length === 0) return [];
  const paths = missing.map(({ path }) => path);
  const [has, it] = missing.length === 1 ? ["has", "it"] : ["have", "them"];
  return [
    `${someNames(paths.map(shownPath))} ${has} gone since the review, perhaps with corrections. ` +
    `Put ${it} back, mount ${it === "it" ? "its" : "their"} disk, or repeat the review with the ` +
    `new folder as --output. To give ${it} up:`,
    `  ${dropCommand(study, paths)}`,
  ];
}

function dropCommand({ scan: { home } }: DecidedStudy, paths: readonly string[]): string {
  const flags = paths.map((path) => `--drop ${shellWord(recordedPath(home, path))}`);
  return [exportCommand(home), ...flags].join(" ");
}

/** Names the unknown paths that are no recording's problem. */
function unreadableLines(faults: readonly Unreadable[], study: DecidedStudy): string[] {
  const lines = faults.slice(0, LISTED_MAX).map(unreadableText);
  const more = faults.length - lines.length;
  if (more > 0) lines.push(`--verbose lists ${count(more, "more path")} that cannot be read.`);
  const first = faults.find((fault) => study.faults.includes(fault));
  if (first === undefined) return lines;
  return [...lines, `If it has no results of this study: ${dropCommand(study, [first.path])}`];
}

/** A recording with several versions. */
interface Conflict {
  readonly name: string;
  readonly versions: readonly Version[];
}

async function recordingLines(
  rows: readonly RecordingRow[],
  { study, disk }: ProblemContext,
): Promise<string[]> {
  const command = exportCommand(study.scan.home);
  const all = rows.filter(({ problem }) => problem !== undefined);
  const edited = foreignText(
    all.flatMap(({ problem }) => problem?.type === "edited" ? problem.path : []),
  );
  const textOf = ({ problem }: RecordingRow) => problem && problemText(problem, study, edited);
  const conflicts = all.flatMap(({ name, problem }) =>
    problem?.type === "conflict" ? { name, versions: problem.versions } : []
  );
  // A choice between folders settles all recordings of a group.
  const groups = Map.groupBy(conflicts, (one) => hasSeparateSources(one) ? isInDoubt(one) : one);
  const paragraphs: { size: number; lines: () => Promise<string[]> | string[] }[] = [
    ...groups.values().map((some) => ({
      size: some.length,
      lines: () => conflictLines(some, { study, disk }),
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
  const absent = all.find(mayBeDropped);
  if (absent === undefined) return lines;
  return [...lines, `To continue without a recording: ${command} --drop ${shellWord(absent.name)}`];
}

/** Returns whole sentences, which do not name the recording. A conflict needs several lines. */
function problemText(
  problem: TableProblem,
  { scan }: DecidedStudy,
  edited: string,
): string | undefined {
  const command = exportCommand(scan.home);
  switch (problem.type) {
    case "conflict":
      return undefined;
    case "unreadable":
      return unreadableText(problem.fault);
    case "lost": {
      const { path, isCorrected, left } = problem;
      const other = otherStudiesIn(scan).find((folder) => isWithin(folder, path));
      if (other) return `${shownPath(other)} has become a study of its own, with its own tables.`;
      if (isCorrected && left) return lossText(path, `${command} ${useFlag(left.path)}`);
      const choice = left && ` To use the others, run: ${command} ${useFlag(dirname(left.path))}`;
      return `The ${isCorrected ? "corrections" : "predictions"} are no longer in ${
        shownPath(dirname(path))
      }. Put them back, anywhere in the study.${choice ?? ""}`;
    }
    case "undelivered":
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
    case "video_renamed":
      return `${
        shownPath(problem.file)
      } refers to its video by a name that another video has now. ` +
        `Open it in SLEAP, choose File > Replace Videos, and select ${shownPath(problem.video)}.`;
    case "name_taken":
      return "An earlier recording still has that name. Settle its problem first.";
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

/** Returns the predictions that each competing version comes from, or else the versions themselves. */
function sourcesOf({ versions }: Conflict): string[] {
  const sources = versions.map(({ path, run, isExpected }) =>
    isExpected && predictionsOf(run) || path
  );
  return new Set(sources).size === sources.length ? sources : versions.map(({ path }) => path);
}

function hasSeparateSources(conflict: Conflict): boolean {
  const folders = sourcesOf(conflict).map((source) => dirname(source));
  return folders.length > 1 && new Set(folders).size === folders.length;
}

function isInDoubt({ versions }: Conflict): boolean {
  return versions.some(({ isExpected }) => !isExpected);
}

async function conflictLines(
  conflicts: readonly Conflict[],
  { study, disk }: Pick<ProblemContext, "study" | "disk">,
): Promise<string[]> {
  const command = exportCommand(study.scan.home);
  const [first] = conflicts;
  const versions = first?.versions.map(({ path }) => path) ?? [];
  const [one = "", other] = versions;
  if (other === undefined) {
    return [
      `${first?.name}: ${doubtText(one)} If it should count, run: ${command} ${useFlag(one)}`,
    ];
  }
  const doubtful = conflicts.flatMap(({ versions }) => versions.filter((one) => !one.isExpected))
    .map(({ path }) => path);
  const folders = widestDroppable(doubtful, study).filter((path) => !doubtful.includes(path));
  const dropping = folders.length === 0 ? [] : [
    `To leave out a folder of backups or a script's copies for good: ${
      dropCommand(study, folders)
    }`,
  ];
  const difference = await ifPresent(disk.difference(one, other));
  const where = difference ? framesText(difference) : "";
  if (conflicts.length === 1) {
    const subject = versions.length === 2 ? "which differ" : "of which the first two differ";
    return [
      `${first?.name} has ${versions.length} versions, ${subject}${where}. Choose one:`,
      ...versions.map((version) => `  ${command} ${useFlag(version)}`),
      ...dropping,
    ];
  }
  const corrected = conflicts.filter(({ versions }) => versions.some((file) => file.isCorrected));
  const note = corrected.length === 0 ? "" : `, and ${corrected.length} of them corrected`;
  const areOfOneRun = conflicts.some(({ versions: [one, other] }) => one?.run === other?.run);
  const cause = doubtful.length > 0
    ? "have a file that may be a correction or a copy"
    : areOfOneRun
    ? "were corrected in several files"
    : `were tracked more than once${note}`;
  return [
    `${count(conflicts.length, "recording")} ${cause}: ` +
    `${recordingNames(conflicts)}. The first differs${where}. Choose the results that count:`,
    ...choices(conflicts).map((paths) => `  ${command} ${paths.map(useFlag).join(" ")}`),
    ...dropping,
  ];
}

/** Returns the folders of each tracking, or the files of the first recording if they share a folder. */
function choices(conflicts: readonly Conflict[]): string[][] {
  const rivalries = conflicts.map((conflict) => {
    const folders = sourcesOf(conflict).map((source) => dirname(source));
    return folders.map((folder, at) => widestFolder(folder, folders.toSpliced(at, 1)));
  });
  if (rivalries.flat().includes(undefined)) {
    return (conflicts[0]?.versions ?? []).map(({ path }) => [path]);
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
