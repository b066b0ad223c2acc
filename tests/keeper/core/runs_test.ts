/** Tests how a keeper queues, replaces and gives up runs. */

import assert from "node:assert/strict";
import { acceptedOrigins, validResults } from "../../../lib/keeper/core/task_record.ts";
import { OFFLINE } from "../../../lib/protocol/compat/sentences.ts";
import { type Run, taskIdIn } from "../../../lib/protocol/job/task.ts";
import { sha256Schema } from "../../../lib/protocol/name/name.ts";
import { SchedulerBench } from "./scheduler_bench.ts";
import { INFO, keeper, run, task } from "./tasks.ts";

const A = keeper("a");
const B = keeper("b");

Deno.test("runs: an older run is replaced, which does not cancel its task", () => {
  const runs = [run(1, undefined, { worker: B.peer_id }), run(2)];
  const bench = new SchedulerBench(A.peer_id, [task({ runs })], [A, B]);
  assert.deepEqual(bench.begun("end").map(({ operation }) => operation), [
    { type: "end", task: INFO.id, run: runs[0], how: "replace" },
  ]);
});

Deno.test("runs: a failed task stops waiting for a run whose worker is gone", () => {
  const runs = [run(1, undefined, { worker: B.peer_id })];
  const bench = new SchedulerBench(A.peer_id, [task({ runs, failure: "An input has changed" })]);
  bench.wait(2 * INFO.grace_ms);
  assert.equal(bench.task.record.runs[0]?.end?.reason, OFFLINE);
  assert.equal(bench.task.record.runs[0]?.end?.is_presumed, true);
});

Deno.test("runs: a result counts only if it was made from the result that was downloaded", () => {
  const [first, second] = ["1", "2"].map((digit) => sha256Schema.parse(digit.repeat(64)));
  assert.ok(first && second);
  const end = { state: "succeeded", at_ms: 0, digest: first } as const;
  const training = task({ runs: [run(1, undefined, { end, is_fetched: true })] });
  const accepted = acceptedOrigins([training]);
  const counts = (origins: NonNullable<Run["origins"]>) =>
    validResults({ ...task({ runs: [run(1, "succeeded", { origins })] }), accepted }).length;
  assert.deepEqual([counts([first]), counts([second])], [1, 0]);
});

Deno.test("runs: a batch queues under its owner's name, and says how many tasks wait", () => {
  const tasks = [1, 2, 3].map((number) => task({}, { id: taskIdIn(INFO.id, number), count: 3 }));
  const { scheduler } = new SchedulerBench(A.peer_id, tasks);
  const { owner, backlog } = scheduler.needsOf(task({}, { id: taskIdIn(INFO.id, 1) }));
  assert.deepEqual([owner, backlog], [INFO.owner, 2]);
});

Deno.test("runs: a laptop leaves a reserved task alone, and then resumes its upload at that worker", () => {
  const workers = [keeper("a"), keeper("b")];
  for (const { peer_id: worker } of workers) {
    const bench = new SchedulerBench(undefined, [], workers);
    const reserved = task({ offered_to: [worker] });
    bench.step({ type: "task", task: reserved, hasInputs: true, isNew: true, isReserved: true });
    bench.wait(60_000);
    assert.deepEqual(bench.effects.filter(({ type }) => type === "begin"), []);
    bench.step({ type: "unreserved", id: INFO.id });
    const offers = bench.begun("replicate").map(({ operation }) => operation);
    assert.deepEqual(offers, [{ type: "replicate", task: INFO.id, to: worker }]);
  }
});
