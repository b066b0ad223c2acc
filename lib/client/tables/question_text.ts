/** Words the questions about files that belong to no single recording, and the refusals of an answer. */

import { dirname } from "node:path";
import { commonFolder } from "../../os/platform/paths.ts";
import { shownPath } from "../../os/shown_path.ts";
import { count } from "../../text/amount.ts";
import { someNames } from "../../text/name_list.ts";
import type { Missing, Unreadable } from "../study/core/scan.ts";
import type { DecidedStudy } from "../study/core/study.ts";
import { unreadableText } from "../study/study_warnings.ts";
import { exportCommand, useFlag } from "../view/export_command.ts";
import type { RefusedChoice } from "./core/answers.ts";
import type { Stray } from "./core/open_questions.ts";
import { dropCommand, widestDroppable } from "./drop_advice.ts";

/** Paths that are listed as unreadable, or to be dropped. `--verbose` has all. */
const LISTED_MAX = 5;
const RELINK = "Put its video back, or open it in SLEAP, select the video, and save.";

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
export function strayLines(strays: readonly Stray[], study: DecidedStudy): string[] {
  const [first] = strays;
  if (first === undefined) return [];
  const { file, outlier: { reason, mayConfirm, video } } = first;
  const paths = strays.map(({ file }) => file.path);
  const names = someNames(paths.map(shownPath));
  const drop = `  ${dropCommand(study, widestDroppable(paths, study).slice(0, LISTED_MAX))}`;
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
    const lack = file.misfitVideo
      ? `${subject} does not fit the length of ${shownPath(file.misfitVideo)}.`
      : `${subject} names a video that is not here, ${shownPath(video.path)}.`;
    return [`${fact} ${lack} ${RELINK} Or leave ${it} out:`, drop];
  }
  const answers = strays.length === 1 ? paths : foldersToUse(paths, study);
  return [
    ...pairLines(strays),
    `If that is right, take ${it} over. Otherwise leave ${it} out:`,
    `  ${exportCommand(study.scan.home)} ${answers.map(useFlag).join(" ")}`,
    drop,
  ];
}

/** Lists every pair, because the user confirms them all at once. */
export function pairLines(strays: readonly Stray[]): string[] {
  return [
    `No record shows which video the poses in ${count(strays.length, "file")} come from. ` +
    "The export would pair:",
    ...strays.map(({ file, outlier: { video: { place, path } } }) =>
      `  ${shownPath(file.path)} with ${shownPath(place ?? path)}${
        place ? "" : ", which is not here"
      }`
    ),
  ];
}

/** A folder also chooses among the versions in it, so it is wide only while the study has none. */
function foldersToUse(files: readonly string[], { recordings }: DecidedStudy): string[] {
  const folders = [...new Set(files.map((path) => dirname(path)))];
  const common = recordings.length === 0 ? commonFolder(folders) : undefined;
  return common === undefined ? folders : [common];
}

export function missingCopyLines(missing: readonly Missing[], study: DecidedStudy): string[] {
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

/** Names the unknown paths that are no recording's problem. */
export function unreadableLines(faults: readonly Unreadable[], study: DecidedStudy): string[] {
  const lines = faults.slice(0, LISTED_MAX).map(unreadableText);
  const more = faults.length - lines.length;
  if (more > 0) lines.push(`--verbose lists ${count(more, "more path")} that cannot be read.`);
  const first = faults.find((fault) => study.faults.includes(fault));
  if (first === undefined) return lines;
  return [...lines, `If it has no results of this study: ${dropCommand(study, [first.path])}`];
}
