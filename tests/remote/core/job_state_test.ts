/** Tests how a client accumulates a job's events into its state and outcome. */

import { deepEqual, equal, throws } from "node:assert/strict";
import { isJobId } from "../../../lib/base/id.ts";
import { JobState } from "../../../lib/remote/core/job_state.ts";
import type { JobEvent } from "../../../lib/protocol/link/job_message.ts";

const JOB = "job-record111";
if (!isJobId(JOB)) throw new Error("Expected a job id");
const stamp = { job_id: JOB, attempt: 1 };

function metric(sequence: number, epoch: number, train_loss: number | null): JobEvent {
  return { type: "job_metric", ...stamp, sequence, epoch: { epoch, train_loss, val_loss: null } };
}

Deno.test("job state: the first and the last loss are those of epochs that have one", () => {
  const state = new JobState();
  state.apply({ type: "job_accepted", ...stamp, sequence: 1, epochs_max: 2 });
  state.apply(metric(2, 0, null));
  state.apply(metric(3, 0, 0.5));
  state.apply({ type: "job_log", ...stamp, sequence: 4, stream: "stdout", text: "on" });
  state.apply(metric(5, 1, 0));
  equal(state.standing, "running");
  const results = { files: [] };
  const end = { duration_ms: 1, results, stopped_early: true };
  state.apply({ type: "job_done", ...stamp, sequence: 6, ...end });
  equal(state.standing, "done");
  equal(state.results, results);
  deepEqual(state.outcome, { isStoppedEarly: true, epochs: 2, firstLoss: 0.5, lastLoss: 0 });
});

Deno.test("job state: a diverged epoch counts, and its loss is NaN", () => {
  const state = new JobState();
  state.apply(metric(1, 0, 0.5));
  const epoch = { epoch: 1, train_loss: null, val_loss: null, is_diverged: true } as const;
  state.apply({ type: "job_metric", ...stamp, sequence: 2, epoch });
  const numbers = { epochs: 2, first_loss: 0.5, last_loss: null };
  deepEqual(state.heard, { sequence: 2, ...numbers, is_diverged: true });
  const { epochs, firstLoss, lastLoss } = state.outcome;
  deepEqual([epochs, firstLoss, lastLoss], [2, 0.5, NaN]);
});

Deno.test("job state: a finished epoch without a training loss still counts", () => {
  const state = new JobState();
  const before = { epoch: 0, train_loss: null, val_loss: 0.9 };
  state.apply({ type: "job_metric", ...stamp, sequence: 1, epoch: before });
  equal(state.heard.epochs, 0);
  const epoch = { ...before, is_over: true } as const;
  state.apply({ type: "job_metric", ...stamp, sequence: 2, epoch });
  deepEqual(state.heard, {
    sequence: 2,
    epochs: 1,
    first_loss: null,
    last_loss: null,
    val_losses: [0.9, 0.9],
  });
  const { epochs, lastLoss } = state.outcome;
  deepEqual([epochs, lastLoss], [1, undefined]);
});

Deno.test("job state: validation losses come from the first and last finished epochs", () => {
  const state = new JobState();
  const losses = [[null, 0.9], [0.5, 0.6], [0.25, null], [0.1, 0.3]] as const;
  losses.forEach(([train_loss, val_loss], index) => {
    const epoch = { epoch: Math.max(0, index - 1), train_loss, val_loss };
    state.apply({ type: "job_metric", ...stamp, sequence: index + 1, epoch });
  });
  deepEqual(state.heard.val_losses, [0.6, 0.3]);
});

Deno.test("job state: with several models, the last one counts", () => {
  const state = new JobState();
  const losses = [[0, 0.5], [1, 0.4], [0, 0.9], [1, 0.8]] as const;
  for (const [index, [epoch, loss]] of losses.entries()) {
    state.apply(metric(index + 1, epoch, loss));
  }
  deepEqual(state.heard, { sequence: 4, epochs: 2, first_loss: 0.9, last_loss: 0.8 });
});

for (const [what, sequences] of [["a gap", [1, 3]], ["a word twice", [1, 1]]] as const) {
  Deno.test(`job state: ${what} is a protocol error`, () => {
    const state = new JobState();
    throws(() => sequences.forEach((sequence) => state.apply(metric(sequence, 0, 1))), {
      kind: "protocol",
    });
  });
}

Deno.test("job state: a later command resumes from the saved state", () => {
  const first = new JobState();
  first.apply(metric(1, 0, 0.5));
  const second = new JobState(first.heard);
  second.apply(metric(2, 1, 0.25));
  deepEqual(second.heard, { sequence: 2, epochs: 2, first_loss: 0.5, last_loss: 0.25 });
});

Deno.test("job state: a later command replays all events of a finished job", () => {
  const state = new JobState();
  state.apply(metric(1, 0, 0.5));
  equal(JobState.after(state).heard.sequence, 1);
  state.apply({ type: "job_cancelled", ...stamp, sequence: 2, duration_ms: 1 });
  equal(JobState.after(state).heard.sequence, 0);
});

Deno.test("job state: a cancelling client can skip earlier events", () => {
  const state = new JobState();
  state.skipTo(7);
  state.apply({ type: "job_cancelled", ...stamp, sequence: 8, duration_ms: 1 });
  equal(state.standing, "cancelled");
});
