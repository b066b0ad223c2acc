/** Tests the rate limit on repeated log messages. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { LogRateLimiter } from "../../../signaling/guard/log_rate_limiter.ts";

Deno.test("log rate limiter: each message has its own limit, and dropped lines are counted", () => {
  let nowMs = 0;
  const lines: string[] = [];
  const inner = {
    write: (_level: string, message: string, fields?: unknown) =>
      void lines.push(`${message} ${JSON.stringify(fields)}`),
  };
  const limiter = new LogRateLimiter(inner, { now: () => instant(nowMs) }, {
    capacity: 2,
    perSecond: 1,
  });
  for (let count = 0; count < 5; count++) limiter.write("info", "Refused", { count });
  limiter.write("warning", "Another");
  assert.deepEqual(lines.splice(0), ['Refused {"count":0}', 'Refused {"count":1}', "Another {}"]);
  nowMs = 1_000;
  limiter.write("info", "Refused", { count: 5 });
  limiter.write("info", "Refused", { count: 6 });
  assert.deepEqual(lines, ['Refused {"count":5,"withheld":3}']);
});
