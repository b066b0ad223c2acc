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
import { isForeign } from "./core/runs.ts";
import { recordedPath } from "./local_paths.ts";
import type { StudyJob } from "./core/job_record.ts";
import { ifPresent, type StudyDisk } from "./study_disk.ts";
import type { StudyState } from "./study_state.ts";

/** Why a recording has no measurements, if no job has read its poses. */
export const TAKEN_OVER = "other software has predicted it";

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
      const own = video.files.filter(({ run }) => run === video.run).map(({ path }) => path);
      const original = own.find((path) => !video.run.copies.some((copy) => copy.path === path));
      const predictions = own.find((path) => path === video.predictions) ?? original ?? own[0] ??
        video.predictions;
      if (predictions === undefined || inputs.has(predictions)) continue;
      const tracked = predictions === video.predictions ? video.provenance : undefined;
      const paths = await resultNames(predictions, tracked, study.disk);
      const isTakenOver = isForeign(video.run) && video.last !== undefined &&
        video.runs.every(isForeign);
      if (paths.length === 0 && !isTakenOver) continue;
      const record = paths.length === 0 ? { unmeasured: TAKEN_OVER } : await readQualityRecord({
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
async function resultNames(
  predictions: string,
  tracked: StudyJob | undefined,
  disk: StudyDisk,
): Promise<string[]> {
  const exported = await ifPresent(disk.provenance(new ExportPlace(predictions).record));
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
  const { files } = await disk.names(folder);
  return [...listed, ...unrecorded].filter((path) => files.has(path));
}
