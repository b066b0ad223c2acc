/** What becomes of a running job when its worker is to leave, and what is said of it. */

import type { JobId } from "../../base/id.ts";
import { formatDuration } from "../../base/time.ts";

/**
 * What becomes of a running job when its worker is to leave: it may go on for so long, and is ended
 * then (`Infinity`: it comes to its own end), or it is left to the worker's next life.
 */
export type Leaving =
  | { readonly job: "ends"; readonly drainMs: number }
  | { readonly job: "stays" };

/** What those who follow the job are told. */
export function noticeOf(leaving: Leaving): string {
  if (leaving.job === "stays") {
    return "The worker stops and leaves this job running; follow it again when the worker is back";
  }
  if (leaving.drainMs === Infinity) return "The worker is to stop: this job comes to its end first";
  return `The worker is to stop: this job may go on for ${formatDuration(leaving.drainMs)}, ` +
    "and is ended then";
}

/** What whoever stops the worker is told. `jobIds` are the jobs that it has. */
export function leavingText(leaving: Leaving, jobIds: readonly JobId[]): string {
  if (jobIds.length === 0) return "The worker leaves its room";
  const jobs = jobIds.join(", ");
  const [runs, it, itIs, job] = jobIds.length === 1
    ? ["runs", "it", "it is", "job"]
    : ["run", "them", "they are", "jobs"];
  if (leaving.job === "stays") {
    return `The worker leaves, and ${jobs} ${runs} on: started again, the worker takes ${it} up`;
  }
  if (leaving.drainMs === 0) return `The worker leaves, and ends ${jobs}`;
  const patience = leaving.drainMs === Infinity
    ? `until ${itIs} done, however long that takes`
    : `for ${formatDuration(leaving.drainMs)} at most`;
  return `The worker takes no more jobs and waits for ${jobs}, ${patience}; a second Ctrl-C ends the ${job} now`;
}
