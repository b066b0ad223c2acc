/** Tests what keepers do with the runs of both sides of a partition, when the records cross it. */

import { deepEqual, equal } from "node:assert/strict";
import { MINUTE_MS } from "../../../lib/base/time.ts";
import type { SeenWorker } from "../../../lib/keeper/core/presence.ts";
import { sourcesOf } from "../../../lib/keeper/core/run_sources.ts";
import { taskState } from "../../../lib/keeper/core/task_record.ts";
import type { Run, TaskRecord } from "../../../lib/protocol/job/task.ts";
import { SchedulerBench } from "./scheduler_bench.ts";
import { held, keeper, run, task } from "./tasks.ts";

const A = keeper("a");
const B = keeper("b");
const ON_B = { worker: B.peer_id };
const WRITTEN_OFF = { end: { state: "lost", at_ms: 0, is_presumed: true } } as const;

function benchOf(self: SeenWorker | undefined, record: Partial<TaskRecord>, online: SeenWorker[]) {
  const holders = held("inputs", A, B);
  const bench = new SchedulerBench(self?.peer_id, [task({ holders, ...record })], online);
  bench.wait(2 * MINUTE_MS);
  return bench;
}

/** Returns the runs that a keeper starts or ends. */
function actions(bench: SchedulerBench): string[] {
  return [...bench.begun("start"), ...bench.begun("end")].map(({ operation }) =>
    operation.type === "end" ? `${operation.how} ${operation.run.number}` : operation.type
  );
}

const RIVALS: [string, Run[]][] = [
  ["a newer run", [run(1), run(2, undefined, ON_B)]],
  ["the last run allowed", [run(1), run(3, undefined, ON_B)]],
  ["a newer result", [run(1), run(2, "succeeded", ON_B)]],
  ["an older result", [run(1, "succeeded", ON_B), run(2, undefined, WRITTEN_OFF)]],
];

for (const [rival, runs] of RIVALS) {
  Deno.test(`partition: a run gives way to ${rival} only once that is within reach`, () => {
    const bench = benchOf(A, { runs }, [A]);
    deepEqual(actions(bench), []);
    deepEqual(bench.scheduler.nextStep(bench.task), { actor: "runner", worker: A.peer_id });
    bench.workers = [A, B];
    bench.wait(0);
    deepEqual(actions(bench), [
      `replace ${runs.find(({ worker }) => worker === A.peer_id)?.number}`,
    ]);
  });
}

Deno.test("partition: an earlier run continues if the newer one is lost, and is followed", () => {
  const bench = benchOf(A, { runs: [run(1), run(2, "lost", ON_B)] }, [A, B]);
  deepEqual(actions(bench), []);
  deepEqual(sourcesOf(bench.task, bench), [{ run: run(1), worker: A.peer_id }]);
});

Deno.test("partition: a side starts one run once its own has died", () => {
  const bench = benchOf(A, { runs: [run(1), run(2, undefined, ON_B)] }, [A]);
  const [check] = bench.begun("collect").map(({ operation }) => operation);
  equal(check?.type === "collect" && check.run.number, 1);
  bench.step({ type: "run_unknown", id: bench.task.info.id, run: run(1), worker: A.peer_id });
  equal(taskState(bench.task), "running");
  deepEqual(actions(bench), ["start"]);
});

Deno.test("partition: the owner's requests and download reach a run that was spared", () => {
  const runs = [run(1), run(2, undefined, ON_B)];
  deepEqual(actions(benchOf(A, { runs, request: "stop" }, [A])), ["stop 1"]);
  deepEqual(actions(benchOf(A, { runs, request: "cancel" }, [A])), ["cancel 1"]);
  const fetched = [run(1), run(2, "succeeded", { ...ON_B, is_fetched: true })];
  deepEqual(actions(benchOf(A, { runs: fetched }, [A])), ["replace 1"]);
});

Deno.test("partition: a laptop that reaches both sides leaves the choice to the holders", () => {
  const runs = [run(1), run(2, undefined, ON_B)];
  deepEqual(actions(benchOf(undefined, { runs }, [A, B])), []);
  deepEqual(actions(benchOf(undefined, { runs, holders: [] }, [A, B])), ["replace 1"]);
});
