/** Says what remains of a prediction of sleap-nn that is stopped, or whose worker is lost. */

import type { PhaseCount } from "../../protocol/job/progress.ts";
import { isRendered } from "./prediction_export.ts";
import type { KeptFrames } from "./runner.ts";
import type { Executables } from "./runner_command.ts";
import type { TrackingRequest } from "./sleap_nn_job.ts";
import { trainerPythonOf } from "./sleap_nn_program.ts";

/**
 * The frames from which a step without checkpoints can take five minutes on one core. Rendering does
 * about 100 a second, tracking ten animals 250, and reading the checkpoints back 3,000.
 */
const SLOW_FROM_FRAMES = { rendering: 30_000, tracking: 75_000, reading: 900_000 };

export function keptFramesOf(
  spec: TrackingRequest,
  executables: Omit<Executables, "self">,
): KeptFrames {
  const obstacle = obstacleOf(spec, executables);
  if (obstacle !== undefined) return { kept: "never", obstacle };
  if (spec.models.length > 0) return { kept: "always" };
  return { kept: "on_stop", obstacle: "the state of a tracker cannot be saved" };
}

/** Names the steps that a move repeats, if a prediction of so many frames makes them slow. */
export function repetitionNotice(spec: TrackingRequest, frames: number): string | undefined {
  // The first shard speaks for the merge, which tracks and exports the frames of all.
  if ((spec.shard ?? 0) > 0) return undefined;
  const isRendering = spec.export?.some(isRendered) ?? false;
  const isTracking = spec.options?.["tracking"] === true;
  const steps = [
    ...frames >= SLOW_FROM_FRAMES.reading ? ["reads them again"] : [],
    ...isTracking && frames >= SLOW_FROM_FRAMES.tracking ? ["tracks them again"] : [],
    ...isRendering && frames >= SLOW_FROM_FRAMES.rendering ? ["renders its video again"] : [],
  ];
  if (steps.length === 0) return undefined;
  const repeated = steps.join(" and ");
  return `If its worker is lost, this job keeps its predicted frames, but ${repeated}, ` +
    "which may take more than five minutes";
}

/** An embedding model runs in sleap-nn's own command, so the program reports its work without a count. */
export function uncountedObstacle({ phase, done }: PhaseCount): string | undefined {
  const isUncounted = (phase === "predicting" || phase === "tracking") && done === undefined;
  return isUncounted ? "sleap-nn cannot end an embedding model early" : undefined;
}

function obstacleOf(
  { next_predictions = [] }: TrackingRequest,
  executables: Omit<Executables, "self">,
): string | undefined {
  if (trainerPythonOf(executables) === undefined) {
    return "its worker runs sleap-nn as a plain command";
  }
  return next_predictions.length > 0 ? "it consists of several predictions" : undefined;
}
