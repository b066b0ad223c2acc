/** The summary of `bench recovery` hides no failed round. */

import { deepEqual } from "node:assert/strict";
import type { Outcome } from "../../../scripts/bench/lab/recovery_trials.ts";
import { type RecoveryRound, summarizeRecovery } from "../../../scripts/bench/recovery.ts";

const FAILED = { failure: "exit code 7" };

function rounds(label: RecoveryRound["label"], ...outcomes: Outcome[]): RecoveryRound[] {
  return outcomes.map((outcome, index) => ({ label, round: index + 1, outcome }));
}

Deno.test("bench recovery reports the worst round, which may be a failure", () => {
  const summary = summarizeRecovery([
    ...rounds({ part: "address" }, { ms: 9, runs: 1 }, { ms: 4, runs: 2 }),
    ...rounds({ part: "gap", gap_s: 75 }, { ms: 3, runs: 1 }, FAILED),
  ]);
  deepEqual(summary, [
    { part: "address", max_ms: 9, runs_max: 2, failed: 0, rounds: 2 },
    { part: "gap", gap_s: 75, max_ms: "failed", runs_max: 1, failed: 1, rounds: 2 },
  ]);
});

Deno.test("bench recovery counts a line only if every faster one works too", () => {
  const slowest = (...outcomes: Outcome[]) =>
    summarizeRecovery(
      outcomes.flatMap((outcome, index) =>
        rounds({ part: "line", kbit_per_s: 128 >> index }, { ms: 1 }, outcome)
      ),
    ).at(-1)?.["slowest_kbit_per_s"];
  deepEqual(slowest({ ms: 1 }, { ms: 1 }, FAILED), 64);
  deepEqual(slowest({ ms: 1 }, FAILED, { ms: 1 }), 128);
  deepEqual(slowest(FAILED, { ms: 1 }), "none");
});
