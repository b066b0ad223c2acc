/** Quorum arithmetic (docs/dev/mesh.md#partitions). */

import type { PeerId } from "../../base/id.ts";
import { addMs, type Instant } from "../../base/time.ts";
import type { ServerRecord } from "../step/server_record.ts";

/**
 * What entitles a group of workers to an admin: a `majority` of the voters, or else the signaling
 * server as its `witness`. A group with `none` is partitioned.
 */
export type Quorum = "majority" | "witness" | "none";

/**
 * How long a group with less than half of the server's workers leaves a vacancy to the others.
 * Lower: one unreachable worker takes the role while the rest still confirm the admin's death;
 * higher: later failover if the rest are frozen.
 */
export const YIELD_MS = 2_000;

/** Whether more than half of the voters are alive. */
export function isMajority(voters: ReadonlySet<PeerId>, living: ReadonlySet<PeerId>): boolean {
  return voters.isSubsetOf(living) || voters.intersection(living).size * 2 > voters.size;
}

/**
 * Whether the server supports the live workers: its admin is one of them, or it has none. In the
 * second case several groups may claim the role, and all but one then learn of an admin outside
 * their group. A stale record supports nobody, because another group may have a fresh one.
 */
export function hasWitness(
  server: ServerRecord | undefined,
  living: ReadonlySet<PeerId>,
  now: Instant,
): boolean {
  if (server === undefined) return false;
  if (server.adminPeerId !== undefined) return living.has(server.adminPeerId);
  const isOutnumbered = server.workers.difference(living).size > living.size;
  return !isOutnumbered || now >= addMs(server.changedAt, YIELD_MS);
}
