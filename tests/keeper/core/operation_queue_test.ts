/** Tests the ordering, limits and retries of a keeper's operations. */

import assert from "node:assert/strict";
import fc from "fast-check";
import type { JobId } from "../../../lib/base/id.ts";
import { FAR_FUTURE, instant } from "../../../lib/base/time.ts";
import { OperationQueue, type Wanted } from "../../../lib/keeper/core/operation_queue.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { INFO } from "./tasks.ts";

const id = (number: number) => taskIdIn(INFO.id, number);

function start(task: JobId, job = "x", number = 1): Wanted[] {
  return [{ operation: { type: "start", task, number }, lanes: [[job, 2], ["all", 3]] }];
}

function begun(queue: OperationQueue): JobId[] {
  return queue.dispatch().flatMap((effect) => effect.type === "begin" ? effect.operation.task : []);
}

Deno.test("operations begin in order, and jobs take turns within the limits", () => {
  const queue = new OperationQueue();
  for (const [at, job] of [..."xxxyyy"].entries()) queue.set(id(at + 1), start(id(at + 1), job));
  assert.deepEqual(begun(queue), [id(1), id(4), id(2)]);
  assert.deepEqual(["x", "y", "all"].map((lane) => queue.backlog(lane)), [1, 2, 1]);
  queue.finish(1, instant(0));
  assert.deepEqual(begun(queue), [id(5)]);
});

Deno.test("an operation that is still needed is retried with backoff", () => {
  const queue = new OperationQueue();
  queue.set(id(1), start(id(1)));
  let now = 0;
  const pauses = [1, 2, 3, 4, 5, 6, 7, 8].map((attempt) => {
    if (attempt === 1) begun(queue);
    const finishedAt = now;
    assert.equal(queue.finish(attempt, instant(now))?.attempts, attempt);
    while (begun(queue).length === 0) queue.wake(instant(now += 1_000));
    return (now - finishedAt) / 1_000;
  });
  assert.deepEqual(pauses, [1, 2, 4, 8, 16, 32, 60, 60]);
});

Deno.test("only a running operation that is no longer wanted is aborted", () => {
  const queue = new OperationQueue();
  queue.set(id(1), start(id(1)));
  begun(queue);
  assert.deepEqual(queue.set(id(1), start(id(1))), []);
  assert.deepEqual(queue.set(id(1), start(id(1), "x", 2)), [{ type: "abort", id: 1 }]);
  assert.equal(queue.get(1), undefined);
  assert.deepEqual(queue.set(id(1), []), []);
  assert.equal(queue.isIdle, false);
  queue.finish(1, instant(0));
  assert.equal(queue.isIdle, true);
});

Deno.test("any sequence of calls keeps the limits, wastes no room, and ends idle", async () => {
  const call = fc.tuple(fc.constantFrom("want", "drop", "finish"), fc.integer({ min: 1, max: 6 }));
  await fc.assert(fc.property(fc.array(call, { maxLength: 60, size: "max" }), (calls) => {
    const queue = new OperationQueue();
    const jobOf = (task: JobId) => task <= id(3) ? "x" : "y";
    const running = new Map<number, JobId>();
    const wanted = new Set<JobId>();
    for (const [type, number] of calls) {
      const task = id(number);
      if (type === "want") queue.set(task, start(task, jobOf(task))), wanted.add(task);
      if (type === "drop") queue.set(task, []), wanted.delete(task);
      const finished = type === "finish" ? [...running.keys()][number % running.size] : undefined;
      if (finished !== undefined && running.delete(finished)) queue.finish(finished, instant(0));
      queue.wake(FAR_FUTURE);
      for (const effect of queue.dispatch()) {
        if (effect.type === "begin") running.set(effect.id, effect.operation.task);
      }
      const inJob = (job: string) => [...running.values()].filter((one) => jobOf(one) === job);
      assert.ok(running.size <= 3 && inJob("x").length <= 2 && inJob("y").length <= 2);
      const active = [...running.keys()].flatMap((one) => queue.get(one)?.operation.task ?? []);
      assert.equal(new Set(active).size, active.length);
      for (const waiting of wanted.difference(new Set(active))) {
        assert.ok(running.size === 3 || inJob(jobOf(waiting)).length === 2);
      }
    }
    for (const task of wanted) queue.set(task, []);
    for (const one of running.keys()) queue.finish(one, instant(0));
    assert.equal(queue.isIdle, true);
  }));
});
