/** Tests that `.ci/run` or `.ci/full` runs every test file of the repository. */

import { deepEqual, ok } from "node:assert/strict";
import { globSync } from "node:fs";
import { basename, join, sep } from "node:path";
import { divideTests, GATE_TESTS, ROOT } from "./division.ts";

/** The names that Deno, Python and Prometheus give to test files. */
const TEST_NAME = /([_.]test\.\w+|\/test_\w+\.py)$/;
const DECLARES_TESTS = /^\s*(Deno\.test\b|fullSizeTest\(|class \w+\(unittest\.)/m;
const IS_CODE = /\.(m?[jt]sx?|py|ya?ml)$/;

/** Returns the test files that `entries` neither include nor use, directly or through each other. */
function unusedTests(texts: ReadonlyMap<string, string>, entries: readonly string[]): string[] {
  const unused = new Set(
    texts.keys().filter((path) =>
      TEST_NAME.test(path) || DECLARES_TESTS.test(texts.get(path) ?? "")
    ),
  );
  const used = new Set(entries);
  for (const user of used) {
    unused.delete(user);
    const text = texts.get(user) ?? "";
    for (const path of unused) {
      const name = basename(path);
      const isUsed = text.includes(`/${name}"`) ||
        text.includes(`from ${basename(name, ".py")} import`);
      if (isUsed) used.add(path);
    }
  }
  return [...unused];
}

Deno.test("a test file counts as run if a test that runs imports or starts it", () => {
  const texts = new Map([
    ["tests/a_test.ts", 'import "./contract.ts"; run("python/b_test.py");'],
    ["tests/support/contract.ts", "Deno.test('shared', () => {});"],
    ["tests/python/b_test.py", "from c_test import C"],
    ["tests/python/c_test.py", ""],
    ["tests/scene.ts", "export const SCENE = 1;"],
  ]);
  const forgotten = new Map([
    ["lib/d_test.ts", ""],
    ["tests/e.test.ts", ""],
    ["tests/f_trial.ts", "Deno.test('lost', () => {});"],
    ["tests/python/checks.py", "class G(unittest.TestCase):"],
  ]);
  const all = new Map([...texts, ...forgotten]);
  deepEqual(unusedTests(all, ["tests/a_test.ts"]), [...forgotten.keys()]);
});

Deno.test("every test file is run by .ci/run or .ci/full", () => {
  const read = (path: string) => Deno.readTextFileSync(join(ROOT, path));
  const paths = globSync(["*", "{deploy,docs,lib,scripts,signaling,tests}/**"], { cwd: ROOT })
    .map((path) => path.replaceAll(sep, "/"))
    .filter((path) => IS_CODE.test(path) && !/\/(bundle|node_modules)\//.test(path));
  const { quick, slow } = divideTests(ROOT);
  const trials = read(".ci/full").match(/\btests\/\S+_trial\.ts/g) ?? [];
  for (const file of GATE_TESTS) ok(slow.includes(file), `The gate lists the missing ${file}`);
  const texts = new Map(paths.map((path) => [path, read(path)]));
  deepEqual(unusedTests(texts, [...quick, ...slow, ...trials]), []);
});
