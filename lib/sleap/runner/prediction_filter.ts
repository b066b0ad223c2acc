/** Recognizes the jobs that filter existing predictions, which `sleap-nn predict` does not do itself. */

import { z } from "zod";
import { boundedParse } from "../../protocol/decoding/bounded_parse.ts";
import { enabledAmong } from "./option_group.ts";

/** The options that turn a filter of `pose_filters.py` on, unless they are 0. */
const FILTERS = [
  "filter_overlapping",
  "filter_min_visible_nodes",
  "filter_min_visible_node_fraction",
  "filter_min_mean_node_score",
  "filter_min_instance_score",
];

const filteringSchema = z.object({
  models: z.array(z.string()).length(0),
  options: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]).optional()),
});

/** Returns whether a job has filters but no model. */
export function filtersPredictions(spec: unknown): boolean {
  const { options = {} } = boundedParse(spec, filteringSchema).data ?? {};
  return enabledAmong(options, FILTERS).length > 0;
}
