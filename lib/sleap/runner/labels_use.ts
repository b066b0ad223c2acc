/** Says how much of its labels a job uses, which decides whether a copy in an older format will do. */

import { boundedParse } from "../../protocol/decoding/bounded_parse.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { predictsOnLabels } from "./accuracy_stage.ts";
import { trackingSchema } from "./sleap_nn_job.ts";

/**
 * - `visible`: only frames and visible points, as in a prediction or an export.
 * - `truth`: also what a person has found absent, as in a training or a measurement of accuracy.
 * - `all`: everything, because the result is a copy with other tracks.
 */
export type LabelsUse = "visible" | "truth" | "all";

export function labelsUse(spec: JobSpec): LabelsUse {
  const tracking = boundedParse(spec, trackingSchema.strip()).data;
  if (tracking === undefined || predictsOnLabels(tracking)) return "truth";
  return tracking.models.length > 0 || tracking.export_only ? "visible" : "all";
}
