/**
 * Gives each state of a job the one word that people see for it, in every list and on the dashboard.
 * Pure. It imports nothing, because the dashboard's page uses it too.
 */

/** The word for a state. The manual explains each under "Job states". */
export type StateLabel =
  | "queued"
  | "away"
  | "reserved"
  | "running"
  | "done"
  | "partial"
  | "incomplete"
  | "download refused"
  | "failed"
  | "lost"
  | "cancelled"
  | "unknown";

/** The fields of a job's or task's view that decide its word. */
export interface StateFacts {
  readonly state: "queued" | "running" | "succeeded" | "failed" | "cancelled" | "unknown";
  readonly detail?: "away" | "reserved" | "lost" | undefined;
  readonly isPartial?: true | undefined;
  readonly missing?: object | undefined;
  readonly downloadError?: string | undefined;
}

/** Returns the word for a job or task. A success is `done` only if nothing is wrong with its results. */
export function stateLabel(job: StateFacts): StateLabel {
  if (job.state !== "succeeded") return job.detail ?? job.state;
  if (job.downloadError !== undefined) return "download refused";
  if (job.missing !== undefined) return "incomplete";
  return job.isPartial ? "partial" : "done";
}

/** Adds the mark of quality flags to a state, as in `done, flagged`. */
export function stateText(row: { readonly state: string; readonly isFlagged: boolean }): string {
  return row.isFlagged ? `${row.state}, flagged` : row.state;
}

/** Returns the `standing` key of JSON. Scripts depend on its words, so they must not change. */
export function jsonStanding({ state, detail }: StateFacts): string {
  if (state === "queued") return detail ?? "waiting";
  return state === "unknown" ? "ended" : stateLabel({ state, detail });
}
