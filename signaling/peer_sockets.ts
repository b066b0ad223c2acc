/** Assembles the WebSocket side of a server: its rooms, its relay, and its part in a cluster. */

import { cpuUsage } from "node:process";
import type { ClusterMember, ClusterPort } from "./cluster_member.ts";
import type { ListenerHandlers } from "./http/listener.ts";
import { Upgrades } from "./http/upgrade.ts";
import { LegacyPeers } from "./legacy/peers.ts";
import { LinkRelay } from "./relay/link_relay.ts";
import { EVERY_ROOM, keepsRegistry } from "./rooms/rollout.ts";
import type { SocketId } from "./rooms/room_event.ts";
import type { SignalingOptions } from "./server_options.ts";
import type { ServerServices } from "./server_services.ts";
import type { Socket } from "./socket/socket.ts";
import { SocketHub, type SocketHubPorts } from "./socket/socket_hub.ts";

export class PeerSockets implements AsyncDisposable {
  readonly hub: SocketHub;
  readonly legacy: LegacyPeers;
  /** Absent if the server is in no cluster. */
  readonly member: ClusterMember | undefined;
  readonly #services: ServerServices;
  readonly #relay: LinkRelay;
  readonly #upgrades: Upgrades;

  constructor(
    options: SignalingOptions,
    services: ServerServices,
    cluster: ClusterPort | undefined,
  ) {
    const { rollout = EVERY_ROOM, isProxied = false, hasLegacyRooms = false, publicUrl } = options;
    const sockets = new Map<SocketId, Socket>();
    this.#services = services;
    this.#relay = new LinkRelay({
      ...services,
      after: (delayMs, callback) => void setTimeout(callback, delayMs),
    });
    const ports: SocketHubPorts = {
      ...services,
      gate: services,
      cpuMs,
      relay: this.#relay,
      keepsRegistry: (roomId) => keepsRegistry(roomId, rollout),
      keepRoom: (roomId) => services.housekeeping.renew(roomId, this.hub),
    };
    this.member = cluster?.createMember(
      { ...ports, sockets },
      (...request) => this.#upgrades.upgradeLink(...request),
    );
    this.legacy = new LegacyPeers({
      ...ports,
      isEnabled: hasLegacyRooms,
      currentWorkers: (roomId) => this.hub.workerList(roomId, {}),
    });
    this.hub = new SocketHub({ ...ports, legacy: this.legacy }, sockets, this.member?.rooms);
    this.#upgrades = new Upgrades(this.hub, this.#relay, services.limits, isProxied, publicUrl);
  }

  /** Takes a request for a WebSocket. */
  upgrade(...request: Parameters<ListenerHandlers["upgrade"]>): void {
    if (!this.member?.tunnels.take(...request)) this.#upgrades.upgrade(...request);
  }

  /** Drops the peers and links that have been silent for too long. */
  tick(): void {
    this.hub.tick();
    this.#relay.tick();
  }

  /** Moves the rooms and peers to the cluster's other servers, if there are any. */
  async handOver(): Promise<void> {
    await this.member?.rooms.handOver();
    this.member?.tunnels.close();
  }

  /** Tells the remaining peers that the server stops, and waits for their sockets to close. */
  async drain(): Promise<void> {
    this.#services.connectedUsers.drain();
    this.hub.drain();
    this.#relay.drain();
    await this.#upgrades.allClosed(this.#services.limits.stopMs);
  }

  /** Releases the server's lease in its cluster. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.member?.rooms.leave();
  }
}

function cpuMs(): number {
  const { user, system } = cpuUsage();
  return (user + system) / 1_000;
}
