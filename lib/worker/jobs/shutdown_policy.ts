/** What happens to running jobs when their worker shuts down, and the messages that explain it. */

import type { JobId } from "../../base/id.ts";
import { formatDuration } from "../../base/time.ts";

/**
 * `ends`: a job may run for `drainMs` more (`Infinity` to let it finish) and is then ended.
 * `stays`: it keeps running, and the worker reattaches at its next start.
 */
export type ShutdownPolicy =
  | { readonly job: "ends"; readonly drainMs: number }
  | { readonly job: "stays" };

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
