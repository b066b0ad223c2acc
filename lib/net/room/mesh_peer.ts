/**
 * Connects a worker's `MeshNode` to real links and to the signaling server, and passes clients'
 * requests on to its handlers.
 */

import { Failure } from "../../base/failure.ts";
import type { JobId, LinkId, PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { MeshNode } from "../../mesh/node.ts";
import type { MeshView } from "../../mesh/view/view.ts";
import { systemClock } from "../../os/clock.ts";
import { systemRandom } from "../../os/random_ids.ts";
import { INVITE_REVOKED } from "../../protocol/compat/sentences.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import { roleOf, USER_CANNOT_WORK } from "../../protocol/member/invite_role.ts";
import type { Removal } from "../../protocol/member/removal.ts";
import type { RefusalCode } from "../../protocol/signal/refusal_code.ts";
import type { FromServer } from "../../protocol/signal/signal_message.ts";
import { portProperties } from "../../protocol/worker/port.ts";
import type { Needs } from "../../protocol/worker/queue_message.ts";
import type { Shares } from "../../protocol/worker/shares.ts";
import type { Metadata, Properties, SlotWork } from "../../protocol/worker/worker.ts";
import type { RoomAccess } from "../../settings/config.ts";
import type { PeerIdentity } from "../../settings/credentials.ts";
import type { IceServer, LinkBackend } from "../link/lifecycle/link.ts";
import type { PeerLink } from "../link/peer_link.ts";
import type { DirectPort } from "../paths/direct_port.ts";
import { iceServersOf } from "../paths/ice_servers.ts";
import { ServerRelay } from "../paths/server_relay.ts";
import { LinkDispatch } from "./link_dispatch.ts";
import { LinkHub } from "./link_hub.ts";
import { LinkReader } from "./link_reader.ts";
import { sendToPeer } from "./link_sending.ts";
import { MemberSync } from "./member_sync.ts";
import type { MeshPeerHandlers } from "./mesh_peer_handlers.ts";
import { MeshRunner, type MeshTraffic } from "./mesh_runner.ts";
import { nodeSigner } from "./node_signer.ts";
import { outageFailure, registrationFailure } from "./registration.ts";
import type { RoomMembership } from "./room_membership.ts";
import { RoomMemory } from "./room_memory.ts";
import { ServerStatus } from "./server_status.ts";
import { SignalClient } from "./signal_client.ts";
import { WorkerRedial } from "./worker_redial.ts";

/** Attempts to reach the server at startup, before the worker gives up or starts without it. */
const FIRST_ATTEMPTS_MAX = 3;

/** A worker's room, identity and metadata. Automerge must be loaded. */
export interface MeshPeerOptions {
  readonly room: RoomAccess;
  readonly identity: PeerIdentity;
  readonly peerId: PeerId;
  /** Must be higher than that of any earlier process of this peer. */
  readonly incarnation: number;
  readonly metadata: Metadata;
  /** The properties of each GPU, if it has several. */
  readonly gpus?: readonly Properties[] | undefined;
  readonly iceServers: readonly IceServer[];
  /** The backend of links to other workers, if it differs from that of links to clients. */
  readonly meshBackend?: LinkBackend;
  /** The port for direct connections, if it has one. */
  readonly port?: DirectPort | undefined;
  readonly log: Log;
  /** The initial state of its slots, such as a recovered job. Defaults to free. */
  readonly doing?: readonly SlotWork[] | undefined;
  readonly handlers: MeshPeerHandlers;
}

export class MeshPeer {
  readonly #options: MeshPeerOptions;
  readonly #node: MeshNode;
  readonly #hub: LinkHub;
  readonly #dispatch: LinkDispatch;
  readonly #runner: MeshRunner;
  /** The listener for refusals of each queue request of this worker's keeper. */
  readonly #ownRequests = new Map<LinkId, (reason: string) => void>();
  readonly #signaling: SignalClient;
  readonly #membership: RoomMembership;
  readonly #memory: RoomMemory;
  readonly #memberSync: MemberSync;
  readonly #redial: WorkerRedial;
  readonly #reader = new LinkReader(
    systemClock,
    () => this.#runner.push({ type: "unknown_said" }),
  );
  readonly #serverStatus = new ServerStatus(() => this.#signaling.isRegistered, () => this.view);
  #hasStarted = false;
  /** False if the mesh is turned off, so that workers have no links to each other. */
  #isMeshed = true;
  #isWaitingForRoom = false;
  #failedAttempts = 0;

  constructor(backend: LinkBackend, options: MeshPeerOptions) {
    const { room, identity, peerId, incarnation, gpus, handlers, log } = options;
    const metadata = withPort(options.metadata, options.port);
    const self = { roomId: room.roomId, peerId, incarnation, metadata };
    this.#options = options;
    this.#node = new MeshNode({
      ...self,
      gpus,
      signer: nodeSigner(identity),
      random: systemRandom,
    });
    this.#memory = new RoomMemory(room, identity.home, log);
    this.#membership = this.#memory.membership;
    this.#memberSync = new MemberSync({ ...room, machine: identity }, this.#memory, log);
    this.#hub = this.#createHub(backend, metadata);
    this.#redial = new WorkerRedial(peerId, this.#hub, this.#memory);
    this.#runner = this.#createRunner();
    this.#dispatch = new LinkDispatch({
      standing: this.#serverStatus,
      reader: this.#reader,
      hub: this.#hub,
      runner: this.#runner,
      handlers,
      learn: (removals) => this.#applyRemovals(removals),
    });
    this.#signaling = this.#connectToServer();
    this.#startNode(metadata);
  }

  /** The room's public key. */
  get roomKey(): string {
    return this.#membership.roomKey;
  }

  /** Verifies room membership. */
  get membership(): RoomMembership {
    return this.#membership;
  }

  /** The room's invites and removals, as far as this worker knows them. */
  get members(): RoomMemory["members"] {
    return { ...this.#memory.members, removals: [...this.#membership.removals] };
  }

  /** The name on the invite of this worker, and of each peer with an open link; null for the room's own key. */
  get invites(): ReadonlyMap<PeerId, string | null> {
    const { peerId, room } = this.#options;
    const invites = new Map([[peerId, room.backupInvite ?? this.#membership.inviteName]]);
    for (const { hello } of this.#hub.all) {
      if (hello !== undefined) invites.set(hello.peer_id, hello.pass?.name ?? null);
    }
    return invites;
  }

  /** A snapshot of this worker's view of its room. */
  get view(): MeshView {
    return this.#node.view(systemClock.now());
  }

  /** The entries of the room state. The map keeps its identity until something changes. */
  get entries(): MeshView["entries"] {
    return this.#node.entries;
  }

  /** Traffic sent to other workers, and frames exchanged with the server. */
  get traffic(): MeshTraffic & { readonly serverFrames: number } {
    return { ...this.#runner.traffic, serverFrames: this.#signaling.frames };
  }

  /** Returns why the queue denies this job a free slot, or `undefined` if the job may take it. */
  refusalOf(client: PeerId, jobId: JobId, slot: number): string | undefined {
    return this.#node.refusalOf(client, jobId, slot);
  }

  /** Publishes the state of this worker's slots. */
  tell(slots: readonly SlotWork[]): void {
    this.#signaling.setBusy(slots.some(hasJob));
    this.#runner.push({ type: "status_changed", slots });
  }

  /** Publishes this worker's metadata, and the state of its slots in the same change. */
  describe(metadata: Metadata, gpus?: readonly Properties[], slots?: readonly SlotWork[]): void {
    if (slots !== undefined) this.#signaling.setBusy(slots.some(hasJob));
    this.#runner.push({
      type: "metadata_changed",
      metadata: withPort(metadata, this.#options.port),
      gpus,
      slots,
    });
  }

  /** Adds or updates a request of this worker's keeper in the queue. */
  joinQueue(linkId: LinkId, jobId: JobId, needs: Needs, refused: (reason: string) => void): void {
    this.#ownRequests.set(linkId, refused);
    const { peerId } = this.#options;
    this.#runner.push({
      type: "queue_joined",
      linkId,
      peerId,
      jobId,
      needs,
      wallMs: systemClock.wallMs(),
    });
  }

  /** Removes such a request. */
  leaveQueue(linkId: LinkId, jobId: JobId): void {
    this.#ownRequests.delete(linkId);
    this.#runner.push({
      type: "queue_left",
      linkId,
      peerId: this.#options.peerId,
      pass: undefined,
      jobId,
    });
  }

  /** Sets the shares that order the queue. */
  share(shares: Shares): void {
    this.#runner.push({ type: "shares_changed", shares });
  }

  /** Declares these workers permanently gone. */
  forget(peerIds: readonly PeerId[]): void {
    this.#runner.push({ type: "forget_asked", peerIds });
  }

  /** Leaves gracefully: first the mesh, then the server. */
  async leave(): Promise<void> {
    this.#runner.stop();
    await this.#hub.close("The worker is stopping");
    await this.#signaling.stop();
    await this.#redial.stop();
    await this.#memberSync.stop();
  }

  #createHub(backend: LinkBackend, metadata: Metadata): LinkHub {
    const { room, identity, peerId, incarnation, meshBackend = backend, port, iceServers, log } =
      this.#options;
    const { roomId, secret } = room;
    const hello = { roomId, secret, peerId, role: "worker", incarnation, metadata } as const;
    return new LinkHub(backend, {
      self: { ...identity, ...hello, membership: this.#membership },
      relay: new ServerRelay(room, (message) => this.#signaling.send(message)),
      meshBackend,
      port,
      admitsCaller: (hello) => this.#memory.admitsCaller(hello),
      carriersTo: (peerId) => this.#node.carriersTo(peerId),
      iceServers,
      log,
      handlers: {
        signal: (linkId, signal) => this.#runner.push({ type: "link_signal", linkId, signal }),
        opened: (link, hello) => this.#opened(link, hello),
        message: (link, hello, text) => this.#dispatch.onMessage(link, hello, text),
        data: (link, hello, index, offset, bytes) => {
          if (!this.#reader.admitsData(link, hello, bytes.length)) return;
          if (hello.role !== "client") return this.#hub.carried(link, index, bytes);
          this.#options.handlers.clientSent(hello.peer_id, index, offset, bytes);
        },
        closed: (link, peerId, hello, reason) => this.#closed(link, peerId, hello, reason),
      },
    });
  }

  #createRunner(): MeshRunner {
    const { log, handlers } = this.#options;
    return new MeshRunner(this.#node, {
      clock: systemClock,
      log,
      begin: (role, attempt) => this.#hub.begin(role, attempt),
      link: (linkId) => this.#hub.get(linkId),
      refuseOwn: (linkId, reason) => {
        this.#ownRequests.get(linkId)?.(reason);
        return this.#ownRequests.has(linkId);
      },
      tellServer: (message) => this.#signaling.send(message),
      superseded: (message) => this.#superseded(message),
      stepped: () => handlers.stepped?.(),
    });
  }

  #connectToServer(): SignalClient {
    const { room, identity, peerId, incarnation, log } = this.#options;
    return new SignalClient({
      server: room.server,
      authority: room.authority,
      roomId: room.roomId,
      token: room.token,
      registry: room.registry,
      peerId,
      role: "worker",
      incarnation,
      identity,
      metadata: () => this.#node.serverMetadata,
      pinnedKey: () => this.#memory.pinnedKey,
      log,
      handlers: {
        received: (message) => this.#serverSaid(message),
        lost: (reason, next, isMissing) => this.#serverLost(reason, next, isMissing),
        refused: (code, message) => this.#refused(code, message),
      },
    });
  }

  #startNode(metadata: Metadata): void {
    const { doing, peerId } = this.#options;
    // Set this first, so that a worker with a recovered job is never published as free.
    if (doing !== undefined) this.tell(doing);
    this.#runner.push({ type: "started" });
    this.#memory.addWorkers([{ peer_id: peerId, metadata }]);
    const { removals } = this.#membership;
    if (removals.length > 0) this.#runner.push({ type: "members_removed", peerIds: [], removals });
  }

  #serverSaid(message: FromServer): void {
    this.#memory.hear(message);
    this.#serverStatus.hear(message);
    switch (message.type) {
      case "registered_auth":
        return this.#registered(message);
      case "members_removed":
        return this.#applyRemovals(message.removals);
      case "link_relayed":
        return this.#hub.relayed(message.link_id, message.ticket);
      case "peer_joined":
        this.#memberSync.joined(message.peer.peer_id, message.member_key);
        break;
      case "server_draining":
        // A server that names a time to retry is not down, so a first start keeps waiting for it.
        if (!this.#memory.wasAdmitted) this.#failedAttempts = 0;
        break;
    }
    this.#runner.push({ type: "server_said", message });
  }

  #registered(message: Extract<FromServer, { type: "registered_auth" }>): void {
    const { room, peerId, log } = this.#options;
    this.#redial.registered();
    if (this.#isWaitingForRoom) {
      log.write("info", "The room was restored", { event: "room_restored" });
    }
    this.#isWaitingForRoom = false;
    this.#isMeshed = message.registry ?? true;
    this.#memberSync.request();
    this.#memory.addWorkers([{ peer_id: peerId, metadata: this.#node.serverMetadata }]);
    this.#hub.announcedIceServers = iceServersOf(room.server, message.link_help);
    this.#applyRemovals(message.removals ?? []);
    this.#runner.push({ type: "server_said", message });
    this.#start(message.room_name, message.max_workers);
  }

  #start(roomName: string | undefined, workersMax: number | undefined): void {
    if (this.#hasStarted) return;
    this.#hasStarted = true;
    this.#options.handlers.registered(roomName, workersMax);
    // Removals from an earlier run were not news, but jobs of that run may belong to those members.
    if (this.#membership.removals.length === 0) return;
    this.#options.handlers.removed?.((holder) => this.#membership.isPeerRevoked(holder));
  }

  #opened(link: PeerLink, hello: Hello): void {
    if (this.#reader.rejectIfBlocked(link, hello)) return;
    const { peer_id: peerId, role, incarnation, metadata } = hello;
    if (role === "client") this.#options.handlers.clientCame(peerId, link);
    else this.#memory.addWorkers([hello]);
    const { removals } = this.#membership;
    // The server may have failed to deliver them, or withheld them.
    if (removals.length > 0) sendToPeer(link, { type: "members_removed", removals: [...removals] });
    const peer = { peerId, role, incarnation, metadata };
    this.#runner.push({ type: "link_opened", linkId: link.id, ...peer });
    if (link.hello === undefined) return;
    this.#options.handlers.records?.opened(link, hello);
    this.#options.handlers.tasks?.opened(link, hello);
  }

  #closed(link: PeerLink, peerId: PeerId, hello: Hello | undefined, reason: string): void {
    const { handlers } = this.#options;
    this.#runner.push({ type: "link_closed", linkId: link.id, peerId, reason });
    handlers.records?.closed(link);
    handlers.tasks?.closed(link);
    if (hello?.role === "client") handlers.clientLeft(peerId, link);
  }

  /**
   * Verifies removals from any source, closes the revoked peers' links, and forwards new removals.
   */
  #applyRemovals(received: readonly Removal[]): void {
    const removals = this.#membership.learn(received);
    if (removals.length === 0) return;
    const peerIds = propagateRemovals(this.#hub.all, this.#membership, removals);
    this.#runner.push({ type: "members_removed", peerIds, removals: this.#membership.removals });
    this.#options.handlers.removed?.((holder) => this.#membership.isPeerRevoked(holder));
  }

  /**
   * A worker that has started retries the server forever. At startup a user is waiting, so the
   * attempts are limited.
   */
  #serverLost(reason: string, next: string, isMissing: boolean): void {
    const { log, room, handlers } = this.#options;
    if (isMissing) this.#memberSync.request(true);
    if (!isMissing) {
      const info = { event: "server_lost", next };
      log.write("warning", `Cannot reach the signaling server: ${reason}`, info);
    } else if (!this.#isWaitingForRoom) {
      const text = `Waiting for the room to be restored on ${room.server}. ${reason}`;
      log.write("warning", text, { event: "room_missing" });
    }
    this.#isWaitingForRoom = isMissing;
    this.#runner.push({ type: "server_lost" });
    const memory = this.#memory;
    if (this.#isMeshed) this.#redial.serverLost();
    if (this.#hasStarted || ++this.#failedAttempts < FIRST_ATTEMPTS_MAX) return;
    if (roleOf(this.#membership.pass) === "user") {
      return handlers.failed(new Failure("room_refused", USER_CANNOT_WORK));
    }
    if (memory.wasAdmitted) {
      const text = "Starting without the server; members that know this worker can still reach it";
      log.write("warning", text, { event: "started_without_server" });
      return this.#start(memory.settings.name, memory.settings.max_workers);
    }
    handlers.failed(outageFailure(room.server, { reason, next, isMissing }));
  }

  /** Shuts down because another process has this worker's identity. */
  #superseded(message: string): void {
    this.#options.log.write("error", message, { event: "superseded" });
    // Stop registering now, or it would displace the other process before `leave` completes.
    void this.#signaling.stop();
    this.#options.handlers.failed(new Failure("room_refused", message));
  }

  #refused(code: RefusalCode, message: string): void {
    if (code === "REPLACED") return this.#runner.push({ type: "replaced" });
    if (code === "ROOM_REFUSED") this.#memory.refused();
    const info = { event: "server_refused", code };
    const text = code === "PROTOCOL_VERSION" ? message : `The server denied access: ${message}`;
    this.#options.log.write("error", text, info);
    this.#options.handlers.failed(registrationFailure(code, message));
  }
}

function hasJob({ current_job }: SlotWork): boolean {
  return current_job !== null;
}

function withPort(metadata: Metadata, port: DirectPort | undefined): Metadata {
  if (port === undefined) return metadata;
  return { ...metadata, properties: { ...metadata.properties, ...portProperties(port.address) } };
}

/**
 * Closes the links of revoked peers, and forwards `removals` on the others. Returns the workers
 * that were disconnected.
 */
function propagateRemovals(
  links: Iterable<PeerLink>,
  membership: Pick<RoomMembership, "isRevoked">,
  removals: readonly Removal[],
): readonly PeerId[] {
  const revoked: PeerId[] = [];
  for (const link of [...links]) {
    const { hello } = link;
    if (hello === undefined) continue;
    if (membership.isRevoked(hello)) {
      if (hello.role === "worker") revoked.push(hello.peer_id);
      link.close(INVITE_REVOKED);
    } else sendToPeer(link, { type: "members_removed", removals: [...removals] });
  }
  return revoked;
}
