/** Turns a task's results, or their absence, into the input of the quality rules. */

import type { TaskState } from "../../protocol/job/task.ts";
import type { ResultFiles } from "../labels/result_text.ts";
import { predictionsIn } from "../labels/result_contents.ts";
import { readQualityRecord } from "./quality_record.ts";
import type { QualityInput } from "./quality_rules.ts";
import { FAILED_REASON } from "./video_quality.ts";

/** The part of a quality row that its results decide. */
export type ResultQuality = Omit<QualityInput, "video" | "taskId">;

/** Why a video whose results are gone has no figures. */
export const RESULTS_GONE = "its results are neither on this computer nor on a worker";

/** Describes a video without results. `state` is absent if the room does not know its task. */
export function withoutResults(state: Exclude<TaskState, "succeeded"> | undefined): ResultQuality {
  const waiting = "it has not finished";
  const reasons = {
    queued: waiting,
    running: waiting,
    cancelled: "it was cancelled",
    failed: FAILED_REASON,
  };
  const unmeasured = state === undefined ? RESULTS_GONE : reasons[state];
  return { predictions: undefined, record: { unmeasured }, hasFailed: state === "failed" };
}

/** Reads the record among downloaded results. Those of an export name its `source`. */
export async function downloadedQuality(
  results: ResultFiles & { readonly source?: string },
): Promise<ResultQuality> {
  return {
    predictions: results.source ?? predictionsIn(results)[0],
    record: await readQualityRecord(results),
  };
}
