/** Finds the model that has predicted a recording. */

import { join } from "node:path";
import { parentJobId } from "../../protocol/job/task.ts";
import { sharePoses } from "../../sleap/labels/core/pose_signature.ts";
import { nameOf, parentOf } from "../../sleap/runner/foreign_path.ts";
import { PROVENANCE_NAME } from "../../sleap/runner/result_files.ts";
import {
  downloadedDigest,
  inputOf,
  type RecordedModelFile,
  taskOf,
} from "../study/core/job_record.ts";
import type { PoseRun } from "../study/core/runs.ts";
import { ifPresent, type StudyDisk } from "../study/study_disk.ts";
import type { RecordingRow } from "./core/table_rows.ts";

const WEIGHTS_NAME = "best.ckpt";

/** The model of one recording. */
export interface RecordingModel {
  /** Null if existing poses were tracked. */
  readonly name: string | null;
  readonly files: readonly RecordedModelFile[];
}

type Subject = Pick<RecordingRow, "file" | "recording">;

/**
 * Returns the model of each recording.
 *
 * A job with `--after` records only the ID of its training. Its model is looked up in the study, so that
 * it has the same name as in the jobs that came after the download.
 */
export async function findRecordingModels<One extends Subject>(
  disk: StudyDisk,
  rows: readonly One[],
  home: string,
): Promise<Map<One, RecordingModel>> {
  const found = new Map<One, RecordingModel>();
  let weights: Map<string, RecordedModelFile[]> | undefined;
  for (const row of rows) {
    const request = predictionOf(row)?.job?.request;
    const job = request?.model_job;
    let files: RecordingModel["files"] = request?.models.files ?? [];
    if (files.length === 0 && job !== undefined) {
      weights ??= await weightsByJob(disk, join(home, "models"));
      files = weights.get(job) ?? [];
    }
    const folders = [...new Set(files.map(({ path }) => nameOf(parentOf(path))))].sort().join(
      " + ",
    );
    found.set(row, { name: request?.model_name ?? (folders || job) ?? null, files });
  }
  return found;
}

/** Returns the run of the model. A tracker may have read its predictions, or a merge have kept them. */
export function predictionOf({ file, recording }: Subject): PoseRun | undefined {
  if (file === undefined || recording === undefined) return undefined;
  const input = inputOf(file.run.job)?.sha256;
  const isSource = ({ results, sample, job }: PoseRun) =>
    file.run.job
      ? results.some(({ sha256 }) => input && sha256 === input)
      : job !== undefined && sharePoses(sample, file.sample);
  return recording.runs.find(isSource) ?? file.run;
}

/** Lists each model of a study under its task and under its job. */
async function weightsByJob(
  disk: StudyDisk,
  models: string,
): Promise<Map<string, RecordedModelFile[]>> {
  const weights = new Map<string, RecordedModelFile[]>();
  for (const name of [...(await disk.names(models)).folders].sort()) {
    const record = await ifPresent(disk.provenance(join(models, name, PROVENANCE_NAME)));
    const task = taskOf(record);
    const sha256 = downloadedDigest(record, WEIGHTS_NAME);
    if (task === undefined || sha256 === undefined || name.startsWith(".")) continue;
    for (const job of [task, parentJobId(task)]) {
      const others = weights.getOrInsert(job, []);
      if (others.some((one) => one.sha256 === sha256)) continue;
      others.push({ path: join(models, name, WEIGHTS_NAME), sha256 });
    }
  }
  return weights;
}
