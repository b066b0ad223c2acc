/** Which worker keeps the copy of another's job. Decides from a list alone. */

import type { PeerId } from "../../base/id.ts";
import { uncheckedClaims } from "../../protocol/job/run_claim.ts";
import { isCapable } from "../../protocol/worker/capability.ts";
import { isPool } from "../../protocol/worker/pool.ts";
import { isStaying, type SeenWorker } from "./job_survey.ts";

/** Copies that one worker keeps. Higher: more of its disk, and a longer entry in the room state. */
export const COPIES_MAX = 32;

/** What the choice goes by. */
export interface KeeperFacts {
  /** The worker that runs the job. */
  readonly self: PeerId;
  readonly current: PeerId | null;
  /** Those that have a copy already. */
  readonly holders: readonly PeerId[];
  /** Those that failed to get one lately. */
  readonly passedOver: readonly PeerId[];
}

/** The best keeper; `undefined` where no worker can be one. */
export function chooseKeeper(
  workers: readonly SeenWorker[],
  { self, current, holders, passedOver }: KeeperFacts,
): PeerId | undefined {
  const ranked = workers.flatMap((worker) => {
    const { peer_id: id, metadata } = worker;
    if (id === self || !isStaying(worker) || !isCapable(metadata, "copies")) return [];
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
