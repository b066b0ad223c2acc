/**
 * Tests that the simulator finds each fault planted in a copy of the mesh. Faults that need a rare
 * partition are planted in scenarios instead, such as `story/cut_room_slow_test.ts`.
 */

import { sampled } from "../../support/test_size.ts";
import { automergeReady } from "./base/automerge.ts";
import { assertFound } from "./finding.ts";
import { PLANTED_IN_ELECTIONS, PLANTED_IN_WITNESS } from "./planted/planted_election.ts";
import {
  withPlantedFault,
  withPlantedReconnection,
  withPlantedRooms,
} from "./planted/planted_fault.ts";
import { PLANTED_IN_GPU_ROOMS } from "./planted/planted_gpus.ts";
import { PLANTED_IN_RECONNECTION } from "./planted/planted_liveness.ts";
import { PLANTED_IN_MEMBERSHIP } from "./planted/planted_membership.ts";
import { PLANTED_IN_QUEUES } from "./planted/planted_queue.ts";
import { PLANTED_IN_REPLICAS } from "./planted/planted_replica.ts";

await automergeReady();

const PLANTED = [
  ...PLANTED_IN_MEMBERSHIP,
  ...PLANTED_IN_ELECTIONS,
  ...PLANTED_IN_REPLICAS,
  ...PLANTED_IN_QUEUES,
  ...PLANTED_IN_GPU_ROOMS,
];

for (const { name, replacements, report, firstSeed } of sampled(PLANTED, 12)) {
  Deno.test(`planted fault found within 100 seeds: ${name}`, async () => {
    await withPlantedFault(
      replacements,
      (createNode) => assertFound({ createNode }, report, firstSeed),
    );
  });
}

for (const { name, replacements, report, firstSeed } of sampled(PLANTED_IN_RECONNECTION, 12)) {
  Deno.test(`planted fault found within 100 seeds: ${name}`, async () => {
    await withPlantedReconnection(
      replacements,
      (Reconnection) => assertFound({ Reconnection }, report, firstSeed),
    );
  });
}

for (const { name, replacements, report, firstSeed } of sampled(PLANTED_IN_WITNESS, 12)) {
  Deno.test(`planted fault found within 100 seeds: ${name}`, async () => {
    await withPlantedRooms(
      replacements,
      (createRooms) => assertFound({ createRooms }, report, firstSeed),
    );
  });
}
