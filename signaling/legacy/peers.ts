/**
 * Tracks the sockets that speak the Python original's protocol, and forwards frames between them.
 * These peers are outside the mesh: they have no vote, no queue and no admin.
 */

import type { PeerId, RoomId } from "../../lib/base/id.ts";
import { CLIENTS_MAX } from "../../lib/base/limits.ts";
import { type Instant, msBetween, SECOND_MS } from "../../lib/base/time.ts";
import { roomKeyOf } from "../../lib/protocol/member/room_key.ts";
import { decode, decodeJson } from "../../lib/protocol/decoding/decode.ts";
import { isLegacyRoom } from "../../lib/protocol/signal/legacy_room.ts";
import type { RefusalCode } from "../../lib/protocol/signal/refusal_code.ts";
import { matches } from "../../lib/protocol/worker/match.ts";
import type { Filters, WorkerList } from "../../lib/protocol/worker/query.ts";
import { type Metadata, metadataSchema } from "../../lib/protocol/worker/worker.ts";
import type { AdmissionPorts } from "../guard/admission.ts";
import { tooMany } from "../guard/http_refusal.ts";
import { isSameSecret } from "../identity/credential.ts";
import { reportedStatus } from "../rooms/match.ts";
import { CLOSE_CODE } from "../rooms/room_event.ts";
import type { Socket } from "../socket/socket.ts";
import type { LegacyAdapter, SocketHubPorts } from "../socket/socket_hub.ts";
import type { StoredRoom } from "../store/store.ts";
import {
  anyRegistrationSchema,
  type LegacyFrame,
  legacyFrameSchema,
  type LegacyRegistration,
  legacyRegistrationSchema,
} from "./frames.ts";

/** The reason why a peer is refused. */
interface LegacyRefusal {
  readonly code: RefusalCode;
  readonly reason: string;
}

/** A registered peer. */
export interface LegacyPeer {
  readonly socket: Socket;
  readonly room_id: RoomId;
  readonly peer_id: PeerId;
  readonly role: LegacyRegistration["role"];
  readonly bridgeFor: PeerId | undefined;
  readonly connected_at: number;
  metadata: Metadata;
}

/** The server's parts that the adapter uses. */
export interface LegacyPorts extends
  Pick<
    SocketHubPorts,
    "gate" | "clock" | "log" | "meter" | "limits" | "connectedUsers" | "keepRoom"
  > {
  /** If false, the adapter only tells the original's peers why they are refused. */
  readonly isEnabled: boolean;
  currentWorkers(roomId: RoomId): Promise<WorkerList>;
}

/** The original sends its first requests without waiting for `registered_auth`. */
const EARLY_FRAMES_MAX = 8;
/** Peers that are remembered after they leave, because they call `/delete-peer` afterwards. */
const DEPARTED_MAX = 1_000;
const WORKER_TAGS = ["sleap-rtc", "training-worker", "inference-worker"];

/** The peers of all legacy rooms on this server. */
export class LegacyPeers implements LegacyAdapter {
  readonly #ports: LegacyPorts;
  /** Sockets whose registration is being checked, with the frames that arrived meanwhile. */
  readonly #pending = new Map<Socket, string[]>();
  readonly #bySocket = new Map<Socket, LegacyPeer>();
  readonly #rooms = new Map<RoomId, Map<PeerId, LegacyPeer>>();
  readonly #departed = new Set<string>();

  constructor(ports: LegacyPorts) {
    this.#ports = ports;
  }

  get occupiedRoomIds(): RoomId[] {
    return [...this.#rooms.keys()].filter((roomId) =>
      this.peersIn(roomId).some(({ role }) => role === "worker")
    );
  }

  isRegistered(socket: Socket): boolean {
    return this.#bySocket.has(socket);
  }

