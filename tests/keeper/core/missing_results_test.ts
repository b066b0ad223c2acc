/** Tests what a personal computer concludes about a result that it has not downloaded. */

import { equal } from "node:assert/strict";
import { areResultsMissing } from "../../../lib/keeper/core/next_step.ts";
import { type Task, TEMPORARY_RANK } from "../../../lib/keeper/core/task_record.ts";
import { SchedulerBench } from "./scheduler_bench.ts";
import { held, INFO, keeper, run, task } from "./tasks.ts";

const A = keeper("a");
const B = keeper("b");
const RESULT = run(1, "succeeded", { copies: [A.peer_id] });
const DONE = { holders: held("record", A), runs: [RESULT] };
const BACKED_UP = {
  holders: held("record", A, B),
  runs: [{ ...RESULT, copies: [A.peer_id, B.peer_id] }],
};

function isMissing({ scheduler, task }: SchedulerBench): boolean {
  return areResultsMissing(task, scheduler.nextStep(task));
}

const CASES: [string, Task, day: number, isMissing: boolean][] = [
  ["a recent result, which is made again", task(DONE), 1, false],
  ["a recent result of the only allowed run", task(DONE, { runs_max: 1 }), 1, true],
  ["an old result", task(DONE), 30, true],
  ["an old result that an offline backup has", task(BACKED_UP), 30, false],
  ["a downloaded result", task({ ...DONE, runs: [{ ...RESULT, is_fetched: true }] }), 30, false],
];
for (const [name, one, day, expected] of CASES) {
  Deno.test(`missing results: a worker is wiped with ${name}`, () => {
    // A command that only lists jobs takes no inputs, and a second computer has none.
    for (const hasInputs of [true, false]) {
      const bench = new SchedulerBench(undefined, [], [A], { day, wiped: [A.peer_id] });
      bench.step({ type: "task", task: one, hasInputs });
      equal(isMissing(bench), expected, `hasInputs: ${hasInputs}`);
      bench.workers = [];
      bench.wait(0);
      equal(isMissing(bench), expected, "after the worker has left");
    }
  });
}

Deno.test("missing results: an old one is wiped while a laptop watches, and is then restored", () => {
  const bench = new SchedulerBench(undefined, [task(DONE)], [A], { day: 30 });
  bench.step({ type: "record_update", id: INFO.id, record: DONE, from: A.peer_id });
  equal(isMissing(bench), false);
  bench.wiped = [A.peer_id];
  bench.step({ type: "relinked", worker: A.peer_id });
  equal(isMissing(bench), true);
  const holders = DONE.holders.map((holder) => ({ ...holder, version: 9 }));
  bench.step({ type: "record_update", id: INFO.id, record: { holders }, from: A.peer_id });
  equal(isMissing(bench), false);
});

Deno.test("missing results: a pool may still have what its temporary worker denies", () => {
  const holders = held("nothing", A).map((holder) => ({ ...holder, rank: TEMPORARY_RANK }));
  equal(isMissing(new SchedulerBench(undefined, [task({ ...DONE, holders })], [A])), false);
});
