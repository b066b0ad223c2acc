/** Tests the conditions under which a run gives its GPUs to the next job. */

import { deepEqual, equal } from "node:assert/strict";
import { awaitHandover, HANDOVER_BYTES } from "../../../lib/worker/jobs/gpu_handover.ts";

Deno.test("GPU handover: it waits until memory is left and the driver shows the GPU as free", async () => {
  const bytes = [HANDOVER_BYTES - 1, HANDOVER_BYTES, HANDOVER_BYTES];
  const readings = [false, true];
  const isReady = await awaitHandover({
    availableBytes: () => bytes.shift() ?? 0,
    isGpuFree: () => Promise.resolve(readings.shift() === true),
  }, new AbortController().signal);
  deepEqual([isReady, bytes, readings], [true, [], []]);
});

Deno.test("GPU handover: a run that ends during the check keeps its GPU", async () => {
  const ended = new AbortController();
  const isGpuFree = () => Promise.resolve(ended.abort()).then(() => true);
  equal(await awaitHandover({ availableBytes: () => Infinity, isGpuFree }, ended.signal), false);
});
