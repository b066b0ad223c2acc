/** Tests that a task is lost only while its worker is silent. */

import { deepEqual, equal } from "node:assert/strict";
import { MINUTE_MS, SECOND_MS } from "../../../lib/base/time.ts";
import { mayContinue, presumption } from "../../../lib/keeper/core/presumed_loss.ts";
import { mergeRecords, type Task, taskState } from "../../../lib/keeper/core/task_record.ts";
import type { TaskRecord } from "../../../lib/protocol/job/task.ts";
import { SchedulerBench } from "./scheduler_bench.ts";
import { held, INFO, keeper, run, task } from "./tasks.ts";

const A = keeper("a");
const B = keeper("b");
const PINNED = task({ holders: held("inputs", A), runs: [run(1)] }, { runs_max: 1 });
const PRESUMED = mergeRecords(PINNED.record, presumption(run(1)));

function tell(bench: SchedulerBench, record: TaskRecord): void {
  bench.step({ type: "record_update", id: INFO.id, record, from: B.peer_id });
}

function savedStates({ effects }: SchedulerBench): string[] {
  return effects.flatMap((effect) => effect.type === "save" ? taskState(effect.task) : []);
}

Deno.test("a job that cannot move is lost during each silence of its worker, and runs in between", () => {
  const bench = new SchedulerBench(undefined, [PINNED], [A, B]);
  const states = [[B], [A, B], [B], [A, B]].map((workers) => {
    bench.workers = workers;
    bench.wait(MINUTE_MS);
    return taskState(bench.task);
  });
  deepEqual(states, ["failed", "running", "failed", "running"]);
  equal(bench.task.record.runs[0]?.end, undefined);
});

Deno.test("a worker that hears of its own presumed loss neither fails the task nor deletes its inputs", () => {
  const bench = new SchedulerBench(A.peer_id, [PINNED], [A, B]);
  tell(bench, PRESUMED);
  deepEqual([savedStates(bench), bench.releases], [["running"], []]);
});

Deno.test("a keeper that cannot see the returned worker waits anew before it presumes the loss again", () => {
  const bench = new SchedulerBench(undefined, [PINNED], [B]);
  bench.wait(MINUTE_MS);
  tell(bench, { ...PINNED.record, runs: [run(1, undefined, { returns: 1 })] });
  bench.wait(INFO.grace_ms - 2 * SECOND_MS);
  equal(taskState(bench.task), "running");
  bench.wait(2 * SECOND_MS);
  equal(taskState(bench.task), "failed");
});

Deno.test("a keeper of 0.8.0 that repeats its presumption gets no reply, unless it lacks something else", () => {
  const bench = new SchedulerBench(A.peer_id, [PINNED], [A, B]);
  const replies = () => {
    bench.effects.length = 0;
    tell(bench, PRESUMED);
    return bench.effects.filter(({ type }) => type === "tell").length;
  };
  tell(bench, PRESUMED);
  equal(replies(), 0);
  bench.step({ type: "record_update", id: INFO.id, record: { request: "stop" } });
  equal(replies(), 1);
  equal(taskState(bench.task), "running");
});

Deno.test("a stop that was recorded during the silence ends the run when its worker is back", () => {
  const bench = new SchedulerBench(undefined, [PINNED], [B]);
  bench.wait(MINUTE_MS);
  bench.step({ type: "record_update", id: INFO.id, record: { request: "stop" } });
  bench.workers = [A, B];
  bench.wait(0);
  deepEqual(bench.begun("end").map(({ operation }) => operation.type === "end" && operation.how), [
    "stop",
  ]);
});

Deno.test("a withdrawal removes no end that a worker has reported", () => {
  const reported = mergeRecords(PINNED.record, { runs: [run(1, "lost")] });
  const merged = mergeRecords(reported, { runs: [run(1, undefined, { returns: 1 })] });
  deepEqual(merged.runs[0]?.end, { state: "lost", at_ms: 0 });
});

Deno.test("only a presumed loss leaves a failed task that its owner can still end", () => {
  const withRecord = (change: Partial<TaskRecord>): Task => ({
    ...PINNED,
    record: mergeRecords(PRESUMED, change),
  });
  const changes = [{}, { runs: [run(1, "lost")] }, { failure: "An input has changed" }];
  deepEqual(changes.map(withRecord).map(mayContinue), [true, false, false]);
});
