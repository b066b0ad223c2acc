/** Tests what a client does with a task that its last holder no longer knows. */

import { equal, ok } from "node:assert/strict";
import { DAY_MS } from "../../../lib/base/time.ts";
import { SPARE_DAYS } from "../../../lib/files/core/retention.ts";
import { taskState } from "../../../lib/keeper/core/task_record.ts";
import { START_DATE_MS } from "../../support/clocks.ts";
import { SchedulerBench } from "./scheduler_bench.ts";
import { INFO, keeper, task } from "./tasks.ts";

/** Starts a client `days` after it submitted a task that its worker has forgotten. */
function returnAfter(days: number): SchedulerBench {
  const worker = keeper("a").peer_id;
  const holders = [{ worker, version: 1, rank: 0, has: "inputs" } as const];
  const submitted = task({ holders }, { submitted_at_ms: START_DATE_MS - days * DAY_MS });
  const bench = new SchedulerBench(undefined, [submitted]);
  bench.silent = worker;
  bench.step({ type: "relinked", worker });
  const query = bench.effects.findLast((effect) => effect.type === "query");
  ok(query);
  bench.step({ ...query, type: "synced", unknown: [INFO.id] });
  bench.wait(10_000);
  return bench;
}

Deno.test("a client that has just started does not revive a task that may have expired", () => {
  const bench = returnAfter(SPARE_DAYS + 1);
  equal(taskState(bench.task), "failed");
  equal(bench.begun("start").length + bench.begun("replicate").length, 0);
});

Deno.test("a client submits a forgotten task again if it cannot have expired", () => {
  const bench = returnAfter(SPARE_DAYS - 1);
  equal(bench.task.record.failure, undefined);
  ok(bench.begun("start").length + bench.begun("replicate").length > 0);
});
