/** Tests that a simulated cluster keeps its invariants, and that each planted fault is found. */

import assert from "node:assert/strict";
import { PLANTED_IN_CLUSTERS } from "../planted/planted_cluster.ts";
import { withPlantedCluster } from "../planted/planted_fault.ts";
import { simulateCluster } from "./cluster_simulation.ts";

const SEEDS = Array.from({ length: 100 }, (_, index) => index + 1);

Deno.test("cluster: thirty seeds keep the invariants, and a seed is deterministic", () => {
  for (const seed of SEEDS.slice(0, 30)) {
    assert.equal(simulateCluster({ seed }).violation, undefined, `seed ${seed}`);
  }
  assert.deepEqual(simulateCluster({ seed: 1 }), simulateCluster({ seed: 1 }));
});

Deno.test("cluster: a server that stops hands over to one that has only just joined", () => {
  assert.equal(simulateCluster({ seed: 8062 }).violation, undefined);
});

for (const { name, replacements, report } of PLANTED_IN_CLUSTERS) {
  Deno.test(`cluster: planted fault found within ${SEEDS.length} seeds: ${name}`, async () => {
    const seed = await withPlantedCluster(
      replacements,
      (createNode) =>
        SEEDS.find((seed) => report.test(simulateCluster({ seed, createNode }).violation ?? "")),
    );
    assert(seed !== undefined, "No seed found it");
    assert.equal(simulateCluster({ seed }).violation, undefined, `seed ${seed}, without the fault`);
  });
}
