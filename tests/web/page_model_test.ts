/** Tests the page's view model of a room. */

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { HOUR_MS, MINUTE_MS } from "../../lib/base/time.ts";
import type { MonitoredRoom } from "../../lib/remote/monitor/room_monitor.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { timelineEntrySchema } from "../../lib/protocol/record/timeline_entry.ts";
import type { WorkerView } from "../../lib/protocol/worker/worker.ts";
import { parseDescription } from "../../lib/planning/job_description.ts";
import { pageDetailOf } from "../../lib/web/job_detail.ts";
import { BLANK_PAGE } from "../../lib/web/page/model.ts";
import { patchBetween, patchedModel } from "../../lib/web/page/patch.ts";
import { pageModelOf } from "../../lib/web/page_model.ts";
import { shownJob, taskTitles } from "../../lib/web/shown_job.ts";
import { madeUpJobs, madeUpRoom, peerCalled, wholeJob } from "./made_up_room.ts";

/** A Wednesday. */
const nowMs = Date.UTC(2026, 0, 7, 12);
const BATCH = jobIdSchema.parse("job-abcdefghijkl");
const SIZE = { workers: 3, jobs: 4, epoch: 50, nowMs };
const ROOM = madeUpRoom(SIZE);
const JOBS = madeUpJobs(SIZE);

const pageWith = (change: Partial<MonitoredRoom>, jobs = JOBS) =>
  pageModelOf({ ...ROOM, ...change }, jobs, nowMs);

/** Returns the page of the first job, if it had this description. */
function detailWith(description: object) {
  const [job] = JOBS;
  ok(job);
  return pageDetailOf(job, {
    room: ROOM,
    downloads: new Map(),
    mayReadAllLogs: false,
    mayAct: true,
    nowMs,
    description: parseDescription(description),
  });
}

function pageWithFirst(change: Partial<WorkerView>) {
  const workers = ROOM.list.workers.map((one, index) => index === 0 ? { ...one, ...change } : one);
  return pageWith({ list: { ...ROOM.list, workers } });
}

Deno.test("each link and each job is shown once, although two sources report it", () => {
  const { links, jobs } = pageWith({});
  deepEqual(links.map(({ path }) => path), ["local", "relay", "relay"]);
  deepEqual(jobs.map(({ state }) => state), ["running", "running", "running", "done"]);
  deepEqual([jobs[0]?.progress, jobs[0]?.share], ["Epoch 50 of 200", 0.25]);
});

Deno.test("a batch is one job with its task counts, and a kept job shows its place", () => {
  const first = JOBS[0]?.job;
  ok(first);
  const counts = { total: 8, succeeded: 2, running: 2, queued: 3, failed: 1, cancelled: 0 };
  const { jobs } = pageWith({}, [
    shownJob({ ...first, worker: undefined, counts, tasks: [] }),
    wholeJob({ ...first, worker: undefined, state: "queued", position: 2 }),
  ]);
  deepEqual(jobs.map(({ state, progress, share }) => [state, progress, share]), [
    ["running", "2/8 done, 2 running, 3 queued, 1 failed", 0.25],
    ["queued", "Number 2 in the queue", null],
  ]);
  deepEqual(jobs.map(({ running }) => running), [2, 0]);
});

Deno.test("a running video is named by its path everywhere, and its job by its study and model", () => {
  const first = JOBS[0]?.job;
  ok(first);
  const video = { ...first, title: "study/day1/top.mp4", runName: "top.mp4", model: "flies-v2" };
  const counts = { total: 1, succeeded: 0, running: 1, queued: 0, failed: 0, cancelled: 0 };
  const batch = shownJob({ ...video, jobId: BATCH, title: "study", counts, tasks: [video] });
  const room = { ...ROOM, titles: taskTitles([batch]) };
  const { jobs: [job], workers: [worker], events } = pageModelOf(room, [batch], nowMs);
  deepEqual([job?.name, job?.model, worker?.gpus[0]?.note], [
    "study",
    "flies-v2",
    `@laptop0: ${video.title}`,
  ]);
  ok(events.some(({ text }) => text.includes("started study/day1/top.mp4 on")));
});

Deno.test("a job's page lists only the options that differ from their defaults", () => {
  const given = { kind: "track", files: ["a.mp4"], after: BATCH, options: { tracking: true } };
  const optionsFor = (reattach?: number) => detailWith({ ...given, reattach }).options;
  deepEqual(optionsFor(), [["files", "a.mp4"], ["tracking", "true"]]);
  deepEqual(optionsFor(60)[0], ["reattach", "60"]);
});

Deno.test("a training's page has all its labels files as its input", () => {
  const moreFiles = ["/lab/fixes.slp", "/lab/models/first.centroid.n=20"];
  const { input } = detailWith({ kind: "train", file: "/lab/mice.slp", moreFiles });
  equal(input, "mice.slp, fixes.slp");
});

