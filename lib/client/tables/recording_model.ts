/** Finds the model that has predicted each recording of a study. */

import { join } from "node:path";
import { memoized } from "../../base/memoized.ts";
import { PROVENANCE_NAME } from "../../sleap/runner/result_files.ts";
import type { Provenance } from "../../remote/run/provenance.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { nameOf, parentOf } from "../../sleap/runner/foreign_path.ts";
import { downloadedDigest, type StudyFolders, taskOf } from "../study/study_folders.ts";
import type { RecordedModelFile } from "../study/study_warnings.ts";
import type { ListedRecording } from "./study_listing.ts";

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
export async function findRecordingModels(
  recordings: readonly ListedRecording[],
  home: string,
  folders: StudyFolders,
): Promise<Map<ListedRecording, RecordingModel>> {
  const trainedBy = memoized((job: string) => weightsOf(job, join(home, "models"), folders));
  const found = new Map<ListedRecording, RecordingModel>();
  for (const recording of recordings) {
    const { model_name: published, models, model_job: job } = predictionOf(recording)?.request ??
      {};
    const sent = models?.files ?? [];
    const files = sent.length === 0 && job !== undefined ? await trainedBy(job) : sent;
    const names = new Set(files.map(({ path }) => nameOf(parentOf(path))));
    found.set(recording, {
      name: published ?? ([...names].sort().join(" + ") || job) ?? null,
      files,
    });
  }
  return found;
}

/** Returns the record of the job that ran the model. Another may have tracked its predictions. */
function predictionOf({ file, state }: ListedRecording): Provenance | undefined {
  const own = file?.family.tracking;
  const input = own?.request.inputs.files[0]?.sha256;
  return state?.families.find(({ predictions = "", tracking }) =>
    input && downloadedDigest(tracking, predictions) === input
  )?.tracking ?? own;
}

async function weightsOf(
  job: string,
  models: string,
  folders: StudyFolders,
): Promise<RecordedModelFile[]> {
  const weights: RecordedModelFile[] = [];
  for (const name of [...folders.list(models).folders].sort()) {
    const record = await folders.provenance(join(models, name, PROVENANCE_NAME));
    const [task, path] = [taskOf(record), join(models, name, "best.ckpt")];
    const sha256 = downloadedDigest(record, path);
    const isCopy = weights.some((one) => one.sha256 === sha256);
    if (sha256 && !isCopy && task && (task === job || parentJobId(task) === job)) {
      weights.push({ path, sha256 });
    }
  }
  return weights;
}
