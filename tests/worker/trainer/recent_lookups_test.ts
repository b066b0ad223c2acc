/** Tests which lookups of a sandbox are repeated. */

import { deepEqual, rejects } from "node:assert/strict";
import { addMs } from "../../../lib/base/time.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { RecentLookups } from "../../../lib/worker/trainer/recent_lookups.ts";

Deno.test("only the tasks of one job share a lookup, and only briefly", async () => {
  let now = systemClock.now();
  let calls = 0;
  const lookups = new RecentLookups({ now: () => now });
  const look = (job?: string, key = "python") =>
    lookups.of(job)(key, () => Promise.resolve([String(++calls)]));
  await rejects(lookups.of("a")("python", () => Promise.reject(new Error("missing"))), /missing/);
  deepEqual([await look("a"), await look("b"), await look("a"), await look("a", "sh")].flat(), [
    "1",
    "2",
    "1",
    "3",
  ]);
  deepEqual([await look(), await look()].flat(), ["4", "5"]);
  now = addMs(now, 11_000);
  deepEqual(await look("a"), ["6"]);
});
