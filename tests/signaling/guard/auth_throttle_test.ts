/** Tests the rate limit on failed authentication attempts. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { AuthThrottle } from "../../../signaling/guard/auth_throttle.ts";

Deno.test("auth throttle: failures are limited per room, and per address across rooms", () => {
  const authThrottle = new AuthThrottle({
    authFailures: { capacity: 2, perSecond: 1 },
    authFailuresPerAddress: { capacity: 5, perSecond: 1 },
  });
  const guess = (address: string, index: number, now = 0) =>
    authThrottle.recordFailure(address, roomIdSchema.parse(`room0000000${index}`), instant(now));
  assert.deepEqual([guess("a", 1), guess("a", 1), guess("a", 1)], [0, 0, 1_000]);
  assert.deepEqual([guess("b", 1), guess("a", 2), guess("a", 3)], [0, 0, 0]);
  assert.deepEqual([guess("a", 4), guess("b", 4)], [1_000, 0]);
  assert.equal(guess("a", 5, 2_000), 0);
});
