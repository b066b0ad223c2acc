/** Tests which options of `sleap-nn track` change for `predict`, and which differences get a warning. */

import { deepEqual, equal, match } from "node:assert/strict";
import { type TrackedInput, translateTrackOptions } from "../../lib/planning/track_translation.ts";
import { type GivenOptions, trackFlag } from "../../lib/sleap/runner/option_group.ts";

const TOP_DOWN = ["centroid", "centered_instance"];
const TWO = { tracking: true, max_instances: 2 };
const REPAIR = { ...TWO, post_connect_single_breaks: true };

function translate(options: GivenOptions, input: Partial<TrackedInput>) {
  const usual = { modelTypes: ["bottomup"], hasOneBodyPart: false, hasSeveralVideos: false };
  return translateTrackOptions(options, { ...usual, ...input }, trackFlag);
}

Deno.test("track: options change only if predict reads them differently", () => {
  const culling = { tracking_pre_cull_to_target: 1, tracking_target_instance_count: 1 };
  const cleaning = { ...TWO, tracking_clean_instance_count: 2 };
  const cases: [modelTypes: string[], given: GivenOptions, sent?: GivenOptions][] = [
    [["multi_class_bottomup"], { ...REPAIR, max_tracks: 2 }, { max_instances: 2 }],
    [["multi_class_bottomup"], { ...TWO, tracker: "sort" }],
    [["bottomup"], REPAIR, cleaning],
    [TOP_DOWN, { ...REPAIR, tracking_target_instance_count: 1 }, cleaning],
    [TOP_DOWN, { ...REPAIR, ...culling }, { ...cleaning, ...culling }],
    [TOP_DOWN, { ...REPAIR, tracking_clean_instance_count: 1 }, {
      ...TWO,
      tracking_clean_instance_count: 1,
    }],
    [TOP_DOWN, { ...REPAIR, max_tracks: 3 }],
    [["centered_instance"], REPAIR],
    [["single_instance"], REPAIR],
    [[], REPAIR],
    [TOP_DOWN, { filter_overlapping_threshold: 0 }, { filter_overlapping_threshold: 5e-324 }],
  ];
  for (const [modelTypes, given, sent = given] of cases) {
    deepEqual(translate(given, { modelTypes }).options, sent);
  }
});

Deno.test("track: a remaining difference gets a warning only if it can apply", () => {
  const cases: [input: Partial<TrackedInput>, given: GivenOptions, warning?: RegExp][] = [
    [{}, {}],
    [{}, TWO, /by score for --max-instances/],
    [{}, { filter_overlapping: true }, /by score for --filter-overlapping/],
    [{ modelTypes: [] }, REPAIR],
    [{ hasSeveralVideos: true }, {}, /each video separately/],
    [{ hasSeveralVideos: true }, { tracking: false }],
    [{ hasOneBodyPart: true }, {}, /by their distance/],
    [{ hasOneBodyPart: true }, { features: "keypoints", scoring_method: "oks" }],
    [{ modelTypes: TOP_DOWN }, {}, /whole tracking window/],
    [{ modelTypes: TOP_DOWN }, { ...TWO, max_tracks: 2 }],
    [{ modelTypes: ["centered_instance"] }, REPAIR, /at most 2 tracks/],
    [{ modelTypes: ["multi_class_bottomup"] }, REPAIR, /does not apply --post-connect/],
    [{ modelTypes: ["multi_class_topdown"] }, { tracking: false }, /more animals than/],
    [{ modelTypes: ["multi_class_topdown"] }, { ...TWO, tracking: false }],
  ];
  for (const [input, given, warning] of cases) {
    const text = translate({ tracking: true, ...given }, input).warnings.join("\n");
    if (warning === undefined) equal(text, "");
    else match(text, warning);
  }
});
