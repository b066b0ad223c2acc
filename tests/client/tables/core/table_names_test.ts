/** Tests the names of a study's tables. */

import { deepEqual } from "node:assert/strict";
import { nameRecordings } from "../../../../lib/client/tables/core/table_names.ts";

/** A path outside the study is absolute. An earlier name follows it after `=`. */
const CASES: [string, string[], string[]][] = [
  ["paths in the study are kept", ["day1/a.mp4", "b.v2.avi"], ["day1/a", "b.v2"]],
  ["others keep their folder", ["/nas/x/day1/a.mp4", "C:\\day2\\a:b.mp4"], ["day1/a", "day2/a_b"]],
  ["namesakes keep more folders", ["/m1/top/v.mp4", "/m2/top/v.mp4"], ["m1/top/v", "m2/top/v"]],
  ["or their extensions", ["a.mp4", "A.avi"], ["a.mp4", "A.avi"]],
  ["or get numbers", ["a.mp4", "a.mp4"], ["a", "a (2)"]],
  ["and keep them once the first has a table", ["a.mp4=a", "a.mp4"], ["a", "a (2)"]],
  ["a newcomer takes no name away", ["a.avi", "a.mp4=a", "a.mp4=a (2)"], ["a.avi", "a", "a (2)"]],
  ["an archived video keeps its name", ["/old/videos/d/a.mp4=videos/d/a"], ["videos/d/a"]],
  ["images are named after their folder", ["day1/trial/0001.png"], ["day1/trial"]],
  ["no table is hidden", [".raw/a.mp4"], ["_raw/a"]],
];

for (const [title, videos, names] of CASES) {
  Deno.test(`names of recordings: ${title}`, () => {
    const named = videos.map((text) => text.split("=")).map(([path = "", earlier]) => (
      { path, earlier, isInStudy: !/^(\/|C:)/.test(path) }
    ));
    deepEqual(nameRecordings(named), names);
  });
}
