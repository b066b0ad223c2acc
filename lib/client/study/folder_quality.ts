/** Builds the quality table of a study from its folders, on a computer that may know none of its jobs. */

import { dirname } from "node:path";
import { badInput } from "../../base/usage_error.ts";
import { readQualityRecord } from "../../sleap/quality/quality_record.ts";
import { assessQuality, type QualityInput } from "../../sleap/quality/quality_rules.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import { readFolderContents } from "../../planning/folder_contents.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import { isPredictionsFile, QUALITY_NAME } from "../../sleap/runner/result_files.ts";
import { ExportPlace } from "../local/export_place.ts";
import { recordedPath } from "./local_paths.ts";
import type { StudyState } from "./study_state.ts";
import { provenanceAt, provenanceOf } from "./core/record_lookup.ts";

/**
 * Returns a row for each video that has results in or below `folders`. A proofreading copy stands for
 * its predictions.
 *
 * @throws {UsageError} If a folder cannot be searched completely.
 */
export async function folderQuality(
  folders: readonly string[],
  study: StudyState,
): Promise<VideoQuality[]> {
  const inputs = new Map<string, QualityInput>();
  for (const folder of folders) {
    for (const found of await slpFilesBelow(folder)) {
      const video = await study.video(found);
      // A review names the file that it cannot read.
      const predictions = video.files[0]?.path ?? video.predictions;
      if (predictions === undefined || inputs.has(predictions)) continue;
      const paths = await resultNames(predictions, study);
      if (paths.length === 0) continue;
      const record = await readQualityRecord({
        folder: dirname(predictions),
        files: paths.map((path) => ({ path })),
      });
      inputs.set(predictions, {
        video: recordedPath(folder, predictions),
        taskId: undefined,
        predictions,
        record,
      });
    }
  }
  return assessQuality([...inputs.values()]);
}

async function slpFilesBelow(folder: string): Promise<string[]> {
  const { top, below, unreadable: [unread], isComplete } = await readFolderContents(
    folder,
    "recursive",
  );
  if (isComplete && unread === undefined) {
    return [top, ...below].flatMap(({ slpFiles }) => slpFiles);
  }
  const problem = isComplete ? `${unread} cannot be read` : `${folder} has too many subfolders`;
  throw badInput(`${problem}. Name the folder that has the predictions.`);
}

/** Returns the files that jobs have saved with predictions, those of their own job first. */
async function resultNames(predictions: string, study: StudyState): Promise<string[]> {
  const tracked = await study.decide(provenanceOf, predictions);
  const exported = await study.decide(provenanceAt, new ExportPlace(predictions).record);
  const folder = dirname(predictions);
  const name = recordedPath(folder, predictions);
  // Only the computer that submitted a job writes a provenance record.
  const unrecorded = isPredictionsFile(name)
    ? [name.replace(/predictions\.slp$/, QUALITY_NAME)]
    : [];
  const listed = [tracked, exported].filter((record) =>
    !kindTraits(record?.request.options["kind"]).trains
  )
    .flatMap((record) => record?.results.map(({ path }) => path) ?? []);
  const listing = await study.ifPresent("listing", folder);
  return [...listed, ...unrecorded].filter((path) => listing?.files.has(path));
}
