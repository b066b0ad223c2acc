/** Tests how a refused download reaches the list of jobs. */

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { jobJson, jobLines } from "../../../lib/cli/view/job_table.ts";
import {
  forgetRefusals,
  noteRefusal,
  refusalsIn,
} from "../../../lib/client/local/refused_downloads.ts";
import { settledRow } from "../../../lib/client/view/job_row.ts";
import { withRefusals } from "../../../lib/client/view/refused_view.ts";
import { type JobView, taskAsJob, type TaskView } from "../../../lib/client/view/task_view.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { JobRecords } from "../../../lib/results/job_records.ts";
import { withFolder } from "../../support/condition.ts";

const ID = jobIdSchema.parse("job-abcdefghijkl");
const REASON = "The results folder out is not empty.";
const DONE: TaskView = {
  jobId: ID,
  state: "succeeded",
  isDownloaded: false,
  isOurs: true,
  owner: "ann",
  runName: "day",
  worker: undefined,
  position: undefined,
  startedAtMs: 0,
  epochs: undefined,
  queueStatus: undefined,
};

const table = (job: JobView) => jobLines([job], 0, { columns: 200, isColored: false }).join("\n");

Deno.test("a refused download is listed with its reason, until the results are downloaded", () => {
  const reasons = new Map([[ID, REASON]]);
  const refused = withRefusals(taskAsJob(DONE), reasons);
  match(
    table(refused),
    /job-abcdefghijkl +download refused[^]*was refused: The results folder out/,
  );
  const { standing, download_error } = jobJson(refused, 0);
  deepEqual([standing, download_error], ["done", REASON]);
  equal(settledRow(refused)?.downloadError, REASON);
  for (const change of [{ isDownloaded: true }, { state: "cancelled" }] as const) {
    doesNotMatch(table(withRefusals(taskAsJob({ ...DONE, ...change }), reasons)), /refused/);
  }
});

Deno.test("a batch shows the refusal of one task, until its next download begins", () =>
  withFolder((folder) => {
    const tasks = [1, 2].map((number) => ({ ...DONE, jobId: taskIdIn(ID, number) }));
    const records = new JobRecords(folder);
    const shown = () => {
      const job = withRefusals({ ...DONE, tasks }, new Map(refusalsIn(records.read(ID))));
      return [job, ...job.tasks].map(({ downloadError }) => downloadError);
    };
    noteRefusal(records, taskIdIn(ID, 2), REASON, SILENT_LOG);
    deepEqual(shown(), [REASON, undefined, REASON]);
    forgetRefusals(records, taskIdIn(ID, 2));
    deepEqual(shown(), [undefined, undefined, undefined]);
  }));
