/** Provides a worker's mesh peer, for tests with a real server and in-memory links. */

import type { Failure } from "../../../lib/base/failure.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { MeshPeer, type MeshPeerOptions } from "../../../lib/net/room/mesh_peer.ts";
import type { MeshPeerHandlers } from "../../../lib/net/room/mesh_peer_handlers.ts";
import type { RoomAccess } from "../../../lib/settings/config.ts";
import type { PeerIdentity } from "../../../lib/settings/credentials.ts";
import type { OfferingBackend } from "../../remote/room/memory_room.ts";

/** One process of a worker. */
export class Process {
  readonly failures: Failure[] = [];
  readonly peer: MeshPeer;
  isRegistered = false;

  constructor(
    room: RoomAccess,
    backend: OfferingBackend,
    identity: PeerIdentity,
    name: string,
    incarnation: number,
    { disksAsked, ...more }:
      & Partial<Pick<MeshPeerOptions, "doing" | "port" | "log" | "metadata">>
      & Pick<MeshPeerHandlers, "disksAsked"> = {},
  ) {
    this.peer = new MeshPeer(backend, {
      room,
      identity,
      peerId: identity.peerIdOf(name),
      incarnation,
      metadata: { tags: [], properties: { gpu_memory_mb: 8_000 } },
      iceServers: [],
      log: SILENT_LOG,
      ...more,
      handlers: {
        registered: () => void (this.isRegistered = true),
        failed: (failure) => this.failures.push(failure),
        clientCame: () => {},
        clientSaid: () => {},
        clientSent: () => {},
        clientLeft: () => {},
        ...(disksAsked === undefined ? {} : { disksAsked }),
      },
    });
  }
}
