/** Tests the arguments for each sleap-nn version, and the errors for features that it lacks. */

import { equal } from "node:assert/strict";
import { framesArgument } from "../../../lib/sleap/runner/frame_selection.ts";
import { predictionProgramOf, versionFault } from "../../../lib/sleap/runner/sleap_nn_version.ts";

const programs: [version: string | undefined, program: string][] = [
  ["0.0.5", "track"],
  ["0.2.0", "track"],
  ["0.3.0", "track"],
  ["0.3.1", "predict"],
  ["0.3.5", "predict"],
  ["0.3.10", "predict"],
  ["0.4", "predict"],
  ["1.0.0.dev1", "predict"],
  [undefined, "track"],
];
for (const [version, program] of programs) {
  Deno.test(`sleap-nn ${version} predicts by ${program}`, () => {
    equal(predictionProgramOf(version), program);
  });
}

const faults: [version: string | undefined, word: string, since: string | undefined][] = [
  ["0.0.5", "--only_predicted_frames", "0.1.0"],
  ["0.0.5", "--exclude_user_labeled", "0.1.0"],
  ["0.0.5", "--tracking_target_instance_count", undefined],
  ["0.1.0", "--filter_overlapping", undefined],
  ["0.1.0", "--filter_min_instance_score", "0.1.1"],
  ["0.2.0", "bottomup_segmentation", "0.3.0"],
  ["0.3.0", "--restore_source_videos", "0.3.1"],
  ["0.3.4", "--tracker", "0.3.5"],
  ["0.3.5", "--tracker", undefined],
  ["0.10.0", "--tracker", undefined],
  ["1.0", "--tracker", undefined],
  [undefined, "--tracker", undefined],
];
for (const [version, word, since] of faults) {
  const end = since === undefined ? "takes" : `is too old for`;
  Deno.test(`sleap-nn ${version} ${end} ${word}`, () => {
    const fault = versionFault(version, ["track", "--data_path", "fly.slp", word]);
    equal(
      fault,
      since === undefined
        ? undefined
        : `${word} needs sleap-nn ${since} or newer, but the worker has ${version}; run ` +
          "`sleap-rtc trainer install 0.3.5` on that worker and restart it without --sleap-nn, " +
          "or remove the option",
    );
  });
}

const frames: [asked: string, argument: string][] = [
  ["7", "7"],
  ["0-99", "0-99"],
  ["0-2,7", "0,1,2,7"],
  ["7,0-2", "0,1,2,7"],
  ["0-2,7-8", "0,1,2,7,8"],
  ["5,5", "5"],
  ["0-9,3-5", "0-9"],
  ["0-2,3", "0-3"],
  ["9-0", "0-9"],
  ["0-999999998,999999999", "0-999999999"],
];
for (const [asked, argument] of frames) {
  Deno.test(`frames ${asked} are passed as ${argument}`, () => {
    equal(framesArgument(asked), argument);
  });
}
