/** Tests which videos of a project each kind of job needs. */

import { equal } from "node:assert/strict";
import {
  type FrameSelection,
  predictionSelection,
  trainingSelection,
} from "../../lib/planning/frame_selection.ts";

const NO_FRAMES = { user: 0, predicted: 0, empty: 0, suggested: 0 };
const shape = { frames: 9, height: 64, width: 64 };
const VIDEOS = [
  { files: ["labelled.mp4"], shape, frames: { ...NO_FRAMES, user: 1 } },
  { files: ["predicted.mp4"], shape, frames: { ...NO_FRAMES, predicted: 1 } },
  { files: ["suggested.mp4"], shape, frames: { ...NO_FRAMES, suggested: 1 } },
  { files: ["untouched.h5"], shape, frames: NO_FRAMES },
];

const track = (options: object) =>
  predictionSelection({ kind: "track", models: ["m"], ...options });
const train = (data: string, hasValidation = false) =>
  trainingSelection({ text: `data_config: { ${data} }`, modelType: "bottomup" }, hasValidation);

const cases: [string, FrameSelection, string][] = [
  ["track", track({}), "frames frames none none"],
  ["one video", track({ video_index: 2 }), "none none frames none"],
  ["suggested frames", track({ frame_filter: "suggested" }), "none none frames none"],
  ["identities only", track({ models: [] }), "recorded recorded none none"],
  ["optical flow", track({ models: [], options: { use_flow: true } }), "frames frames none none"],
  ["a random split", train("user_instances_only: false"), "frames none none none"],
  ["validation labels", train("", true), "frames opened opened opened"],
  [
    "training on predictions",
    train("user_instances_only: false", true),
    "frames frames opened opened",
  ],
];
for (const [what, selection, wanted] of cases) {
  Deno.test(`videos needed for ${what}`, () => {
    equal(VIDEOS.map(selection.need).join(" "), wanted);
  });
}
