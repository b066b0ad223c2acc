/**
 * Converts a `sleap-track` command line to a job. That program predicts with older code than the
 * `sleap-nn predict` of workers, so the job's options also depend on the kind of model.
 */

import { UsageError } from "../base/usage_error.ts";
import { RUN_LOCALLY } from "../planning/click_line.ts";
import {
  CLEANING_OPTIONS,
  predictsIdentities,
  type TrackedInput,
  translateTrackOptions,
} from "../planning/track_translation.ts";
import { enabledAmong } from "../sleap/runner/option_group.ts";
import { predictionCall } from "./predict_call.ts";
import { readSleapTrackLine, type SleapTrackLine, sleapTrackSpelling } from "./sleap_track_line.ts";
import { readTrackedInput } from "./tracked_input.ts";
import type { TrainerCall } from "./trainer_call.ts";

/** The models for which `sleap-track` saves only frames with animals. */
const OMITS_EMPTY_FRAMES = ["single_instance", "centered_instance", "multi_class_topdown"];

/** @throws {UsageError} If the arguments or the models are invalid. */
export async function sleapTrackCall(args: readonly string[]): Promise<TrainerCall> {
  const line = readSleapTrackLine(args);
  const input = await readTrackedInput(line.flags);
  const { flags, warnings: lineWarnings } = chooseTracking(line, input.modelTypes);
  const spelling = sleapTrackSpelling(flags.only);
  const translated = translateTrackOptions(flags.options, input, spelling);
  const omitsEmpty = OMITS_EMPTY_FRAMES.some((type) => input.modelTypes.includes(type));
  const options = { ...translated.options, ...(omitsEmpty && { no_empty_frames: true }) };
  const warnings = [...lineWarnings, ...translated.warnings];
  return { ...await predictionCall({ ...flags, options }, line.output, spelling), warnings };
}

/** `sleap-track` has no tracker for a single animal, or for a model that predicts identities. */
function chooseTracking(
  { flags, tracked, trackerFlags }: SleapTrackLine,
  types: TrackedInput["modelTypes"],
): NonNullable<SleapTrackLine["tracked"]> {
  const untracked = (reason: string) => {
    const subject = new Intl.ListFormat("en-GB").format(trackerFlags);
    const verb = trackerFlags.length === 1 ? "has" : "have";
    return { flags, warnings: subject ? [`Warning: ${subject} ${verb} no effect ${reason}.`] : [] };
  };
  if (tracked === undefined) return untracked("without --tracking.tracker");
  if (types.includes("single_instance")) return untracked("on a single-instance model");
  if (!predictsIdentities(types)) return tracked;
  const [cleaning] = enabledAmong(tracked.flags.options, CLEANING_OPTIONS)
    .map(sleapTrackSpelling(flags.only));
  if (cleaning === undefined) return untracked("on a model that predicts identities");
  throw new UsageError(
    `Workers do not support ${cleaning} with a model that predicts identities. ` +
      `Remove it, or ${RUN_LOCALLY}.`,
  );
}
