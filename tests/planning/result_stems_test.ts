/** Tests the names of results when a job has several input files. */

import { deepEqual } from "node:assert/strict";
import { resultStems } from "../../lib/planning/result_stems.ts";

Deno.test({
  name: "results are named after their videos, without collisions",
  ignore: Deno.build.os === "windows",
  fn: () => {
    const cases: [string[], string | undefined, string[]][] = [
      [["/day1/trial1.mp4", "/day2/trial1.mp4"], undefined, [
        "/day1/predictions/trial1",
        "/day2/predictions/trial1",
      ]],
      [["/day1/trial1.mp4", "/day2/trial2.mp4"], "/out", ["/out/trial1", "/out/trial2"]],
      [["/lab/day1/trial1.mp4", "/lab/day2/Trial1.mp4", "/lab/day2/b.mp4"], "/out", [
        "/out/day1/trial1",
        "/out/day2/Trial1",
        "/out/day2/b",
      ]],
      [["/lab/a.mp4", "/lab/sub/a.mp4"], "/out", ["/out/a", "/out/sub/a"]],
      [["/day/a.mp4", "/day/a.avi", "/day/b.mp4"], "/out", ["/out/a.mp4", "/out/a.avi", "/out/b"]],
      [["/day/a.v001.slp", "/day/b.pkg.slp", "/day/c"], "/out", [
        "/out/a.v001",
        "/out/b",
        "/out/c",
      ]],
      [["/d/a.slp", "/d/a.pkg.slp"], "/out", ["/out/a.slp", "/out/a.pkg.slp"]],
      [["/d/a.mp4", "/d/A.mp4"], "/out", ["/out/a.mp4.1", "/out/A.mp4.2"]],
    ];
    for (const [files, output, expected] of cases) deepEqual(resultStems(files, output), expected);
  },
});
