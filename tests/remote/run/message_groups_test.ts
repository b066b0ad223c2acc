/** Tests that identical messages from several workers are merged into one line. */

import { deepEqual, equal } from "node:assert/strict";
import { groupedSentences, groupRemarks } from "../../../lib/remote/run/message_groups.ts";
import { refusalFailure, refusalOfAll } from "../../../lib/remote/run/refusal.ts";
import { jobIdSchema, peerIdSchema, requestIdSchema } from "../../../lib/protocol/name/name.ts";

const peerOf = (name: string) => peerIdSchema.parse(name);
const said = (...pairs: [string, string][]) =>
  pairs.map(([name, text]) => ({ worker: peerOf(name), text }));

const cases: [string, [string, string][], string[]][] = [
  ["nothing", [], []],
  ["one worker", [["w1", "is busy"]], ["w1 is busy"]],
  [
    "several, and one that says something else",
    [["w1", "is busy"], ["w2", "is not responding"], ["w3", "is busy"], ["w4", "is busy"]],
    ["w1, w3 and w4: each is busy", "w2 is not responding"],
  ],
];
for (const [what, pairs, sentences] of cases) {
  Deno.test(`messages are merged for ${what}`, () => {
    deepEqual(groupedSentences(said(...pairs)), sentences);
  });
}

Deno.test("a long list of workers with the same message is truncated", () => {
  const crowd = Array.from({ length: 30 }, (_, index): [string, string] => [`w${index + 1}`, "no"]);
  const [line] = groupRemarks(said(...crowd));
  equal(line?.names, "w1, w2, w3, w4, w5, w6, w7, w8, w9, w10, w11, w12 and 18 more");
});

Deno.test("ten workers that refuse a job for one reason refuse it in one sentence", () => {
  const refusals = Array.from({ length: 10 }, (_, index) =>
    refusalFailure(peerOf(`w${index}`), {
      type: "job_refused",
      request_id: requestIdSchema.parse("req-abcdefghijkl"),
      job_id: jobIdSchema.parse("job-abcdefghijkl"),
      code: "unsuitable",
      reason: "The worker does not find a video",
    }));
  equal(
    refusalOfAll(refusals).message,
    "No worker accepted the job: w0, w1, w2, w3, w4, w5, w6, w7, w8 and w9: The worker does " +
      "not find a video",
  );
});
