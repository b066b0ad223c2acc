/** Remembers why results could not be saved on this computer, so that a list of jobs can say so. */

import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { JobRecords } from "../../results/job_records.ts";
import type { JobNotes } from "../../results/task_notes.ts";

/** Returns the reason for each task whose last download was refused, and for the job as a whole. */
export function refusalsIn({ tasks }: JobNotes): [JobId, string][] {
  return [...tasks].flatMap(([id, { refusal }]) => refusal ? [[id, refusal]] : []);
}

/** Never throws: the disk may be full, and the refusal itself is the error to report. */
export function noteRefusal(records: JobRecords, id: JobId, refusal: string, log: Log): void {
  try {
    records.add([{ id: jobOfRunId(id), refusal }]);
  } catch (error) {
    log.write("warning", `Cannot record the refused download of ${id}: ${errorMessage(error)}`);
  }
}

/** Forgets the refusals of a task and of its job as a whole. */
export function forgetRefusals(records: JobRecords, task: JobId): void {
  const ids = [...new Set([task, parentJobId(task)])].filter((id) => records.notesOn(id).refusal);
  records.add(ids.map((id) => ({ id, refusal: null })));
}
