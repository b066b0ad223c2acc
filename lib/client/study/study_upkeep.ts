/** Writes the records that follow from what a command has seen of a study. */

import { basename, dirname, join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import { badInput } from "../../base/usage_error.ts";
import { replaceText } from "../../results/staging_file.ts";
import type { Sighting } from "../../results/task_notes.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import { saveSightings } from "../local/seen_results.ts";
import { FOLDER_RECORD, isWorkPlace } from "./core/file_names.ts";
import { taskOf } from "./core/job_record.ts";
import type { RecordingState } from "./core/recording_state.ts";
import { predictionsOf } from "./core/runs.ts";
import type { StudyRecording } from "./core/study.ts";
import { emptyFolderRecord, type FolderRecord } from "./core/study_records.ts";
import { recordedPath } from "./local_paths.ts";
import { renewStudyColumns } from "./study_columns.ts";
import { faultOf, StudyDisk } from "./study_disk.ts";
import { unreadableText } from "./study_warnings.ts";

/** Updates the recordings' records and quality tables. Returns a warning, because a study may be read-only. */
export async function updateRecords(
  known: KnownPredictions,
  recordings: readonly RecordingState[],
): Promise<string[]> {
  const failures: unknown[] = [];
  const failed = (error: unknown) => void failures.push(error);
  const places = recordings.filter(({ provenance, run }) => provenance || run.copies.length > 0)
    .flatMap(({ exports, files }) =>
      exports.map(({ place }) => place).filter(({ isBesideSource, stem, predictions }) =>
        !isBesideSource && !isWorkPlace(stem) && files.some(({ path }) => path === predictions)
      )
    );
  for (const [folder, own] of Map.groupBy(places, ({ predictions }) => dirname(predictions))) {
    await changeFolderRecord(known, folder, ({ exports }) => {
      for (const { predictions, stem } of own) {
        const name = basename(predictions);
        exports[name] = [...new Set([...exports[name] ?? [], recordedPath(folder, stem)])];
      }
    }).catch(failed);
  }
  await renewStudyColumns(recordings).catch(failed);
  await Promise.try(saveSightings, known.records, sightingsOf(recordings)).catch(failed);
  return failures.slice(0, 1)
    .map((error) => `Cannot record what has been proofread: ${errorMessage(error)}`);
}

/** Returns what lets this computer's jobs find their results after a move, and know of corrections. */
export function sightingsOf(recordings: readonly StudyRecording[]): Map<JobId, Sighting> {
  const sightings = new Map<JobId, Sighting>();
  for (const { runs, verdict } of recordings) {
    if (verdict.type === "lost" || verdict.type === "unreadable") continue;
    const contenders = verdict.type === "counts" ? [verdict.file] : verdict.versions;
    const edited = contenders.find(({ isCorrected, isExpected }) => isCorrected && isExpected);
    const corrected = edited &&
      { file: edited.path, ...verdict.type === "counts" && { sha256: edited.sha256 } };
    for (const run of runs) {
      const task = taskOf(run.job);
      const predictions = predictionsOf(run);
      if (task && predictions) sightings.set(task, { predictions, ...corrected && { corrected } });
    }
  }
  return sightings;
}

/**
 * Changes the record of a folder as it is on the disk now, because another command may have changed it.
 *
 * @throws {UsageError} If it cannot be read.
 */
export async function changeFolderRecord(
  known: KnownPredictions,
  folder: string,
  change: (record: FolderRecord) => void,
): Promise<void> {
  const path = join(folder, FOLDER_RECORD);
  await using now = new StudyDisk(known);
  const found = await now.folderRecord(folder);
  if (found.state === "unknown") throw badInput(unreadableText(faultOf(path, found)));
  const record = found.state === "present" ? found.value : emptyFolderRecord();
  const before = JSON.stringify(record);
  change(record);
  const text = JSON.stringify(record);
  if (text !== before) await replaceText(path, text);
}
