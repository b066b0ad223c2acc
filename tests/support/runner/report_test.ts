/** Tests counting the results in a `deno test` report. */

import { deepEqual, equal, throws } from "node:assert/strict";
import { countCases, parseCases, secondsByFile, summaryOf, sumOf } from "./report.ts";

function reportOf(...suites: string[]): string {
  const body = suites.map((suite) => `<testsuite name="./a_test.ts">${suite}</testsuite>`);
  return `<?xml version="1.0"?><testsuites name="deno test">${body.join("\n")}</testsuites>`;
}

const PASSED = '<testcase name="a" classname="./a_test.ts" line="1">\n</testcase>';
const FAILED =
  '<testcase name="b"><failure message="m">Error: &lt;skipped/&gt;</failure></testcase>';
const SKIPPED = '<testcase name="c" time="0.000">\n<skipped/>\n</testcase>';
const FILTERED = '<testcase name="e" line="2">\n<skipped/>\n</testcase>';
const STEP = '<testcase name="b &gt; first"><failure message="m">m</failure></testcase>';
const EMPTY = '<testcase name="d" time="0.1"/>';

Deno.test("countCases counts tests of all suites, and no steps", () => {
  const table: readonly [string, readonly [number, number, string[]]][] = [
    [reportOf(), [0, 0, []]],
    [reportOf(PASSED), [1, 0, []]],
    [reportOf(PASSED + FILTERED), [1, 0, []]],
    [reportOf(PASSED + FAILED + SKIPPED + STEP), [1, 1, ["c"]]],
    [reportOf(PASSED + EMPTY, FAILED, SKIPPED + PASSED), [3, 1, ["c"]]],
    [reportOf(EMPTY + FAILED), [1, 1, []]],
  ];
  for (const [report, [passed, failed, skipped]] of table) {
    deepEqual(countCases(parseCases(report)), { passed, failed, skipped }, report);
  }
});

Deno.test("secondsByFile adds up the tests of a file, whose times include their steps", () => {
  const step = '<testcase name="d &gt; first" time="0.05"/>';
  const cases = parseCases(reportOf(EMPTY + step + '<testcase name="f" time="2"/>'));
  deepEqual(secondsByFile(cases), { "a_test.ts": 2.1 });
});

Deno.test("parseCases refuses text that is not a report", () => {
  throws(() => parseCases(""), /Expected a JUnit report, got ""/);
});

Deno.test("summaryOf always has the same form", () => {
  equal(summaryOf({ passed: 123, failed: 0, skipped: [] }), "123 passed, 0 failed");
  equal(summaryOf({ passed: 2, failed: 1, skipped: ["a"] }), "2 passed, 1 failed");
});

Deno.test("sumOf adds up each count", () => {
  const counts = [{ passed: 1, failed: 2, skipped: ["a"] }, {
    passed: 10,
    failed: 20,
    skipped: ["b"],
  }];
  deepEqual(sumOf(counts), { passed: 11, failed: 22, skipped: ["a", "b"] });
  deepEqual(sumOf([]), { passed: 0, failed: 0, skipped: [] });
});
