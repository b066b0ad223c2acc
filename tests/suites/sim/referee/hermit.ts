/** Defines the cases in which two workers may lead at the same time. */

import type { WorkerLife } from "../world/worker_life.ts";

/**
 * Returns whether a leader is alone and has no followers.
 *
 * A room's first worker that is cut off before it learns of any other is a majority by itself. It
 * cannot detect this, because isolation looks like an empty room. It may lead as long as no worker
 * follows it, because it then decides only for itself, as every worker does
 * (docs/dev/runs.md#ownership). Requiring the server's confirmation instead would make a
 * one-worker lab read-only whenever the server is down.
 */
export function isHermit(life: WorkerLife, lives: readonly WorkerLife[]): boolean {
  const isFollowed = lives.some((other) => other !== life && other.view.admin === life.peerId);
  return life.view.liveness.size === 0 && !isFollowed;
}

/**
 * Returns whether `life` knows this incarnation of `other`, and has had no goodbye from it. A
 * restarted worker remembers no peers, and cannot tell whether those that the server dropped are
 * dead or partitioned.
 */
export function knowsOf({ view }: WorkerLife, other: WorkerLife): boolean {
  const { incarnation } = view.entries.get(other.peerId) ?? other;
  return incarnation === other.incarnation &&
    !["left", undefined].includes(view.liveness.get(other.peerId));
}
