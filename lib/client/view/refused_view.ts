/** Adds the reasons for refused downloads to the views of jobs. */

import type { JobId } from "../../base/id.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import type { JobView, TaskView } from "./task_view.ts";

/** Returns the view with the reasons that still matter. A job has its own, or else a task's. */
export function withRefusals(job: JobView, reasons: ReadonlyMap<JobId, string>): JobView {
  if (reasons.size === 0) return job;
  const refused = <View extends TaskView>(view: View): View => {
    const isAwaited = view.state === "succeeded"
      ? !view.isDownloaded
      : view.state === "running" || view.state === "queued";
    const downloadError = isAwaited ? reasons.get(jobOfRunId(view.jobId)) : undefined;
    return downloadError === undefined ? view : { ...view, downloadError };
  };
  const tasks = job.tasks.map(refused);
  const downloadError = tasks.find((task) => task.downloadError)?.downloadError;
  return refused({ ...job, tasks, ...downloadError && { downloadError } });
}
