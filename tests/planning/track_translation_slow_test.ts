/** Compares the tracks of the real `sleap-nn track` with those of `predict` on the translated options. */

import { deepEqual } from "node:assert/strict";
import { z } from "zod";
import { translateTrackOptions } from "../../lib/planning/track_translation.ts";
import { trackFlag } from "../../lib/sleap/runner/option_group.ts";
import {
  type TrackerSettings,
  trackingOptionArgs,
  trackingOptionsSchema,
} from "../../lib/sleap/runner/tracking_option.ts";
import { lacks } from "../requirements.ts";
import { withFolder } from "../support/condition.ts";
import { sleapPython } from "../support/sleap_python.ts";
import { sampled } from "../support/test_size.ts";
import COMPARED_TRACKS from "./compared_tracks.py" with { type: "text" };

interface Case {
  readonly models: readonly string[];
  readonly file: string;
  readonly options: TrackerSettings;
  /** Set if the tracks must differ: the warning that says so. */
  readonly warning?: RegExp;
}

const TOP_DOWN = ["centroid", "centered_instance"];
const TOP_DOWN_ID = ["centroid", "multi_class_topdown"];
const BOTTOM_UP_ID = ["multi_class_bottomup"];
const SETTINGS: TrackerSettings[] = [
  { max_instances: 2 },
  { post_connect_single_breaks: true, tracking_target_instance_count: 2 },
  { tracking_pre_cull_to_target: 1, tracking_target_instance_count: 2 },
  { use_flow: true },
  { tracking_clean_instance_count: 2 },
  { max_tracks: 2 },
  { features: "bboxes", scoring_method: "iou", track_matching_method: "greedy" },
];
const REPAIR: TrackerSettings = {
  tracking: true,
  max_instances: 2,
  post_connect_single_breaks: true,
};
const TRACKERS: TrackerSettings[] = [
  // With the offsets 0, 1 and 3, each pair of seven settings is in exactly one triple.
  ...SETTINGS.map((one, at): TrackerSettings => ({
    tracking: true,
    ...one,
    ...SETTINGS[(at + 1) % 7],
    ...SETTINGS[(at + 3) % 7],
  })),
  { ...REPAIR, use_kalman: true, kf_init_frame_count: "3" },
  { ...REPAIR, candidates_method: "local_queues", tracking_clean_instance_count: 3 },
];
const COMBINATIONS: Case[] = TRACKERS.flatMap((options) => [
  { models: ["bottomup"], file: "gap.h5", options },
  { models: [], file: "poses.slp", options },
  // Only a window is affected by frames without animals.
  {
    models: TOP_DOWN,
    file: options["max_tracks"] || options["candidates_method"] ? "gap.h5" : "lit.h5",
    options,
  },
]);
const CASES: Case[] = [
  ...sampled(COMBINATIONS, 2),
  { models: BOTTOM_UP_ID, file: "gap.h5", options: { tracking: true, use_flow: true } },
  {
    models: BOTTOM_UP_ID,
    file: "gap.h5",
    options: { tracking: true, tracking_clean_instance_count: 1 },
    warning: /does not apply/,
  },
  { models: TOP_DOWN_ID, file: "gap.h5", options: { tracking: true, max_instances: 2 } },
  { models: TOP_DOWN_ID, file: "gap.h5", options: {}, warning: /more animals than/ },
  { models: ["single_instance"], file: "gap.h5", options: {} },
  { models: TOP_DOWN, file: "lit.h5", options: { tracking: true, filter_overlapping: true } },
  {
    models: TOP_DOWN,
    file: "gap.h5",
    options: { tracking: true },
    warning: /whole tracking window/,
  },
  { models: ["bottomup"], file: "two.slp", options: { tracking: true }, warning: /each video/ },
];

function translate({ models, file, options }: Case): { lines: string[][]; warnings: string } {
  const input = { modelTypes: models, hasOneBodyPart: false, hasSeveralVideos: file === "two.slp" };
  const job = translateTrackOptions(options, input, trackFlag);
  const inputs = ["-i", file, ...models.flatMap((model) => ["-m", model])];
  return {
    lines: [
      ["track", ...inputs, ...trackingOptionArgs(options)],
      ["predict", ...inputs, ...trackingOptionArgs(trackingOptionsSchema.parse(job.options))],
    ],
    warnings: job.warnings.join("\n"),
  };
}

function isExpected(one: Case, outcome: string | undefined): boolean {
  const { warnings } = translate(one);
  if (one.warning !== undefined) return outcome === "different" && one.warning.test(warnings);
  return outcome === "same" || outcome === "renumbered" && /number the tracks/.test(warnings);
}

Deno.test({
  name: "sleap-nn: translated options give the tracks of `track`, or a warning",
  ignore: lacks("sleap-nn"),
  fn: () =>
    withFolder(async (folder) => {
      const pairs = JSON.stringify(CASES.map((one) => translate(one).lines));
      const printed = await sleapPython(COMPARED_TRACKS, folder, pairs);
      const outcomes = z.array(z.string()).parse(JSON.parse(printed.split("\n").at(-1) ?? ""));
      const results = CASES.map((one, at) => ({ ...one, outcome: outcomes[at] }));
      deepEqual(results.filter((one) => !isExpected(one, one.outcome)), []);
    }),
});
