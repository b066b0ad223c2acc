/** Tests when a server counts as overloaded. */

import { equal } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { type Occupancy, Overload } from "../../../signaling/guard/overload.ts";

const LIMITS = { tickMs: 1_000, socketsMax: 10_000, overloadWorkersMin: 1_000 };
const LARGE = { workers: 5_000, sockets: 5_000 };

/** The time between two samples, and the CPU time that the server used in it. */
type Interval = readonly [elapsedMs: number, cpuMs: number];
const IDLE: Interval = [1_000, 20];
const FULL: Interval = [1_010, 990];

const CASES: readonly (readonly [string, readonly Interval[], Occupancy, boolean])[] = [
  ["no samples", [], LARGE, false],
  ["busy but on time", [[1_005, 750], [1_005, 750], [1_005, 750]], LARGE, false],
  ["one saturated second", [IDLE, FULL], LARGE, false],
  ["saturated every other second", [FULL, IDLE, FULL, IDLE, FULL], LARGE, false],
  ["two saturated seconds", [FULL, FULL], LARGE, true],
  ["late on the part of a core that it gets", [[1_300, 800], [1_200, 700]], LARGE, true],
  ["paused by other processes", [[4_000, 300], [9_000, 900], [2_500, 600]], LARGE, false],
  ["saturated with few workers", [FULL, FULL, FULL], { workers: 999, sockets: 999 }, false],
  ["flooded by unregistered sockets", [FULL, FULL], { workers: 10, sockets: 9_990 }, false],
  ["one quiet second in an overload", [FULL, FULL, IDLE, FULL, IDLE], LARGE, true],
  ["two quiet seconds after an overload", [FULL, FULL, IDLE, IDLE], LARGE, false],
  ["idle at 95% of its sockets", [IDLE, IDLE], { workers: 9_000, sockets: 9_500 }, false],
  ["idle above 95% of its sockets", [IDLE, IDLE], { workers: 9_000, sockets: 9_501 }, true],
];

Deno.test("overload: only a large server that its own work saturates, or that is nearly full", () => {
  for (const [name, intervals, occupancy, isOverloaded] of CASES) {
    const overload = new Overload(LIMITS);
    // The CPU time of the start does not count.
    let now = 500;
    let totalMs = 3_000;
    overload.sample(totalMs, instant(now));
    for (const [elapsedMs, cpuMs] of intervals) {
      overload.sample(totalMs += cpuMs, instant(now += elapsedMs));
    }
    equal(overload.isOverloaded(occupancy), isOverloaded, name);
  }
});
