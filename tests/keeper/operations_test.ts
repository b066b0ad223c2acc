/** Tests what a keeper's operations record. */

import { type AssertPredicate, deepEqual, ok, rejects } from "node:assert/strict";
import { presumption } from "../../lib/keeper/core/presumed_loss.ts";
import type { SchedulerInput } from "../../lib/keeper/core/scheduler_step.ts";
import { mergeRecords } from "../../lib/keeper/core/task_record.ts";
import { MissingInput, ReleasedInput } from "../../lib/keeper/input_check.ts";
import { type OperationParts, RunningOperation } from "../../lib/keeper/operations.ts";
import { idOf } from "../pool/core/members.ts";
import { INFO, run, task } from "./core/tasks.ts";

/** Copies a task whose inputs turn out to be missing, and by then have that state. */
async function inputsAfterCopy(
  state: "stored" | "released",
  error: AssertPredicate,
): Promise<string[]> {
  const kept = { ...task(), hasInputs: true, inputs: { name: "stored" } };
  const pushed: SchedulerInput[] = [];
  const parts = {
    scheduler: { get: () => kept },
    store: { copy: () => Promise.resolve({ reload: () => Promise.resolve() }) },
    inputs: {
      require() {
        kept.inputs = { name: state };
        return Promise.reject(new MissingInput("mice.slp"));
      },
    },
    push: (input: SchedulerInput) => void pushed.push(input),
  } as unknown as OperationParts;
  const { signal } = new AbortController();
  const operation = new RunningOperation(parts, { id: 1, task: INFO.id, signal });
  await rejects(operation.perform({ type: "replicate", task: INFO.id, to: idOf("b") }), error);
  return pushed.map(({ type }) => type);
}

Deno.test("an input that vanishes during a copy is recorded as lost", async () => {
  deepEqual(await inputsAfterCopy("stored", /mice.slp/), ["record_update", "inputs_lost"]);
});

Deno.test("inputs that are released during a copy, because their task has ended, are no loss", async () => {
  deepEqual(await inputsAfterCopy("released", ReleasedInput), []);
});

Deno.test("a run that was presumed lost gets the date of its real end", async () => {
  const presumed = task(presumption(run(1)), { runs_max: 1 });
  const [lost] = presumed.record.runs;
  ok(lost);
  let { record } = presumed;
  const verdict = { type: "job_done", stopped_early: false, results: { files: [] } };
  const parts = {
    role: {
      name: "worker",
      self: lost.worker,
      results: { find: () => Promise.resolve({ verdict }) },
    },
    scheduler: { get: () => presumed },
    store: { runId: () => INFO.id },
    push(input: SchedulerInput) {
      if (input.type === "record_update") record = mergeRecords(record, input.record);
    },
  } as unknown as OperationParts;
  const { signal } = new AbortController();
  const collectedAtMs = Date.now();
  await new RunningOperation(parts, { id: 1, task: INFO.id, signal })
    .perform({ type: "collect", task: INFO.id, run: lost, sources: [] });
  const end = record.runs[0]?.end;
  ok(end?.state === "succeeded" && end.at_ms >= collectedAtMs, JSON.stringify(end));
});
