/** Shortens a list of jobs for a terminal, to the open and the recent ones. Pure. */

import type { JobRow } from "../../client/view/job_row.ts";
import { isActive } from "../../client/view/task_view.ts";

/** How many of the latest finished jobs are shown although they need no attention. */
export const RECENT_JOBS_MAX = 10;

const NOTE = "Older jobs are hidden unless they are open. To see more, add --limit N.";

/** A shortened list, and the lines that follow its table. */
export interface RecentJobs {
  readonly shown: readonly JobRow[];
  readonly footer: readonly string[];
}

/**
 * @param jobs In the order of `jobs`. Old jobs that are not open may be missing, as long as more than
 *   {@linkcode RECENT_JOBS_MAX} finished ones remain.
 */
export function openAndRecent(jobs: readonly JobRow[]): RecentJobs {
  const older = new Set(jobs.filter((job) => !isActive(job)).slice(RECENT_JOBS_MAX));
  return {
    shown: jobs.filter((job) => !older.has(job) || isOpenJob(job)),
    footer: older.size === 0 ? [] : [NOTE],
  };
}

/** Returns whether a job may still be running, or has results that this person has not downloaded. */
function isOpenJob({ state, isOurs, isDownloaded, counts, keepers = [] }: JobRow): boolean {
  if (state === "unknown") return true;
  // A batch that has failed or was cancelled still has the results of its other videos.
  const hasResults = state === "succeeded" || Boolean(counts?.succeeded) && keepers.length > 0;
  return isOurs && hasResults && isDownloaded === false;
}
