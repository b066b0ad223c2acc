/** Tests the token bucket rate limiter. */

import assert from "node:assert/strict";
import { Bucket, Buckets } from "../../lib/base/bucket.ts";
import { instant } from "../../lib/base/time.ts";

Deno.test("bucket: allows a burst, then the refill rate", () => {
  const bucket = new Bucket({ capacity: 3, perSecond: 2 }, instant(1_000));
  const table: [now: number, amount: number, taken: boolean][] = [
    [1_000, 2, true],
    [1_000, 1, true],
    [1_000, 1, false],
    [1_499, 1, false],
    [1_500, 1, true],
    // The bucket never exceeds its capacity, and does not refill unless time passes.
    [60_000, 4, false],
    [60_000, 3, true],
    [60_000, 1, false],
  ];
  for (const [now, amount, taken] of table) assert.equal(bucket.take(amount, instant(now)), taken);
  assert.equal(bucket.waitMs(1, instant(60_000)), 500);
  assert.equal(bucket.waitMs(1, instant(60_500)), 0);
});

Deno.test("buckets: each name has its own, and the least recently used is evicted", () => {
  const buckets = new Buckets({ capacity: 1, perSecond: 1 }, 2);
  assert.equal(buckets.take("a", instant(0)), true);
  assert.equal(buckets.take("a", instant(0)), false);
  assert.equal(buckets.take("b", instant(0)), true);
  assert.equal(buckets.waitMs("a", instant(0)), 1_000);
  assert.equal(buckets.waitMs("never seen", instant(0)), 0);
  assert.equal(buckets.take("a", instant(0)), false);
  assert.equal(buckets.take("c", instant(0)), true);
  assert.equal(buckets.take("a", instant(0)), false);
  assert.equal(buckets.take("b", instant(0)), true);
});
