/** Owns all open sockets, limits new ones, and connects them to their rooms. */

import { base64urlnopad } from "@scure/base";
import type { PeerId, RoomId } from "../../lib/base/id.ts";
import { type Instant, SECOND_MS } from "../../lib/base/time.ts";
import type { PresentMember } from "../../lib/protocol/member/member_list.ts";
import type { Removal } from "../../lib/protocol/member/removal.ts";
import type { LegacyRelay } from "../../lib/protocol/signal/legacy_relay.ts";
import type { Filters, WorkerList } from "../../lib/protocol/worker/query.ts";
import { type Admission, admit } from "../guard/admission.ts";
import { admitDuringOverload } from "../guard/load_shedding.ts";
import { Overload } from "../guard/overload.ts";
import { ServedRooms } from "../guard/served_rooms.ts";
import type { FromServer } from "../../lib/protocol/signal/signal_message.ts";
import { Buckets } from "../../lib/base/bucket.ts";
import type { Caller } from "../guard/caller.ts";
import type { ConnectedUsers } from "../identity/connected_users.ts";
import type { LiveCounts } from "../metrics/metrics.ts";
import { CLOSE_CODE, type Registration, type SocketId } from "../rooms/room_event.ts";
import type { ContactLog } from "../guard/contact_log.ts";
import { LocalRooms } from "./local_rooms.ts";
import type { RoomDriver, RoomDriverPorts, RoomQueries } from "./room_driver.ts";
import { type LegacySockets, Socket, type SocketHost, type Wire } from "./socket.ts";
import { SocketContacts } from "./socket_contacts.ts";

/** The operations on live rooms that HTTP routes use. */
export interface LiveRooms extends RoomQueries {
  /** Disconnects a peer, and returns whether it was connected. */
  removePeer(roomId: RoomId, peerId: PeerId, reason: string): Promise<boolean>;
  /** Disconnects `peerIds`, and sends `removals` to the remaining peers. */
  removeMembers(roomId: RoomId, peerIds: readonly PeerId[], removals: readonly Removal[]): void;
  /** Disconnects every peer in the room. */
  removeRoom(roomId: RoomId, reason: string): void;
  /** Updates the live room's expiry, in Unix seconds or null for never. */
  setExpiry(roomId: RoomId, expiresAt: number | null): void;
  counts(): LiveCounts;
  /** Whether the server is shutting down. */
  readonly draining: boolean;
}

export interface SocketHubPorts extends Omit<RoomDriverPorts, "sockets"> {
  /** Notified when a signed-in peer connects or disconnects. */
  readonly connectedUsers: Pick<ConnectedUsers, "arrived" | "left">;
  readonly contacts: Pick<ContactLog, "note">;
  readonly legacy?: LegacyAdapter;
  /** Returns the total CPU time of the server's process. */
  readonly cpuMs: () => number;
}

/** The adapter that keeps the Python original's peers apart from the rooms. */
export interface LegacyAdapter extends LegacySockets {
  readonly occupiedRoomIds: RoomId[];
  closed(socket: Socket): void;
  tick(now: Instant): void;
  removeRoom(roomId: RoomId, reason: string): void;
}

/** The reason why a new socket is refused. */
export type SocketRefusal = "address_full" | "address_hurried" | "server_full" | "draining";

const NONCE_BYTES = 18;

export class SocketHub implements LiveRooms {
  readonly #ports: SocketHubPorts;
  readonly #rooms: RoomDriver;
  readonly #sockets: Map<SocketId, Socket>;
  readonly #socketsByAddress = new Map<string, number>();
  readonly #openings: Buckets;
  readonly #host: SocketHost;
  readonly #overload: Overload;
  readonly #contacts: SocketContacts;
  readonly #served = new ServedRooms();
  /** The overload state that the log last reported. */
  #wasOverloaded = false;
  #lastSerialized:
    | { readonly message: FromServer | LegacyRelay; readonly text: string }
    | undefined;
  #draining = false;
  #lastId: SocketId = 0;

