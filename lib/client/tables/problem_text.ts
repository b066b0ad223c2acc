/** Tells the user why recordings have no table, once for all that have the same reason. */

import { RESUME_ADVICE } from "../../base/failure.ts";
import { dirname } from "node:path";
import { isWithin } from "../../os/platform/paths.ts";
import { shellWord } from "../../os/shell_word.ts";
import { shownPath } from "../../os/shown_path.ts";
import { count } from "../../text/amount.ts";
import { otherStudiesIn } from "../study/core/scan.ts";
import type { DecidedStudy } from "../study/core/study.ts";
import { faultOf, type StudyDisk } from "../study/study_disk.ts";
import { lossText, unreadableText } from "../study/study_warnings.ts";
import { exportCommand, useFlag } from "../view/export_command.ts";
import { conflictLines, groupConflicts } from "./conflict_text.ts";
import { mayBeDropped } from "./core/answers.ts";
import type { OpenQuestions } from "./core/open_questions.ts";
import type { TableProblem } from "./core/table_problem.ts";
import { recordingNames, type RecordingRow } from "./core/table_rows.ts";
import { missingCopyLines, strayLines, unreadableLines } from "./question_text.ts";

/** Reasons and conflicts that are listed. The index has all recordings. */
const LISTED_MAX = 5;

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
    ...missingCopyLines(missing.filter(({ path }) => !lost.has(path)), study),
    ...unreadableLines(unreadable, study),
    ...edited.length > 0 ? [foreignText(edited)] : [],
  ];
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
  const conflicts = all.flatMap(({ name, recording, problem }) =>
    problem?.type === "conflict" ? { name, recording, versions: problem.versions } : []
  );
  const paragraphs: { size: number; lines: () => Promise<string[]> | string[] }[] = [
    ...groupConflicts(conflicts).map((some) => ({
      size: some.length,
      lines: () => conflictLines(some, study, disk),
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
  { scan, recordings }: DecidedStudy,
  edited: string,
): string | undefined {
  const command = exportCommand(scan.home);
  switch (problem.type) {
    case "conflict":
      return undefined;
    case "unreadable":
      return unreadableText(problem.fault);
    case "lost": {
      const { path, sha256, isCorrected, left } = problem;
      const other = otherStudiesIn(scan).find((folder) => isWithin(folder, path));
      if (other) return `${shownPath(other)} has become a study of its own, with its own tables.`;
      if (isCorrected && left) return lossText(path, `${command} ${useFlag(left.path)}`);
      const owner = recordings.find(({ files }) => files.some((file) => file.sha256 === sha256));
      if (owner?.video.place && !left) {
        const video = shownPath(owner.video.place);
        return `Its own video has gone, so its poses now count as a version of ${video}.`;
      }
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

/** Says that files of the user's are in the way. */
function foreignText(paths: readonly string[]): string {
  const [first = ""] = paths;
  const more = paths.length > 1 ? ` and ${count(paths.length - 1, "more file")}` : "";
  const [was, it] = more ? ["were", "them"] : ["was", "it"];
  return `${
    shownPath(first)
  }${more} ${was} edited, or not written by this command. Move ${it} away.`;
}
