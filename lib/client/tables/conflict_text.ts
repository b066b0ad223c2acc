/** Tells the user how the versions of recordings differ, and how to choose among them. */

import { dirname } from "node:path";
import { ancestorsOf, isWithin } from "../../os/platform/paths.ts";
import type { PoseDifference } from "../../sleap/labels/core/pose_signature.ts";
import { count } from "../../text/amount.ts";
import { someNames } from "../../text/name_list.ts";
import { isPoseFile } from "../study/core/file_names.ts";
import { isForeign, predictionsOf } from "../study/core/runs.ts";
import type { DecidedStudy, StudyRecording } from "../study/core/study.ts";
import type { Version } from "../study/core/verdict.ts";
import { findRecordingModels, type RecordingModel } from "../study/recording_model.ts";
import { ifPresent, type StudyDisk } from "../study/study_disk.ts";
import { doubtText } from "../study/study_warnings.ts";
import { exportCommand, useFlag } from "../view/export_command.ts";
import { recordingNames } from "./core/table_rows.ts";
import { dropCommand, widestDroppable } from "./drop_advice.ts";

const CHOICES_MAX = 5;

/** A recording with several versions. */
interface Conflict {
  readonly name: string;
  readonly recording: StudyRecording | undefined;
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
  const all = conflicts.flatMap(({ recording, versions }) =>
    versions.map((file) => ({ recording, file }))
  );
  const models = await findRecordingModels(disk, all, study.scan.home);
  const choiceLines = (paths: readonly string[]) => {
    const isMeant = (path = "") => paths.some((one) => isWithin(one, path));
    const meant = [...models].filter(([{ file }]) =>
      isMeant(file.path) ||
      file.isExpected && !paths.some(isPoseFile) && isMeant(predictionsOf(file.run))
    );
    return [`  ${versionsText(meant)}:`, `    ${command} ${paths.map(useFlag).join(" ")}`];
  };
  if (conflicts.length === 1) {
    const subject = versions.length === 2 ? "which differ" : "of which the first two differ";
    return [
      `${first?.name} has ${versions.length} versions, ${subject}${where}. Choose one:`,
      ...versions.flatMap((version) => choiceLines([version])),
      ...dropping,
    ];
  }
  const areOfOneRun = conflicts.some(({ versions: [one, other] }) => one?.run === other?.run);
  const cause = doubtful.length > 0
    ? "have a file that may be a correction or a copy"
    : areOfOneRun
    ? "were corrected in several files"
    : "were tracked more than once";
  return [
    `${count(conflicts.length, "recording")} ${cause}: ` +
    `${recordingNames(conflicts)}. The first differs${where}. Choose the results that count:`,
    ...choices(conflicts).flatMap(choiceLines),
    ...dropping,
  ];
}

/** Says which of the versions are corrected, and which models have made them. */
function versionsText(versions: readonly (readonly [{ file: Version }, RecordingModel])[]): string {
  const edited = versions.filter(([{ file }]) => file.isCorrected).length;
  const isKnown = versions.every(([{ file }]) => !isForeign(file.run));
  const models = new Set(versions.map(([, { name }]) => name && `the model ${name}`));
  const source = `from ${someNames([...models].map((name) => name ?? "other software"))}`;
  // A file in an unexpected place may be a script's output.
  const isProofread = versions.every(([{ file }]) => file.isExpected);
  if (edited === versions.length) return `${isProofread ? "Corrected" : "Changed"}, ${source}`;
  if (edited > 0) return `${edited} of ${versions.length} corrected, ${source}`;
  return `${isKnown ? "Not corrected" : "Perhaps corrected"}, ${source}`;
}

/** Returns the folders of each tracking, and the files of the first recording that no folder singles out. */
function choices(conflicts: readonly Conflict[]): string[][] {
  const rivalries = conflicts.map((conflict) => {
    const folders = sourcesOf(conflict).map((source) => dirname(source));
    return folders.map((folder, at) => widestFolder(folder, folders.toSpliced(at, 1)));
  });
  const files = conflicts[0]?.versions.filter((_, at) => rivalries[0]?.[at] === undefined) ?? [];
  // The folders of several days that never compete are one choice.
  const groups: string[][] = [];
  for (const folder of new Set(rivalries.flat().filter((one) => one !== undefined).sort())) {
    const rivals = new Set(rivalries.filter((one) => one.includes(folder)).flat());
    const group = groups.find((others) => !others.some((other) => rivals.has(other)));
    if (group === undefined) groups.push([folder]);
    else group.push(folder);
  }
  return [...groups.slice(0, CHOICES_MAX), ...files.map(({ path }) => [path])];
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
