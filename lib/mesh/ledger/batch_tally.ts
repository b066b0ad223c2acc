/**
 * Adds up the runs of a large batch in a few ledger records. With one record for each video, two batches
 * would push everybody else's history out of the ledger.
 */

import { HOUR_MS } from "../../base/time.ts";
import { jobOfRunId, runNumberOf } from "../../protocol/job/run.ts";
import { compareTaskIds, parentJobId, taskIdIn, taskNumber } from "../../protocol/job/task.ts";
import type { LedgerRecord, RunRecord } from "../../protocol/record/ledger_record.ts";

/** The first tasks of a job, which have records of their own. Higher: batches fill the ledger sooner. */
export const LISTED_TASKS_MAX = 100;
/** The gaps between the runs of one record, in all. GPU time is dated at most this much too early. */
const GAPS_MS_MAX = HOUR_MS;
/** Earlier releases date a person's last start by the record's, and after a day call that overdue. */
const AGE_MS_MAX = 12 * HOUR_MS;
/** The most tasks of a job that is not a long batch, such as a pair and its prediction. */
const FEW_TASKS = 4;

/** Returns whether a record is of a task that many others are likely to follow. */
export function isOfLongBatch(record: LedgerRecord): boolean {
  return record.kind === "run" && taskNumber(jobOfRunId(record.job_id)) > FEW_TASKS;
}

/**
 * Returns the record that counts a run that has just started: `run` itself, or a new version of an
 * earlier record. Runs that overlap get different records.
 */
export function tallyRun(run: RunRecord, records: readonly LedgerRecord[]): RunRecord {
  const { job_id: last_job_id, started_at_ms: nowMs } = run;
  const jobId = parentJobId(last_job_id);
  const taskId = jobOfRunId(last_job_id);
  if (taskId === jobId || compareTaskIds(taskId, taskIdIn(jobId, LISTED_TASKS_MAX)) <= 0) {
    return run;
  }
  const earlier =
    records.findLast((one): one is RunRecord =>
      one.kind === "run" && one.batch !== undefined && one.state !== "running" &&
      one.worker === run.worker && one.person === run.person && one.gpus === run.gpus &&
      one.is_high === run.is_high && nowMs - one.started_at_ms <= AGE_MS_MAX &&
      Math.abs(nowMs - one.started_at_ms - one.duration_ms) <= GAPS_MS_MAX &&
      parentJobId(one.job_id) === jobId
    ) ?? run;
  const { runs = 0, restarts = 0, succeeded = 0 } = earlier.batch ?? {};
  return {
    ...earlier,
    state: "running",
    batch: {
      runs: runs + 1,
      restarts: restarts + Number(runNumberOf(last_job_id) > 1),
      succeeded,
      last_job_id,
      earlier_ms: earlier.duration_ms,
    },
  };
}
