/** Generated days that have found faults. `deno task lab-day` plays others. */

import assert from "node:assert/strict";
import pLimit from "p-limit";
import { needsRoot } from "../../../requirements.ts";
import { sampled } from "../../../support/test_size.ts";
import { playDay, verdictLines } from "./days.ts";
import { PINNED_SEEDS } from "./generator.ts";

/** Higher: the tests in the other lanes miss their deadlines. */
const DAYS_AT_ONCE = 3;

Deno.test(needsRoot("lab day: no job gets stuck, and every result is right", "fuse"), async () => {
  // The last day is the longest.
  const verdicts = await pLimit(DAYS_AT_ONCE).map(
    sampled(PINNED_SEEDS, 7).toReversed(),
    (seed) => playDay(seed),
  );
  const failed = verdicts.filter(({ findings }) => findings.length);
  assert.equal(failed.length, 0, failed.flatMap(verdictLines).join("\n"));
});
