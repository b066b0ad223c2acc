/** Tests how `why` and `jobs` explain a queued job. */

import assert from "node:assert/strict";
import { DAY_MS } from "../../lib/base/time.ts";
import { whyAnswer } from "../../lib/client/tasks/job_explanation.ts";
import { stateLabel } from "../../lib/client/view/state_label.ts";
import type { JobView } from "../../lib/client/view/task_view.ts";
import { jobLines } from "../../lib/cli/view/job_table.ts";
import { waitingText } from "../../lib/cli/view/queue_text.ts";
import { whyLines } from "../../lib/cli/view/why_text.ts";
import type { NextStep } from "../../lib/keeper/core/next_step.ts";
import { queueStatusOf } from "../../lib/remote/run/queue_status.ts";
import { taskIdIn } from "../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import type { WorkerList } from "../../lib/protocol/worker/query.ts";
import { untaskedViews } from "../client/view/untasked_views.ts";
import { list, view, waiting } from "../remote/run/waiting_room.ts";
import { peer } from "../mesh/peers.ts";
import { ANY, jobOf, serving } from "../mesh/queued.ts";

const self = { client_id: peer("client-of-b"), pass: { name: "ben" } };

function explained(list: WorkerList, name: string, info: Partial<JobView> = {}): string[] {
  const jobId = jobOf(name);
  const row = untaskedViews(list, self).find((job) => job.jobId === jobId);
  assert.ok(row);
  const job = { ...row, ...info };
  const answer = whyAnswer(list, jobId, job);
  const failure = {
    jobId,
    input: job.input,
    reason: job.failure,
    log: ["last"],
    logError: undefined,
  };
  return whyLines({ jobId, answer, job, tasksAhead: 0, failures: job.failure ? [failure] : [] });
}

Deno.test("why reports a job's turn and an absent client, even in a partitioned room", () => {
  const turn = list([view("w1", serving("reserved", "a", "client-of-a"))], [waiting("a")]);
  assert.equal(waitingText(queueStatusOf(turn, jobOf("a"), ANY)), "about to start on w1");
  assert.match(
    explained(turn, "a")[0] ?? "",
    /can start on w1/,
  );
  const cut = list([view("w1")], [waiting("a", false)], true);
  const queueStatus = queueStatusOf(cut, jobOf("a"), ANY);
  assert.equal(waitingText(queueStatus), "next in line; w1 is free");
  const lines = explained(cut, "a").join("\n");
  assert.match(lines, /keeps its place for a week[^]*w1 is free$/);
});

Deno.test("why names the GPU that has cost a job its run", () => {
  const room = list([view("w1", serving("busy", "a"))], []);
  const [job] = untaskedViews(room, self);
  assert.ok(job);
  const setback = "Run 1 on w2 was lost: GPU 0 (Tesla T4) has failed: GPU is lost";
  assert.deepEqual(explained(room, "a", { tasks: [{ ...job, setback }] }), [
    "job-0000000a is running on w1",
    `  ${setback}`,
  ]);
});

Deno.test("why finds a job that runs or uploads", () => {
  const room = list([view("w1", serving("busy", "a")), view("w2", serving("reserved", "b"))], []);
  const told = (job: string) => explained(room, job)[0];
  assert.equal(told("a"), "job-0000000a is running on w1");
  assert.match(told("b") ?? "", /is uploading its inputs to w2/);
});

Deno.test("a worker that just refused a job is not shown as free or as receiving its upload", () => {
  const trouble = "w1: Not enough disk space on the worker";
  const [job] = untaskedViews(list([view("w1")], [waiting("a")]), self);
  assert.ok(job);
  assert.ok(
    jobLines([{ ...job, trouble }], 0, { columns: 100, isColored: false }).includes(
      `job-0000000a is queued: next in line; the last attempt to start it failed: ${trouble}`,
    ),
  );
  assert.deepEqual(explained(list([view("w1", serving("reserved", "a"))], []), "a", { trouble }), [
    "job-0000000a is trying again to start on w1",
    `  The last attempt to start it failed: ${trouble}`,
  ]);
});

