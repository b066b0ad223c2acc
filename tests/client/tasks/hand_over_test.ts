/** Tests for how long a submission waits for workers to store its tasks. */

import assert from "node:assert/strict";
import { awaitKeeper, awaitParts } from "../../../lib/client/tasks/hand_over.ts";
import { instant, MINUTE_MS } from "../../../lib/base/time.ts";
import { LAPTOP_ROLE } from "../../../lib/keeper/core/keeper_role.ts";
import { TaskScheduler } from "../../../lib/keeper/core/scheduler.ts";
import type { SchedulerInput } from "../../../lib/keeper/core/scheduler_step.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { SchedulerBench } from "../../keeper/core/scheduler_bench.ts";
import { held, INFO, keeper, task } from "../../keeper/core/tasks.ts";

/** Returns the limits of the waits, in minutes, during an outage that has already lasted a while. */
async function waitsAfter(outageMinutes: number): Promise<number[]> {
  const scheduler = new TaskScheduler(LAPTOP_ROLE);
  scheduler.step({ type: "task", task: task(), hasInputs: true, isNew: true }, instant(0), 0);
  const waits: number[] = [];
  const keeper = {
    scheduler,
    outageMs: outageMinutes * MINUTE_MS,
    next: () => assert.fail("Nothing is being uploaded"),
    waitFor(_subject: string, _isDone: () => boolean, { limitMs }: { limitMs: number }) {
      waits.push(limitMs / MINUTE_MS);
      this.outageMs += limitMs;
      return Promise.resolve();
    },
  };
  await awaitKeeper(INFO.id, keeper, new AbortController().signal);
  return waits;
}

Deno.test("a submission waits out an outage for ten minutes in all, and not for each task", async () => {
  assert.deepEqual(await Promise.all([0, 4, 10].map(waitsAfter)), [[10], [6], []]);
});

Deno.test("a submission notices if workers have stored only some parts of a job", async () => {
  const worker = keeper("a");
  const ids = [taskIdIn(INFO.id, 1), taskIdIn(INFO.id, 2)];
  const kept = { holders: held("inputs", worker) };
  const outcome = async (stored: number, isRestAccepted = false) => {
    const tasks = ids.map((id, at) => task(at < stored ? kept : {}, { id, count: 2 }));
    const bench = new SchedulerBench(undefined, tasks, []);
    let hasWaited = false;
    const isWhole = await awaitParts(ids, {
      scheduler: bench.scheduler,
      outageMs: 0,
      next: () => assert.fail("Nothing is being uploaded"),
      waitFor(_subject, isDone) {
        hasWaited = !isDone();
        for (const id of isRestAccepted ? ids : []) {
          bench.step({ type: "record_update", id, record: kept, from: worker.peer_id });
        }
        return Promise.resolve();
      },
    }, new AbortController().signal);
    return { hasWaited, isWhole };
  };
  assert.deepEqual(await outcome(0), { hasWaited: false, isWhole: true });
  assert.deepEqual(await outcome(2), { hasWaited: false, isWhole: true });
  assert.deepEqual(await outcome(1, true), { hasWaited: true, isWhole: true });
  assert.deepEqual(await outcome(1), { hasWaited: true, isWhole: false });
});

Deno.test("a submission waits for the answer of a dependency's keeper, and then for the upload", async () => {
  const worker = keeper("a");
  const part = taskIdIn(INFO.id, 1);
  const kept = { holders: held("inputs", worker) };
  const scheduler = new TaskScheduler(LAPTOP_ROLE);
  const now = systemClock.now();
  const step = (input: SchedulerInput) => scheduler.step(input, now, 0);
  step({ type: "room", workers: [worker] });
  for (const one of [task(kept, { id: part }), task({}, { after: [part] })]) {
    step({ type: "task", task: one, hasInputs: true, isNew: true });
  }
  const answers: SchedulerInput[] = [
    { type: "synced", worker: worker.peer_id, query: 1, unknown: [] },
    { type: "record_update", id: INFO.id, record: kept, from: worker.peer_id },
  ];
  await awaitKeeper(INFO.id, {
    scheduler,
    outageMs: 0,
    next: () => Promise.resolve(void step(answers.shift() ?? assert.fail("It is stored"))),
    waitFor: () => assert.fail("The room is in view"),
  }, new AbortController().signal);
  assert.deepEqual(answers, []);
});
