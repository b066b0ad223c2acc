/** The leaders that may lead beside another. Knows what workers believe, not how the network is. */

import type { WorkerLife } from "../world/worker_life.ts";

/**
 * Whether a leader rules nobody. A worker that was the first in its room and was cut off before it heard
 * of another is the majority of those it knows, itself, and cannot find out: its own silence and an empty
 * room look the same. It may lead, as long as nobody follows it: it then decides for itself alone, which
 * every worker does (docs/design/jobs.md#ownership). To ask for the server's fresh word instead would make
 * the one worker of a small lab read-only whenever the server is away.
 */
export function isHermit(life: WorkerLife, lives: readonly WorkerLife[]): boolean {
  const isFollowed = lives.some((other) => other !== life && other.view.admin === life.peerId);
  return life.view.liveness.size === 0 && !isFollowed;
}

/**
 * Whether `life` knows of this life of `other`, and has had no goodbye from it. A worker that starts again
 * remembers nobody: to it, those that the server has given up look the same whether they are dead or cut off.
 */
export function knowsOf({ view }: WorkerLife, other: WorkerLife): boolean {
  const { incarnation } = view.entries.get(other.peerId) ?? other;
  return incarnation === other.incarnation &&
    !["left", undefined].includes(view.liveness.get(other.peerId));
}
