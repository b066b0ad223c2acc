/** Builds IDs and metadata for the peers in tests. */

import {
  isLinkId,
  isPeerId,
  isRoomId,
  type LinkId,
  type PeerId,
  type RoomId,
} from "../../lib/base/id.ts";
import { instant } from "../../lib/base/time.ts";
import type { ServerRecord } from "../../lib/mesh/step/server_record.ts";
import type { Metadata } from "../../lib/protocol/worker/worker.ts";

export function peer(name: string): PeerId {
  if (!isPeerId(name)) throw new Error(`Expected a peer id, got ${name}`);
  return name;
}

/** Parses a space-separated list of peer IDs, such as `w1 w2`. */
export function peers(names: string): Set<PeerId> {
  return new Set(names.split(" ").filter((name) => name !== "").map(peer));
}

export function link(name: string): LinkId {
  if (!isLinkId(name)) throw new Error(`Expected a link id, got ${name}`);
  return name;
}

/** Returns the room ID that the tests use. */
export function room(): RoomId {
  const id = "lab2room0001";
  if (!isRoomId(id)) throw new Error(`Invalid room ID: ${id}`);
  return id;
}

export function metadataOf(gpu_memory_mb: number, tags: string[] = []): Metadata {
  return { tags, properties: { gpu_memory_mb } };
}

/** Builds a record of the server that has not changed since time 0. */
export function serverRecord(
  admin: string | undefined,
  term: number,
  workers: string,
): ServerRecord {
  const adminPeerId = admin === undefined ? undefined : peer(admin);
  return { adminPeerId, term, changedAt: instant(0), workers: peers(workers) };
}
