/** Says what the user may not expect of a study's tables, in one line for each kind of surprise. */

import { shownPath } from "../../os/shown_path.ts";
import { count } from "../../text/amount.ts";
import { isFormula } from "../../text/csv.ts";
import { someNames } from "../../text/name_list.ts";
import { TABLES_FOLDER } from "../study/core/file_names.ts";
import { otherStudiesIn } from "../study/core/scan.ts";
import type { DecidedStudy } from "../study/core/study.ts";
import { mixedModelWarning } from "../study/study_warnings.ts";
import type { ExportPlan } from "./core/export_plan.ts";
import type { StudyFile } from "./core/file_accounts.ts";
import { asksForPart } from "./core/frame_coverage.ts";
import { recordingNames, type RecordingRow } from "./core/table_rows.ts";
import { predictionOf, type RecordingModel } from "../study/recording_model.ts";
import type { IndexRow } from "./table_index.ts";

const EXPORT_SINGLY = "Export those with `sleap-rtc track FILES --export csv`.";

/** Returns a line about `items`, unless there is none. */
function lineAbout<Item>(
  items: readonly Item[],
  text: (items: readonly Item[]) => string,
): string[] {
  return items.length === 0 ? [] : [text(items)];
}

function pathsWith(files: readonly StudyFile[], wanted: StudyFile["reason"]): string[] {
  return files.flatMap(({ file, reason }) => reason === wanted ? shownPath(file) : []);
}

/** Returns what the tables do not cover. Every export repeats these lines. */
export function coverageWarnings(
  { rows: recordings, ledger }: ExportPlan,
  rows: readonly IndexRow[],
  { study, files }: { readonly study: DecidedStudy; readonly files: readonly StudyFile[] },
): string[] {
  const partial = recordings.flatMap((recording) => {
    const { name, problem } = recording;
    const { tracked = null, total = null } = ledger.recordings[name]?.facts?.frames ?? {};
    if (problem !== undefined) return [];
    if (tracked === null || total === null) {
      return asksForPart(predictionOf(recording)?.job) ? name : [];
    }
    return tracked < total ? `${name} (${tracked} of ${total})` : [];
  });
  const untimed = ledger.combined ? rows.filter(({ tables, times }) => tables.csv && !times) : [];
  const wasSeen = ({ name }: IndexRow) => ledger.recordings[name]?.clock === null;
  return [
    ...lineAbout(
      pathsWith(files, "untracked"),
      (paths) =>
        `${count(paths.length, "video")} in the study ${paths.length === 1 ? "has" : "have"} no ` +
        `predictions, and therefore no table: ${someNames(paths)}.`,
    ),
    ...lineAbout(
      pathsWith(files, "several_videos"),
      (paths) =>
        `Left out ${count(paths.length, "file")} with several videos, such as ${
          paths[0]
        }. ${EXPORT_SINGLY}`,
    ),
    ...lineAbout(
      otherStudiesIn(study.scan).map(shownPath),
      (paths) =>
        `Left out ${
          someNames(paths)
        }, because a folder that has been exported is a study of its own.`,
    ),
    ...lineAbout(
      pathsWith(files, "archive"),
      (paths) => `Cannot read ${someNames(paths)}, which is not known to hold results.`,
    ),
    ...lineAbout(
      partial,
      (names) => `Only a part of the frames was tracked in ${someNames(names)}.`,
    ),
    ...lineAbout(
      rows.filter(({ name }) => isFormula(name)),
      (some) =>
        `The column video has an apostrophe before ${recordingNames(some)}, so that no ` +
        "spreadsheet takes the name for a formula.",
    ),
    ...lineAbout(
      untimed.filter((row) => !wasSeen(row)),
      (some) =>
        `time_s is empty for ${
          recordingNames(some)
        }, because the video is not here. Put it back, ` +
        "and export again. You can archive it afterwards.",
    ),
    ...lineAbout(
      untimed.filter(wasSeen),
      (some) =>
        `time_s is empty for ${recordingNames(some)}, because the video has no readable ` +
        "timestamps. If the camera dropped no frames, divide frame_idx by its frame rate.",
    ),
  ];
}

/**
 * Returns the lines that are said only if a table has changed.
 *
 * @param renewed The recordings that have new tables.
 * @param retired The new paths of the tables that were retired.
 */
export function changeWarnings(
  models: ReadonlyMap<RecordingRow, RecordingModel>,
  renewed: readonly IndexRow[],
  retired: readonly string[],
): string[] {
  const warnings: string[] = [];
  // An animal and its arena have different models, and the same video.
  for (const alike of Map.groupBy(models, ([{ label }]) => label).values()) {
    const mixed = mixedModelWarning(alike.map(([{ name }, { files }]) => ({ name, model: files })));
    if (mixed !== undefined) warnings.push(mixed);
    const byPath = Map.groupBy(
      alike.map(([recording]) => recording),
      ({ video }) => video.path,
    );
    const namesakes = byPath.values().find((some) =>
      new Set(some.map(({ video }) => video.fingerprint)).size > 1
    );
    if (namesakes === undefined) continue;
    warnings.push(
      `${recordingNames(namesakes)} were tracked from different videos at the same path.`,
    );
  }
  return [
    ...warnings,
    ...lineAbout(
      retired.map(shownPath),
      (paths) =>
        `Moved ${
          count(paths.length, "table")
        } that cannot be made again out of ${TABLES_FOLDER}, ` +
        `to ${someNames(paths)}.`,
    ),
    ...lineAbout(renewed.filter((row) => row.warnings.length > 0), ([first, ...others]) => {
      const line = `${first?.name}: ${first?.warnings[0]}`;
      if (others.length === 0) return line;
      return `${line} The index has the warnings of ${count(others.length, "more recording")}.`;
    }),
  ];
}