  peersIn(roomId: RoomId): LegacyPeer[] {
    return [...this.#rooms.get(roomId)?.values() ?? []];
  }

  /** The peers with this ID that are connected from `address`. IDs are unique only in a room. */
  peersAt(peerId: PeerId, address: string): LegacyPeer[] {
    return [...this.#rooms.values()].flatMap((room) => room.get(peerId) ?? [])
      .filter(({ socket }) => socket.caller.address === address);
  }

  hasDeparted(peerId: PeerId, address: string): boolean {
    return this.#departed.has(`${peerId} ${address}`);
  }

  receive(socket: Socket, text: string): boolean {
    const peer = this.#bySocket.get(socket);
    const early = this.#pending.get(socket);
    if (peer !== undefined) this.#handle(peer, text);
    else if (early === undefined) return this.#adopt(socket, text);
    else if (early.push(text) > EARLY_FRAMES_MAX) {
      this.#refuse(socket, { code: "NOT_REGISTERED", reason: "Wait for registered_auth" });
    }
    return true;
  }

  closed(socket: Socket): void {
    this.#pending.delete(socket);
    const peer = this.#bySocket.get(socket);
    if (peer === undefined) return;
    this.#bySocket.delete(socket);
    const room = this.#rooms.get(peer.room_id);
    room?.delete(peer.peer_id);
    if (room?.size === 0) this.#rooms.delete(peer.room_id);
    this.#departed.add(`${peer.peer_id} ${socket.caller.address}`);
    const [oldest = ""] = this.#departed;
    if (this.#departed.size > DEPARTED_MAX) this.#departed.delete(oldest);
    if (peer.role === "worker") this.#ports.keepRoom(peer.room_id);
  }

  /** The original answers no JSON `ping`, but its WebSocket library sends one every 20 s. */
  tick(now: Instant): void {
    for (const socket of this.#bySocket.keys()) {
      if (msBetween(socket.heardAt, now) < this.#ports.limits.silenceMs) continue;
      socket.end(CLOSE_CODE.policy, "The peer stopped responding");
    }
  }

  removeRoom(roomId: RoomId, reason: string): void {
    for (const { socket } of this.peersIn(roomId)) socket.end(CLOSE_CODE.removed, reason);
  }

  /** Takes over a socket whose first frame is a registration of the original. */
  #adopt(socket: Socket, text: string): boolean {
    const first = decodeJson(text, anyRegistrationSchema);
    if (!first.ok) return false;
    const { protocol, public_key, api_key, jwt } = first.value;
    if (protocol !== undefined || public_key !== undefined) return false;
    const registration = decodeJson(text, legacyRegistrationSchema);
    const refuse = (reason: string) => this.#refuse(socket, { code: "INVALID_MESSAGE", reason });
    if ((api_key ?? jwt ?? null) !== null) {
      refuse(
        "This server does not support releases of the Python sleap-rtc that use GitHub sign-in " +
          "or API keys. See docs/migration.md for how to forward their jobs.",
      );
    } else if (!registration.ok) refuse(`register: ${registration.reason}`);
    else if (!this.#ports.isEnabled) {
      refuse(
        "This server has no legacy rooms. Upgrade sleap-rtc, or start the server with --legacy.",
      );
    } else {
      this.#pending.set(socket, []);
      this.#register(socket, registration.value).catch((error) => this.#fail(socket, error));
    }
    return true;
  }

  async #register(socket: Socket, registration: LegacyRegistration): Promise<void> {
    const { gate, clock, meter, connectedUsers, keepRoom } = this.#ports;
    const admission = await admitLegacyPeer(registration, socket.caller.address, gate);
    const early = this.#pending.get(socket);
    if (early === undefined) return;
    if ("code" in admission) return this.#refuse(socket, admission);
    const refusal = this.#checkCapacity(registration, admission.room.max_workers);
    if (refusal !== undefined) return this.#refuse(socket, refusal);
    const { room_id, peer_id, role, metadata, bridge_for: bridgeFor } = registration;
    const connected_at = Math.floor(clock.wallMs() / SECOND_MS);
    const peer = { socket, room_id, peer_id, role, metadata, bridgeFor, connected_at };
    this.#pending.delete(socket);
    this.#bySocket.set(socket, peer);
    this.#rooms.set(room_id, (this.#rooms.get(room_id) ?? new Map()).set(peer_id, peer));
    socket.username = admission.username;
    if (socket.username !== undefined) connectedUsers.arrived(socket.username);
    if (role === "worker") keepRoom(room_id);
    meter.count({ kind: "legacy_used", feature: "socket register", client: socket.caller.program });
    this.#welcome(peer, registration.token);
    for (const text of early) if (this.isRegistered(socket)) this.#handle(peer, text);
  }

  /** With no peers and no admin, an ec15071 worker runs alone and never dials the old mesh. */
  #welcome({ socket, room_id, peer_id }: LegacyPeer, token: string): void {
    const alone = { admin_peer_id: null, peer_list: [], peer_metadata: {} };
    const link_help = this.#ports.gate.linkHelp;
    send(socket, { type: "registered_auth", room_id, token, peer_id, ...alone, link_help });
  }

  #checkCapacity(
    { room_id, peer_id, role }: LegacyRegistration,
    workersMax: number,
  ): LegacyRefusal | undefined {
    // No key proves who owns an ID, so the peer that came first keeps it.
    if (this.#rooms.get(room_id)?.has(peer_id)) {
      return { code: "ALREADY_REGISTERED", reason: `Peer ${peer_id} is already in the room` };
    }
    const isWorker = role === "worker";
    const [limit, kind] = isWorker ? [workersMax, "workers"] : [CLIENTS_MAX, "clients"];
    const present = this.peersIn(room_id).filter((peer) => (peer.role === "worker") === isWorker);
    if (present.length < limit) return undefined;
    return { code: "ROOM_FULL", reason: `The room has reached its limit of ${limit} ${kind}` };
  }

