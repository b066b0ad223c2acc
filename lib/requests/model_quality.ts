/** Reads the metrics of trained models together with their jobs' records. Every front end uses it. */

import { join } from "node:path";
import { isJobId } from "../base/id.ts";
import { type Provenance, readModelProvenance } from "../client/job/provenance.ts";
import { runNumberOf } from "../protocol/job/run.ts";
import type { ModelMetrics } from "../sleap/labels/core/metrics_row.ts";
import type { SplitRecord } from "../sleap/labels/core/validation_overlap.ts";
import { readModelMetrics, type ResultFiles } from "../sleap/labels/model_metrics.ts";

/**
 * Returns the metrics of each model and validation set. Results that are still on a worker have no record.
 *
 * @param unread Called with the error for each file that cannot be read.
 */
export function readModelQuality(
  results: ResultFiles,
  unread: (reason: string) => void,
): Promise<ModelMetrics[]> {
  return readModelMetrics(results, unread, async (model, type) => {
    if (results.readText !== undefined) return {};
    return splitRecordOf(await readModelProvenance(join(results.folder, model)), type);
  });
}

/** Returns what a provenance record says about the split of its model of this type. */
export function splitRecordOf(
  provenance: Provenance | undefined,
  type: string | undefined,
): SplitRecord {
  const { job_id: runId = "", request } = provenance ?? {};
  return {
    overlap: request?.validation_overlap?.[type ?? ""],
    hasMoved: isJobId(runId) && runNumberOf(runId) > 1,
  };
}
