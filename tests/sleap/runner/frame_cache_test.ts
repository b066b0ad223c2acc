/** Tests the size of the frame cache. */

import { deepEqual } from "node:assert/strict";
import { frameCacheBytes } from "../../../lib/sleap/runner/frame_cache.ts";

const GB = 1024 ** 3;

Deno.test("frame cache: each GPU gets half of what the trainer leaves of its share", () => {
  const size = (limit: number, available: number, slots: number, gpus: number) =>
    frameCacheBytes({ limitBytes: limit * GB, availableBytes: available * GB }, { slots, gpus }) /
    GB;
  deepEqual(
    [
      size(16, 14, 0, 1),
      size(64, 60, 4, 1),
      size(64, 60, 4, 4),
      size(64, 6, 4, 1),
      size(2, 1, 1, 1),
    ],
    [6, 7, 6.5, 2, 0],
  );
});