  /** @param sockets An empty map. The hub fills it, and `rooms` writes to the sockets in it. */
  constructor(
    ports: SocketHubPorts,
    sockets: Map<SocketId, Socket> = new Map(),
    rooms: RoomDriver = new LocalRooms({ ...ports, sockets }),
  ) {
    this.#sockets = sockets;
    this.#ports = ports;
    this.#openings = new Buckets(ports.limits.openings);
    this.#overload = new Overload(ports.limits);
    this.#contacts = new SocketContacts(ports.contacts);
    this.#rooms = rooms;
    this.#host = {
      clock: ports.clock,
      log: ports.log,
      meter: ports.meter,
      limits: ports.limits,
      legacy: ports.legacy,
      serialize: (message) => this.#serialize(message),
      admit: (registration, nonce, address) => this.#admit(registration, nonce, address),
      registered: (socket, room, registration) => {
        if (socket.username !== undefined) ports.connectedUsers.arrived(socket.username);
        if (registration.role === "worker") this.#served.workerJoined(socket.id, room.room_id);
        this.#contacts.registered(socket.id, room, registration);
        const connectedAt = Math.floor(ports.clock.wallMs() / SECOND_MS);
        this.#rooms.step({ kind: "admitted", socket: socket.id, connectedAt, room, registration });
        this.setExpiry(room.room_id, room.expires_at);
      },
      requested: (socket, message) => this.#rooms.step({ kind: "received", socket, message }),
      ended: (socket) => this.#forget(socket),
    };
  }

  /**
   * Returns why `address` may not open a socket now. Otherwise counts the attempt and returns
   * `undefined`.
   */
  checkLimits(address: string): SocketRefusal | undefined {
    if (this.#draining || !this.isServing) return "draining";
    if (this.#sockets.size >= this.#ports.limits.socketsMax) return "server_full";
    const present = this.#socketsByAddress.get(address) ?? 0;
    if (present >= this.#ports.limits.socketsPerAddressMax) return "address_full";
    const now = this.#ports.clock.now();
    return this.#openings.take(address, now) ? undefined : "address_hurried";
  }

  /** Adds a connection. The caller passes its events to the returned socket. */
  open(wire: Wire, caller: Caller): Socket {
    const { address } = caller;
    const nonce = base64urlnopad.encode(this.#ports.randomBytes(NONCE_BYTES));
    const socket = new Socket(++this.#lastId, wire, this.#host, { caller, nonce });
    this.#sockets.set(socket.id, socket);
    this.#socketsByAddress.set(address, (this.#socketsByAddress.get(address) ?? 0) + 1);
    this.#ports.meter.count({ kind: "socket_opened" });
    socket.challenge();
    return socket;
  }

  /** Checks all timeouts. Call it periodically. */
  tick(): void {
    const now = this.#ports.clock.now();
    this.#watchLoad(now);
    this.#contacts.tick(now);
    for (const socket of [...this.#sockets.values()]) socket.tick(now);
    this.#ports.legacy?.tick(now);
    this.#shedSlowReaders();
    this.#rooms.step({ kind: "tick" });
  }

  /** The rooms that have workers. */
  get occupiedRoomIds(): RoomId[] {
    return [
      ...new Set(this.#rooms.occupiedRoomIds.concat(this.#ports.legacy?.occupiedRoomIds ?? [])),
    ];
  }

  get draining(): boolean {
    return this.#draining;
  }

  get isServing(): boolean {
    return this.#rooms.isServing;
  }

  workerList(roomId: RoomId, filters: Filters): Promise<WorkerList> {
    return this.#rooms.workerList(roomId, filters);
  }

  roomOf(peerId: PeerId): Promise<RoomId | undefined> {
    return this.#rooms.roomOf(peerId);
  }

  async removePeer(roomId: RoomId, peerId: PeerId, reason: string): Promise<boolean> {
    const present = (await this.presentIn(roomId)).some(({ peer_id }) => peer_id === peerId);
    this.#rooms.step({ kind: "peer_removed", room_id: roomId, peer_id: peerId, reason });
    return present;
  }

  presentIn(roomId: RoomId): Promise<readonly PresentMember[]> {
    return this.#rooms.presentIn(roomId);
  }

  removeMembers(roomId: RoomId, peerIds: readonly PeerId[], removals: readonly Removal[]): void {
    this.#rooms.step({ kind: "members_removed", room_id: roomId, peer_ids: peerIds, removals });
  }

  removeRoom(roomId: RoomId, reason: string): void {
    this.#ports.legacy?.removeRoom(roomId, reason);
    this.#rooms.step({ kind: "room_removed", room_id: roomId, reason });
  }

  setExpiry(roomId: RoomId, expiresAt: number | null): void {
    const wallMs = this.#ports.clock.wallMs();
    const restMs = expiresAt === null ? null : expiresAt * SECOND_MS - wallMs;
    this.#rooms.step({ kind: "dated", room_id: roomId, expires_at: expiresAt, restMs });
  }

  counts(): LiveCounts {
    return {
      ...this.#rooms.counts(),
      sockets: this.#sockets.size,
      bufferedBytes: this.#bufferedBytes(),
      relayedLinks: this.#ports.relay.size,
    };
  }

  /** Tells every peer when to reconnect, closes all sockets and refuses new ones. */
  drain(): void {
    this.#draining = true;
    this.#contacts.drain();
    const retry_after_ms = this.#ports.limits.retryAfterMs;
    const sockets = [...this.#sockets.values()];
    for (const socket of sockets) socket.send({ type: "server_draining", retry_after_ms });
    for (const socket of sockets) socket.end(CLOSE_CODE.goingAway, "The server is stopping");
  }

  #admit(registration: Registration, nonce: string, address: string): Promise<Admission> {
    const { gate, limits } = this.#ports;
    const verify = () => admit(registration, nonce, address, gate);
    if (!this.#isOverloaded()) return verify();
    const options = { served: this.#served, retryAfterMs: limits.overloadRetryMs };
    return admitDuringOverload(registration, verify, options);
  }

  #isOverloaded(): boolean {
    const occupancy = { workers: this.#served.workers, sockets: this.#sockets.size };
    return this.#overload.isOverloaded(occupancy);
  }

  #watchLoad(now: Instant): void {
    const { cpuMs, log } = this.#ports;
    this.#served.tick(now);
    this.#overload.sample(cpuMs(), now);
    if (this.#isOverloaded() === this.#wasOverloaded) return;
    this.#wasOverloaded = !this.#wasOverloaded;
    const fields = { workers: this.#served.workers, sockets: this.#sockets.size };
    if (this.#wasOverloaded) {
      log.write("warning", "The server is overloaded and refuses workers of new rooms", fields);
    } else log.write("info", "The server accepts workers of new rooms again", fields);
  }

  #bufferedBytes(): number {
    let total = 0;
    for (const socket of this.#sockets.values()) total += socket.bufferedBytes;
    return total;
  }

  /** Closes the slowest readers until the total of unsent bytes is within its limit. */
  #shedSlowReaders(): void {
    const { bufferedBytesTotalMax } = this.#ports.limits;
    let bufferedBytes = this.#bufferedBytes();
    if (bufferedBytes <= bufferedBytesTotalMax) return;
    const slowestFirst = [...this.#sockets.values()]
      .map((socket) => ({ socket, waiting: socket.bufferedBytes }))
      .sort((a, b) => b.waiting - a.waiting);
    for (const { socket, waiting } of slowestFirst) {
      if (bufferedBytes <= bufferedBytesTotalMax) return;
      socket.closeAsSlow();
      bufferedBytes -= waiting;
    }
  }

  /** Caches the last result, so that a broadcast is serialized once. */
  #serialize(message: FromServer | LegacyRelay): string {
    if (this.#lastSerialized?.message === message) return this.#lastSerialized.text;
    const text = JSON.stringify(message);
    this.#lastSerialized = { message, text };
    return text;
  }

  #forget(socket: Socket): void {
    this.#sockets.delete(socket.id);
    this.#served.closed(socket.id, this.#ports.clock.now());
    this.#contacts.closed(socket.id);
    this.#ports.legacy?.closed(socket);
    const { address } = socket.caller;
    const left = (this.#socketsByAddress.get(address) ?? 1) - 1;
    if (left > 0) this.#socketsByAddress.set(address, left);
    else this.#socketsByAddress.delete(address);
    if (socket.username !== undefined) this.#ports.connectedUsers.left(socket.username);
    this.#ports.meter.count({ kind: "socket_closed" });
    this.#rooms.step({ kind: "closed", socket: socket.id });
  }
}
