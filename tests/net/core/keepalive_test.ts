/** Tests when a client's link to a worker counts as stalled or dead. */

import { deepEqual, equal } from "node:assert/strict";
import { Keepalive } from "../../../lib/net/core/keepalive.ts";

/** Returns the tick at which the link is closed, if that happens within a minute. */
function closedAt(
  keepalive: Keepalive,
  tickAt: (tick: number) => { receivedBytes?: number; addresses?: string } = () => ({}),
): number | undefined {
  for (let tick = 1; tick <= 60; tick++) {
    const input = { type: "tick", receivedBytes: 0, addresses: "a", ...tickAt(tick) } as const;
    if (keepalive.step(input).some(({ type }) => type === "close")) return tick;
  }
  return undefined;
}

Deno.test("keepalive: a silent link is closed after ten seconds, or three if it is suspect", () => {
  equal(closedAt(new Keepalive("a", 0)), 11);
  equal(closedAt(new Keepalive("b", 0)), 4);
  const left = new Keepalive("a", 0);
  left.step({ type: "worker_left" });
  equal(closedAt(left), 4);
});

Deno.test("keepalive: a part of a frame is a sign of life, even if the link is suspect", () => {
  const records = (tick: number) => ({ receivedBytes: Math.ceil(tick / 5) * 16_384 });
  const roaming = (tick: number) => ({ ...records(tick), addresses: String(tick) });
  equal(closedAt(new Keepalive("a", 0), roaming), undefined);
  equal(closedAt(new Keepalive("a", 0), (tick) => records(Math.min(tick, 20))), 26);
});

Deno.test("keepalive: a stall is reported once, and so is its end", () => {
  const keepalive = new Keepalive("a", 0);
  const tick = () => keepalive.step({ type: "tick", receivedBytes: 0, addresses: "a" });
  const ping = { type: "ping" };
  const stalled = { type: "stalled", isStalled: true };
  deepEqual([tick(), tick(), tick(), tick()], [[ping], [ping], [stalled, ping], [ping]]);
  deepEqual(keepalive.step({ type: "heard", receivedBytes: 9 }), [{
    ...stalled,
    isStalled: false,
  }]);
});
