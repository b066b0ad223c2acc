/** Tests how task records and the room's view become the rows of `jobs`. */

import assert from "node:assert/strict";
import { filterJobs, type JobFilter } from "../../../lib/client/tasks/job_listing.ts";
import { jobViews, type ViewSources } from "../../../lib/client/view/job_view.ts";
import { stateLabel } from "../../../lib/client/view/state_label.ts";
import type { JobView } from "../../../lib/client/view/task_view.ts";
import { nextStep } from "../../../lib/keeper/core/next_step.ts";
import { presumption } from "../../../lib/keeper/core/presumed_loss.ts";
import { acceptedOrigins, type Task } from "../../../lib/keeper/core/task_record.ts";
import { taskIdIn, type TaskInfo, type TaskRecord } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema, roomIdSchema, sha256Schema } from "../../../lib/protocol/name/name.ts";
import type { WorkerView } from "../../../lib/protocol/worker/worker.ts";
import { list, view, waiting } from "../../remote/run/waiting_room.ts";
import { INFO, roomFacts, run, task } from "../../keeper/core/tasks.ts";
import { idOf } from "../../pool/core/members.ts";

const A = idOf("a");
const KEEPER = view("a", {
  peer_id: A,
  metadata: { tags: [], properties: {} },
});
const HELD: Partial<TaskRecord> = { holders: [{ worker: A, version: 1, rank: 0, has: "inputs" }] };

function rows(tasks: Task[], sources: Partial<ViewSources> = {}): JobView[] {
  const { list: seen = list([KEEPER], []) } = sources;
  const online = seen.workers.filter(({ alive }) => alive).map(({ peer_id }) => peer_id);
  const room = roomFacts(online, tasks);
  return jobViews({
    list: seen,
    nextStep: (one) => nextStep(one, room),
    followed: [],
    partialResults: () => undefined,
    submissions: [],
    self: INFO.owner,
    tasks: tasks.map((one) => ({
      ...one,
      accepted: acceptedOrigins(one.info.after.map(room.taskOf)),
    })),
    runId: (id) => id,
    ...sources,
  });
}

function batch(count: number, records: Partial<TaskRecord>[]): Task[] {
  return records.map((record, at) => task(record, { id: taskIdIn(INFO.id, at + 1), count }));
}

const OFFLINE = { ...KEEPER, alive: false };
const STANDINGS: readonly [string, Partial<TaskRecord>, WorkerView, string][] = [
  ["kept by a worker", HELD, KEEPER, "queued queued"],
  ["kept by an offline worker", HELD, OFFLINE, "away queued"],
  ["kept by nobody", {}, KEEPER, "away queued"],
  ["running", { runs: [run(1)] }, KEEPER, "running running"],
  ["running on an offline worker", { runs: [run(1)] }, OFFLINE, "unknown unknown"],
  ["between two runs", { ...HELD, runs: [run(1, "lost")] }, KEEPER, "queued queued"],
  ["out of runs", { runs: [run(3, "lost")] }, KEEPER, "lost failed"],
  ["succeeded", { runs: [run(1, "succeeded")] }, OFFLINE, "done succeeded"],
  ["failed", { runs: [run(1, "failed")] }, KEEPER, "failed failed"],
  ["unable to start", { failure: "no model" }, KEEPER, "failed failed"],
  ["cancelled", { request: "cancel" }, KEEPER, "cancelled cancelled"],
];

for (const [name, record, worker, expected] of STANDINGS) {
  Deno.test(`job view: a task that is ${name}`, () => {
    const found = rows([task(record)], { list: list([worker], []) });
    assert.deepEqual(found.map((job) => `${stateLabel(job)} ${job.state}`), [expected]);
  });
}

Deno.test("job view: a task that is only presumed lost has no date of its end", () => {
  const records = [presumption(run(3)), { runs: [run(3, "lost")] }];
  const found = records.flatMap((record) => rows([task(record)], { list: list([OFFLINE], []) }));
  assert.deepEqual(found.map((job) => [stateLabel(job), job.endedAtMs]), [["lost", undefined], [
    "lost",
    0,
  ]]);
});

Deno.test("job view: an unfinished task names its failed GPU, also after it has moved", () => {
  const properties = { ...KEEPER.metadata.properties, gpu_index: 1, gpu_fault: "GPU is lost" };
  const current_job = { job_id: INFO.id, client_id: INFO.owner.client_id };
  const broken = view("a", {
    peer_id: A,
    status: "busy",
    current_job,
    metadata: { tags: [], properties },
  });
  const setback = (runs: TaskRecord["runs"], worker = KEEPER) =>
    rows([task({ ...HELD, runs })], { list: list([worker], []) })[0]?.tasks[0]?.setback;
  const lost = run(1, undefined, { end: { state: "lost", at_ms: 0, reason: "GPU 1 has failed" } });
  assert.equal(setback([run(1)]), undefined);
  assert.equal(setback([run(1)], broken), "GPU 1 has failed: GPU is lost");
  assert.equal(setback([lost, run(2)]), "Run 1 on a was lost: GPU 1 has failed");
  assert.equal(setback([lost, run(2, "succeeded")]), undefined);
});

