/** The last stage of a prediction, which measures its quality. */

import { frameRanges } from "../../base/frames.ts";
import { QUALITY_NAME } from "./result_files.ts";
import type { Stage } from "./runner.ts";
import { pythonCommand, type RunnerPaths } from "./runner_command.ts";
import type { TrackingRequest } from "./sleap_nn_job.ts";
import { orderArgs } from "./stage_order.ts";
import { QUALITY_TITLE } from "./stage_title.ts";
import { PREDICTIONS_NAME, TRAINED_FOLDER } from "./training_field.ts";

/** Returns whether a job's results are to be measured. */
export function isMeasured(
  { models, shard, next_predictions: next = [] }: TrackingRequest,
): boolean {
  // The client of a training would take the record for one of the model's files. Only SLEAP's
  // window asks for several predictions at once, and it shows them itself.
  return models[0] !== `${TRAINED_FOLDER}/1` && shard === undefined && next.length === 0;
}

/** Returns the stage, if the job is measured and the trainer's Python is known. */
export function qualityStages(
  spec: TrackingRequest,
  { inputOf, output, names }: RunnerPaths,
  python: string | undefined,
): Stage[] {
  if (python === undefined || !isMeasured(spec)) return [];
  const [range, ...more] = spec.frames === undefined ? [] : frameRanges(spec.frames);
  const isListed = spec.export_only || spec.package.endsWith(".slp") || more.length > 0;
  const record = `${output}/${QUALITY_NAME}`;
  const countOf = (name: string) => {
    const value = spec.options?.[name];
    return typeof value === "number" ? value : null;
  };
  const args = orderArgs("measure_quality", {
    range: isListed ? null : [range?.from ?? 0, range?.to ?? null],
    source: inputOf(spec.package),
    predictions: spec.export_only ? inputOf(spec.package) : `${output}/${PREDICTIONS_NAME}`,
    names,
    record,
    keeps_empty_frames: spec.options?.["no_empty_frames"] !== true,
    target_animals: countOf("tracking_target_instance_count"),
    tracks_labels: spec.models.length === 0,
    may_omit_frames: spec.models.length === 0 && (spec.frames ?? spec.frame_filter) === undefined,
    max_tracks: countOf("max_tracks"),
  });
  return [{
    title: QUALITY_TITLE,
    code: { code: "results" },
    command: pythonCommand(python, args),
    reuse: { role: "results" },
    isCpuOnly: true,
    // The quality table itself says that a video was not measured.
    optional: { loss: "The quality was not measured", scratch: `${record}.unfinished` },
  }];
}