Deno.test("only online workers with a GPU count as GPUs, as in `status`", () => {
  deepEqual(pageWithFirst({ status: "available", current_job: null }).gpus, { free: 1, total: 3 });
  deepEqual(pageWithFirst({ alive: false }).gpus, { free: 0, total: 2 });
  const metadata = { tags: [], properties: { gpu_model: "none", gpu_memory_mb: 0 } };
  deepEqual(pageWithFirst({ status: "available", metadata }).gpus, { free: 0, total: 2 });
});

Deno.test("a dead worker has no links and no crown, and its job is not called running", () => {
  const { links, jobs, workers } = pageWithFirst({ alive: false });
  deepEqual([links.length, workers[0]?.isAdmin, jobs[0]?.state], [1, false, "unknown"]);
});

Deno.test("an idle GPU is called free only if anybody could have it", () => {
  const shared = { gpu_memory_mb: 24_000, gpu_in_use_by_others: true };
  const cases = [
    [{}, "free"],
    [{ gpu_fault: "fell off the bus" }, "down"],
    [{ ...shared, gpu_memory_others_mb: 400 }, "free"],
    [{ ...shared, gpu_memory_others_mb: 19_000 }, "paused"],
    [{ held_for: "ann", held_until_ms: nowMs }, "reserved"],
  ] as const;
  for (const [properties, state] of cases) {
    const metadata = { tags: [], properties };
    const [worker] = pageWithFirst({ status: "available", current_job: null, metadata }).workers;
    equal(worker?.gpus[0]?.state, state);
  }
});

Deno.test("GPU time counts running jobs up to now", () => {
  deepEqual(pageWith({}).usage.map(({ gpuMs }) => (gpuMs - HOUR_MS) / MINUTE_MS), [2, 1, 0, 0]);
});

Deno.test("a room without recent updates is not shown as live", () => {
  equal(pageWith({}).warning, "");
  match(pageWith({ listAgeMs: 10_000 }).warning, /last known state/);
});

Deno.test("a worker's death is shown once, and the election is timed from its last activity", () => {
  const [a, b, c] = ["a", "b", "c"].map(peerCalled);
  const timeline = [
    [0, b, "admin_elected", { admin_peer_id: a, election_time_ms: 3 }],
    [9_000, b, "peer_dead", { peer_id: a, silent_ms: 2_500 }],
    [9_050, c, "peer_dead", { peer_id: a, silent_ms: 2_500 }],
    [9_100, b, "admin_elected", { admin_peer_id: b, election_time_ms: 0 }],
    [9_200, c, "admin_elected", { admin_peer_id: b, election_time_ms: 7 }],
  ].map(([at_ms, worker, event, fields], index) => {
    const rest = { sequence: index + 1, clock: worker, level: "info", message: "" };
    return timelineEntrySchema.parse({ at_ms, worker, event, fields, ...rest });
  });
  deepEqual(pageWith({ timeline, runs: [] }).events.map(({ text }) => text), [
    "b was elected admin worker in 2.6s",
    "a stopped responding",
  ]);
});

Deno.test("no name can reverse the text around it", () => {
  const name = "\u202eevil";
  const metadata = { tags: [], properties: { gpu_model: name, gpu_fault: name } };
  const runs = ROOM.runs.map((run) => ({ ...run, person: name }));
  const pages = [
    pageWith(
      { name, runs },
      JOBS.map(({ job }) => ({
        ...wholeJob({ ...job, person: name, runName: name }),
        planned: [{ name, epochsMax: 1 }],
      })),
    ),
    pageWithFirst({ metadata, current_job: null }),
  ];
  doesNotMatch(JSON.stringify(pages), /\u202e/);
});

Deno.test("patches rebuild the model, and leave out what has not changed", () => {
  let held = BLANK_PAGE;
  const sizes = [[3, 500, 5], [3, 500, 6], [5, 90, 6], [0, 0, 0]] as const;
  const [whole = 0, oneEpoch = 0] = sizes.map(([workers, jobs, epoch]) => {
    const size = { workers, jobs, epoch, nowMs };
    const next = pageModelOf(madeUpRoom(size), madeUpJobs(size), nowMs);
    const text = JSON.stringify(patchBetween(held, next));
    held = patchedModel(held, JSON.parse(text));
    deepEqual(held, next);
    deepEqual(patchBetween(held, next), {});
    return text.length;
  });
  ok(oneEpoch < whole / 20, `${oneEpoch} of ${whole}`);
});

Deno.test("a run ends in the timeline after its work on the CPU, and not when it frees the GPU", () => {
  const times = { started_at_ms: 1_000, duration_ms: 1, written_at_ms: 19_000 };
  const runs = ROOM.runs.slice(0, 1).map((run) => ({ ...run, ...times, state: "done" as const }));
  const [end] = pageWith({ timeline: [], runs }).events;
  deepEqual([end?.atMs, end?.text.split(" ended ")[1]], [19_000, "after 18s: done"]);
});