Deno.test("job view: a success that is outdated hides neither a failure nor a cancellation", () => {
  const [read, downloaded] = ["1", "2"].map((digit) => sha256Schema.parse(digit.repeat(64)));
  assert.ok(read && downloaded);
  const training = taskIdIn(INFO.id, 1);
  const id = taskIdIn(INFO.id, 2);
  const end = { state: "succeeded", at_ms: 0, digest: downloaded } as const;
  const fetched = { runs: [run(1, undefined, { end, is_fetched: true })] };
  const states = (ending: Partial<TaskRecord>) =>
    [downloaded, read].map((origin) => {
      const runs = [run(1, "succeeded", { origins: [origin] })];
      return rows([
        task(fetched, { id: training, count: 2 }),
        task({ ...ending, runs }, { id, count: 2, after: [training] }),
      ])[0]?.state;
    });
  assert.deepEqual(states({ failure: "no inputs" }), ["succeeded", "failed"]);
  assert.deepEqual(states({ request: "cancel" }), ["succeeded", "cancelled"]);
});

Deno.test("job view: a request that a withdrawn task has left in the queue does not count", () => {
  const request = { ...waiting("b"), job_id: taskIdIn(INFO.id, 2) };
  const counts = (notice: Partial<TaskRecord>) => {
    const tasks = batch(2, [{ ...HELD, request: "cancel", ...notice }]);
    const [job] = rows(tasks, { list: list([KEEPER], [request]) });
    return [job?.state, job?.counts?.queued, job?.counts?.cancelled];
  };
  assert.deepEqual(counts({}), ["queued", 1, 1]);
  assert.deepEqual(counts({ job_size: 2, job_withdrawn: 1 }), ["cancelled", 0, 2]);
});

const DONE = { runs: [run(1, "succeeded")] };
const FAILED = { runs: [run(1, "failed")] };
const BATCHES: readonly [string, Task[], string][] = [
  ["runs while one task does", batch(3, [FAILED, { runs: [run(1)] }, HELD]), "running 0/3"],
  ["waits while one task does", batch(2, [DONE, HELD]), "queued 1/2"],
  ["has failed if one task has", batch(2, [DONE, FAILED]), "failed 1/2"],
  ["is unfinished until all is submitted", batch(3, [DONE]), "away 1/3"],
  ["is cancelled if it was interrupted", batch(3, [{ ...DONE, job_size: 1 }]), "cancelled 1/3"],
  [
    "has failed if an input was unusable",
    batch(2, [{ ...DONE, job_size: 1, job_rejected: 1 }]),
    "failed 1/2",
  ],
];

for (const [name, tasks, expected] of BATCHES) {
  Deno.test(`job view: a batch ${name}`, () => {
    assert.deepEqual(
      rows(tasks).map((job) =>
        `${job.jobId} ${stateLabel(job)} ${job.counts?.succeeded}/${job.counts?.total}`
      ),
      [`${INFO.id} ${expected}`],
    );
  });
}

Deno.test("job view: a queued task has its place, its keeper and its dependency", () => {
  const after = jobIdSchema.parse("job-bbbbbbbbbbbb");
  const queue = [waiting("first"), { ...waiting("ours"), job_id: INFO.id }];
  const [, job] = rows([task(HELD, { after: [after] })], { list: list([KEEPER], queue) });
  assert.deepEqual([job?.position, job?.keepers, job?.waitsFor], [2, [A], [after]]);
});

Deno.test("job view: a task waits for a result that only an offline worker has", () => {
  const after = jobIdSchema.parse("job-bbbbbbbbbbbb");
  const tasks = [task(HELD, { after: [after] }), task(DONE, { id: after })];
  const waitsFor = (worker: WorkerView) => rows(tasks, { list: list([worker], []) })[0]?.waitsFor;
  assert.deepEqual([waitsFor(KEEPER), waitsFor(OFFLINE)], [undefined, [after]]);
});

Deno.test("job view: results that no worker has are lost, unless nobody has to download them", () => {
  const shown = (tasks: Task[]) => rows(tasks).map((job) => [stateLabel(job), job.state]);
  const denied = {
    ...DONE,
    holders: [{ worker: A, version: 2, rank: 0, has: "nothing" } as const],
  };
  const discarded = {
    runs: [run(1, "succeeded", { corrections: [{ worker: A, version: 1, state: "removed" }] })],
  };
  for (const record of [denied, discarded]) {
    assert.deepEqual(shown([task(record)]), [["lost", "failed"]]);
    assert.match(rows([task(record)])[0]?.failure ?? "", /no worker has its results/);
  }
  assert.deepEqual(shown(batch(2, [DONE, denied])), [["failed", "failed"]]);
  const fetched = task({ ...denied, runs: [run(1, "succeeded", { is_fetched: true })] });
  const shard = task(denied, { part: { role: "shard", job_name: "cage" } });
  for (const one of [fetched, shard]) assert.equal(rows([one])[0]?.state, "succeeded");
});

