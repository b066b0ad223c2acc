/** Compares the design's table of timeouts with the code. */

import { deepEqual } from "node:assert/strict";
import { LIVENESS_TIMING } from "../../../lib/net/core/liveness_timing.ts";

Deno.test("docs: the design shows every timeout of servers and links, with its value", async () => {
  const page = await Deno.readTextFile(
    new URL("../../../docs/dev/liveness.md", import.meta.url),
  );
  const shown = [...page.matchAll(/^\| `(\w+)` +\| (.+?) +\|/gm)].map((row) => row.slice(1));
  const { slowestBytesPerSecond: _rate, slowLineFactor: _factor, ...timeouts } = LIVENESS_TIMING;
  const real = Object.entries(timeouts).map(([name, value]) => {
    const isRange = typeof value === "object" && "capMs" in value;
    const durationsMs = isRange ? [value.floorMs ?? 0, value.capMs] : [value].flat();
    return [name, durationsMs.map((ms) => ms / 1_000).join(isRange ? " to " : ", ")];
  });
  deepEqual(shown, real);
});