  #handle(peer: LegacyPeer, text: string): void {
    const decoded = decodeJson(text, legacyFrameSchema);
    if (!decoded.ok) return warn(peer, { code: "INVALID_MESSAGE", reason: decoded.reason });
    const frame = decoded.value;
    switch (frame.type) {
      case "register":
        // A worker registers again after each job. 6dcda06 then still says `reserved`.
        peer.metadata = frame.metadata;
        if (peer.role === "worker") peer.metadata.properties["status"] = "available";
        return this.#welcome(peer, frame.token);
      case "update_metadata":
        return updateMetadata(peer, frame.metadata);
      case "discover_peers":
        this.#discover(peer, frame.filters).catch((error) => this.#fail(peer.socket, error));
        return;
      case "peer_message":
      case "offer":
      case "answer":
      case "candidate":
      case "error":
        return this.#forward(peer, frame);
    }
    frame satisfies never;
  }

  #forward(
    from: LegacyPeer,
    frame: Extract<LegacyFrame, { target: PeerId } | { to_peer_id: PeerId }>,
  ): void {
    const targetId = "target" in frame ? frame.target : frame.to_peer_id;
    const target = this.#rooms.get(from.room_id)?.get(targetId);
    if (target === undefined) {
      return warn(from, { code: "PEER_NOT_FOUND", reason: `Peer ${targetId} is not in the room` });
    }
    // An old worker exits on any `error`, and on a `candidate`, which it cannot parse.
    if (target.role === "worker" && (frame.type === "error" || frame.type === "candidate")) return;
    const sender = frame.type === "peer_message" ? "from_peer_id" : "sender";
    send(target.socket, { ...frame, [sender]: from.peer_id });
  }

  /** Lists a bridge with the GPU and the status of the current worker behind it. */
  async #discover(asker: LegacyPeer, { role: wanted, ...filters }: Filters): Promise<void> {
    const { workers } = await this.#ports.currentWorkers(asker.room_id);
    const peers = this.peersIn(asker.room_id).flatMap((peer) => {
      if (peer === asker || (wanted ?? peer.role) !== peer.role) return [];
      const worker = workers.find(({ peer_id }) => peer_id === peer.bridgeFor);
      if (peer.bridgeFor !== undefined && worker === undefined) return [];
      const metadata = worker === undefined ? peer.metadata : {
        tags: [...new Set([...WORKER_TAGS, ...worker.metadata.tags])],
        properties: { ...peer.metadata.properties, ...worker.metadata.properties },
      };
      const { peer_id, role, connected_at } = peer;
      const status = reportedStatus({ peer_id, role: "worker", metadata });
      const isMatch = matches({ peer_id, status, metadata }, filters);
      return isMatch ? [{ peer_id, role, metadata, connected_at }] : [];
    });
    const reply = { type: "peer_list", to_peer_id: asker.peer_id, peers, count: peers.length };
    asker.socket.chargeControlFrame(send(asker.socket, reply));
  }

  #fail(socket: Socket, error: unknown): void {
    this.#ports.log.write("error", "A legacy request failed", { error: String(error) });
    const reason = "The server could not handle this; try again later";
    this.#refuse(socket, { code: "SERVER_BUSY", reason });
  }

  #refuse(socket: Socket, refusal: LegacyRefusal): void {
    const { code } = refusal;
    const { address } = socket.caller;
    this.#ports.log.write("info", "A legacy peer was refused", { code, address });
    sendError(socket, refusal);
    socket.end(code === "SERVER_BUSY" ? CLOSE_CODE.tryLater : CLOSE_CODE.policy, code);
  }
}

