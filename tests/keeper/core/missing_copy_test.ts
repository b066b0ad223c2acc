/** Tests results that a living worker has lost, as after its disk was wiped. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { taskState } from "../../../lib/keeper/core/task_record.ts";
import type { Run } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema, sha256Schema } from "../../../lib/protocol/name/name.ts";
import { idOf, poolEntry } from "../../pool/core/members.ts";
import { SchedulerBench } from "./scheduler_bench.ts";
import { held, INFO, keeper, run, task } from "./tasks.ts";

const A = keeper("a");
const B = keeper("b");
const C = keeper("c");
const TRAINING = jobIdSchema.parse("job-bbbbbbbbbbbb");

/** Worker `b` keeps a training that has run on `a`, and a prediction that needs its results. */
function afterLoss(info: Partial<Run>, runsMax = INFO.runs_max): SchedulerBench {
  const done = run(1, "succeeded", { copies: [A.peer_id], ...info });
  const training = task({ runs: [done] }, { id: TRAINING, runs_max: runsMax });
  const bench = new SchedulerBench(B.peer_id, [training, task({}, { after: [TRAINING] })], [A, B]);
  bench.wait(2 * INFO.grace_ms);
  deepEqual([taskState(bench.task), bench.begun("start")], ["queued", []]);
  bench.step({ type: "run_unknown", id: TRAINING, run: done, worker: A.peer_id });
  return bench;
}

Deno.test("a task fails if the result that it needs is lost and will not be made again", () => {
  for (const bench of [afterLoss({ is_fetched: true }), afterLoss({}, 1)]) {
    match(
      bench.task.record.failure ?? "",
      /needs the results of job-b+, which have expired or were lost/,
    );
  }
});

Deno.test("a task waits for an offline worker that may have the result", () => {
  const bench = afterLoss({ is_fetched: true, copies: [A.peer_id, C.peer_id] });
  bench.wait(2 * INFO.grace_ms);
  equal(taskState(bench.task), "queued");
});

Deno.test("a task fails once the pool too has lost the result of one of its workers", () => {
  const pool = { ...poolEntry(), invite: null };
  const seat = idOf("slurm-1");
  const done = run(1, "succeeded", { worker: seat, is_fetched: true });
  const tasks = [task({ runs: [done] }, { id: TRAINING }), task({}, { after: [TRAINING] })];
  const bench = new SchedulerBench(B.peer_id, tasks, [B, pool]);
  const states = [seat, pool.peer_id].map((worker) => {
    bench.step({ type: "run_unknown", id: TRAINING, run: done, worker });
    bench.wait(2 * INFO.grace_ms);
    return taskState(bench.task);
  });
  deepEqual(states, ["queued", "failed"]);
});

Deno.test("a keeper stops asking a worker for the files of a run once it has denied them", () => {
  for (const state of ["succeeded", "failed"] as const) {
    const ended = run(1, state, { copies: [A.peer_id, C.peer_id] });
    const bench = new SchedulerBench(B.peer_id, [task({ runs: [ended] })], [A, B, C]);
    const sources = [A, C].map(({ peer_id: worker }) => {
      bench.step({ type: "run_unknown", id: INFO.id, run: ended, worker });
      return bench.scheduler.operationsOf(INFO.id)
        .flatMap((operation) => operation.type === "collect" ? operation.sources : []);
    });
    deepEqual(sources, [[C.peer_id], []], state);
  }
});

Deno.test("a lost result that nobody has downloaded is made again", () => {
  const bench = afterLoss({});
  const started = bench.begun("start").map(({ operation }) => operation);
  deepEqual(started, [{ type: "start", task: TRAINING, number: 2 }]);
  equal(taskState(bench.task), "queued");
});

Deno.test("a laptop gives a task to the worker that still has its dependency, not to a wiped one", () => {
  for (const [wiped, intact] of [[A, B], [B, A]] as const) {
    const holders = [
      { worker: wiped.peer_id, version: 2, rank: 0, has: "nothing" },
      { worker: intact.peer_id, version: 1, rank: 1, has: "inputs" },
    ] as const;
    const training = task({ holders: [...holders] }, { id: TRAINING });
    const bench = new SchedulerBench(undefined, [training, task({}, { after: [TRAINING] })], [
      A,
      B,
    ]);
    const offers = bench.begun("replicate").map(({ operation }) => operation);
    deepEqual(offers, [{ type: "replicate", task: INFO.id, to: intact.peer_id }]);
  }
});

