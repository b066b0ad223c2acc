/** Tests the invariants of the retention rule. */

import { deepEqual } from "node:assert/strict";
import { DAY_MS } from "../../../lib/base/time.ts";
import { evictionOrder, expiryMs, surplusOf } from "../../../lib/files/core/retention.ts";

// Each row: class, days kept by default and with a setting of 3, and how many of 1,000 items are removed
// by count and under disk pressure.
for (
  const [retention, ...expected] of [
    ["live", Infinity, Infinity, 0, 0],
    ["unfetched", Infinity, Infinity, 0, 0],
    ["spare", 7, 3, 800, 1_000],
    ["history", Infinity, Infinity, 800, 0],
    ["temporary", 1, 1, 0, 0],
  ] as const
) {
  Deno.test(`retention: ${retention} items by age, count and disk pressure`, () => {
    const items = Array.from({ length: 1_000 }, (_, sinceMs) => ({ retention, sinceMs }));
    const days = [undefined, 3].map((keep) => expiryMs({ retention, sinceMs: 0 }, keep) / DAY_MS);
    const due = surplusOf(items);
    deepEqual([...days, due.length, evictionOrder(items).length], expected);
    deepEqual(due, items.slice(0, due.length));
  });
}
