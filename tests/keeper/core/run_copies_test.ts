/** Tests how keepers copy a run's result, correct a record that lists a lost copy, and go on from there. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import type { JobId } from "../../../lib/base/id.ts";
import { SYNC_PATIENCE_MS } from "../../../lib/keeper/core/presence.ts";
import { workersWith } from "../../../lib/keeper/core/run_copies.ts";
import { keepersOf, taskState } from "../../../lib/keeper/core/task_record.ts";
import { type CopyState, type Run, taskIdIn } from "../../../lib/protocol/job/task.ts";
import { sha256Schema } from "../../../lib/protocol/name/name.ts";
import { SchedulerBench } from "./scheduler_bench.ts";
import { held, INFO, keeper, run, task } from "./tasks.ts";

const A = keeper("a");
const B = keeper("b");
const C = keeper("c");
const a = A.peer_id;
const b = B.peer_id;
const c = C.peer_id;
const PART = taskIdIn(INFO.id, 1);
const READ = sha256Schema.parse("1".repeat(64));
const DOWNLOADED = sha256Schema.parse("2".repeat(64));
const ON_A = { holders: held("record", A), runs: [run(1, "succeeded", { copies: [a] })] };
const ON_BOTH = { holders: held("record", A, B), runs: [run(1, "succeeded", { copies: [a, b] })] };

function withState(worker: typeof a, state: CopyState, rest: Partial<Run> = {}): Run {
  return run(1, "succeeded", {
    copies: [a],
    corrections: [{ worker, version: 1, state }],
    ...rest,
  });
}

function operations({ scheduler }: SchedulerBench, id: JobId = INFO.id): string[] {
  return scheduler.operationsOf(id)
    .map((one) => one.type === "replicate" ? `${one.task} to ${one.to}` : one.type);
}

Deno.test("copies: a task is queued again only if its result is lost, and may be made again", () => {
  const lost = withState(a, "lost");
  const rows = [
    [task({ runs: [lost] }), "queued"],
    [task({ runs: [lost], request: "cancel" }), "cancelled"],
    [task({ runs: [lost], failure: "No inputs" }), "failed"],
    [task({ runs: [lost, run(2, "failed")] }), "failed"],
    [task({ runs: [lost, run(2, "succeeded")] }), "succeeded"],
    [task({ runs: [lost] }, { runs_max: 1 }), "succeeded"],
    [task({ runs: [{ ...lost, copies: [a, b] }] }), "succeeded"],
    [task({ runs: [{ ...lost, is_fetched: true }] }), "succeeded"],
    [task({ runs: [withState(a, "removed")] }), "succeeded"],
  ] as const;
  deepEqual(rows.map(([one]) => taskState(one)), rows.map(([, state]) => state));
});

Deno.test("copies: a wiped worker withdraws its listed copy until it has fetched another", () => {
  const bench = new SchedulerBench(b, [], [A, B], { disk: "lost" });
  bench.step({ type: "task", task: task(ON_BOTH), hasInputs: false, isReceived: true });
  deepEqual([keepersOf(bench.task), operations(bench)], [[a], ["collect"]]);
  bench.disk = "stored";
  bench.step({ type: "finished", id: bench.begun("collect")[0]?.id ?? 0, outcome: "done" });
  deepEqual([keepersOf(bench.task), operations(bench)], [[a, b], []]);
});

Deno.test("copies: a wiped worker saves a task whose record describes it correctly", () => {
  const bench = new SchedulerBench(b, [], [A, B]);
  const offered = task({ holders: held("inputs", A, B) });
  bench.step({ type: "task", task: offered, hasInputs: true, isReceived: true });
  ok(bench.effects.some(({ type }) => type === "save"));
});

Deno.test("copies: a worker looks at its disk when it is asked, or is said to have lost a copy", () => {
  const bench = new SchedulerBench(a, [task(ON_A)], [A], { disk: "stored" });
  bench.step({ type: "record_update", id: INFO.id, record: { runs: [withState(a, "lost")] } });
  equal(taskState(bench.task), "succeeded");
  bench.disk = "lost";
  bench.step({ type: "check_copies", ids: [INFO.id] });
  equal(taskState(bench.task), "queued");
});

Deno.test("copies: a leaving worker does not rely on a wiped one that has only the record", () => {
  const bench = new SchedulerBench(a, [task(ON_BOTH)], [A, B], { wiped: [b] });
  bench.wiped = [];
  const holders = [{ worker: b, version: 3, rank: 1, has: "record" } as const];
  bench.step({ type: "record_update", id: INFO.id, record: { holders }, from: b });
  bench.step({ type: "leaving", departure: "retirement" });
  const states = () => bench.scheduler.handovers.map((one) => [one.isLastCopy, one.isPending]);
  deepEqual(states(), [[true, true]]);
  const runs = [run(1, "succeeded", { corrections: [{ worker: b, version: 2, state: "stored" }] })];
  bench.step({ type: "record_update", id: INFO.id, record: { runs }, from: b });
  deepEqual(states(), []);
});

Deno.test("copies: a leaving worker tells a wiped one again that a task has ended", () => {
  const cancelled = task({ holders: held("nothing", A, B), request: "cancel" });
  const bench = new SchedulerBench(a, [cancelled], [A, B], { wiped: [b] });
  bench.step({ type: "leaving", departure: "retirement" });
  deepEqual(operations(bench), [`${INFO.id} to ${b}`]);
  bench.step({ type: "record_update", id: INFO.id, record: bench.task.record, from: b });
  deepEqual([operations(bench), bench.scheduler.handovers], [[], []]);
});

Deno.test("copies: a worker that would not fetch a result again is passed over", () => {
  const done = task({ ...ON_BOTH, runs: [withState(b, "removed", { copies: [a, b] })] });
  const bench = new SchedulerBench(a, [done], [A, B]);
  bench.step({ type: "leaving", departure: "retirement" });
  const [handover] = bench.scheduler.handovers;
  deepEqual([handover?.isLastCopy, handover?.isPending], [true, false]);
  bench.workers = [A, B, C];
  bench.wait(0);
  deepEqual(operations(bench), [`${INFO.id} to ${c}`]);
});

Deno.test("copies: discarded results are neither fetched nor made again", () => {
  for (const [record, left] of [[ON_A, []], [ON_BOTH, [b]]] as const) {
    const bench = new SchedulerBench(a, [task(record)], [A, B], { disk: "removed" });
    bench.wait(2 * INFO.grace_ms);
    deepEqual(bench.task.record.runs.flatMap((one) => workersWith(one)), left);
    deepEqual([bench.begun("start"), bench.begun("collect")], [[], []]);
  }
});

Deno.test("copies: a laptop sends a lost task again, unless it is cancelled", () => {
  const bench = new SchedulerBench(undefined, [task(ON_A)], [A], { wiped: [a] });
  deepEqual([taskState(bench.task), operations(bench)], ["queued", [`${INFO.id} to ${a}`]]);
  bench.step({ type: "record_update", id: INFO.id, record: { request: "cancel" } });
  deepEqual([taskState(bench.task), operations(bench)], ["cancelled", []]);
});

Deno.test("copies: a wiped worker gets a merge only after its shard", () => {
  const tasks = [task(ON_A, { id: PART }), task(ON_A, { after: [PART] })];
  const bench = new SchedulerBench(undefined, tasks, [A], { wiped: [a] });
  deepEqual([operations(bench, PART), operations(bench)], [[`${PART} to ${a}`], []]);
  const holders = [{ worker: a, version: 3, rank: 0, has: "inputs" } as const];
  bench.step({ type: "record_update", id: PART, record: { holders }, from: a });
  deepEqual(operations(bench), [`${INFO.id} to ${a}`]);
});

Deno.test("copies: a task waits for the restarting keeper of its dependency, not for a wiped one", () => {
  const runs = [run(1, "succeeded", { copies: [a, b], is_fetched: true })];
  const tasks = [
    task({ holders: held("nothing", A, B), runs }, { id: PART }),
    task({}, { after: [PART] }),
  ];
  const bench = new SchedulerBench(undefined, tasks, [A], { wiped: [a] });
  bench.wait(2 * INFO.grace_ms);
  deepEqual(bench.begun("replicate").filter(({ operation }) => operation.task === INFO.id), []);
  bench.workers = [A, B];
  bench.wait(0);
  deepEqual([taskState(bench.task), operations(bench)], ["queued", [`${INFO.id} to ${b}`]]);
});

Deno.test("copies: a new task is offered only once the keeper of its dependency has answered", () => {
  const bench = new SchedulerBench(undefined, [task(ON_A, { id: PART })], [A]);
  bench.silent = a;
  bench.step({ type: "relinked", worker: a });
  bench.step({ type: "task", task: task({}, { after: [PART] }), hasInputs: true, isNew: true });
  deepEqual(operations(bench), []);
  // A worker that has been silent for long may return with an empty folder at any moment.
  bench.wait(2 * SYNC_PATIENCE_MS);
  deepEqual(operations(bench), []);
  bench.silent = undefined;
  bench.step({ type: "relinked", worker: a });
  deepEqual(operations(bench), [`${INFO.id} to ${a}`]);
});

Deno.test("copies: a closed dependency is sent ahead once, and only if the task may still run", () => {
  const runs = [run(1, "succeeded", { copies: [a], is_fetched: true })];
  const offers = (failure: { failure?: string }) => {
    const bench = new SchedulerBench(a, [
      task({ holders: held("nothing", A, B), runs }, { id: PART }),
      task(failure, { after: [PART] }),
    ], [A, B]);
    bench.step({ type: "leaving", departure: "retirement" });
    const [first] = operations(bench);
    bench.step({ type: "record_update", id: PART, record: {}, from: b });
    return [first, operations(bench)[0]];
  };
  deepEqual(offers({}), [`${PART} to ${b}`, `${INFO.id} to ${b}`]);
  deepEqual(offers({ failure: "No inputs" }), [`${INFO.id} to ${b}`, `${INFO.id} to ${b}`]);
});

Deno.test("copies: an outdated result needs no backup", () => {
  const runs = [run(1, "succeeded", { copies: [a], origins: [READ] })];
  for (const failure of [{}, { failure: "Its dependency was cancelled" }]) {
    const done = task({ holders: held("record", A), runs, ...failure }, { after: [PART] });
    deepEqual([READ, DOWNLOADED].map((one) => keepersOf({ ...done, accepted: [one] })), [[a], []]);
  }
});

Deno.test("copies: an outdated task is queued, and fails if it cannot run again", () => {
  const after = (model: Partial<Run>, { day = 1, runsMax = 3 } = {}) => {
    const bench = new SchedulerBench(
      undefined,
      [
        task({}, { id: PART }),
        task({ runs: [run(1, "succeeded", { origins: [READ] })] }, {
          after: [PART],
          runs_max: runsMax,
        }),
      ],
      [A],
      { day },
    );
    equal(taskState(bench.task), "succeeded");
    const end = { state: "succeeded", at_ms: 0, digest: DOWNLOADED } as const;
    const runs = [run(2, undefined, { worker: c, end, is_fetched: true, ...model })];
    bench.step({ type: "record_update", id: PART, record: { runs } });
    return `${taskState(bench.task)}: ${bench.task.record.failure}`;
  };
  equal(after({}), "queued: undefined");
  match(after({}, { day: 70 }), /^failed: It could not start for 60 days/);
  match(after({}, { runsMax: 1 }), /^failed: It was made from other results/);
  const corrections = [{ worker: c, version: 1, state: "lost" } as const];
  match(after({ corrections }), /^failed: It needs the results .* were lost/);
});

Deno.test("copies: the exchange with a worker that drops corrections comes to an end", () => {
  const current = new SchedulerBench(a, [task(ON_BOTH)], [A, B], { disk: "lost" });
  const old = new SchedulerBench(b, [task(ON_BOTH)], [A, B]);
  const deliver = (sender: SchedulerBench, receiver: SchedulerBench, from: typeof a) => {
    const told = sender.effects.splice(0).filter((one) => one.type === "tell");
    for (const { task: { record } } of told) {
      const runs = record.runs.map(({ corrections: _dropped, ...rest }) => rest);
      receiver.step({ type: "record_update", id: INFO.id, record: { ...record, runs }, from });
    }
    return told.length;
  };
  const counts = [1, 2, 3, 4].map(() => deliver(current, old, a) + deliver(old, current, b));
  deepEqual([counts[0] !== 0, counts[3]], [true, 0]);
  deepEqual(current.task.record.runs.flatMap((one) => workersWith(one)), [b]);
});

Deno.test("a worker backs up the only copy of a result whose dependency it does not know", () => {
  const done = run(1, "succeeded", { worker: B.peer_id, copies: [B.peer_id] });
  const holders = [...held("inputs", A), ...held("record", B)];
  const bench = new SchedulerBench(B.peer_id, [], [B, keeper("c")]);
  const prediction = task({ holders, runs: [done] }, { after: [taskIdIn(INFO.id, 1)] });
  bench.step({ type: "task", task: prediction, hasInputs: false });
  bench.wait(2 * INFO.grace_ms);
  const offers = bench.begun("replicate").map(({ operation }) => operation);
  deepEqual(offers, [{ type: "replicate", task: INFO.id, to: keeper("c").peer_id }]);
});
