/** Tests the order that the timeouts of servers and links must have. */

import { equal, throws } from "node:assert/strict";
import {
  LIVENESS_TIMING,
  registeredWithinMs,
  validateLiveness,
} from "../../../lib/net/core/liveness_timing.ts";

Deno.test("liveness timing: a worker registers within 25 s", () => {
  equal(registeredWithinMs(LIVENESS_TIMING), 25_000);
});

Deno.test("liveness timing: timeouts in the wrong order are refused, with the harm", () => {
  for (
    const [change, harm] of [
      [{ idleQuietMs: 60_000 }, /^Error: failoverMs must be above 67000 .* on its way back$/],
      [{ reconnect: { baseMs: 1_000, capMs: 30_000 } }, /on its way back$/],
      [{ slowestBytesPerSecond: 1_000 }, /a slow link would count as dead$/],
      [{ slowLineFactor: 4 }, /a slow line would look like our own outage$/],
      [{ retryMs: 40_000 }, /before its command has tried again$/],
      [{ noticeMs: 5_000 }, /would count as still listed$/],
    ] as const
  ) throws(() => validateLiveness({ ...LIVENESS_TIMING, ...change }), harm);
});
