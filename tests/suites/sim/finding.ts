/** Searches seeds for one that reveals a planted fault and passes without it. */

import assert from "node:assert/strict";
import { simulate, type SimulationOptions } from "./simulation.ts";

/** A planted fault must be found within this many seeds. */
export const SEEDS = 100;

/**
 * Asserts that some seed from `first` on gives a violation matching `report`, and passes without
 * the fault.
 */
export function assertFound(
  planted: Omit<SimulationOptions, "seed">,
  report: RegExp,
  first = 1,
): void {
  for (let seed = first; seed < first + SEEDS; seed++) {
    const { violation } = simulate({ ...planted, seed });
    if (violation === undefined || !report.test(violation)) continue;
    assert.equal(simulate({ seed }).violation, undefined, `seed ${seed}, without the fault`);
    return;
  }
  assert.fail(`No seed of ${first}..${first + SEEDS - 1} found it`);
}
