/** Tests how long a client waits for a reply on a slow line. */

import { deepEqual } from "node:assert/strict";
import { startReplyDeadline } from "../../../lib/remote/room/reply_deadline.ts";
import { ManualTimers } from "../../net/link/manual_timers.ts";

/** Returns each wait until the reply is late, if that many bytes arrive during each. */
function waitsFor(requestBytes: number, arrivals: readonly number[]): number[] {
  const timers = new ManualTimers();
  const link = { receivedBytes: 70_000 };
  let isLate = false;
  startReplyDeadline(link, { limitMs: 5_000, requestBytes }, () => isLate = true, timers);
  const waits: number[] = [];
  while (!isLate) {
    link.receivedBytes += arrivals[waits.length] ?? 0;
    waits.push(...timers.pending.values().map(({ delayMs }) => delayMs));
    timers.elapse(Infinity);
  }
  return waits;
}

Deno.test("reply deadline: pings do not extend it", () => {
  deepEqual(waitsFor(100, [150, 150]), [5_000]);
});

Deno.test("reply deadline: it allows for a large request", () => {
  deepEqual(waitsFor(120_000, []), [35_000]);
});

Deno.test("reply deadline: it is renewed while data arrives ahead of the reply", () => {
  deepEqual(waitsFor(100, [16_384, 8_000, 150]), [5_000, 5_000, 5_000]);
});