function updateMetadata(peer: LegacyPeer, { tags, properties }: Metadata): void {
  const merged = decode({
    tags: [...new Set([...peer.metadata.tags, ...tags])],
    properties: { ...peer.metadata.properties, ...properties },
  }, metadataSchema);
  if (!merged.ok) return warn(peer, { code: "INVALID_MESSAGE", reason: merged.reason });
  peer.metadata = merged.value;
  send(peer.socket, { type: "metadata_updated", peer_id: peer.peer_id, metadata: peer.metadata });
}

/** Reports an error and leaves the socket open. Old workers get none, because they would exit. */
function warn({ socket, role }: LegacyPeer, refusal: LegacyRefusal): void {
  if (role !== "worker") sendError(socket, refusal);
}

/** The original prints `reason`, and current programs print `message`. */
function sendError(socket: Socket, { code, reason }: LegacyRefusal): void {
  const text = JSON.stringify({ type: "error", code, message: reason, reason });
  socket.write({ type: "error", text, code });
}

function send<Frame extends { readonly type: string }>(socket: Socket, frame: Frame): number {
  return socket.write({ type: frame.type, text: JSON.stringify(frame) });
}

/** Checks the room, its token and the sign-in. Rejects if the store or the provider is down. */
async function admitLegacyPeer(
  { room_id, token, id_token }: LegacyRegistration,
  address: string,
  { store, identity, clock, authThrottle }: AdmissionPorts,
): Promise<LegacyRefusal | { readonly room: StoredRoom; readonly username?: string }> {
  if (!isLegacyRoom(room_id)) {
    const reason = `Room ${room_id} is not a legacy room. Upgrade sleap-rtc, or ask for a room ` +
      "made with `sleap-rtc create-room --legacy`.";
    return { code: "ROOM_REFUSED", reason };
  }
  // The room is read last, so that one deleted during a slow sign-in admits nobody.
  const signIn = id_token === undefined ? undefined : await identity.verify(id_token);
  if (signIn?.ok === false) return { code: "IDENTITY_REFUSED", reason: signIn.reason };
  const room = await store.findRoom(room_id, Math.floor(clock.wallMs() / SECOND_MS));
  if (isSameSecret(roomKeyOf(token).publicKey, room?.token_key ?? "") && room !== undefined) {
    return { room, ...(signIn && { username: signIn.username }) };
  }
  const waitMs = authThrottle.recordFailure(address, room_id, clock.now());
  if (waitMs > 0) {
    return {
      code: "RATE_LIMITED",
      reason: tooMany("wrong tokens from this address", waitMs).message,
    };
  }
  const reason = `Room ${room_id} does not exist, has expired, or has a different token`;
  return { code: "ROOM_REFUSED", reason };
}
