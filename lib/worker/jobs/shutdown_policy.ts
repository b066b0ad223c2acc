/** What a worker waits for when it shuts down, and the messages that explain it. */

import type { JobId } from "../../base/id.ts";
import { formatDuration, MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import type { JobOwner } from "../../files/core/job_record.ts";
import { ownerName } from "../../protocol/member/person.ts";

/** Every handover may take this long. With `JOB_END_MS`, it fits into Slurm's 30 s before SIGKILL. */
const HANDOVER_MS = 15 * SECOND_MS;
/** The time that a trainer gets to end. An idle worker spends it on the handover instead. */
const JOB_END_MS = 10 * SECOND_MS;
/** The longest wait for last copies after the jobs have ended. Lower: large files stay behind. */
const HANDOVER_MS_MAX = 10 * MINUTE_MS;

/**
 * `ends`: a job may run for `drainMs` more (`Infinity` to let it finish) and is then ended.
 * `stays`: it keeps running, and the worker reattaches at its next start.
 */
export type ShutdownPolicy =
  | { readonly job: "ends"; readonly drainMs: number }
  | { readonly job: "stays" };

/**
 * Returns for how long after the start of a shutdown the worker waits for last copies to arrive
 * elsewhere, and for further ones.
 *
 * @param drainedMs For how long it has waited for its jobs.
 * @param isBusy Whether jobs still run.
 */
export function handoverLimits(
  policy: ShutdownPolicy,
  { drainedMs, isBusy }: { readonly drainedMs: number; readonly isBusy: boolean },
): { readonly lastMs: number; readonly spareMs: number } {
  if (policy.job === "stays") return { lastMs: HANDOVER_MS + JOB_END_MS, spareMs: 0 };
  const allowedMs = Math.max(policy.drainMs, HANDOVER_MS) + (isBusy ? 0 : JOB_END_MS);
  return {
    lastMs: Math.min(allowedMs, drainedMs + HANDOVER_MS_MAX),
    spareMs: Math.min(allowedMs, drainedMs + HANDOVER_MS),
  };
}

/** Names what a draining worker waits for: its jobs, and then their clients. */
export function drainSubject(jobIds: readonly JobId[], downloaders: readonly JobOwner[]): string {
  if (jobIds.length > 0) return `${jobIds.join(", ")} to finish`;
  const names = new Set(downloaders.map((client) => ownerName(client)));
  return names.size > 0 ? `${[...names].join(", ")} to download results` : "its jobs to finish";
}

/** Returns the notice for the job's followers. */
export function shutdownNotice(policy: ShutdownPolicy): string {
  if (policy.job === "stays") {
    return "The worker is stopping, but this job keeps running. " +
      "Follow it again after the worker restarts.";
  }
  if (policy.drainMs === Infinity) return "The worker will stop after this job finishes";
  return `The worker is shutting down and will stop this job in ${
    formatDuration(policy.drainMs)
  } ` +
    "if it has not finished";
}

/** Returns the message for the person who stops the worker. `jobIds` are its current jobs. */
export function shutdownMessage(policy: ShutdownPolicy, jobIds: readonly JobId[]): string {
  if (jobIds.length === 0) return "The worker is leaving the room";
  const jobs = jobIds.join(", ");
  const [runs, it, itIs, job] = jobIds.length === 1
    ? ["runs", "it", "it is", "job"]
    : ["run", "them", "they are", "jobs"];
  if (policy.job === "stays") {
    return `The worker is exiting while ${jobs} still ${runs}. Restart the worker to reattach to ${it}.`;
  }
  if (policy.drainMs === 0) return `The worker is exiting and stopping ${jobs}`;
  const limit = policy.drainMs === Infinity
    ? `until ${itIs} done`
    : `for up to ${formatDuration(policy.drainMs)}`;
  return `The worker no longer accepts jobs and will wait for ${jobs} ${limit}. ` +
    `Press Ctrl-C again to stop the ${job} now.`;
}
