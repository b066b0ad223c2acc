/** Refuses a tracker that cannot work with a prediction's other options, models or inputs. */

import { UsageError } from "../../base/usage_error.ts";
import { readModelInfo, type TrainedModelFolder } from "../../sleap/labels/model_folder.ts";
import { appearanceOption, trackerFault } from "../../sleap/runner/tracker_fault.ts";
import { isLabelsName } from "./folder_input.ts";
import type { TrackingOptions } from "./tracking_request.ts";
import type { TrainingModels } from "./training_models.ts";

const EMBEDDING = "embedding";

/** What a prediction reads. `training` has the models that are not on this computer. */
interface TrackerInputs {
  readonly files: readonly string[];
  readonly models: readonly TrainedModelFolder[];
  readonly training: TrainingModels | undefined;
}

/** @throws {UsageError} If sleap-nn would refuse the tracker. */
export async function requireUsableTracker(
  options: TrackingOptions["options"],
  inputs: TrackerInputs,
): Promise<void> {
  const fault = trackerFault(options);
  if (fault !== undefined) throw new UsageError(fault);
  const option = appearanceOption(options);
  if (option === undefined || await mayHaveVectors(inputs)) return;
  throw new UsageError(
    `${option} compares the appearance of animals, which needs an embedding model. ` +
      "Add one with --model, or remove the option.",
  );
}

async function mayHaveVectors({ files, models, training }: TrackerInputs): Promise<boolean> {
  if (training?.published !== undefined) return training.published.types.includes(EMBEDDING);
  if (training?.isDownloaded === false) {
    // Each folder of several is named after its model's type. A single one has no type in its name.
    const { folders } = training;
    if (folders.length === 1) return files.every(isLabelsName);
    return folders.some((folder) => folder.endsWith(`.${EMBEDDING}/`));
  }
  // Existing predictions may have been saved with their vectors.
  if (models.length === 0) return true;
  const info = await Promise.all(models.map(readModelInfo));
  return info.some(({ type }) => type === EMBEDDING);
}
