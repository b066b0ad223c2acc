/** Tests translating multi-animal tracking options into sleap-nn's arguments. */

import { deepEqual } from "node:assert/strict";
import {
  type TrackerSettings,
  trackingOptionArgs,
} from "../../../lib/sleap/runner/tracking_option.ts";

const LIMITED = ["--max_tracks", "2", "--candidates_method", "local_queues"];
const cases: [what: string, options: TrackerSettings, args: string[]][] = [
  ["none", {}, []],
  ["identities", { tracking: true }, ["--tracking"]],
  ["at most two", { max_tracks: 2, tracking: true }, ["--tracking", ...LIMITED]],
  ["at most two, by another way", { max_tracks: 2, candidates_method: "fixed_window" }, LIMITED],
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
