/**
 * Tests that lost inputs prevent new runs without ending a run or deleting a checkpoint, and that
 * outages only delay.
 */

import { deepEqual, equal, ok } from "node:assert/strict";
import type { PeerId } from "../../../lib/base/id.ts";
import { type Task, taskState } from "../../../lib/keeper/core/task_record.ts";
import { RESEND_MS } from "../../../lib/keeper/core/worker_policy.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { SchedulerBench } from "./scheduler_bench.ts";
import { INFO, keeper, run, task } from "./tasks.ts";

const A = keeper("a");
const B = keeper("b");
const LOSS = { type: "inputs_lost", id: INFO.id, reason: "labels.slp has changed" } as const;
const holder = (worker: PeerId, rank: number) =>
  ({ worker, version: 1, rank, has: "inputs" }) as const;

Deno.test("a run outlives its keeper's inputs, and its checkpoints outlive the task's failure", () => {
  const bench = new SchedulerBench(A.peer_id, [task({ runs: [run(1)] }, { kind: "train" })]);
  bench.step(LOSS);
  bench.wait(10 * RESEND_MS);
  deepEqual([taskState(bench.task), bench.begun("end"), bench.releases], ["running", [], []]);
  bench.step({ type: "record_update", id: INFO.id, record: { runs: [run(1, "lost")] } });
  deepEqual([bench.task.record.failure, bench.releases], [LOSS.reason, [true]]);
});

Deno.test("a run that another keeper has given up is not ended, and its success counts", () => {
  const bench = new SchedulerBench(A.peer_id, [task({ runs: [run(1)], failure: LOSS.reason })]);
  bench.wait(RESEND_MS);
  deepEqual([bench.begun("end").length, bench.begun("collect").length], [0, 1]);
  bench.step({ type: "record_update", id: INFO.id, record: { runs: [run(1, "succeeded")] } });
  equal(taskState(bench.task), "succeeded");
});

Deno.test("a task without inputs waits for its other keeper, and fails when that one is gone", () => {
  const holders = [holder(A.peer_id, 0), holder(B.peer_id, 1)];
  const bench = new SchedulerBench(A.peer_id, [task({ holders })], [A, B]);
  bench.step(LOSS);
  bench.wait(10 * RESEND_MS);
  equal(taskState(bench.task), "queued");
  bench.workers = [A, { ...B, alive: false }];
  bench.wait(2 * INFO.grace_ms);
  equal(bench.task.record.failure, LOSS.reason);
});

Deno.test("the owner's computer has time to send lost inputs again", () => {
  const bench = new SchedulerBench(A.peer_id, [task()]);
  bench.step(LOSS);
  bench.wait(RESEND_MS / 2);
  bench.step({ type: "task", task: task(), hasInputs: true });
  bench.wait(2 * RESEND_MS);
  equal(taskState(bench.task), "queued");
  bench.step(LOSS);
  equal(taskState(bench.task), "failed");
});

Deno.test("a laptop whose files have moved relies on a keeper that is switched off", () => {
  const bench = new SchedulerBench(undefined, [task({ holders: [holder(B.peer_id, 0)] })]);
  bench.step(LOSS);
  bench.wait(10 * INFO.grace_ms);
  equal(taskState(bench.task), "queued");
  const alone = new SchedulerBench(undefined, [task()]);
  alone.step(LOSS);
  equal(taskState(alone.task), "failed");
});

Deno.test("an outage of a large batch costs about one attempt a second", () => {
  const tasks = Array.from({ length: 500 }, (_, at) => task({}, { id: taskIdIn(INFO.id, at + 1) }));
  const bench = new SchedulerBench(A.peer_id, tasks);
  let finished = 0;
  bench.wait(60_000, () => {
    for (let next; (next = bench.begun("start")[finished]); finished++) {
      bench.step({ type: "finished", id: next.id, outcome: "postponed" });
    }
  });
  ok(finished >= 60 && finished <= 70, `${finished} attempts`);
});

const TRAINING = task({ holders: [holder(A.peer_id, 0)] }, {
  id: jobIdSchema.parse("job-training0000"),
});

/** Returns a laptop whose only worker has refused a task of a batch. */
function refusedTask(after: readonly Task[]): SchedulerBench {
  const ids = after.map(({ info }) => info.id);
  const bench = new SchedulerBench(undefined, [...after, task({}, { count: 2, after: ids })]);
  const [offer] = bench.begun("replicate");
  ok(offer);
  bench.step({ type: "finished", id: offer.id, outcome: "refused" });
  return bench;
}

Deno.test("a laptop hands over the record of a batch's task that has failed there", () => {
  for (const after of [[], [TRAINING]]) {
    const bench = refusedTask(after);
    bench.step({ type: "record_update", id: INFO.id, record: { failure: "It is too large" } });
    deepEqual([bench.begun("replicate").length, bench.releases], [2, []]);
    const holders = [{ ...holder(A.peer_id, 0), has: "record" } as const];
    bench.step({ type: "record_update", id: INFO.id, record: { holders }, from: A.peer_id });
    equal(bench.releases.length, 1);
  }
});

Deno.test("a laptop hands over the record of a failed merge, whose shard no worker has", () => {
  const shard = task({ request: "cancel" }, { id: taskIdIn(INFO.id, 1), count: 2 });
  const id = taskIdIn(INFO.id, 2);
  const merge = task({ failure: "Its model was withdrawn" }, {
    id,
    count: 2,
    after: [shard.info.id],
  });
  const bench = new SchedulerBench(undefined, [shard, merge]);
  deepEqual(bench.begun("replicate").map(({ operation }) => operation.task), [id]);
});

Deno.test("a laptop offers a refused task again within a minute, unless it can start it", () => {
  const offers = [[TRAINING], []].map((after) => {
    const bench = refusedTask(after);
    bench.wait(60_000);
    return bench.begun("replicate").length;
  });
  deepEqual(offers, [2, 1]);
});
