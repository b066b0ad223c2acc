/** Tests which versions of sleap-nn are supported, and the form of its frame lists. */

import { equal } from "node:assert/strict";
import { framesArgument } from "../../../lib/sleap/runner/frame_selection.ts";
import { isSupported } from "../../../lib/sleap/runner/sleap_nn_version.ts";

const versions: [version: string, isSupported: boolean][] = [
  ["0.0.5", false],
  ["0.3", false],
  ["0.3.4", false],
  ["0.3.5", true],
  ["0.3.10", true],
  ["0.4", true],
  ["1.0.0.dev1", true],
];
for (const [version, expected] of versions) {
  Deno.test(`sleap-nn ${version} is ${expected ? "" : "not "}supported`, () => {
    equal(isSupported(version), expected);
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
