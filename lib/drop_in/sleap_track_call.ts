/**
 * Converts a `sleap-track` command line to a job. That program predicts with older code than the
 * `sleap-nn predict` of workers, so the job's options also depend on the kind of model.
 */

import { UsageError } from "../base/usage_error.ts";
import { RUN_LOCALLY } from "../planning/click_line.ts";
import { asUsageError } from "../planning/input_option.ts";
import type { TrackingOptions } from "../planning/tracking_request.ts";
import { modelFilesOf } from "../planning/training_models.ts";
import { readModelOutput, selectModels } from "../sleap/labels/model_folder.ts";
import { enabledAmong } from "../sleap/runner/option_group.ts";
import { predictionCall } from "./predict_call.ts";
import { readSleapTrackLine, type SleapTrackLine, sleapTrackSpelling } from "./sleap_track_line.ts";
import type { TrainerCall } from "./trainer_call.ts";

/** The options with which `sleap-track` changes the identities that a model has predicted. */
const CLEANING_OPTIONS = ["tracking_clean_instance_count", "post_connect_single_breaks"];
/** The models for which `sleap-track` saves only frames with animals. */
const OMITS_EMPTY_FRAMES = ["single_instance", "centered_instance", "multi_class_topdown"];

/** @throws {UsageError} If the arguments or the models are invalid. */
export async function sleapTrackCall(args: readonly string[]): Promise<TrainerCall> {
  const line = readSleapTrackLine(args);
  const types = await modelTypes(line.flags);
  const { flags, warnings } = chooseTracking(line, types);
  const omitsEmpty = types.some((type) => OMITS_EMPTY_FRAMES.includes(type));
  const options = { ...flags.options, ...(omitsEmpty && { no_empty_frames: true }) };
  const spelling = sleapTrackSpelling(flags.only);
  return { ...await predictionCall({ ...flags, options }, line.output, spelling), warnings };
}

/** `sleap-track` has no tracker for a single animal, or for a model that predicts identities. */
function chooseTracking(
  { flags, tracked, trackerFlags }: SleapTrackLine,
  types: readonly string[],
): NonNullable<SleapTrackLine["tracked"]> {
  const untracked = (reason: string) => {
    const subject = new Intl.ListFormat("en-GB").format(trackerFlags);
    const verb = trackerFlags.length === 1 ? "has" : "have";
    return { flags, warnings: subject ? [`Warning: ${subject} ${verb} no effect ${reason}.`] : [] };
  };
  if (tracked === undefined) return untracked("without --tracking.tracker");
  if (types.includes("single_instance")) return untracked("on a single-instance model");
  if (!types.some((type) => type.startsWith("multi_class_"))) return tracked;
  const [cleaning] = enabledAmong(tracked.flags.options, CLEANING_OPTIONS)
    .map(sleapTrackSpelling(flags.only));
  if (cleaning === undefined) return untracked("on a model that predicts identities");
  throw new UsageError(
    `Workers do not support ${cleaning} with a model that predicts identities. ` +
      `Remove it, or ${RUN_LOCALLY}.`,
  );
}

function modelTypes({ file, models, runner }: TrackingOptions): Promise<string[]> {
  return asUsageError(file, async () => {
    const folders = await selectModels(models, modelFilesOf(runner));
    return (await Promise.all(folders.map(readModelOutput))).flatMap(({ type }) => type ?? []);
  });
}
