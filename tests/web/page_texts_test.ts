/** Tests that the parts of the page agree with each other, and with what has happened to a job. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { MINUTE_MS, SECOND_MS } from "../../lib/base/time.ts";
import { jobViews } from "../../lib/client/view/job_view.ts";
import { nextStep } from "../../lib/keeper/core/next_step.ts";
import type { Task } from "../../lib/keeper/core/task_record.ts";
import { taskIdIn } from "../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import type { Waiting } from "../../lib/protocol/worker/queue_message.ts";
import { pageDetailOf } from "../../lib/web/job_detail.ts";
import type { PageDetail } from "../../lib/web/page/job_model.ts";
import type { PageModel } from "../../lib/web/page/model.ts";
import { figuresOfPartial, FRAMES_READ } from "../../lib/web/page/quality_text.ts";
import { pageModelOf } from "../../lib/web/page_model.ts";
import { type ShownJob, shownJob, type ShownRoom } from "../../lib/web/shown_job.ts";
import { INFO, roomFacts, run, task } from "../keeper/core/tasks.ts";
import { madeUpRoom, peerCalled } from "./made_up_room.ts";

const NOW_MS = Date.UTC(2026, 0, 7, 12);
const ROOM = madeUpRoom({ workers: 1, jobs: 1, epoch: 0, nowMs: NOW_MS });
const EMPTY_ROOM = madeUpRoom({ workers: 0, jobs: 0, epoch: 0, nowMs: NOW_MS });

function jobsOf(room: ShownRoom, tasks: readonly Task[]): ShownJob[] {
  return jobViews({
    list: room.list,
    self: INFO.owner,
    tasks,
    submissions: [],
    followed: [],
    runId: (id) => id,
    nextStep: (one) => nextStep(one, roomFacts([], tasks)),
    partialResults: () => undefined,
  }).map(shownJob);
}

function pageOf(room: ShownRoom, tasks: readonly Task[] = []): PageModel {
  return pageModelOf(room, jobsOf(room, tasks), NOW_MS);
}

function detailOf(one: Task): PageDetail {
  const [job] = jobsOf(EMPTY_ROOM, [one]);
  ok(job);
  const rights = { mayReadAllLogs: false, mayAct: true };
  const facts = { room: EMPTY_ROOM, description: undefined, downloads: new Map(), nowMs: NOW_MS };
  return pageDetailOf(job, { ...facts, ...rights });
}

function requestOf(id: string, client: string, ticket: number): Waiting {
  const job = { job_id: jobIdSchema.parse(id), client_id: peerCalled(client), needs: INFO.needs };
  return { ...job, ticket, queued_at_ms: NOW_MS, is_present: true };
}

Deno.test("a GPU that is held for a keeper names the job's owner, and never the ID of a run", () => {
  const [worker] = ROOM.list.workers;
  ok(worker);
  const owner = { client_id: peerCalled("laptop"), pass: { name: "ann" } };
  const kept = {
    ...requestOf("job-aaaaaaaaaaaarun2abcdef", "rig-a", 1),
    needs: { ...INFO.needs, owner },
  };
  const current_job = { job_id: kept.job_id, client_id: kept.client_id };
  const metadata = { tags: [], properties: { ...worker.metadata.properties, runners: "demo" } };
  const workers = [{ ...worker, status: "reserved", current_job, metadata } as const];
  const waiting = [kept, requestOf("job-bbbbbbbbbbbb", "desk", 2)];
  const page = pageOf({ ...ROOM, list: { ...ROOM.list, workers, waiting } });
  equal(page.workers[0]?.gpus[0]?.note, "reserved for ann");
  deepEqual([page.jobs[0]?.name, page.jobs[0]?.owner], ["job-aaaaaaaaaaaa", "ann"]);
  deepEqual(page.queue.map(({ name }) => name), ["job-aaaaaaaaaaaa", "job-bbbbbbbbbbbb"]);
  deepEqual(page.queue[1]?.reasons, ["gpu-0 is reserved for job-aaaaaaaaaaaa from ann"]);
});

Deno.test("a job and its GPU show the same time left", () => {
  const [worker] = ROOM.list.workers;
  const probed = worker && ROOM.workers.get(worker.peer_id);
  ok(worker && probed);
  const properties = { ...worker.metadata.properties, free_at_ms: NOW_MS + 15 * MINUTE_MS };
  const current = { phase: "predicting", left_ms: 693 * SECOND_MS } as const;
  const progress = new Map([...probed.progress].map(([id, one]) => [id, { ...one, current }]));
  const { jobs, workers } = pageOf({
    ...ROOM,
    list: { ...ROOM.list, workers: [{ ...worker, metadata: { tags: [], properties } }] },
    workers: new Map([[worker.peer_id, { ...probed, progress }]]),
  });
  deepEqual([jobs[0]?.time, workers[0]?.gpus[0]?.timeLeft], ["11m 33s left", "11m 33s left"]);
});

Deno.test("a video in two shards counts those, and not its merge", () => {
  const tasks = (["shard", "shard", "prediction"] as const).map((role, at) =>
    task({ runs: at === 0 ? [run(1, "succeeded")] : [] }, {
      id: taskIdIn(INFO.id, at + 1),
      count: 3,
      part: { role, job_name: "flies" },
    })
  );
  deepEqual(pageOf(EMPTY_ROOM, tasks).jobs.map(({ progress }) => progress), ["1 of 2 shards done"]);
});

Deno.test("a training that was stopped says so, also once its worker has left", () => {
  const ends = [{ stopped_early: true }, {}] as const;
  const texts = ends.map((end) => {
    const runs = [run(1, undefined, { end: { state: "succeeded", at_ms: 0, ...end } })];
    return pageOf(EMPTY_ROOM, [task({ runs }, { kind: "train" })]).jobs[0]?.progress;
  });
  deepEqual(texts, ["Stopped early", ""]);
});

Deno.test("a cancelled training has previews only if it has run", () => {
  const sources = [[], [run(1, "cancelled")]].flatMap((runs) =>
    detailOf(task({ runs, request: "cancel" }, { kind: "train" })).sources
  );
  deepEqual(sources.map(({ hasPreviews }) => hasPreviews), [false, true]);
});

Deno.test("the page of a stopped prediction says how to complete it", () => {
  const end = { state: "succeeded", at_ms: 0, stopped_early: true } as const;
  match(detailOf(task({ runs: [run(1, undefined, { end })] })).causes.join(), /--resume/);
});

Deno.test("the figures of a stopped prediction count the frames that were requested", () => {
  const figures = [[FRAMES_READ, "1072 of 1072"], ["Tracks", "2"]] as const;
  deepEqual(figuresOfPartial(figures, { frames: 1_072, total: 12_000 }), [
    ["Frames read", "1072 of 12000"],
    ["Tracks", "2"],
  ]);
});
