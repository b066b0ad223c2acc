/** Describes the room as a worker's keeper sees it through that worker's mesh node. */

import type { PeerId } from "../base/id.ts";
import type { MeshView } from "../mesh/view/view.ts";
import type { RoomMembership } from "../net/room/room_membership.ts";
import type { WorkerView } from "../protocol/worker/worker.ts";
import type { SeenWorker } from "./core/presence.ts";
import type { QueueNode } from "./own_queue.ts";

/** The room, as the worker's mesh node shows it. */
export interface KeeperMesh extends QueueNode {
  readonly view: Pick<
    MeshView,
    "self" | "admin" | "entries" | "liveness" | "isCutOff"
  >;
  readonly entries: MeshView["entries"];
  readonly invites: ReadonlyMap<PeerId, string | null>;
  readonly membership: RoomMembership;
}

/** Returns the workers of a room, with those that have died or left. */
export function seenWorkers({ invites, view }: KeeperMesh): (WorkerView & SeenWorker)[] {
  const { self, admin, entries, liveness } = view;
  return [...entries.values()].map((entry) => {
    const life = entry.peer_id === self ? "alive" : liveness.get(entry.peer_id);
    const alive = entry.status !== "left" && (life === "alive" || life === "suspect");
    const seen = { alive, is_admin: entry.peer_id === admin, last_heard_ms: null };
    return { ...entry, ...seen, invite: invites.get(entry.peer_id) };
  });
}
