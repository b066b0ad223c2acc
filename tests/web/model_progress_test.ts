/** Tests the models that the page lists for a job, in cases that the browser tests do not reach. */

import { deepEqual, equal, ok } from "node:assert/strict";
import type { JobView } from "../../lib/client/view/task_view.ts";
import { taskIdIn } from "../../lib/protocol/job/task.ts";
import type { ProgressSummary } from "../../lib/protocol/link/progress_message.ts";
import { pageDetailOf } from "../../lib/web/job_detail.ts";
import { resultsFolder } from "../../lib/web/page/shown_models.ts";
import { pageModelOf } from "../../lib/web/page_model.ts";
import { type ShownJob, shownJob } from "../../lib/web/shown_job.ts";
import { madeUpJobs, madeUpRoom, wholeJob } from "./made_up_room.ts";

const SIZE = { workers: 1, jobs: 1, epoch: 2, nowMs: 0 };
const ROOM = madeUpRoom(SIZE);
const COUNTS = { total: 2, succeeded: 0, running: 1, queued: 1, failed: 0, cancelled: 0 };

function runningJob(): JobView {
  const [shown] = madeUpJobs(SIZE);
  ok(shown);
  return shown.job;
}

/** Returns the job's progress and its models, while the worker reports `change` for its first task. */
function linesOf(shown: ShownJob, change: Partial<ProgressSummary> = {}): string[] {
  const [[worker, probed] = []] = ROOM.workers;
  const [summary] = [...probed?.progress.values() ?? []];
  const [task] = shown.tasks;
  ok(worker && probed && summary && task);
  const progress = new Map([[task.jobId, { ...summary, epochs_max: null, ...change }]]);
  const workers = new Map([[worker, { ...probed, progress }]]);
  const [job] = pageModelOf({ ...ROOM, workers }, [shown], 0).jobs;
  ok(job);
  return [job.progress, ...job.models.map((one) => `${one.name}: ${one.state}, ${one.progress}`)];
}

function splitJob(task: Partial<JobView>, total: number | undefined): ShownJob {
  const job = runningJob();
  const queued = { state: "queued", worker: undefined, position: 1 } as const;
  const tasks = [{}, queued]
    .map((state, index) => ({ ...job, ...task, ...state, jobId: taskIdIn(job.jobId, index + 1) }));
  return shownJob({ ...job, counts: { ...COUNTS, total }, tasks });
}

Deno.test("the second model of one task is queued, and not trained if the task ends first", () => {
  const models = ["centroid", "centered_instance"]
    .map((name) => ({ name, taskId: runningJob().jobId, epochsMax: 8 }));
  const pair = (change: Partial<JobView>) => shownJob({ ...runningJob(), models, ...change });
  deepEqual(linesOf(pair({})), [
    "0 of 2 models done",
    "centroid: running, Epoch 2 of 8",
    "centered_instance: queued, Epoch 0 of 8",
  ]);
  deepEqual(linesOf(pair({ state: "succeeded" })), [
    "1 of 2 models done",
    "centroid: done, Epoch 2 of 8",
    "centered_instance: not trained, ",
  ]);
  const current = { phase: "predicting", done: 1, total: 4, unit: "frames" } as const;
  deepEqual(linesOf(pair({}), { model: 2, current }), [
    "Predicting: 1 of 4 frames",
    "centroid: done, ",
    "centered_instance: done, Epoch 2 of 8",
  ]);
});

Deno.test("a job that lacks a model is incomplete, and its page has the command for the rest", () => {
  const missing = { names: ["centered_instance"], command: "sleap-rtc rerun job-a --model 2" };
  const shown = shownJob({ ...runningJob(), state: "succeeded", missing });
  const info = {
    description: undefined,
    mayReadAllLogs: false,
    mayAct: false,
    nowMs: 0,
  };
  const { job, causes } = pageDetailOf(shown, { ...info, room: ROOM, downloads: new Map() });
  equal(job.state, "incomplete");
  deepEqual(causes, [
    "The centered_instance model was not trained. To train only that one: " + missing.command,
  ]);
});

Deno.test("a sweep's repeated settings are numbered", () => {
  deepEqual(linesOf(splitJob({ kind: "train", role: "variant", input: "lr=1" }, 2)), [
    "0 of 2 models done",
    "lr=1 (1): running, Epoch 2",
    "lr=1 (2): queued, Number 1 in the queue",
  ]);
});

Deno.test("another person's pair has the models that workers report, and shards have none", () => {
  deepEqual(
    linesOf(splitJob({ isOurs: false }, undefined), {
      run_name: "flies.1.centroid",
      is_named: true,
    }),
    [
      "1 running, 1 queued",
      "flies.1.centroid: running, Epoch 2",
    ],
  );
  deepEqual(linesOf(splitJob({ kind: "track", role: "shard" }, 2), { curve: [] }), [
    "0 of 2 shards done",
  ]);
});

Deno.test("a worker cannot make the page list any number of models", () => {
  equal(linesOf(wholeJob(runningJob()), { model: 1e9 }).length, 1 + 16);
});

Deno.test("a job's results folder is the deepest one that has those of all its tasks", () => {
  const common = (...folders: string[]) =>
    resultsFolder(
      Object.fromEntries(
        folders.map((
          folder,
          index,
        ) => [index, {
          folder,
          files: [],
          fileWarnings: [],
          problems: [],
          trainings: [],
          predictions: null,
        }]),
      ),
    );
  equal(common("/lab/models/a.1", "/lab/models/a.10", ""), "/lab/models");
  equal(common("C:\\lab\\pair\\a", "C:\\lab\\pair"), "C:\\lab\\pair");
  equal(common(""), "");
});
