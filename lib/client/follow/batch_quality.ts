/** Saves the quality table of a batch beside its predictions, and at the top of a nested study. */

import { basename, dirname, join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { csvCell } from "../../text/csv.ts";
import { saveWithoutOverwriting } from "../../results/safe_move.ts";
import { removeStagingFiles, replaceText } from "../../results/staging_file.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { commonFolder } from "../../os/platform/paths.ts";
import { type Study, trackAdvice } from "../../planning/study.ts";
import {
  assessQuality,
  type QualityInput,
  rowName,
  withEarlierExpectations,
} from "../../sleap/quality/quality_rules.ts";
import {
  columnsOf,
  isAnyMeasured,
  qualityCsv,
  qualityLine,
} from "../../sleap/quality/quality_table.ts";
import { downloadedQuality, withoutResults } from "../../sleap/quality/result_quality.ts";
import { QUALITY_FLAG_KINDS, type QualityFlagKind } from "../../sleap/quality/video_quality.ts";
import { isQualityFile, QUALITY_NAME, QUALITY_TABLE } from "../../sleap/runner/result_files.ts";
import { exportPathsIn, ExportPlace } from "../local/export_place.ts";
import { setFileAside } from "../study/tracking/replaced_results.ts";
import type { VideoPlace, VideoResults } from "../local/video_place.ts";
import {
  hasStudyColumns,
  readTable,
  studyCsv,
  studyLine,
  withoutStudyColumns,
} from "../study/study_columns.ts";
import type { StudyState } from "../study/study_state.ts";
import type { BatchQuality } from "../view/follow_result.ts";
import type { BatchVideoView } from "../view/job_event.ts";
import {
  hasRenewedTable,
  type QualitySource,
  readTableSource,
  renewQualityTable,
} from "./renewed_table.ts";
import { trackedRows } from "./tracked_rows.ts";

/** How the table of a batch is made. */
export interface TableOptions {
  readonly log: Log;
  readonly study: Study;
  /** Whether to add the videos to the table of earlier jobs, as a watch does. */
  readonly isAppended?: boolean | undefined;
  /** Whether an existing table describes predictions that the batch has just replaced. */
  readonly hasReplaced?: boolean | undefined;
}

/** A video that has a place, and the results that are there if it has succeeded. */
export interface VideoAtPlace {
  readonly found: BatchVideoView["found"];
  readonly place: VideoPlace;
  readonly results: VideoResults | undefined;
  readonly input: QualityInput;
  /** Whether its predictions have changed since they were measured. */
  readonly isEditedSince?: boolean;
}

/** Reads the records of the videos that have a place, once for the table, the warnings and the flags. */
export function readPlacedVideos(
  videos: readonly Pick<BatchVideoView, "name" | "state" | "found">[],
  places: readonly VideoPlace[],
): Promise<VideoAtPlace[]> {
  const placed = videos.flatMap((video, index) =>
    places[index] ? { ...video, place: places[index] } : []
  );
  return mapInGroups(placed, async ({ name, state, found, place }): Promise<VideoAtPlace> => {
    const row = { video: name, taskId: undefined };
    if (state !== "succeeded") {
      return { found, place, results: undefined, input: { ...row, ...withoutResults(state) } };
    }
    const results = await place.results();
    return { found, place, results, input: { ...row, ...await downloadedQuality(results) } };
  });
}

/** Returns the task that made each predictions file. */
export function makersOf(videos: readonly VideoAtPlace[]): Map<string, JobId> {
  return new Map(
    videos.flatMap(({ input: { predictions }, results }) =>
      predictions && results?.maker ? [[predictions, results.maker]] : []
    ),
  );
}

/** Returns the paths of the videos' exports. */
export function exportsAmong(videos: readonly VideoAtPlace[]): string[] {
  return videos.flatMap(({ results }) => results ? exportPathsIn(results) : []);
}

/** Assesses the videos. A table that cannot be written is only logged. */
export async function saveBatchQuality(
  id: JobId,
  videos: readonly VideoAtPlace[],
  { log, study, state, isAppended, hasReplaced }: TableOptions & { readonly state: StudyState },
): Promise<BatchQuality> {
  const inputs = videos.map(({ input }) => input);
  const rows = assessQuality(inputs, study.ignoredFlags);
  const advice = trackAdvice(study, videos.flatMap(({ found }) => found ?? []));
  if (!isAnyMeasured(rows)) return { rows, advice, file: undefined };
  const saveIn = async (folder: string) => {
    const wanted = join(folder, QUALITY_TABLE);
    try {
      if (videos[0]?.place instanceof ExportPlace || hasRenewedTable(folder)) {
        // A watch may try a failed video again.
        const listed = videos.filter(({ results }) => results !== undefined || !isAppended);
        return await renewQualityTable(folder, listed.map(tableSource), {
          ignored: study.ignoredFlags,
          state,
          recognize: (path) => uneditedRows(path, folders),
        });
      }
      if (hasReplaced && await isSuperseded(wanted, inputs)) {
        await setFileAside(wanted, `before-${id}`);
      }
      const save = isAppended ? appendQualityTable : saveQualityTable;
      return await save(wanted, id, inputs, study.ignoredFlags);
    } catch (error) {
      log.write("warning", `Cannot write ${wanted}: ${errorMessage(error)}`);
      return undefined;
    }
  };
  const folders = videos.map(({ place }) => dirname(place.stem));
  const { top } = study;
  const usual = tableFolder(folders);
  // A watch may find subfolders later. `follow --output` may have sent the results elsewhere.
  const isNested = top !== undefined && top !== usual && commonFolder([top, ...folders]) === top &&
    (isAppended || folders.some((folder) => folder !== join(top, "predictions")));
  const file = await saveIn(usual);
  return { rows, advice, file, studyFile: isNested ? await saveIn(top) : undefined };
}

/**
 * Writes the table at `path`, or else with `tag` before the extension. It replaces only an unedited
 * table of some of the same videos, as `--resume` finds. Returns the path used.
 */
export async function saveQualityTable(
  path: string,
  tag: string,
  inputs: readonly QualityInput[],
  ignored: readonly QualityFlagKind[] = [],
): Promise<string> {
  const text = studyCsv(assessQuality(inputs, ignored), dirname(path));
  const old = await readTable(path) ?? text;
  if (old === text || !isUnedited(old, inputs)) {
    return await saveWithoutOverwriting(path, tag, text);
  }
  await replaceText(path, text);
  return path;
}

/**
 * Adds the videos that have predictions to the table at `path`; a failed one may be tried again.
 * A table with other columns than a release writes is left alone, as in {@linkcode saveQualityTable}.
 */
export async function appendQualityTable(
  path: string,
  tag: string,
  inputs: readonly QualityInput[],
  ignored: readonly QualityFlagKind[] = [],
): Promise<string> {
  const rows = assessQuality(inputs, ignored).filter(({ predictions }) =>
    predictions !== undefined
  );
  const whole = await readTable(path) ?? "";
  const old = withoutStudyColumns(whole);
  const columns = columnsOf(old);
  if (!old.startsWith(qualityCsv([], columns)) || !old.endsWith("\n")) {
    return await saveWithoutOverwriting(path, tag, studyCsv(rows, dirname(path)));
  }
  // A watch that was killed may have added some of them already.
  const lines = rows.filter((row) => !old.includes(`\n${qualityLine(row, columns)}`))
    .map((row) =>
      hasStudyColumns(whole) ? studyLine(row, dirname(path)) : qualityLine(row, columns)
    );
  const { size } = await Deno.stat(path);
  try {
    await Deno.writeTextFile(path, lines.join(""), { append: true });
  } catch (error) {
    // Half a row would spoil the table, and send all later rows to other files.
    await Deno.truncate(path, size);
    throw error;
  }
  await removeStagingFiles(path);
  return path;
}

function tableSource(
  { place, results, input, isEditedSince = false }: VideoAtPlace,
): QualitySource {
  const saved = results?.files.find(({ path }) => isQualityFile(path));
  const measured = saved ? join(dirname(place.stem), saved.path) : place.pathOf(QUALITY_NAME);
  return {
    name: input.video ?? place.predictions,
    predictions: place.predictions,
    measured,
    isEditedSince,
    input,
  };
}

/** Returns the rows of a batch's table, if its predictions in `folders` give exactly that table. */
async function uneditedRows(
  path: string,
  folders: readonly string[],
): Promise<QualitySource[] | undefined> {
  const old = await readTable(path);
  if (old === undefined) return undefined;
  const rows = await trackedRows(old, folders);
  return isUnedited(old, await mapInGroups(rows, readTableSource)) ? rows : undefined;
}

/** Returns whether a table cannot be renewed in place, although `inputs` has all of its videos. */
async function isSuperseded(path: string, inputs: readonly QualityInput[]): Promise<boolean> {
  const old = await readTable(path);
  if (old === undefined || isUnedited(old, inputs)) return false;
  const names = new Set(inputs.map((input) => csvCell(rowName(input))));
  return withoutStudyColumns(old).split("\r\n").slice(1, -1).every((line) =>
    names.has(videoOf(line))
  );
}

/** Returns the first cell of a row, with its quotes. */
function videoOf(line: string): string {
  return /^"(?:[^"]|"")*"/.exec(line)?.[0] ?? "";
}

