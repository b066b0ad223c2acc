/** Tests the report of a dry run, as text and as JSON. */

import { deepEqual, equal } from "node:assert/strict";
import { dryRunReport } from "../../../lib/cli/view/dry_run.ts";
import type { DryRun } from "../../../lib/remote/run/dry_run.ts";
import { peerIdSchema } from "../../../lib/protocol/name/name.ts";
import { fakeIo } from "../fake_io.ts";

const answer = (name: string, refusal?: string) => ({
  worker: peerIdSchema.parse(name),
  refusal,
  missing: [],
});
const queueStatus = { position: 2, waiting: 2, turnAt: undefined, waitReasons: [] };
const fromStatus = (refusal: string) =>
  ["w1", "w2"].map((name) => ({ ...answer(name, refusal), isPredicate: true }));
const busy = fromStatus("is busy");
const cases: [string, DryRun, string[], boolean][] = [
  [
    "one that can run this job",
    { answers: [answer("w1", "is busy"), answer("w2")], chosen: peerIdSchema.parse("w2") },
    ["w1: is busy", "w2: can run this job", "w2 would be chosen; nothing was uploaded"],
    true,
  ],
  [
    "all busy",
    { answers: busy, chosen: undefined, queueStatus },
    [
      "w1 and w2: each is busy",
      "The job would wait for a worker, 2nd of 2 in line; nothing was uploaded",
    ],
    true,
  ],
  [
    "all busy, for a job that may not wait",
    { answers: busy, chosen: undefined },
    ["w1 and w2: each is busy", "No worker can run this job now; nothing was uploaded"],
    false,
  ],
  [
    "two whose status has another verb",
    { answers: fromStatus("runs an older version"), chosen: undefined },
    [
      "w1 and w2: each runs an older version",
      "No worker can run this job now; nothing was uploaded",
    ],
    false,
  ],
  [
    "two that answer in their own words",
    { answers: [answer("w1", "has no room"), answer("w2", "has no room")], chosen: undefined },
    ["w1 and w2: has no room", "No worker can run this job now; nothing was uploaded"],
    false,
  ],
  [
    "no workers",
    { answers: [], chosen: undefined },
    ["The room has no workers; nothing was uploaded"],
    false,
  ],
];
for (const [what, run, lines, isOk] of cases) {
  Deno.test(`a dry run in a room with ${what}`, () => {
    deepEqual(dryRunReport(run, false, fakeIo()).lines, lines);
    equal(JSON.parse(dryRunReport(run, true, fakeIo()).lines.at(-1) ?? "").ok, isOk);
  });
}
