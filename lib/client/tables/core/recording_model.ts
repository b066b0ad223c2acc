/** Finds the model that has predicted a recording. */

import { parentJobId } from "../../../protocol/job/task.ts";
import { nameOf, parentOf } from "../../../sleap/runner/foreign_path.ts";
import { PROVENANCE_NAME } from "../../../sleap/runner/result_files.ts";
import { type Decision, type Inventory, remembered } from "../../study/core/inventory.ts";
import {
  downloadedDigest,
  inputOf,
  type RecordedModelFile,
  taskOf,
} from "../../study/core/job_record.ts";
import { provenanceAt } from "../../study/core/record_lookup.ts";
import { visibleIn } from "../../study/core/study_folders.ts";
import type { Tracking } from "../../study/core/tracking.ts";
import type { ListedRecording } from "./study_listing.ts";

const WEIGHTS_NAME = "best.ckpt";

/** The model of one recording. */
export interface RecordingModel {
  /** Null if existing poses were tracked. */
  readonly name: string | null;
  readonly files: readonly RecordedModelFile[];
}

/**
 * Returns the model of each recording.
 *
 * A job with `--after` records only the ID of its training. Its model is looked up in the study, so that
 * it has the same name as in the jobs that came after the download.
 */
export function* findRecordingModels(
  inventory: Inventory,
  recordings: readonly ListedRecording[],
  home: string,
): Decision<Map<ListedRecording, RecordingModel>> {
  const found = new Map<ListedRecording, RecordingModel>();
  for (const recording of recordings) {
    const request = predictionOf(recording)?.provenance?.request;
    const job = request?.model_job;
    let files: RecordingModel["files"] = request?.models.files ?? [];
    if (files.length === 0 && job !== undefined) {
      files = (yield* weightsByJob(inventory, home)).get(job) ?? [];
    }
    const folders = [...new Set(files.map(({ path }) => nameOf(parentOf(path))))].sort().join(
      " + ",
    );
    found.set(recording, { name: request?.model_name ?? (folders || job) ?? null, files });
  }
  return found;
}

/** Returns the tracking whose job ran the model. Another may have tracked its predictions. */
export function predictionOf({ file, state }: ListedRecording): Tracking | undefined {
  const input = inputOf(file?.tracking.provenance)?.sha256;
  return state?.trackings.find(({ downloaded }) => input && downloaded === input) ?? file?.tracking;
}

/** Lists each model of a study under its task and under its job. */
const weightsByJob = remembered(
  function* (inventory, home: string): Decision<Map<string, RecordedModelFile[]>> {
    const { paths } = inventory;
    const models = paths.join(home, "models");
    const weights = new Map<string, RecordedModelFile[]>();
    for (const name of [...(yield* visibleIn(inventory, models)).folders].sort()) {
      const record = yield* provenanceAt(inventory, paths.join(models, name, PROVENANCE_NAME));
      const task = taskOf(record);
      const sha256 = downloadedDigest(record, WEIGHTS_NAME);
      if (task === undefined || sha256 === undefined || name.startsWith(".")) continue;
      for (const job of [task, parentJobId(task)]) {
        const others = weights.get(job) ?? [];
        if (others.some((one) => one.sha256 === sha256)) continue;
        weights.set(job, [...others, { path: paths.join(models, name, WEIGHTS_NAME), sha256 }]);
      }
    }
    return weights;
  },
);
