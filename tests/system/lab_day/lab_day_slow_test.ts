/** Generated days that have found faults. `deno task lab-day` plays others. */

import assert from "node:assert/strict";
import { needsRoot } from "../../requirements.ts";
import { playDay, verdictLines } from "./days.ts";

/**
 * A batch whose share is unmounted, one that is followed in two terminals, a room's only worker that
 * restarts, and a sweep and shards that no single worker has space to keep.
 */
const SEEDS = [3831, 1123, 232, 282, 302];

Deno.test(needsRoot("lab day: no job gets stuck, and every result is right"), async () => {
  const failed = (await Promise.all(SEEDS.map(playDay))).filter(({ findings }) => findings.length);
  assert.equal(failed.length, 0, failed.flatMap(verdictLines).join("\n"));
});
