/**
 * Tests that fifty clients racing for ten workers never share a slot, and that planted faults are
 * found.
 */

import assert from "node:assert/strict";
import { sampled, sized } from "../../../support/test_size.ts";
import { PLANTED_IN_CLIENTS } from "../planted/planted_clients.ts";
import { withPlantedClientJob, withPlantedJobs } from "../planted/planted_fault.ts";
import { PLANTED_IN_GPUS } from "../planted/planted_gpus.ts";
import { PLANTED_IN_SLOTS } from "../planted/planted_slots.ts";
import { PLANTED_IN_BUSY_WORKERS, PLANTED_IN_WORKERS } from "../planted/planted_workers.ts";
import { race } from "./job_world.ts";

const SEEDS = sized(60, 200);
/** A planted fault must be found within this many seeds. */
const PLANTED_SEEDS = 20;

Deno.test(`jobs: ${SEEDS} races for slots start enough jobs and end without a violation`, () => {
  let begun = 0;
  let lost = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const result = race({ seed });
    assert.equal(result.violation, undefined, `Seed ${seed}: ${result.violation}`);
    assert.ok(result.begun > 30, `Seed ${seed} began ${result.begun} jobs`);
    begun += result.begun;
    lost += result.lost;
  }
  assert.ok(lost > begun / 1_000 && lost < begun / 4, `${lost} of ${begun} were lost`);
});

const PLANTED = [
  ...PLANTED_IN_SLOTS,
  ...PLANTED_IN_WORKERS,
  ...PLANTED_IN_BUSY_WORKERS,
  ...PLANTED_IN_GPUS,
];
for (const { name, replacements, report } of sampled(PLANTED, 6)) {
  Deno.test(`jobs: the race finds this fault: ${name}`, async () => {
    await withPlantedJobs(replacements, (createJobs) => {
      assert.ok(isFound((seed) => race({ seed, createJobs }).violation, report));
    });
  });
}

for (const { name, replacements, report } of sampled(PLANTED_IN_CLIENTS, 6)) {
  Deno.test(`jobs: the race finds this fault: ${name}`, async () => {
    await withPlantedClientJob(replacements, (createClientJob) => {
      assert.ok(isFound((seed) => race({ seed, createClientJob }).violation, report));
    });
  });
}

Deno.test("jobs: the same seed gives the same race", () => {
  assert.deepEqual(race({ seed: 7 }), race({ seed: 7 }));
});

function isFound(violationOf: (seed: number) => string | undefined, expected: RegExp): boolean {
  const seeds = Array.from({ length: PLANTED_SEEDS }, (_, index) => index + 1);
  return seeds.some((seed) => expected.test(violationOf(seed) ?? ""));
}
