/** Tests which tasks inherit a reduced batch size. */

import { deepEqual, equal } from "node:assert/strict";
import type { StageOutcome } from "../../../lib/protocol/job/stage_outcome.ts";
import { failed } from "../../../lib/worker/core/jobs/verdict.ts";
import {
  BatchSizes,
  markSmallestBatch,
  type PlacedTask,
  SIZES_MAX,
} from "../../../lib/worker/jobs/batch_sizes.ts";

const TASK: PlacedTask = {
  job: "ann job-1",
  spec: { kind: "track", runner: "sleap-nn", package: "fly.mp4", run_name: "fly" },
  gpuUuids: ["GPU-a"],
};

function reducedTo(to: number): StageOutcome[] {
  return [{ code: "batch_reduced", warning: "", step: "The prediction", from: 64, to }];
}

Deno.test("batch sizes: only the predictions of one job on one GPU share the smallest", () => {
  const sizes = new BatchSizes();
  for (const outcomes of [reducedTo(16), reducedTo(32), []]) sizes.learn(TASK, outcomes);
  equal(sizes.sizeFor(TASK), 16);
  equal(sizes.sizeFor({ ...TASK, spec: { ...TASK.spec, shards: 2, shard: 0 } }), 16);
  equal(sizes.sizeFor({ ...TASK, spec: { ...TASK.spec, shards: 2 } }), undefined);
  equal(sizes.sizeFor({ ...TASK, spec: { ...TASK.spec, kind: "train" } }), undefined);
  equal(sizes.sizeFor({ ...TASK, job: "ann job-2" }), undefined);
  equal(sizes.sizeFor({ ...TASK, gpuUuids: ["GPU-b"] }), undefined);
});

Deno.test("batch sizes: the oldest job is forgotten", () => {
  const sizes = new BatchSizes();
  for (let job = 0; job <= SIZES_MAX; job++) sizes.learn({ ...TASK, job: `${job}` }, reducedTo(8));
  deepEqual(["0", "1"].map((job) => sizes.sizeFor({ ...TASK, job })), [undefined, 8]);
});

Deno.test("batch sizes: a lack of memory at an inherited size of 1 is marked", () => {
  const full = failed(1, "CUDA out of memory");
  const marked = { ...full, isAtSmallestBatch: true };
  deepEqual(markSmallestBatch(full, reducedTo(1)), marked);
  deepEqual(markSmallestBatch(full, reducedTo(2)), full);
});
