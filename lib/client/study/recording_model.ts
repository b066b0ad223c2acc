/** Finds the model that has predicted a recording. */

import { dirname, join } from "node:path";
import { parentJobId } from "../../protocol/job/task.ts";
import { sharePoses } from "../../sleap/labels/core/pose_signature.ts";
import { PROVENANCE_NAME } from "../../sleap/runner/result_files.ts";
import { modelName } from "../view/job_names.ts";
import {
  downloadedDigest,
  inputOf,
  type RecordedModelFile,
  type StudyJob,
  taskOf,
} from "./core/job_record.ts";
import type { PoseRun } from "./core/runs.ts";
import type { StudyRecording } from "./core/study.ts";
import type { Version } from "./core/verdict.ts";
import { ifPresent, type StudyDisk } from "./study_disk.ts";
import { locate } from "./video_search.ts";

const WEIGHTS_NAME = "best.ckpt";

/** The model of one recording. */
export interface RecordingModel {
  /** Null if no job has predicted it. */
  readonly name: string | null;
  readonly files: readonly RecordedModelFile[];
}

/** One version of a recording. */
interface Subject {
  readonly file?: Version | undefined;
  readonly recording?: StudyRecording | undefined;
}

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
    const name = modelName({ ...request, models: { files } }, () => undefined);
    found.set(row, { name: name ?? null, files });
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

/** Returns the values of `--model` for a job's model, or `undefined` if its files have gone or changed. */
export async function modelFolders(
  disk: StudyDisk,
  { models: { files } }: StudyJob["request"],
  near: string,
): Promise<string[] | undefined> {
  const folders = new Set<string>();
  for (const file of files) {
    const place = file.fingerprint && await locate(disk, file, near);
    if (!place) return undefined;
    folders.add(dirname(place));
  }
  return folders.size > 0 ? [...folders] : undefined;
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
