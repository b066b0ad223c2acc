/** A job that cannot go on ends after 60 days, and no other does. */

import assert from "node:assert/strict";
import { DAY_MS, HOUR_MS, instant, SECOND_MS } from "../../../lib/base/time.ts";
import { summarizeJob } from "../../../lib/keeper/core/job_summary.ts";
import { TaskScheduler } from "../../../lib/keeper/core/scheduler.ts";
import { StalledJobs } from "../../../lib/keeper/core/stalled_job.ts";
import { mergeRecords, type Task } from "../../../lib/keeper/core/task_record.ts";
import { taskIdIn, type TaskRecord } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { INFO, keeper, roomFacts, run, task } from "./tasks.ts";

const TRAINING = jobIdSchema.parse("job-bbbbbbbbbbbb");
const DONE = { runs: [run(1, "succeeded")] };
const RECENT = { runs: [run(1, undefined, { end: { state: "succeeded", at_ms: 30 * DAY_MS } })] };

function batch(count: number, ...records: Partial<TaskRecord>[]): Task[] {
  return records.map((record, at) => task(record, { id: taskIdIn(INFO.id, at + 1), count }));
}

/** Returns the changes of a keeper that starts on this day, and checks every hour. */
function changesOf(
  tasks: readonly Task[],
  day: number,
  { hours = 24, training, blindHour }: { hours?: number; training?: Task; blindHour?: number } = {},
) {
  const stalled = new StalledJobs();
  const room = roomFacts([run(1).worker], [...tasks, ...training ? [training] : []]);
  return Array.from({ length: hours + 1 }, (_, hour) => hour).flatMap((hour) =>
    stalled.check(hour === blindHour ? [] : tasks, room, day * DAY_MS + hour * HOUR_MS)
  );
}

Deno.test("stalled job: a queued task fails after 60 days, with what has kept it waiting", () => {
  const waiting = task({ trouble: { at_ms: 0, reason: "The mount lab is empty" } });
  assert.deepEqual(changesOf([waiting], 59), []);
  const failure = "It could not start for 60 days: The mount lab is empty";
  const trouble = { at_ms: 61 * DAY_MS, reason: "Nothing has run for 60 days" };
  assert.deepEqual(changesOf([waiting], 60), [{ id: INFO.id, record: { failure, trouble } }]);
});

Deno.test("stalled job: a keeper that was away itself first waits a day for the others", () => {
  assert.deepEqual(changesOf([task()], 200, { hours: 23 }), []);
  assert.deepEqual(changesOf([task()], 200, { blindHour: 12 }), []);
  assert.equal(changesOf([task()], 200).length, 1);
});

Deno.test("stalled job: progress of another task, or of the awaited training, restarts the wait", () => {
  assert.deepEqual(changesOf(batch(2, RECENT, {}), 61), []);
  assert.deepEqual(changesOf(batch(2, { runs: [run(1)] }, {}), 61), []);
  const after = (record: Partial<TaskRecord>) =>
    changesOf([task({}, { after: [TRAINING] })], 61, { training: task(record, { id: TRAINING }) })
      .length;
  assert.deepEqual([{}, { runs: [run(1)] }, RECENT, DONE].map(after), [0, 0, 0, 1]);
});

Deno.test("stalled job: a run whose worker never returns does not keep its job open", () => {
  const abandoned = task({ runs: [run(1, undefined, { worker: keeper("b").peer_id })] });
  assert.match(changesOf([abandoned], 61)[0]?.record.failure ?? "", /could not start for 60 days/);
});

Deno.test("stalled job: tasks that never arrive count as cancelled, and the job ends once", () => {
  const tasks = batch(3, DONE);
  assert.equal(summarizeJob(tasks).state, "queued");
  const [change] = changesOf(tasks, 61);
  const ended = tasks.map((one) => ({
    ...one,
    record: mergeRecords(one.record, change?.record ?? {}),
  }));
  assert.deepEqual(summarizeJob(ended), {
    state: "cancelled",
    counts: { queued: 0, running: 0, succeeded: 1, failed: 0, cancelled: 2 },
  });
  assert.deepEqual(changesOf(ended, 62), []);
});

Deno.test("an idle keeper ends a batch whose only stored task was downloaded", () => {
  const worker = keeper("a");
  const scheduler = new TaskScheduler({ name: "worker", self: worker.peer_id });
  for (const one of batch(2, { runs: [run(1, "succeeded", { is_fetched: true })] })) {
    scheduler.step({ type: "task", task: one, hasInputs: false }, instant(0), 0);
  }
  const state = () => summarizeJob([...scheduler.tasks]).state;
  assert.deepEqual([scheduler.isIdle, state()], [true, "queued"]);
  let ticks = 0;
  for (let ms = 0; ms < 26 * HOUR_MS; ms += 10 * SECOND_MS) {
    if (!scheduler.needsTick(instant(ms))) continue;
    ticks++;
    scheduler.step({ type: "room", workers: [worker] }, instant(ms), 60 * DAY_MS + ms);
    scheduler.step({ type: "tick" }, instant(ms), 60 * DAY_MS + ms);
  }
  assert.deepEqual([ticks, state()], [26, "cancelled"]);
});
