/** Names a job's kind in the worker's log. */

/** Returns the subject of the lines about a job's start and end, such as "Training started". */
export function activityOf(kind: string | undefined): string {
  return kind === "train" ? "Training" : kind === "track" ? "Prediction" : "Job";
}
