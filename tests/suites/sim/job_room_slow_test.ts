/**
 * Tests that simulated rooms cover every job outcome, and find faults planted in slots and workers.
 */

import assert from "node:assert/strict";
import { sampled } from "../../support/test_size.ts";
import { automergeReady } from "./base/automerge.ts";
import { assertFound, SEEDS } from "./finding.ts";
import { withPlantedJobs } from "./planted/planted_fault.ts";
import { PLANTED_IN_SLOTS } from "./planted/planted_slots.ts";
import { PLANTED_IN_WORKERS } from "./planted/planted_workers.ts";
import { simulate } from "./simulation.ts";

await automergeReady();

Deno.test("rooms run jobs, and every job outcome occurs", () => {
  const sum = { begun: 0, lost: 0, heardOut: 0, ended: 0, takenUp: 0, discarded: 0 };
  for (let seed = 1; seed <= 40; seed++) {
    const { jobs, violation } = simulate({ seed });
    assert.equal(violation, undefined, `deno task simulate --seed ${seed} --trace: ${violation}`);
    for (const key of ["begun", "lost", "heardOut", "ended", "takenUp", "discarded"] as const) {
      sum[key] += jobs[key];
    }
  }
  const few = Object.entries(sum).filter(([, count]) => count < 5);
  assert.deepEqual(few, [], `Of ${JSON.stringify(sum)}`);
  assert.ok(sum.heardOut > sum.begun * 0.8, `${sum.heardOut} of ${sum.begun} were heard out`);
});

const PLANTED = [...PLANTED_IN_SLOTS, ...PLANTED_IN_WORKERS];
for (const { name, replacements, report, firstSeed } of sampled(PLANTED, 12)) {
  Deno.test(`rooms with jobs: planted fault found within ${SEEDS} seeds: ${name}`, async () => {
    await withPlantedJobs(
      replacements,
      (createJobs) => assertFound({ createJobs }, report, firstSeed),
    );
  });
}
