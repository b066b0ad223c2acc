/** Tests merging task records and deriving a task's state from them. */

import assert from "node:assert/strict";
import fc from "fast-check";
import {
  EMPTY_RECORD,
  isSameRecord,
  mergeRecords,
  taskState,
} from "../../../lib/keeper/core/task_record.ts";
import { OFFLINE } from "../../../lib/protocol/compat/sentences.ts";
import {
  type TaskRecord,
  taskRecordSchema,
  type TaskState,
} from "../../../lib/protocol/job/task.ts";
import { sha256Schema } from "../../../lib/protocol/name/name.ts";
import { idOf } from "../../pool/core/members.ts";
import { run, task } from "./tasks.ts";

// Few values, so that records often describe the same run or holder in different ways.
const ONE = sha256Schema.parse("1".repeat(64));
const TWO = sha256Schema.parse("2".repeat(64));
const worker = fc.constantFrom(idOf("a"), idOf("b"));
const small = fc.integer({ min: 1, max: 2 });
const digest = fc.constantFrom(ONE, TWO);
const reason = fc.constantFrom("", "full", OFFLINE);
const anyEnd = fc.record({
  state: fc.constantFrom("lost", "cancelled", "failed", "succeeded"),
  at_ms: small,
  reason,
  digest,
  stopped_early: fc.constant(true),
  is_presumed: fc.constant(true),
  has_no_result: fc.constant(true),
}, { requiredKeys: ["state", "at_ms"] });
const anyRun = fc.record({
  number: small,
  worker,
  at_ms: small,
  copies: fc.array(worker, { maxLength: 2 }),
  corrections: fc.array(
    fc.record({ worker, version: small, state: fc.constantFrom("stored", "lost", "removed") }),
    { maxLength: 2 },
  ),
  origins: fc.array(digest, { maxLength: 2 }),
  end: anyEnd,
  returns: small,
  is_fetched: fc.constant(true),
}, { requiredKeys: ["number", "worker", "at_ms", "copies"] });
const has = fc.constantFrom("nothing", "record", "inputs");
const anyRecord = fc.record({
  holders: fc.array(fc.record({ worker, version: small, rank: small, has }), { maxLength: 3 }),
  runs: fc.array(anyRun, { maxLength: 4 }),
  request: fc.constantFrom("stop", "cancel"),
  failure: reason,
  lacks_dependency: fc.constant(true),
  trouble: fc.record({ at_ms: small, reason, is_unkept: fc.constant(true) }, {
    requiredKeys: ["at_ms", "reason"],
  }),
  offered_to: fc.array(worker, { maxLength: 2 }),
  job_request: fc.constantFrom("stop", "cancel"),
  job_size: small,
  job_withdrawn: small,
}, { requiredKeys: ["holders", "runs"] })
  .map((record) => mergeRecords(EMPTY_RECORD, taskRecordSchema.parse(record)));

const LAWS: Record<string, (a: TaskRecord, b: TaskRecord, c: TaskRecord) => boolean> = {
  commutative: (a, b) => isSameRecord(mergeRecords(a, b), mergeRecords(b, a)),
  associative: (a, b, c) =>
    isSameRecord(mergeRecords(mergeRecords(a, b), c), mergeRecords(a, mergeRecords(b, c))),
  idempotent: (a, b) =>
    isSameRecord(mergeRecords(a, a), a) &&
    isSameRecord(mergeRecords(mergeRecords(a, b), b), mergeRecords(a, b)),
};

for (const [name, law] of Object.entries(LAWS)) {
  Deno.test(`merging records is ${name}`, async () => {
    await fc.assert(fc.property(anyRecord, anyRecord, anyRecord, law), { numRuns: 1_000 });
  });
}

Deno.test("a run that two keepers have recorded with different origins has none", () => {
  const { record } = task({ runs: [run(1, undefined, { origins: [ONE] })] });
  const merged = mergeRecords(record, { runs: [run(1, undefined, { origins: [TWO] })] });
  assert.deepEqual(merged.runs[0]?.origins, []);
});

Deno.test("a worker's report replaces a presumed loss", () => {
  const presumed = run(1, "lost", { end: { state: "lost", at_ms: 0, is_presumed: true } });
  const end = { state: "lost", at_ms: 5, reason: "power cut" } as const;
  assert.deepEqual(task({ runs: [presumed, run(1, "lost", { end })] }).record.runs[0]?.end, end);
});

const fetched = { is_fetched: true } as const;
const STATES: [string, TaskState, Partial<TaskRecord>][] = [
  ["no run", "queued", {}],
  ["a run", "running", { runs: [run(1)] }],
  ["a run that is to stop", "running", { runs: [run(1)], request: "stop" }],
  ["a lost run", "queued", { runs: [run(1, "lost")] }],
  ["its last run lost", "failed", { runs: [run(3, "lost")] }],
  ["a failed run", "failed", { runs: [run(1, "failed")] }],
  ["a failure before any run", "failed", { failure: "no inputs" }],
  ["a result", "succeeded", { runs: [run(1, "succeeded")] }],
  ["a result and a newer run", "running", { runs: [run(1, "succeeded"), run(2)] }],
  ["a result and a newer failure", "succeeded", { runs: [run(1, "succeeded"), run(2, "failed")] }],
  ["a download and a newer run", "succeeded", { runs: [run(1, "succeeded", fetched), run(2)] }],
  ["the files of a lost run downloaded", "queued", { runs: [run(1, "lost", fetched)] }],
  ["a request to cancel", "cancelled", { runs: [run(1)], request: "cancel" }],
  ["a request that came too late", "succeeded", { runs: [run(1, "succeeded")], request: "cancel" }],
  ["a cancelled run", "cancelled", { runs: [run(1, "cancelled")] }],
  ["an older run cancelled", "running", { runs: [run(1, "cancelled"), run(2)] }],
];

for (const [name, state, record] of STATES) {
  Deno.test(`a task with ${name} is ${state}`, () => assert.equal(taskState(task(record)), state));
}
