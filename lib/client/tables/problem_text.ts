/** Tells the user why recordings have no table, once for all that have the same reason. */

import { dirname } from "node:path";
import { count } from "../../text/amount.ts";
import { someNames } from "../../text/name_list.ts";
import { ancestorsOf, isWithin } from "../../os/platform/paths.ts";
import { shellWord } from "../../os/shell_word.ts";
import { shownPath } from "../../os/shown_path.ts";
import type { PoseDifference } from "../../sleap/labels/core/pose_signature.ts";
import type { FileContents } from "../study/file_contents.ts";
import { exportCommand, useFlag } from "../view/export_command.ts";
import type { ListedRecording, TableProblem } from "./study_listing.ts";

/** Reasons and conflicts that are listed. The index has all recordings. */
const LISTED_MAX = 5;

/** Returns the lines that explain the problems, with the commands that settle them. */
export async function problemLines(
  problems: ReadonlyMap<ListedRecording, TableProblem>,
  home: string,
  contents: FileContents,
): Promise<string[]> {
  const command = exportCommand(home);
  const all = [...problems.keys()];
  const conflicts = all.filter((one) => problems.get(one)?.kind === "conflict");
  const retracked = conflicts.filter(isTrackedTwice);
  const groups = retracked.length > 1
    ? [retracked, ...conflicts.filter((one) => !isTrackedTwice(one)).map((one) => [one])]
    : conflicts.map((one) => [one]);
  const paragraphs: { size: number; lines: () => Promise<string[]> | string[] }[] = [
    ...groups.map((some) => ({
      size: some.length,
      lines: () => conflictLines(some, command, contents),
    })),
    ...[...Map.groupBy(all, (one) => problems.get(one)?.text)].flatMap(([text, some]) =>
      text === undefined
        ? []
        : { size: some.length, lines: () => [`${recordingNames(some)}: ${text}`] }
    ),
  ];
  const lines: string[] = [];
  for (const paragraph of paragraphs.slice(0, LISTED_MAX)) lines.push(...await paragraph.lines());
  const more = paragraphs.slice(LISTED_MAX).reduce((sum, { size }) => sum + size, 0);
  if (more > 0) lines.push(`The index lists ${count(more, "more recording")} with a problem.`);
  const absent = all.find(({ state }) => !state?.files.length);
  if (absent === undefined) return lines;
  return [...lines, `To go on without a recording: ${command} --drop ${shellWord(absent.name)}`];
}

export function recordingNames(recordings: readonly { readonly name: string }[]): string {
  return someNames(recordings.map(({ name }) => name));
}

/** Returns the predictions that each competing version comes from. */
function originsOf({ state }: ListedRecording): (string | undefined)[] {
  return (state?.versions ?? []).map((version) => {
    const file = state?.files.find(({ path }) => path === version);
    return file?.tracking === undefined ? version : file.family.predictions;
  });
}

function isTrackedTwice(recording: ListedRecording): boolean {
  const origins = originsOf(recording);
  return !origins.includes(undefined) && new Set(origins).size === origins.length;
}

async function conflictLines(
  recordings: readonly ListedRecording[],
  command: string,
  contents: FileContents,
): Promise<string[]> {
  const [first] = recordings;
  const versions = first?.state?.versions ?? [];
  const [one = "", other = ""] = versions;
  const where = framesText(await contents.difference(one, other));
  if (recordings.length === 1) {
    const subject = versions.length === 2 ? "which differ" : "of which the first two differ";
    return [
      `${first?.name} has ${versions.length} versions, ${subject}${where}. Choose one:`,
      ...versions.map((version) => `  ${command} ${useFlag(version)}`),
    ];
  }
  const corrected = recordings.filter(({ state }) => state?.files.some((file) => file.isCorrected));
  const note = corrected.length === 0 ? "" : `, and ${corrected.length} of them corrected`;
  return [
    `${count(recordings.length, "recording")} were tracked more than once${note}: ` +
    `${recordingNames(recordings)}. The first differs${where}. Choose the results that count:`,
    ...choices(recordings).map((paths) => `  ${command} ${paths.map(useFlag).join(" ")}`),
  ];
}

/** Returns the folders of each tracking, or the files of the first recording if they share a folder. */
function choices(recordings: readonly ListedRecording[]): string[][] {
  const rivalries = recordings.map((recording) => {
    const folders = originsOf(recording).map((origin) => dirname(origin ?? ""));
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

function framesText(difference: PoseDifference | undefined): string {
  if (!difference?.frames) return "";
  const { frames, ranges } = difference;
  const listed = ranges.map(([first, last]) => first === last ? `${first}` : `${first}-${last}`);
  const rest = frames - ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);
  return ` in frame${frames === 1 ? "" : "s"} ${listed.join(", ")}${
    rest > 0 ? ` and ${rest} more` : ""
  }`;
}

/** Says that files of the user's are in the way. */
export function foreignText(paths: readonly string[]): string {
  const [first = ""] = paths;
  const more = paths.length > 1 ? ` and ${count(paths.length - 1, "more file")}` : "";
  const [was, it] = more ? ["were", "them"] : ["was", "it"];
  return `${
    shownPath(first)
  }${more} ${was} edited, or not written by this command. Move ${it} away.`;
}
