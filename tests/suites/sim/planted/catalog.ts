/** Lists the text of every planted fault, so that a quick test can compare it with the source. */

import { PLANTED_IN_CLIENTS } from "./planted_clients.ts";
import { PLANTED_IN_CLUSTERS } from "./planted_cluster.ts";
import { PLANTED_IN_ELECTIONS, PLANTED_IN_WITNESS } from "./planted_election.ts";
import type { PlantedFault, Replacement } from "./planted_fault.ts";
import { PLANTED_IN_GPU_ROOMS, PLANTED_IN_GPUS } from "./planted_gpus.ts";
import { PLANTED_IN_LINKS } from "./planted_link.ts";
import { PLANTED_IN_RECONNECTION } from "./planted_liveness.ts";
import { PLANTED_IN_MEMBERSHIP } from "./planted_membership.ts";
import { PLANTED_IN_PLANS } from "./planted_plans.ts";
import { PLANTED_IN_QUEUES } from "./planted_queue.ts";
import { PLANTED_IN_REPLICAS } from "./planted_replica.ts";
import { PLANTED_IN_SHARING } from "./planted_sharing.ts";
import { PLANTED_IN_SLOTS } from "./planted_slots.ts";
import { PLANTED_IN_STORIES } from "./planted_stories.ts";
import { PLANTED_IN_TRANSFERS } from "./planted_transfers.ts";
import { PLANTED_IN_BUSY_WORKERS, PLANTED_IN_WORKERS } from "./planted_workers.ts";

type Fault = Pick<PlantedFault, "name" | "replacements">;

const BY_FOLDER: Readonly<Record<string, readonly Fault[]>> = {
  "lib": Object.values(PLANTED_IN_PLANS).flat().map(fromRow),
  "lib/remote/core": PLANTED_IN_CLIENTS,
  "lib/files/transfer": PLANTED_IN_TRANSFERS,
  "lib/mesh": [
    ...PLANTED_IN_ELECTIONS,
    ...PLANTED_IN_GPU_ROOMS,
    ...PLANTED_IN_MEMBERSHIP,
    ...PLANTED_IN_QUEUES,
    ...PLANTED_IN_REPLICAS,
    ...PLANTED_IN_SHARING.map(fromRow),
    ...Object.entries(PLANTED_IN_STORIES).map(([name, one]) => ({ name, replacements: [one] })),
  ],
  "lib/net/core": PLANTED_IN_RECONNECTION,
  "lib/net/link": PLANTED_IN_LINKS,
  "lib/worker/core": [
    ...PLANTED_IN_BUSY_WORKERS,
    ...PLANTED_IN_GPUS,
    ...PLANTED_IN_SLOTS,
    ...PLANTED_IN_WORKERS,
  ],
  "signaling/ownership": PLANTED_IN_CLUSTERS,
  "signaling/rooms": PLANTED_IN_WITNESS,
};

/** Every fault, with its files relative to the root of the repository. */
export const CATALOG: readonly Fault[] = Object.entries(BY_FOLDER).flatMap(([folder, faults]) =>
  faults.map(({ name, replacements }) => ({
    name,
    replacements: replacements.map((one) => ({ ...one, file: `${folder}/${one.file}` })),
  }))
);

/** Returns whether the catalog has a replacement whose file is relative to `folder`. */
export function isInCatalog(folder: string, { file, sound }: Replacement): boolean {
  return CATALOG.some(({ replacements }) =>
    replacements.some((one) => one.file === `${folder}/${file}` && one.sound === sound)
  );
}

function fromRow(
  [name, file, sound, faulty]: readonly [string, string, string, string, ...unknown[]],
): Fault {
  return { name, replacements: [{ file, sound, faulty }] };
}
