/**
 * Runs all simulations of one seed: a room, a pool, jobs with their keepers, a link, file transfers
 * and a server cluster.
 */

import { Digest } from "./base/digest.ts";
import { simulateCluster } from "./cluster/cluster_simulation.ts";
import { simulateLink } from "./link/link_simulation.ts";
import { simulateTransfers } from "./link/transfer_simulation.ts";
import { simulatePlans } from "./plan/plan_simulation.ts";
import { simulatePool } from "./pool/pool_simulation.ts";
import { type Outcome, simulate } from "./simulation.ts";

export interface SeedOptions {
  /** The number of machines in the room. By default, the seed chooses it. */
  readonly workers?: number | undefined;
  /** Runs only the simulation of jobs and their keepers. */
  readonly isPlansOnly?: boolean | undefined;
}

/** Runs one seed. Automerge must be ready, and no other seed may run in this thread. */
export async function simulateSeed(
  seed: number,
  trace?: (line: string) => void,
  { workers, isPlansOnly = false }: SeedOptions = {},
): Promise<Pick<Outcome, "seed" | "violation" | "virtualMs" | "digest">> {
  const roomOptions = trace === undefined ? { seed, workers } : { seed, workers, trace };
  const plans = simulatePlans({ seed, trace });
  const digest = new Digest().add(String(plans.virtualMs));
  if (isPlansOnly) return { seed, ...plans, digest: digest.hex };
  const room = simulate(roomOptions);
  const link = await simulateLink({ seed, trace });
  const transfers = await simulateTransfers({ seed, trace });
  const cluster = simulateCluster({ seed, trace });
  return {
    seed,
    violation: room.violation ?? link.violation ?? transfers.violation ?? cluster.violation ??
      simulatePool(seed) ??
      plans.violation,
    virtualMs: room.virtualMs + link.virtualMs + transfers.virtualMs + cluster.virtualMs +
      plans.virtualMs,
    digest: digest.add(room.digest).add(link.digest).add(transfers.digest).add(cluster.digest).hex,
  };
}
