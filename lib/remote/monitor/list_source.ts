/**
 * Chooses whose worker list to use: the admin's, or another's while the admin is silent or cut off.
 */

import type { PeerId } from "../../base/id.ts";
import { type Instant, msBetween } from "../../base/time.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";

/** Lists arrive once a second. After this long without one, all workers are asked. */
export const LIST_OVERDUE_MS = 1_500;

/** A list, and where it came from. */
export interface SourcedList {
  readonly list: WorkerList;
  /** The worker that sent it on a link, or `undefined` if it came through the server. */
  readonly from: PeerId | undefined;
  readonly at: Instant;
}

/** Returns whether `worker` should be asked for its list now. */
export function isListWanted(held: SourcedList, worker: PeerId, now: Instant): boolean {
  const { list, from } = held;
  return isOverdue(held, now) || list.stale || worker === from || worker === list.admin_peer_id;
}

/** Returns the list to keep. */
export function betterList(held: SourcedList, offered: SourcedList): SourcedList {
  if (offered.from === held.from || isOverdue(held, offered.at)) return offered;
  if (offered.list.stale) return held;
  return held.list.stale || offered.from === held.list.admin_peer_id ? offered : held;
}

function isOverdue({ from, at }: SourcedList, now: Instant): boolean {
  return from === undefined || msBetween(at, now) > LIST_OVERDUE_MS;
}