Deno.test("why names what each task of a job waits for", () => {
  const room = list([view("w1", serving("busy", "a"))], []);
  const [running] = untaskedViews(room, self);
  assert.ok(running);
  const id = (number: number) => taskIdIn(jobIdSchema.parse("job-aaaaaaaaaaaa"), number);
  const queued = { ...running, state: "queued", worker: undefined } as const;
  const tasks = [
    { ...running, jobId: id(1), input: "centroid" },
    { ...queued, jobId: id(2), input: "centered_instance", detail: "away" as const },
    { ...queued, jobId: id(3), input: "predictions", waitsFor: [id(1), id(2)] },
  ];
  const counts = { total: 3, running: 1, queued: 2, succeeded: 0, failed: 0, cancelled: 0 };
  assert.deepEqual(explained(room, "a", { tasks, counts }).slice(2), [
    "    centroid: running on w1",
    "    centered_instance: waits for a computer that has its inputs",
    "    predictions: waits for the results of centroid and centered_instance",
  ]);
});

Deno.test("why does not blame the GPUs for a wait that a disk quota causes", () => {
  const room = list([view("w1")], [waiting("a")]);
  const [job] = untaskedViews(room, self);
  assert.ok(job);
  const next = { actor: "keeper", worker: peer("w1"), untilMs: Infinity, waitsFor: [] } as const;
  const trouble = "Disk quota exceeded";
  assert.deepEqual(
    explained(room, "a", { trouble, tasks: [{ ...job, trouble, next }] }).slice(-2),
    [
      "  The last attempt to start it failed: Disk quota exceeded",
      "  w1 starts it when that problem is solved and a suitable GPU is free.",
    ],
  );
  const evicted = explained(room, "a", { keepers: [], tasks: [{ ...job, isEvicted: true }] })
    .join();
  assert.match(evicted, /reached its disk quota and removed its inputs.*sleap-rtc follow job-/);
  assert.doesNotMatch(evicted, /stored it yet/);
});

Deno.test("why gives a deadline only for a wait that somebody has to end", () => {
  const room = list([view("w1", serving("busy", "b"))], [waiting("a")]);
  const job = untaskedViews(room, self).find(({ jobId }) => jobId === jobOf("a"));
  assert.ok(job);
  const wait = { untilMs: Date.now() + 60 * DAY_MS, waitsFor: [] };
  const added = (next: NextStep, state = job.state) =>
    explained(room, "a", { tasks: [{ ...job, state, next }] }).slice(explained(room, "a").length);
  const kept = { actor: "keeper", worker: peer("w1"), ...wait } as const;
  assert.deepEqual(added(kept), []);
  assert.deepEqual(added(kept, "unknown"), ["  w1 starts it when a suitable GPU is free."]);
  assert.match(
    added({ actor: "offline_workers", workers: [peer("w2")], have: "inputs", ...wait }).join(),
    /Its inputs are on w2, .* The wait ends in (59d 23h|60d.*) at the latest\.$/,
  );
});

Deno.test("the job list includes queued jobs with their positions", () => {
  const waits = list([view("w1", serving("reserved", "a"))], [
    waiting("a"),
    waiting("away", false),
    waiting("b"),
  ]);
  const jobs = untaskedViews(waits, self);
  assert.deepEqual(
    jobs.map((job) => [job.jobId, stateLabel(job), job.position, job.isOurs]),
    [
      [jobOf("a"), "reserved", undefined, false],
      [jobOf("b"), "queued", 2, true],
      [jobOf("away"), "away", undefined, false],
    ],
  );
  const lines = jobLines(jobs, 0, { columns: 120, isColored: false });
  assert.deepEqual(lines.filter((line) => / is queued: /.test(line)), [
    `${jobOf("b")} is queued: 2nd of 2 in line; w1 is reserved for ${jobOf("a")} from @laptop`,
  ]);
});

const DETAILS: Readonly<Record<string, [Partial<JobView>, RegExp]>> = {
  "its keepers": [{ keepers: [peer("w1"), peer("w2")] }, /\n {2}Stored on w1 and w2$/],
  "that no worker keeps it": [{ keepers: [] }, /needs the computer that submitted it$/],
  "a dependency": [{ waitsFor: [jobOf("b")] }, /needs the results of job-0000000b$/],
  "a failed start": [{ trouble: "disk full" }, /attempt to start it failed: disk full$/],
  "a failure": [
    { state: "failed", failure: "exit code 3" },
    /\(failed\)\n {2}Cause: exit code 3\n {4}\| last\n.*sleap-rtc logs job-0000000a$/,
  ],
  "an unknown outcome": [{ state: "unknown" }, /sleap-rtc logs job-0000000a$/],
  "a success": [{ state: "succeeded" }, /has ended \(done\)$/],
};

for (const [name, [info, expected]] of Object.entries(DETAILS)) {
  Deno.test(`why reports ${name}`, () => {
    assert.match(explained(list([view("w1")], [waiting("a")]), "a", info).join("\n"), expected);
  });
}
