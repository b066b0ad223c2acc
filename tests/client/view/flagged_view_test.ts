/** Tests how saved quality flags reach the lists of jobs. */

import { deepEqual, doesNotMatch, match } from "node:assert/strict";
import { savedFlags, saveFlags, type TaskFlags } from "../../../lib/client/local/saved_flags.ts";
import { measuredIds, withFlags } from "../../../lib/client/view/flagged_view.ts";
import { type JobView, taskAsJob, type TaskView } from "../../../lib/client/view/task_view.ts";
import { jobJson, jobLines } from "../../../lib/cli/view/job_table.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { JobRecords } from "../../../lib/results/job_records.ts";
import { withFolder } from "../../support/condition.ts";

const ID = jobIdSchema.parse("job-abcdefghijkl");
const FIRST = taskIdIn(ID, 1);
const SECOND = taskIdIn(ID, 2);
const THIRD = taskIdIn(ID, 3);
const DONE: TaskView = {
  jobId: ID,
  state: "succeeded",
  kind: "track",
  isOurs: true,
  owner: "ann",
  runName: "day",
  worker: undefined,
  position: undefined,
  startedAtMs: 0,
  epochs: undefined,
  queueStatus: undefined,
};

function split(change: Partial<TaskView> = {}): JobView {
  const counts = { total: 3, queued: 0, running: 0, succeeded: 3, failed: 0, cancelled: 0 };
  const tasks = [FIRST, SECOND, THIRD].map((jobId) => ({ ...DONE, jobId, ...change }));
  return { ...DONE, counts, tasks };
}

const table = (job: JobView) => jobLines([job], 0, { columns: 200, isColored: false }).join("\n");

Deno.test("only this person's finished predictions have flags, and shards have them as one", () => {
  const jobs = [
    taskAsJob(DONE),
    split(),
    split({ role: "shard" }),
    taskAsJob({ ...DONE, state: "running" }),
    taskAsJob({ ...DONE, kind: "train" }),
    taskAsJob({ ...DONE, isOurs: false }),
  ];
  deepEqual(jobs.map(measuredIds), [[ID], [FIRST, SECOND, THIRD], [ID], [], [], []]);
});

Deno.test("a list shows flagged jobs, and its JSON tells no flags from unknown ones", () => {
  const known: TaskFlags = new Map([[FIRST, ["jumps"]], [SECOND, ["blank"]], [THIRD, []]]);
  const batch = withFlags(split(), known);
  match(table(batch), /done, flagged +3\/3 done, 2 flagged/);
  const { standing, flag_names, flagged_tasks } = jobJson(batch, 0);
  deepEqual([standing, flag_names, flagged_tasks], ["done", ["blank", "jumps"], 2]);
  match(table(withFlags(split({ role: "shard" }), new Map([[ID, ["jumps"]]]))), /done, flagged/);
  for (const flags of [[], null]) {
    const job = withFlags(taskAsJob(DONE), new Map([[ID, flags]]));
    doesNotMatch(table(job), /flagged/);
    deepEqual(jobJson(job, 0)["flag_names"], flags);
  }
});

Deno.test("saved flags outlive their measurements", () =>
  withFolder((folder) => {
    const records = new JobRecords(folder);
    saveFlags(records, new Map([[FIRST, ["jumps"]], [SECOND, ["blank"]]]));
    saveFlags(records, new Map([[FIRST, null], [SECOND, []], [THIRD, null]]));
    deepEqual([...savedFlags(records, ID)], [[FIRST, ["jumps"]], [SECOND, []], [THIRD, null]]);
  }));
