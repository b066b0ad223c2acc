/** Determines from the true state of the network whether two workers can hear each other. */

import type { LinkId, PeerId } from "../../../../lib/base/id.ts";
import { MESH_TIMING } from "../../../../lib/mesh/step/timing.ts";
import type { WorkerLife } from "../world/worker_life.ts";
import type { World } from "../world/world.ts";

/** How long a worker must tolerate silence before it declares another dead. */
export const PATIENCE_MS = MESH_TIMING.quietMs + MESH_TIMING.checkMs;

/** Returns whether messages from `peerId` could reach `life` for longer than that timeout. */
export function hearsWell(world: World, life: WorkerLife, peerId: string): boolean {
  const other = world.lives.find((candidate) => candidate.peerId === peerId);
  if (other === undefined || other.state !== "running") return false;
  const there = world.links.endsOf(life).find((end) =>
    end.peerId === other.peerId && end.state === "open"
  );
  const back = world.links.endsOf(other).find((end) =>
    end.peerId === life.peerId && end.state === "open"
  );
  if (there === undefined || back?.linkId !== there.linkId) return false;
  if (there.path?.isForgotten) return false;
  const fineSince = Math.max(
    life.unsettledAt,
    other.unsettledAt,
    there.openedAt,
    back.openedAt,
    world.network.fineSince(life.name, other.name),
  );
  return world.timeline.now - fineSince > PATIENCE_MS + 1_000;
}

/** Returns the peer of a link that `life` drops although it is healthy, or else `undefined`. */
export function givenUp(world: World, life: WorkerLife, linkId: LinkId): PeerId | undefined {
  const end = world.links.endsOf(life).find((one) => one.linkId === linkId);
  if (end?.state !== "open" || !hearsWell(world, life, end.peerId)) return undefined;
  return end.peerId;
}
