/** All that is simulated by one seed: a room, a pool, a job that moves, a link, and a cluster of servers. */

import { Digest } from "./base/digest.ts";
import { simulateCluster } from "./cluster/cluster_simulation.ts";
import { simulateLink } from "./link/link_simulation.ts";
import { simulatePool } from "./pool/pool_simulation.ts";
import { type Outcome, simulate } from "./simulation.ts";
import { simulateFailover } from "./failover/failover_simulation.ts";

/** Runs one seed. Automerge must be ready. */
export async function simulateSeed(
  seed: number,
  trace?: (line: string) => void,
  workers?: number,
): Promise<Pick<Outcome, "seed" | "violation" | "virtualMs" | "digest">> {
  const room = simulate(trace === undefined ? { seed, workers } : { seed, workers, trace });
  const link = await simulateLink({ seed, trace });
  const cluster = simulateCluster({ seed, trace });
  return {
    seed,
    violation: room.violation ?? link.violation ?? cluster.violation ?? simulatePool(seed) ??
      simulateFailover(seed),
    virtualMs: room.virtualMs + link.virtualMs + cluster.virtualMs,
    digest: new Digest().add(room.digest).add(link.digest).add(cluster.digest).hex,
  };
}
