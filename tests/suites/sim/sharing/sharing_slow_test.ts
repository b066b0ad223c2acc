/** Simulates overloaded labs, and judges how fairly they share their GPUs. */

import { deepEqual, ok } from "node:assert/strict";
import { report, sized } from "../../../support/test_size.ts";
import { SharedLab } from "./shared_lab.ts";
import { judgeSharing } from "./sharing_referee.ts";

for (let seed = 1; seed <= sized(1, 20); seed++) {
  Deno.test(`in three overloaded weeks nobody starves, shares are equal and the ledger is exact (seed ${seed})`, () => {
    const verdict = judgeSharing(new SharedLab(seed).run());
    report(verdict);
    const { jobs, workers, violations } = verdict;
    deepEqual(violations, []);
    // One seed is enough to show that the simulated labs are busy.
    if (seed === 1) ok(jobs > 300 && workers > 18, `Only ${jobs} jobs on ${workers} workers`);
  });
}