Deno.test("a laptop believes a wiped worker although another has already reported its loss", () => {
  for (const [wiped, intact] of [[A, B], [B, A]] as const) {
    const done = run(1, "succeeded", { copies: [A.peer_id, B.peer_id], is_fetched: true });
    const training = task({ holders: held("record", wiped, intact), runs: [done] }, {
      id: TRAINING,
    });
    const prediction = task({ holders: held("record", wiped, intact) }, { after: [TRAINING] });
    const bench = new SchedulerBench(undefined, [training, prediction], []);
    bench.silent = wiped.peer_id;
    bench.workers = [A, B];
    bench.wait(0);
    const emptied = [{ worker: wiped.peer_id, version: 2, rank: 0, has: "nothing" } as const];
    const query = bench.effects.findLast((one) =>
      one.type === "query" && one.worker === wiped.peer_id
    );
    ok(query?.type === "query");
    const record = { holders: emptied, runs: [] };
    bench.step({ type: "record_update", id: TRAINING, record, from: intact.peer_id });
    bench.step({ ...query, type: "synced", unknown: [TRAINING, INFO.id] });
    bench.wait(0);
    const offers = bench.begun("replicate").map(({ operation }) => operation);
    deepEqual(offers, [{ type: "replicate", task: INFO.id, to: intact.peer_id }]);
  }
});

Deno.test("a laptop remembers a wiped worker's denial that arrives before the list of holders", () => {
  for (const [wiped, intact] of [[A, B], [B, A]] as const) {
    const tasks = [task({}, { id: TRAINING }), task({}, { after: [TRAINING] })];
    const bench = new SchedulerBench(undefined, tasks, [], { wiped: [wiped.peer_id] });
    bench.silent = intact.peer_id;
    bench.workers = [A, B];
    bench.wait(0);
    const done = run(1, "succeeded", { copies: [intact.peer_id], is_fetched: true });
    const record = { holders: held("nothing", wiped, intact), runs: [done] };
    const query = bench.effects.findLast((one) =>
      one.type === "query" && one.worker === intact.peer_id
    );
    ok(query?.type === "query");
    bench.step({ type: "record_update", id: TRAINING, record, from: intact.peer_id });
    bench.step({ ...query, type: "synced", unknown: [INFO.id] });
    const offers = bench.begun("replicate").map(({ operation }) => operation);
    deepEqual(offers, [{ type: "replicate", task: INFO.id, to: intact.peer_id }]);
  }
});

Deno.test("a laptop sends the inputs to a worker that has only an outdated result", () => {
  const digest = sha256Schema.parse("1".repeat(64));
  const end = { state: "succeeded", at_ms: 0, digest } as const;
  const downloaded = run(2, undefined, { end, copies: [A.peer_id], is_fetched: true });
  const training = task({ holders: held("record", A), runs: [downloaded] }, { id: TRAINING });
  // The keeper that knew which model this run has read is lost.
  const prediction = task({
    holders: [...held("inputs", B), ...held("record", A)],
    runs: [run(1, "succeeded", { copies: [A.peer_id] })],
  }, { after: [TRAINING] });
  const bench = new SchedulerBench(undefined, [training, prediction], [A]);
  bench.wait(2 * INFO.grace_ms);
  const offers = bench.begun("replicate").map(({ operation }) => operation);
  deepEqual(offers, [{ type: "replicate", task: INFO.id, to: A.peer_id }]);
});

Deno.test("a task fails if its dependency was cancelled and has only an outdated result", () => {
  const read = sha256Schema.parse("1".repeat(64));
  const downloaded = sha256Schema.parse("2".repeat(64));
  const MODEL = jobIdSchema.parse("job-cccccccccccc");
  const copies = [A.peer_id];
  const end = { state: "succeeded", at_ms: 0, digest: downloaded } as const;
  const stateWith = (origin: typeof read) => {
    const tasks = [
      task({ runs: [run(1, undefined, { end, copies, is_fetched: true })] }, { id: MODEL }),
      task({
        runs: [run(1, "succeeded", { copies, origins: [origin] })],
        request: "cancel",
      }, { id: TRAINING, after: [MODEL] }),
      task({}, { after: [TRAINING] }),
    ];
    const bench = new SchedulerBench(B.peer_id, tasks, [A, B]);
    bench.wait(2 * INFO.grace_ms);
    return taskState(bench.task);
  };
  deepEqual([stateWith(read), stateWith(downloaded)], ["failed", "queued"]);
});

Deno.test("a laptop sends a task again whose result a wiped worker has lost", () => {
  const after = (has: "record" | "nothing", { day = 1, copies = [A], runsMax = 3 } = {}) => {
    const runs = [run(1, "succeeded", { copies: copies.map(({ peer_id }) => peer_id) })];
    const done = task({ holders: held(has, ...copies), runs }, { runs_max: runsMax });
    const bench = new SchedulerBench(undefined, [done], [A, B], { day, wiped: [A.peer_id] });
    const operations = bench.scheduler.operationsOf(INFO.id).map(({ type }) => type);
    return [bench.scheduler.nextStep(bench.task).actor, ...operations];
  };
  deepEqual(after("record"), ["submitter", "replicate"]);
  deepEqual(
    after("nothing"),
    ["submitter", "replicate"],
    "an earlier command has heard the denial",
  );
  deepEqual(after("record", { copies: [A, B] }), ["owner"], "the backup has a copy");
  deepEqual(after("record", { runsMax: 1 }), ["nobody"]);
  deepEqual(after("record", { day: 8 }), ["nobody"], "it may have been downloaded elsewhere");
});
