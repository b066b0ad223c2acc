/** Reads the epochs that a resumed model had before its own training. Its log has only the new ones. */

import { dirname, resolve } from "node:path";
import { infoIfPresent } from "../os/folder_content.ts";
import { readModelProvenance } from "./provenance.ts";
import { readSavedTraining } from "../sleap/config/saved_training.ts";
import { fingerprintFile } from "../sleap/labels/fingerprint.ts";
import { readTrainingIn, type TrainingRecord } from "../sleap/labels/result_contents.ts";

type Training = Pick<TrainingRecord, "curve" | "config">;

/**
 * Returns the points before a model's first epoch, as far as the resumed models are still here.
 *
 * @param folder The model's folder on this computer.
 * @param unread Called with the error for each file that cannot be read.
 */
export async function earlierEpochs(
  folder: string,
  { curve, config }: Training,
  unread: (reason: string) => void,
): Promise<Training["curve"]> {
  const firstEpoch = curve[0]?.[0] ?? 1;
  const resumed = firstEpoch > 1 ? await resumedFolder(folder, config) : undefined;
  const training = resumed && await readTrainingIn(resumed, unread);
  if (!resumed || !training) return [];
  // The epochs after the checkpoint were discarded.
  const kept = training.curve.filter(([epoch]) => epoch < firstEpoch);
  return [...await earlierEpochs(resumed, { ...training, curve: kept }, unread), ...kept];
}

/** Another training may have taken the folder since, so the checkpoint must be the one that was sent. */
async function resumedFolder(folder: string, config: string): Promise<string | undefined> {
  const [checkpoint] = readSavedTraining(config).startingWeights;
  const request = (await readModelProvenance(folder))?.request;
  if (checkpoint === undefined || request === undefined) return undefined;
  const sent = [...request.inputs.files, ...request.models.files]
    .find(({ path }) => resolve(path) === resolve(checkpoint));
  if (sent === undefined || !(await infoIfPresent(sent.path))?.isFile) return undefined;
  return await fingerprintFile(sent.path) === sent.fingerprint ? dirname(sent.path) : undefined;
}
