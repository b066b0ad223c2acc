/** Which worker keeps the copy of another's job. Decides from a list alone. */

import type { PeerId } from "../../base/id.ts";
import { uncheckedClaims } from "../../protocol/job/run_claim.ts";
import { isCapable } from "../../protocol/worker/capability.ts";
import { isPool } from "../../protocol/worker/pool.ts";
import { isStaying, type SeenWorker } from "./job_survey.ts";

/** Copies that one worker keeps. Higher: more of its disk, and a longer entry in the room state. */
export const COPIES_MAX = 32;

/** A worker that may be asked to keep a copy. */
export interface KeeperCandidate extends SeenWorker {
  /** The name on the invite that it has proven to us; null for the room's own key, absent without proof. */
  readonly invite?: string | null | undefined;
}

/** What the choice goes by. */
export interface KeeperFacts {
  /** The worker that runs the job. */
  readonly self: PeerId;
  /** The name on the invite of the job's owner, if that is not the room's own key. */
  readonly ownerInvite: string | undefined;
  readonly current: PeerId | null;
  /** Those that have a copy already. */
  readonly holders: readonly PeerId[];
  /** Those that failed to get one lately. */
  readonly passedOver: readonly PeerId[];
}

/**
 * The best keeper; `undefined` where no worker can be one. Anybody can start a worker and say anything of it, so
 * only those count that were invited as this worker or the job's owner was, or have the room's key (docs/design/jobs.md#failover).
 */
export function chooseKeeper(
  workers: readonly KeeperCandidate[],
  { self, ownerInvite, current, holders, passedOver }: KeeperFacts,
): PeerId | undefined {
  const trusted = [null, ownerInvite, workers.find(({ peer_id }) => peer_id === self)?.invite];
  const ranked = workers.flatMap((worker) => {
    const { peer_id: id, metadata, invite } = worker;
    if (id === self || !isStaying(worker) || !isCapable(metadata, "copies")) return [];
    // The present keeper has given its proof, and stays while its link is made anew.
    if (invite === undefined ? id !== current : !trusted.includes(invite)) return [];
    // The most important first. A pool's login node outlives the workers that it starts.
    const merits = [
      !passedOver.includes(id),
      isApart(workers, id, self),
      id === current,
      holders.includes(id),
      isPool(worker),
    ];
    return [{ worker, merit: merits.reduce((sum, has) => 2 * sum + Number(has), 0) }];
  });
  const best = Math.max(...ranked.map(({ merit }) => merit));
  return ranked.filter(({ merit }) => merit === best).map(({ worker }) => worker)
    .toSorted((one, other) => copiesAt(one) - copiesAt(other))[0]?.peer_id;
}

/** Whether two workers are on different machines. */
export function isApart(workers: readonly SeenWorker[], one: PeerId, other: PeerId): boolean {
  const machineOf = (id: PeerId) =>
    workers.find(({ peer_id }) => peer_id === id)?.metadata.properties["machine"];
  return machineOf(one) !== machineOf(other);
}

function copiesAt(worker: SeenWorker): number {
  return uncheckedClaims(worker).filter(({ state }) => state === "kept").length;
}
