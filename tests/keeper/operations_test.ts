/** Tests what a keeper's operation records when the inputs that it reads have vanished. */

import { type AssertPredicate, deepEqual, rejects } from "node:assert/strict";
import type { SchedulerInput } from "../../lib/keeper/core/scheduler_step.ts";
import { MissingInput, ReleasedInput } from "../../lib/keeper/input_check.ts";
import { type OperationParts, RunningOperation } from "../../lib/keeper/operations.ts";
import { idOf } from "../pool/core/members.ts";
import { INFO, task } from "./core/tasks.ts";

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
