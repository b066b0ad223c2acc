/** Tests which records of a task may wait for a flush. */

import { equal } from "node:assert/strict";
import { isRecoverable } from "../../../lib/keeper/core/deferred_flush.ts";
import { idOf } from "../../pool/core/members.ts";
import { INFO, run, task } from "./tasks.ts";

Deno.test("only the flushed result of a worker's own run in a batch can restore a record", () => {
  const self = idOf("a");
  const batch = { count: 9 };
  const runs = [run(1, "succeeded", { copies: [self] })];
  equal(isRecoverable(task({ runs }, batch), self, false), true);
  equal(isRecoverable(task({ runs }, batch), self, true), false, "another task waits for it");
  const others = {
    "a single job": task({ runs }),
    "a run that has only started": task({ runs: [run(1)] }, batch),
    "an unflushed result": task({ runs: [run(1, "succeeded")] }, batch),
    "a copy": task({ runs: [run(1, "succeeded", { worker: idOf("b"), copies: [self] })] }, batch),
    "a second run": task({ runs: [...runs, run(2)] }, batch),
    "a cancellation": task({ runs, request: "cancel" }, batch),
    "a download": task({ runs: runs.map((one) => ({ ...one, is_fetched: true })) }, batch),
    "the laptop's acknowledgement": task({ runs, is_acknowledged: true }, batch),
    "the job's final size": task({ runs, job_size: 5 }, batch),
    "rejected inputs": task({ runs, job_rejected: 1 }, batch),
    "withdrawn tasks": task({ runs, job_withdrawn: 1 }, batch),
    "a dependent task": task({ runs }, { ...batch, after: [INFO.id] }),
  };
  for (const [name, one] of Object.entries(others)) {
    equal(isRecoverable(one, self, false), false, name);
  }
});
