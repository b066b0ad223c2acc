/** Tests translating prediction and tracking options into sleap-nn's arguments. */

import { deepEqual } from "node:assert/strict";
import { z } from "zod";
import type { TrackOptions } from "../../../lib/api/contract.ts";
import { predictionOptionArgs } from "../../../lib/sleap/runner/sleap_nn_command.ts";
import {
  optionFields,
  predictionShape,
  type PredictionValues,
  type TrackerSettings,
  trackingOptionArgs,
} from "../../../lib/sleap/runner/tracking_option.ts";

const cases: [what: string, options: TrackerSettings, args: string[]][] = [
  ["none", {}, []],
  ["identities", { tracking: true }, ["--tracking"]],
  ["at most two", { max_tracks: 2, tracking: true }, ["--tracking", "--max_tracks", "2"]],
  ["at most two, with a tracker that refuses a method", { max_tracks: 2, tracker: "sort" }, [
    "--max_tracks",
    "2",
    "--tracker",
    "sort",
  ]],
  ["another way", { candidates_method: "fixed_window" }, ["--candidates_method", "fixed_window"]],
];
for (const [what, options, args] of cases) {
  Deno.test(`options for several animals: ${what}`, () => {
    deepEqual(trackingOptionArgs(options), args);
  });
}

Deno.test("each prediction option of the API reaches the job and sleap-nn, in a fixed order", () => {
  // This compiles only if the public API has every option of the table.
  const given: Pick<TrackOptions, keyof PredictionValues> = {
    videoIndex: 0,
    frames: "0-1,5",
    excludeUserLabeled: true,
    only: "user",
    peakThreshold: 0,
  };
  const fields = optionFields(given);
  deepEqual(
    JSON.stringify(fields),
    '{"peak_threshold":0,"frame_filter":"user","exclude_user_labeled":true,"frames":"0-1,5","video_index":0}',
  );
  deepEqual(
    predictionOptionArgs(z.strictObject(predictionShape("field")).parse(fields)).join(" "),
    "--peak_threshold 0 --only_labeled_frames --exclude_user_labeled --video_index 0 --frames 0,1,5",
  );
  deepEqual(JSON.stringify(optionFields({ excludeUserLabeled: false })), "{}");
});
