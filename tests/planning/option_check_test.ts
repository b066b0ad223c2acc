/** Tests which options of a prediction are refused or ignored, for each kind of model and input. */

import { deepEqual, match, rejects } from "node:assert/strict";
import { join } from "node:path";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { checkOptions, type PredictionOptions } from "../../lib/planning/option_check.ts";
import { expectedModels } from "../../lib/planning/training_models.ts";
import type { GivenOptions } from "../../lib/sleap/runner/option_group.ts";
import { fixture } from "../fixtures/fixture.ts";
import { withFolder } from "../support/condition.ts";
import { isUsageError } from "./request_scene.ts";

type Given = Partial<PredictionOptions>;

/** Each model is its type and its body parts, such as `bottomup head tail`. */
async function check(folder: string, kinds: readonly string[], input: string, given: Given) {
  const models = [];
  for (const [type = "", ...part_names] of kinds.map((kind) => kind.split(" "))) {
    const config = { model_config: { head_configs: { [type]: { confmaps: { part_names } } } } };
    await Deno.mkdir(join(folder, type));
    await Deno.writeTextFile(join(folder, type, "training_config.yaml"), JSON.stringify(config));
    models.push({ folder: join(folder, type), names: ["training_config.yaml"] });
  }
  const inputs = { files: [fixture(input)], models, training: undefined };
  return await checkOptions({ options: {}, excludeUserLabeled: false, ...given }, inputs);
}

const tracked = (options: GivenOptions): Given => ({ options: { tracking: true, ...options } });
const PAIR = ["centroid", "centered_instance head tail"];
const MASKS = ["bottomup_segmentation"];
const CENTROIDS = tracked({ features: "centroids" });

const REFUSED: [models: string[], given: Given, message: RegExp][] = [
  [PAIR, CENTROIDS, /the default score, oks\. Add --scoring-method euclidean_dist\.$/],
  [[], tracked({ features: "bboxes" }), /Add --scoring-method iou\.$/],
  [PAIR, tracked({ features: "masks" }), /needs the masks of a segmentation model/],
  [["centroid"], tracked({ scoring_method: "iou" }), /only one point\. Remove it\.$/],
  [MASKS, tracked({ use_flow: true }), /^--use-flow cannot track the masks/],
  [PAIR, tracked({ track_buffer: 9 }), /^--track-buffer is not an option of the classic tracker/],
  [
    [...PAIR, "embedding"],
    tracked({ features: "centroids", appearance_weight: 0.3 }),
    /the default score/,
  ],
  [PAIR, tracked({ scoring_method: "mask_iou" }), /cannot tell poses apart/],
];
for (const [models, given, message] of REFUSED) {
  Deno.test(`${JSON.stringify(given.options)} is refused with [${models}]`, () =>
    withFolder((folder) =>
      rejects(check(folder, models, "predictions.slp", given), isUsageError(2, message))
    ));
}

/** The warnings, without their first word. */
const ACCEPTED: [models: string[], input: string, given: Given, warnings: RegExp][] = [
  [PAIR, "flies.mp4", tracked({ max_tracks: 2, max_instances: 2 }), /^$/],
  [["centroid"], "flies.mp4", CENTROIDS, /^$/],
  [["single_instance head"], "flies.mp4", CENTROIDS, /^$/],
  [[...PAIR, "embedding"], "flies.mp4", CENTROIDS, /^$/],
  [MASKS, "flies.mp4", tracked({ tracking_target_instance_count: 2, min_mask_area: "9" }), /^$/],
  [
    PAIR,
    "flies.mp4",
    { options: { features: "image" } },
    /^--features has .* without --tracking\.$/,
  ],
  [
    [],
    "predictions.slp",
    { ...tracked({ max_instances: 2 }), peakThreshold: 0.1, only: "user", frames: "0" },
    /^--peak-threshold and --only have no effect without a model\.\n--max-instances has .*count\.$/,
  ],
  [[], "predictions.slp", tracked({ max_instances: 2, post_connect_single_breaks: true }), /^$/],
  [["single_instance a b"], "flies.mp4", tracked({ max_instances: 2 }), /single-instance model\.$/],
  [PAIR, "flies.mp4", { options: { n_points: "5" } }, /^--n-points .* a bottom-up model\.$/],
  [PAIR, "flies.mp4", { videoIndex: 0, frames: "0" }, /^--video-index has no effect on a video/],
  [PAIR, "flies.slp", { only: "suggested", frames: "0" }, /^--frames .* beside --only, unless/],
  [PAIR, "flies.slp", { only: "suggested", frames: "0", videoIndex: 0 }, /^$/],
  [PAIR, "flies.slp", { only: "predicted", excludeUserLabeled: true }, /^--only .* beside --excl/],
  [
    PAIR,
    "flies.mp4",
    { options: { filter_overlapping_threshold: 0.5 } },
    /^--filter-overlapping-threshold has no effect without --filter-overlapping\.$/,
  ],
];
for (const [models, input, given, said] of ACCEPTED) {
  Deno.test(`${JSON.stringify(given)} is accepted for ${input} with [${models}]`, () =>
    withFolder(async (folder) => {
      const { options, warnings } = await check(folder, models, input, given);
      deepEqual(options, given.options ?? {});
      match(warnings.join("\n").replaceAll("Warning: ", ""), said);
    }));
}

Deno.test("features get a score if the skeleton of the model is not known yet", async () => {
  const spec = { kind: "train", runner: "sleap-nn", run_name: "run", model_types: ["bottomup"] };
  const training = expectedModels(jobIdSchema.parse("job-12345678"), spec, "sleap-nn");
  const given = { options: { tracking: true, features: "centroids" }, excludeUserLabeled: false };
  deepEqual(await checkOptions(given, { files: ["a.mp4"], models: [], training }), {
    options: { ...given.options, scoring_method: "euclidean_dist" },
    warnings: [
      "Warning: --features centroids needs a score, so the job uses --scoring-method euclidean_dist.",
    ],
  });
});
