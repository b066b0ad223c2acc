/** Tests how files are divided into quick and slow, and into processes. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { dirname, join } from "node:path";
import { withFolder } from "../condition.ts";
import { divideTests, groupQuickTests, ROOT, slowRun } from "./division.ts";

Deno.test("divideTests calls a file slow by its name, and ignores files without tests", () =>
  withFolder(async (root) => {
    const quick = ["tests/a_test.ts", "tests/suites/system/slow_start_test.ts"];
    const slow = ["tests/b_slow_test.ts", "tests/suites/system/deep/c_slow_test.ts"];
    for (const file of [...quick, ...slow, "tests/scene.ts", "lib/d_test.ts"]) {
      await Deno.mkdir(dirname(join(root, file)), { recursive: true });
      await Deno.writeTextFile(join(root, file), "");
    }
    deepEqual(divideTests(root), { quick, slow });
  }));

Deno.test("every test of this tree is quick or slow, and none is both", () => {
  const { quick, slow } = divideTests(ROOT);
  const all = [...quick, ...slow];
  equal(new Set(all).size, all.length);
  ok(quick.includes("tests/support/runner/division_test.ts"));
  ok(slow.includes("tests/suites/system/binary_slow_test.ts"));
  const grouped = groupQuickTests(quick).flatMap((run) => "imports" in run ? run.imports : []);
  deepEqual(grouped.toSorted(), quick.toSorted());
  deepEqual([...new Set(slow.map((path) => slowRun(path).kind))].toSorted(), [
    "programs",
    "timed",
    "timeless",
  ]);
});
