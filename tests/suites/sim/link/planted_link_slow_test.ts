/** Tests that the link simulation finds each fault planted in a copy of the link code. */

import assert from "node:assert/strict";
import { withPlantedLink } from "../planted/planted_fault.ts";
import { PLANTED_IN_LINKS } from "../planted/planted_link.ts";
import { simulateLink } from "./link_simulation.ts";

const SEEDS = 100;

for (const { name, replacements, report, firstSeed = 1 } of PLANTED_IN_LINKS) {
  Deno.test(`links: planted fault found within ${SEEDS} seeds: ${name}`, async () => {
    await withPlantedLink(replacements, async (createLink) => {
      for (let seed = firstSeed; seed < firstSeed + SEEDS; seed++) {
        const { violation } = await simulateLink({ seed, createLink });
        if (violation === undefined || !report.test(violation)) continue;
        const sound = await simulateLink({ seed });
        return assert.equal(sound.violation, undefined, `seed ${seed}, without the fault`);
      }
      assert.fail(`No seed from ${firstSeed} on found it`);
    });
  });
}
