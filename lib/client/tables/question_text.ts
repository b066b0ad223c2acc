/** Words the questions about files that belong to no single recording, and the refusals of an answer. */

import { dirname } from "node:path";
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

/** Unreadable paths that are listed. `--verbose` has all. */
const LISTED_MAX = 5;
const RELINK = "Open it in SLEAP, select its video, and save it.";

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
