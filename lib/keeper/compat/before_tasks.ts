/** Translates between task records and the failover of releases that predate tasks. */

import type { PeerId } from "../../base/id.ts";
import { claimLine, tagOf } from "../../protocol/job/run_claim.ts";
import type { TaskRecord } from "../../protocol/job/task.ts";
import { peerIdSchema } from "../../protocol/name/name.ts";
import type { KeptTask } from "../core/task_decision.ts";
import { EMPTY_RECORD, mergeRecords, newestRun, runChange } from "../core/task_record.ts";
import type { CopyInfo } from "../job_copy.ts";

/** Stands for the worker of a run that an earlier release knew only by a hash. Sorts after real names. */
const UNKNOWN_WORKER = peerIdSchema.parse("zz-unknown");

/** Returns the record for a backup that an earlier release has stored, or `undefined` for any other copy. */
export function backupRecord(
  { memory, is_cancelled, saved_at_ms: at_ms = 0 }: CopyInfo,
): TaskRecord | undefined {
  return memory && mergeRecords(EMPTY_RECORD, {
    ...runChange({ number: memory.run.number, worker: UNKNOWN_WORKER, at_ms }),
    ...(is_cancelled && { request: "cancel" }),
  });
}

/** Returns the claim that tells an older client that `self` restarts its job, if it can. */
export function keptClaim(self: PeerId, task: KeptTask, signature: string): string | undefined {
  const run = newestRun(task.record);
  if (!task.hasInputs || run === undefined) return undefined;
  const { id } = task.info;
  const claim = { jobId: id, run: { number: run.number, tag: tagOf(run.worker) }, keeper: "" };
  return claimLine(self, { ...claim, state: "kept" }, { job_id: id, signature });
}
