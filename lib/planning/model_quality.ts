/** Reads the metrics of trained models together with their jobs' records. Every front end uses it. */

import { join } from "node:path";
import { isJobId } from "../base/id.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { type Provenance, readModelProvenance } from "../results/provenance.ts";
import { runNumberOf } from "../protocol/job/run.ts";
import type { ModelMetrics } from "../sleap/labels/core/metrics_row.ts";
import type { SplitRecord } from "../sleap/labels/core/validation_overlap.ts";
import { readModelMetrics } from "../sleap/labels/model_metrics.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";

/**
 * Returns the metrics of each model and validation set. Results that are still on a worker have no record.
 *
 * @param unread Called with the error for each file that cannot be read.
 */
export function readModelQuality(
  results: ResultFiles,
  unread: (reason: string) => void,
): Promise<ModelMetrics[]> {
  const isHere = results.readText === undefined;
  return readModelMetrics(results, {
    unread,
    recordOf: async (model, type) =>
      isHere ? splitRecordOf(await readModelProvenance(join(results.folder, model)), type) : {},
    async countAnimals(labels) {
      const path = join(results.folder, labels);
      if (!isHere || !isVisibleSync(path)) return undefined;
      const { readSavedFrames } = await import("../sleap/labels/data_set/saved_split.ts");
      return (await readSavedFrames(path))?.reduce((sum, { animals }) => sum + animals, 0);
    },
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
    testOverlap: request?.test_overlap?.[type ?? ""],
    hasMoved: isJobId(runId) && runNumberOf(runId) > 1,
  };
}
