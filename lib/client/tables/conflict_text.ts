/** Tells the user how the versions of recordings differ, and how to choose among them. */

import { dirname } from "node:path";
import { ancestorsOf, isWithin } from "../../os/platform/paths.ts";
import type { PoseDifference } from "../../sleap/labels/core/pose_signature.ts";
import { count } from "../../text/amount.ts";
import { predictionsOf } from "../study/core/runs.ts";
import type { DecidedStudy } from "../study/core/study.ts";
import type { Version } from "../study/core/verdict.ts";
import { ifPresent, type StudyDisk } from "../study/study_disk.ts";
import { doubtText } from "../study/study_warnings.ts";
import { exportCommand, useFlag } from "../view/export_command.ts";
import { recordingNames } from "./core/table_rows.ts";
import { dropCommand, widestDroppable } from "./drop_advice.ts";

const CHOICES_MAX = 5;

/** A recording with several versions. */
interface Conflict {
  readonly name: string;
  readonly versions: readonly Version[];
}

/** Groups the conflicts that one choice between folders settles. */
export function groupConflicts(conflicts: readonly Conflict[]): Conflict[][] {
  const groups = Map.groupBy(conflicts, (one) => hasSeparateSources(one) ? isInDoubt(one) : one);
  return [...groups.values()];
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

/** @param conflicts One group of `groupConflicts`. */
export async function conflictLines(
  conflicts: readonly Conflict[],
  study: DecidedStudy,
  disk: StudyDisk,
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
  return groups.slice(0, CHOICES_MAX);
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
