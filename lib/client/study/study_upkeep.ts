/** Writes the records that tie a study's files together. */

import { join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { badInput } from "../../base/usage_error.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { replaceText } from "../../remote/run/staging_file.ts";
import { emptyFolderRecord, folderFault } from "./core/record_lookup.ts";
import { planUpkeep, type RecordChange, sightingsOf, type Upkeep } from "./core/record_upkeep.ts";
import type { RecordingState } from "./core/recording_state.ts";
import { CORRECTION_ENDING, FOLDER_RECORD } from "./core/study_records.ts";
import { renewStudyColumns } from "./study_columns.ts";
import { StudyState } from "./study_state.ts";
import { unreadableText } from "./study_warnings.ts";

/** Updates the recordings' records and quality tables. Returns a warning, because a study may be read-only. */
export async function updateRecords(
  study: StudyState,
  recordings: readonly RecordingState[],
): Promise<string[]> {
  const failures: unknown[] = [];
  const failed = (error: unknown) => void failures.push(error);
  await applyUpkeep(study, await study.decide(planUpkeep, recordings), failed);
  await renewStudyColumns(recordings).catch(failed);
  await study.known.seen.add(sightingsOf(recordings)).catch(failed);
  return failures.slice(0, 1)
    .map((error) => `Cannot record what has been proofread: ${errorMessage(error)}`);
}

/** @param onFailure Gets each error, and lets the other records be written. Without it, they are thrown. */
export async function applyUpkeep(
  study: StudyState,
  { changes, marks }: Upkeep,
  onFailure?: (error: unknown) => void,
): Promise<void> {
  for (const [folder, own] of Map.groupBy(changes, ({ folder }) => folder)) {
    const apply: RecordChange["apply"] = (record) => own.forEach((change) => change.apply(record));
    await changeFolderRecord(study, { folder, apply }).catch(onFailure);
  }
  for (const [file, mark] of marks) {
    const path = file + CORRECTION_ENDING;
    if (mark === undefined) await removeIfPresent(path).catch(onFailure);
    else await replaceText(path, `${JSON.stringify(mark, null, 2)}\n`).catch(onFailure);
  }
}

/**
 * Changes the record of a folder as it is on the disk now. The snapshot keeps the old one.
 *
 * @throws {UsageError} If it cannot be read.
 */
export async function changeFolderRecord(
  { known }: StudyState,
  { folder, apply }: RecordChange,
): Promise<void> {
  const path = join(folder, FOLDER_RECORD);
  await using now = new StudyState(known);
  const fault = await now.decide((inventory) => inventory.ifUnknown("folderRecord", path));
  if (fault !== undefined) throw badInput(unreadableText(fault));
  const record = await now.ifPresent("folderRecord", path) ?? emptyFolderRecord();
  const before = JSON.stringify(record);
  apply(record);
  const text = JSON.stringify(record);
  if (text !== before) await replaceText(path, text);
}

/** @throws {UsageError} If the folder or one of its records cannot be read. */
export async function requireReadable(study: StudyState, folder: string): Promise<void> {
  const fault = await study.decide(folderFault, folder);
  if (fault !== undefined) throw badInput(unreadableText(fault));
}
