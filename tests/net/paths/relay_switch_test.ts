/** Tests when a transfer asks for the relay and gives it up. */

import { deepEqual, equal } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { RelaySwitch } from "../../../lib/net/paths/relay_switch.ts";
import { ManualTimers } from "../link/manual_timers.ts";

Deno.test("relay switch: asks for the relay during a transfer, and gives it up when idle", () => {
  const timers = new ManualTimers();
  const calls: unknown[] = [];
  let now = 0;
  const relaySwitch = new RelaySwitch({ backend: "native", preferRelay: (is) => calls.push(is) }, {
    clock: { now: () => instant(now) },
    timers,
    relayBytesPerSecond: () => 1e9,
    askRelay: () => calls.push("asked"),
    rejected: () => calls.push("rejected"),
  });
  for (; now < 8_000; now += 500) {
    relaySwitch.expect(1e9 - 10_000 * now);
    timers.elapse(500);
  }
  deepEqual(calls, [true, "asked"]);
  timers.elapse(5_000);
  deepEqual(calls, [true, "asked", false, "rejected"]);
  relaySwitch.expect(1);
  relaySwitch[Symbol.dispose]();
  relaySwitch.expect(0);
  equal(timers.pending.size, 0);
});