Deno.test("job view: a job is ours on every computer with full access to it", () => {
  const desktop = idOf("desktop", "c");
  const job = task(DONE);
  const isOurs = (self: ViewSources["self"]) => rows([job], { self })[0]?.isOurs;
  assert.deepEqual([
    isOurs({ client_id: desktop }),
    isOurs({ client_id: desktop, pass: { name: "ben" } }),
  ], [true, false]);
});

const FILTERS: readonly [JobFilter, string][] = [
  [{}, "theirs queued newer older"],
  [{ mine: true, limit: 2 }, "queued newer"],
  [{ states: ["failed", "succeeded"] }, "newer older"],
  [{ name: "OLD" }, "older"],
  [{ name: "mice.mp4" }, "newer"],
  [{ sinceMs: 5 }, "queued newer"],
];

for (const [filter, expected] of FILTERS) {
  Deno.test(`job filter: ${JSON.stringify(filter)}`, () => {
    const named = (run_name: string, submitted_at_ms: number) => ({
      id: jobIdSchema.parse(`job-${run_name.padEnd(12, "0")}`),
      run_name,
      submitted_at_ms,
    });
    const jobs = rows([
      task(DONE, named("older", 0)),
      task({ failure: "bad" }, { ...named("newer", 5), name: "mice.mp4" }),
      task(HELD, named("queued", 6)),
    ], {
      list: list([KEEPER], [{
        ...waiting("theirs"),
        pass: { name: "ben", key: "key", made_at: 0 },
      }]),
    });
    assert.equal(
      filterJobs(jobs, filter).map(({ runName = "theirs" }) => runName).join(" "),
      expected,
    );
  });
}

const BATCH_NAMES = [
  ["its folder", ["day1/a.mp4", "day1/b.mp4"], "day1"],
  ["the folder that holds all its videos", ["D:\\flies\\mon\\a.mp4", "D:\\flies\\b.mp4"], "flies"],
  ["the study if all videos have one name", ["study/a/top.mp4", "study/b/top.mp4"], "study"],
  ["its size if there is no such folder", ["./a.mp4", "./b.mp4"], "2 videos"],
  ["--run-name", ["day1/a.mp4", "day1/b.mp4"], "chosen"],
] as const;

function videos(inputs: readonly string[], info: Partial<TaskInfo> = {}): Task[] {
  return inputs.map((name, at) =>
    task(HELD, {
      id: taskIdIn(INFO.id, at + 1),
      kind: "track",
      count: inputs.length,
      name,
      run_name: name.replace(/.*[/\\]/, ""),
      ...info,
    })
  );
}

for (const [what, inputs, expected] of BATCH_NAMES) {
  Deno.test(`job view: a batch is named after ${what}`, () => {
    const tasks = videos(inputs, expected === "chosen" ? { run_name: expected } : {});
    const [job] = rows(tasks);
    assert.equal(job?.title ?? job?.runName, expected);
    assert.equal(job?.runName, tasks[0]?.info.run_name);
    assert.deepEqual(job?.tasks.map(({ title }) => title), inputs);
  });
}

Deno.test("job view: a study with one subfolder keeps its name, and names its model", () => {
  const [job] = rows(videos(["study/ctrl/top.mp4"], { subfolder: "ctrl", model_name: "flies-v2" }));
  assert.deepEqual([job?.title, job?.model, job?.tasks[0]?.model], [
    "study",
    "flies-v2",
    "flies-v2",
  ]);
});

Deno.test("job view: a single video is named by its path, also in shards, unless it has a run name", () => {
  const path = "/data/study/ctrl/day1/top.mp4";
  const title = (...given: Parameters<typeof rows>) => rows(...given)[0]?.title;
  assert.equal(title(videos([path], { id: INFO.id })), "…/ctrl/day1/top.mp4");
  assert.equal(title(videos([path], { id: INFO.id, run_name: "chosen" })), undefined);
  const part = { role: "shard", job_name: "top.mp4" } as const;
  const shards = videos(["shard 1 of 2", "shard 2 of 2"], { run_name: "top.mp4", part });
  const submission = {
    ...{ version: 1, job_id: INFO.id, room_id: roomIdSchema.parse("abcdefghijkl") } as const,
    run_name: "top.mp4",
    submitted_at_ms: 0,
    is_batch: false,
    tasks: shards.map(({ info: { id, name } }) => ({ id, name, package: path, output_folder: "" })),
  };
  assert.equal(title(shards, { submissions: [submission] }), "…/ctrl/day1/top.mp4");
  assert.equal(title(shards), undefined);
});
