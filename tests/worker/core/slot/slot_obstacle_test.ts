/** Tests what blocks a slot: a job adopted after a restart, an obstruction, or maintenance. */

import { deepEqual, equal, throws } from "node:assert/strict";
import { instant } from "../../../../lib/base/time.ts";
import type { SlotInput } from "../../../../lib/worker/core/slot/slot_input.ts";
import {
  ADA,
  ADA_AGAIN,
  after,
  COMPLETE,
  DONE,
  line,
  ONE,
  RESERVE,
  slot,
  SPEC,
  START,
  STOP,
  TWO,
} from "./slot_scene.ts";

const ADOPTED: SlotInput = {
  type: "adopted",
  client: ADA,
  jobId: ONE,
  spec: SPEC,
  sequence: 7,
  startedAt: instant(-60_000),
};

Deno.test("slot: an adopted job keeps its sequence number, owner and start time", () => {
  const one = slot();
  deepEqual(one.step(ADOPTED, instant(0)).map(line), ["status busy ada"]);
  equal(one.sequenceOf(ONE), 7);
  deepEqual(one.step({ ...STOP, client: ADA_AGAIN }, instant(0)).map(line), [
    "tell ada job_following",
    "subscribe ada2",
    "end stop",
  ]);
  const [report, status] = one.step(
    { type: "ended", verdict: { type: "lost", reason: "x" } },
    instant(1),
  );
  deepEqual(report, {
    type: "report",
    event: {
      type: "job_lost",
      job_id: ONE,
      attempt: 1,
      sequence: 8,
      duration_ms: 60_001,
      reason: "x",
    },
  });
  deepEqual(status, { type: "status", status: "available", currentJob: null });
});

Deno.test("slot: only a free slot can adopt a job", () => {
  const one = slot();
  one.step(RESERVE, instant(0));
  throws(
    () => one.step({ ...ADOPTED, jobId: TWO }, instant(1)),
    /The slot for job-two22222 is in use/,
  );
});

const OBSTRUCTED: SlotInput = {
  type: "obstructed",
  by: ONE,
  reason: "Process 7 still holds the GPU",
};
const CLEARED: SlotInput = { type: "cleared", by: ONE };
const TWICE: SlotInput = { type: "obstructed", by: TWO, reason: "Process 8 still trains" };
const STARTED: SlotInput[] = [RESERVE, COMPLETE, START];
const MAINTAINED: SlotInput = { type: "obstructed", by: "maintenance", reason: "A new driver" };
const RECOVERED: SlotInput = { type: "cleared", by: "maintenance" };
const obstacles: [string, SlotInput[], SlotInput, string[]][] = [
  ["a free slot is under maintenance", [], OBSTRUCTED, ["status maintenance -"]],
  ["it refuses with the reason", [OBSTRUCTED], RESERVE, ["tell ada job_refused closed"]],
  ["it is available again", [OBSTRUCTED], CLEARED, ["status available -"]],
  ["the end of one of two obstacles does not free it", [OBSTRUCTED, TWICE], CLEARED, []],
  ["clearing the last obstacle frees it", [OBSTRUCTED, TWICE, CLEARED], { ...CLEARED, by: TWO }, [
    "status available -",
  ]],
  ["a running job ends into maintenance", [RESERVE, COMPLETE, START, OBSTRUCTED], DONE, [
    "report 2 job_done",
    "status maintenance -",
  ]],
  ["a running job is not disturbed", [RESERVE, COMPLETE, START], OBSTRUCTED, []],
  ["maintenance lets a running job come to its end, and says so", STARTED, MAINTAINED, [
    "status draining ada",
    "report 2 job_log",
  ]],
  ["after it the slot is under maintenance", [...STARTED, MAINTAINED], DONE, [
    "report 3 job_done",
    "status maintenance -",
  ]],
  ["a lease goes on, and its job is the last", [RESERVE, COMPLETE, MAINTAINED], START, [
    "status draining ada",
    "subscribe ada",
    "report 1 job_accepted",
    "run job-one11111",
  ]],
  ["maintenance that is over while the job runs", [...STARTED, MAINTAINED], RECOVERED, [
    "status busy ada",
  ]],
  ["a closed slot stays draining", [{ type: "closed" }], OBSTRUCTED, []],
  ["clearing an unknown obstacle does nothing", [], CLEARED, []],
];
for (const [what, before, input, expected] of obstacles) {
  Deno.test(`slot obstruction: ${what}`, () => {
    deepEqual(after(before, input), expected);
  });
}
