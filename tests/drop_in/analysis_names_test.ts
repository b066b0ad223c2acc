/** Tests that the drop-in names its analysis files as sleap-nn 0.3.5 does. */

import { deepEqual, ok } from "node:assert/strict";
import { AnalysisNames } from "../../lib/drop_in/analysis_names.ts";

const VIDEOS = ["left", "cam", "cam", "12:30"];
const CASES: [what: string, written: string[], wanted: string[]][] = [
  ["two videos", ["000_left", "001_cam"], ["out.left", "out.cam"]],
  ["one video with predictions", ["002_cam"], ["out"]],
  ["videos of one name", ["000_left", "001_cam", "002_cam"], [
    "out.left",
    "out.cam_1",
    "out.cam_2",
  ]],
  ["a name that cannot be sent", ["000_left", "003_12_30"], ["out.left", "out.12:30"]],
  ["a video that the input lacks", ["009_other"], []],
];

for (const [what, written, wanted] of CASES) {
  Deno.test(`analysis files of ${what}`, () => {
    const analysis = new AnalysisNames("out", VIDEOS);
    const names = ["out.slp", ...written.map((part) => `out.${part}.analysis.h5`)];
    const renamed = [...analysis.renames(names).values()];
    deepEqual(renamed, wanted.map((stem) => `${stem}.analysis.h5`));
    ok(renamed.every((name) => analysis.possible.includes(name)));
  });
}
