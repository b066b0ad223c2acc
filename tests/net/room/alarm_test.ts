/** Tests the timer that wakes a pure state machine. */

import { deepEqual, ok } from "node:assert/strict";
import { addMs, HOUR_MS } from "../../../lib/base/time.ts";
import { Alarm } from "../../../lib/net/room/alarm.ts";
import { systemClock } from "../../../lib/os/clock.ts";

Deno.test("alarm: a postponed time is kept, although the first timer still fires", async () => {
  const rung = Promise.withResolvers<void>();
  let at = addMs(systemClock.now(), 5);
  const alarm = new Alarm(() => at, rung.resolve);
  alarm.set();
  at = addMs(at, 60);
  alarm.set();
  await rung.promise;
  ok(systemClock.now() >= at);
});

Deno.test("alarm: an earlier time replaces a later one, and a stopped alarm stays silent", async () => {
  const rung: string[] = [];
  const done = Promise.withResolvers<void>();
  const stopped = new Alarm(() => systemClock.now(), () => rung.push("stopped"));
  stopped.set();
  stopped.stop();
  let at = addMs(systemClock.now(), HOUR_MS);
  const shortened = new Alarm(() => at, () => {
    rung.push("shortened");
    done.resolve();
  });
  shortened.set();
  at = addMs(systemClock.now(), 10);
  shortened.set();
  await done.promise;
  deepEqual(rung, ["shortened"]);
});
