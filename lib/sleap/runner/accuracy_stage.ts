/** The stage that compares a prediction on labelled frames with those labels. */

import { frameRanges } from "../../base/frames.ts";
import { isMeasured } from "./quality_stage.ts";
import { ACCURACY_NAME } from "./result_files.ts";
import type { Stage } from "./runner.ts";
import { pythonCommand, type RunnerPaths } from "./runner_command.ts";
import type { TrackingRequest } from "./sleap_nn_job.ts";
import { orderArgs } from "./stage_order.ts";
import { QUALITY_TITLE } from "./stage_title.ts";
import { PREDICTIONS_NAME } from "./training_field.ts";

/** Returns whether a job predicts on exactly the frames that a person has labelled. */
export function predictsOnLabels(
  { package: input, frame_filter, models, exclude_user_labeled }: TrackingRequest,
): boolean {
  return input.endsWith(".slp") && frame_filter === "user" && models.length > 0 &&
    exclude_user_labeled !== true;
}

/** Returns the stage, if the job needs it. It must run while the predictions name the input's videos. */
export function accuracyStages(
  spec: TrackingRequest,
  { inputOf, output }: RunnerPaths,
  python: string | undefined,
): Stage[] {
  if (python === undefined || !predictsOnLabels(spec) || !isMeasured(spec)) return [];
  const record = `${output}/${ACCURACY_NAME}`;
  const scratch = `${record}.unfinished`;
  const args = orderArgs("measure_accuracy", {
    source: inputOf(spec.package),
    predictions: `${output}/${PREDICTIONS_NAME}`,
    record,
    scratch,
    video_index: spec.video_index ?? null,
    ranges: spec.frames === undefined
      ? null
      : frameRanges(spec.frames).map(({ from, to }) => [from, to]),
    has_tracker: spec.options?.["tracking"] === true,
  });
  return [{
    // Clients of earlier releases know a stage only by its title.
    title: QUALITY_TITLE,
    code: { code: "results" },
    command: pythonCommand(python, args),
    isCpuOnly: true,
    optional: { loss: "The accuracy was not measured", scratch },
  }];
}
