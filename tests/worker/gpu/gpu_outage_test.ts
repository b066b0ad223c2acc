/** Tests which series of failed polls end a run. */

import { equal } from "node:assert/strict";
import { addMs } from "../../../lib/base/time.ts";
import {
  endsRun,
  extendOutage,
  type GpuFault,
  type GpuOutage,
} from "../../../lib/worker/gpu/gpu_outage.ts";
import { fakeClock } from "../../support/clocks.ts";

const DEAD: GpuFault = { reason: "GPU is lost", isDead: true };
const SILENT: GpuFault = { reason: "The driver did not answer" };
const times = (count: number, fault: GpuFault) => Array.from({ length: count }, () => fault);

const cases: [what: string, polls: GpuFault[], heardAtS: number, isEnded: boolean][] = [
  ["one slow answer", [SILENT], -3_600, false],
  ["an answer that takes four minutes", times(25, SILENT), -3_600, false],
  ["a frozen driver and a silent trainer", times(31, SILENT), -3_600, true],
  ["an unreadable driver and a working trainer", times(100, SILENT), 800, false],
  ["a GPU that is dead twice", [DEAD, DEAD], 0, false],
  ["a GPU that is not dead three times in a row", [DEAD, DEAD, SILENT, DEAD], 0, false],
  ["a dead GPU, whatever its trainer prints", [SILENT, DEAD, DEAD, DEAD], 30, true],
];
for (const [what, polls, heardAtS, isEnded] of cases) {
  Deno.test(`GPU outage: ${what} ${isEnded ? "ends" : "does not end"} a run`, () => {
    const start = fakeClock().now();
    const at = (seconds: number) => addMs(start, 1_000 * seconds);
    const outage = polls.reduce<GpuOutage | undefined>(
      (outage, fault, poll) => extendOutage(outage, fault, at(10 * poll)),
      undefined,
    );
    equal(outage && endsRun(outage, at(heardAtS), at(10 * (polls.length - 1))), isEnded);
  });
}
