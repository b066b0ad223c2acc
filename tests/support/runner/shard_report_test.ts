/** Tests the check that every test ran in some shard. */

import { deepEqual } from "node:assert/strict";
import { findGaps, type RunReport } from "./shard_report.ts";

const A: RunReport = { name: "a", seconds: { a: 1 }, failed: 0, ran: ["a: one"], skipped: [] };
const B: RunReport = { ...A, name: "b", seconds: { b: 1 }, ran: [], skipped: ["helper: root"] };
/** A run with `--filter`. */
const B_AS_ROOT: RunReport = { ...B, seconds: {}, ran: ["helper: root"], skipped: [] };

Deno.test("findGaps names each file and test that ran nowhere, and each failure", () => {
  const table: readonly [readonly RunReport[], readonly string[]][] = [
    [[A, B, B_AS_ROOT], []],
    [[], ["Ran in no shard: a", "Ran in no shard: b"]],
    [[A, B_AS_ROOT], ["Ran in no shard: b"]],
    [[A, B, B], ["Always skipped: helper: root (in b)"]],
    [[{ ...A, ran: ["helper: root"] }, B], ["Always skipped: helper: root (in b)"]],
    [[A, B, { ...B_AS_ROOT, failed: 1 }], ["Failed: b"]],
  ];
  for (const [runs, gaps] of table) deepEqual(findGaps(["a", "b"], runs), gaps);
});
