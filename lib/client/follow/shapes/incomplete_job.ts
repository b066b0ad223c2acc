/** Explains a job that has ended before all its models were trained. */

import { Failure } from "../../../base/failure.ts";
import type { FinishedRun } from "../../../remote/run/following.ts";
import { type MissingModels, missingText } from "../../view/job_models.ts";

/** Returns whether an error says that a task was cancelled. */
export function isCancellation(error: unknown): boolean {
  return error instanceof Failure && error.kind === "job_cancelled";
}

/**
 * Extends a job's failure with the location of its finished models, and how to train the others.
 */
export function withIncomplete(
  error: unknown,
  results: readonly FinishedRun[],
  missing: MissingModels | undefined,
): unknown {
  if (!(error instanceof Failure)) return error;
  const folders = results.map(({ folder }) => folder).join(" and ");
  const cause = isCancellation(error) ? "The job is incomplete." : "A step after training failed.";
  const before = folders && `${cause} The trained model is saved in ${folders}. `;
  const after = missing ? `${error.message.endsWith(".") ? "" : "."} ${missingText(missing)}` : "";
  error.message = `${before}${error.message}${after}`;
  return error;
}
