/** Tests that the plan simulation finds planted faults for each invariant. */

import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { sampled } from "../../../support/test_size.ts";
import { withCopy } from "../planted/planted_fault.ts";
import { PLANTED_IN_PLANS } from "../planted/planted_plans.ts";
import { PLAN_CODE, type PlanCode } from "./plan_code.ts";
import { simulatePlans } from "./plan_simulation.ts";

/** The rarest fault shows in under 1% of the seeds. A test ends with the first that finds it. */
const SEEDS = 1_000;
const MODULES: Record<string, string[]> = {
  "keeper/core": [
    "eviction_choice.ts",
    "laptop_view.ts",
    "next_step.ts",
    "scheduler.ts",
    "task_results.ts",
    "task_expiry.ts",
  ],
  "net/core": ["keepalive.ts"],
  "pool/core": ["demand.ts"],
  "client/follow/core": ["task_follower.ts"],
};

for (const [invariant, faults] of sampled(Object.entries(PLANTED_IN_PLANS), 6)) {
  for (const [name, path, sound, faulty] of sampled(faults, 3)) {
    const layer = dirname(path);
    const file = path.slice(layer.length + 1);
    Deno.test(`plans: invariant ${invariant} fails if ${name}`, () =>
      withCopy(`lib/${layer}`, [{ file, sound, faulty }], async (folder) => {
        let code: PlanCode = PLAN_CODE;
        for (const module of MODULES[layer] ?? []) {
          code = { ...code, ...await import(pathToFileURL(join(folder, module)).href) };
        }
        for (let seed = 1; seed <= SEEDS; seed++) {
          const { violation } = simulatePlans({ seed, code });
          if (!violation?.includes(`invariant ${invariant}:`)) continue;

          const { violation: withoutFault } = simulatePlans({ seed });
          return assert.equal(withoutFault, undefined, `seed ${seed}, without the fault`);
        }
        assert.fail(`None of ${SEEDS} seeds found it`);
      }));
  }
}