function isUnedited(table: string, inputs: readonly QualityInput[]): boolean {
  const measured = withoutStudyColumns(table);
  return measured === earlierTable(measured, inputs);
}

/** Returns the table that we would have written for the videos in `old`, in the states it shows. */
function earlierTable(old: string, inputs: readonly QualityInput[]): string {
  const lines = old.split("\r\n").slice(1);
  const columns = columnsOf(old);
  // Turning off a rule that flags no video changes nothing, so every absent one may have been off.
  const names = new Set(
    lines.flatMap((line) => /,"([a-z_ ]+)"[\d.,]*$/.exec(line)?.[1]?.split(" ") ?? []),
  );
  const ignored = QUALITY_FLAG_KINDS.filter((kind) => columns.hasFlagNames && !names.has(kind));
  const tableOf = (some: readonly QualityInput[]) =>
    qualityCsv(assessQuality(some, ignored), columns);
  const listed = new Set(lines);
  const byVideo = new Map<string, QualityInput>();
  // Only a row without figures can be that of a video without predictions.
  const unmeasured = new Set(
    lines.filter((line) => line.startsWith(",,", videoOf(line).length)).map(videoOf),
  );
  for (const input of inputs) {
    const states = unmeasured.has(csvCell(input.video ?? ""))
      ? ["queued", "failed", "cancelled"] as const
      : [];
    const earlier = states
      .map((state) => ({ ...input, ...withoutResults(state) }))
      .find((one) => listed.has(tableOf([one]).split("\r\n")[1] ?? "")) ?? input;
    byVideo.set(csvCell(rowName(earlier)), earlier);
  }
  const named = lines.flatMap((line) => byVideo.get(videoOf(line)) ?? []);
  const table = tableOf(named);
  return table === old ? table : tableOf(withEarlierExpectations(named));
}

/** Without `--output`, videos have their own `predictions` folders, whose parent is not ours. */
function tableFolder(folders: readonly string[]): string {
  const [first = "."] = folders;
  if (folders.every((folder) => basename(folder) === "predictions")) return first;
  return commonFolder(folders) ?? first;
}
