/** Tests the timeout that restarts at every message. */

import { deepEqual, ok } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { SilenceTimer } from "../../../lib/net/room/silence_timer.ts";

Deno.test("silence timer: the silence is measured from the last restart", async () => {
  let reportedAt = 0;
  let reported = Promise.withResolvers<void>();
  const timer = new SilenceTimer(() => {
    reportedAt = performance.now();
    reported.resolve();
  });
  timer.restart(60);
  await sleep(30);
  reported = Promise.withResolvers<void>();
  const restartedAt = performance.now();
  timer.restart(60);
  await reported.promise;
  ok(reportedAt - restartedAt >= 60);
});

Deno.test("silence timer: a new duration replaces the old one, and a stopped timer reports nothing", async () => {
  const reports: number[] = [];
  const reported = Promise.withResolvers<void>();
  const [stopped, shortened] = [1, 2].map(() =>
    new SilenceTimer((silenceMs) => {
      reports.push(silenceMs);
      reported.resolve();
    })
  );
  stopped?.restart(1);
  stopped?.stop();
  shortened?.restart(3_600_000);
  shortened?.restart(10);
  await reported.promise;
  deepEqual(reports, [10]);
});
