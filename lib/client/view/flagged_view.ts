/** Adds quality flags to the views of jobs. */

import type { JobId } from "../../base/id.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { orderedKinds, type QualityFlagKind } from "../../sleap/quality/video_quality.ts";
import type { JobView, TaskView } from "./task_view.ts";

/** Returns the IDs under which a job's finished predictions are measured. */
export function measuredIds(job: JobView): JobId[] {
  if (!job.isOurs || !kindTraits(job.kind).predicts) return [];
  return (isBatch(job) ? job.tasks : [job]).filter(hasPredictions)
    .map(({ jobId }) => jobOfRunId(jobId));
}

/** Returns the view with the flags that `known` has for it and for its tasks. */
export function withFlags(
  job: JobView,
  known: ReadonlyMap<JobId, readonly QualityFlagKind[] | null>,
): JobView {
  const flagged = <View extends TaskView>(view: View): View => {
    const flags = hasPredictions(view) && known.get(jobOfRunId(view.jobId));
    return flags ? { ...view, flags } : view;
  };
  const tasks = job.tasks.map(flagged);
  if (!isBatch(job)) return { ...flagged(job), tasks };
  const measured = tasks.flatMap(({ flags }) => flags ? [flags] : []);
  if (measured.length === 0) return job;
  const flaggedTasks = measured.filter(({ length }) => length > 0).length;
  return { ...job, tasks, flags: orderedKinds(measured.flat()), flaggedTasks };
}

function isBatch({ counts, tasks }: JobView): boolean {
  return counts !== undefined && tasks.every(({ role }) => role === undefined);
}

/** The parts of a split job have no measurements of their own. */
function hasPredictions({ state, role }: TaskView): boolean {
  return state === "succeeded" && role === undefined;
}
