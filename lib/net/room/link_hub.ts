/**
 * Owns a worker's links: creates them, adds their relayed and TLS paths, finds them by ID and
 * closes them.
 */

import { setNewest } from "../../base/bounded_map.ts";
import type { LinkId, PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { FAR_PAST, type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import type { RelayRoute } from "../../mesh/links/signal_router.ts";
import { systemClock } from "../../os/clock.ts";
import { newLinkId } from "../../os/random_ids.ts";
import { NOT_ADMITTED } from "../../protocol/compat/sentences.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import type { PathMessage } from "../../protocol/link/path_message.ts";
import type { LinkSignal } from "../../protocol/signal/link_signal.ts";
import type { PortAddress } from "../../protocol/worker/port.ts";
import type { HelloSelf } from "../link/hello.ts";
import {
  type IceServer,
  isRelayed,
  type LinkBackend,
  type LinkOptions,
} from "../link/lifecycle/link.ts";
import { PeerLink } from "../link/peer_link.ts";
import { StallHistory } from "../link/stall_history.ts";
import { systemTimers } from "../link/system_timers.ts";
import { callPort, dialPort } from "../paths/direct_dial.ts";
import type { DirectPort } from "../paths/direct_port.ts";
import { PortInvitations } from "../paths/port_invitations.ts";
import type { ServerRelay } from "../paths/server_relay.ts";
import { WorkerRelay } from "../paths/worker_relay.ts";
import { allowanceAt } from "./link_pacing.ts";
import { sendToPeer } from "./link_sending.ts";

/**
 * How long a worker still counts as busy after a client's last data frame. Lower: pauses in an
 * upload count as idle.
 */
const BUSY_MS = SECOND_MS;

/** An attempt to open a link through signaling. */
export interface LinkAttempt {
  readonly linkId: LinkId;
  readonly peerId: PeerId;
  /** Whether the link is part of the mesh. A worker that copies files connects as a client. */
  readonly isWorker: boolean;
  /** The timeout for it to open. */
  readonly limitMs: number;
}

/** A hub's events. */
export interface HubHandlers {
  /** A link has produced a signal for its other end. */
  signal(linkId: LinkId, signal: LinkSignal): void;
  /** A link has opened, and its peer is authenticated. */
  opened(link: PeerLink, hello: Hello): void;
  message(link: PeerLink, hello: Hello, text: string): void;
  data(link: PeerLink, hello: Hello, stream: number, offset: number, bytes: Uint8Array): void;
  /** A link has closed. `hello` is `undefined` if it never opened. */
  closed(link: PeerLink, peerId: PeerId, hello: Hello | undefined, reason: string): void;
}

/**
 * Maximum relay tickets kept for links that do not exist yet. Higher: a peer that never starts them
 * costs more.
 */
const TICKETS_MAX = 64;

/**
 * Maximum unauthenticated calls. A new one evicts the oldest, so idle strangers cannot lock others
 * out.
 */
const CALLS_MAX = 64;
/** The timeout for a call's handshake. */
const CALL_MS = 10 * SECOND_MS;
/**
 * How long a dial on werift runs before a relay is requested. Its handshake often takes longer than
 * the usual head start. Higher: a worker without UDP joins later; lower: needless relays.
 */
const WERIFT_HEAD_START_MS = SECOND_MS;
/**
 * The stalls after which a worker avoids WebRTC to a peer. A paused peer looks like one stall, and
 * must not leave a link of the mesh on a relay for good.
 */
const STALLS_MIN = 2;

export class LinkHub {
  readonly #backend: LinkBackend;
  readonly #meshBackend: LinkBackend;
  readonly #self: HelloSelf;
  readonly #relay: ServerRelay;
  readonly #workerRelay: WorkerRelay;
  readonly #carriersTo: (peerId: PeerId) => readonly RelayRoute[];
  /** `undefined` where this process has no port. */
  readonly #invitations: PortInvitations<PeerLink> | undefined;
  readonly #iceServers: readonly IceServer[];
  /** The ICE servers that the signaling server has announced. */
  announcedIceServers: readonly IceServer[] = [];
  readonly #handlers: HubHandlers;
  readonly #stalls = new StallHistory(systemClock, STALLS_MIN);
  readonly #links = new Map<LinkId, PeerLink>();
  /**
   * Tickets that arrived before their link's offer: a slow peer may request a relay before it has
   * sent one.
   */
  readonly #tickets = new Map<LinkId, string>();
  /** Links that began with a call to our port, until they open. */
  readonly #calls = new Set<LinkId>();
  readonly #admitsCaller: (hello: Hello) => boolean;
  /** Whether the last dial opened on a relay. UDP may be blocked, so the next asks for one sooner. */
  #wasRelayed = false;
  #isClosed = false;
  #emptied: () => void = () => {};
  /** When a client last sent a part of a file. */
  #clientSentAt: Instant = FAR_PAST;

  constructor(
    backend: LinkBackend,
    options: {
      /** The backend of links to workers. Links to clients use `backend`. */
      meshBackend: LinkBackend;
      self: HelloSelf;
      relay: ServerRelay;
      /** Returns the possible relays for a link to that peer, in the order to try them. */
      carriersTo(peerId: PeerId): readonly RelayRoute[];
      port: DirectPort | undefined;
      /** Whether a member may start a link at the port. None may if this is left out. */
      admitsCaller?: (hello: Hello) => boolean;
      iceServers: readonly IceServer[];
      log: Log;
      handlers: HubHandlers;
    },
  ) {
    this.#backend = backend;
    this.#meshBackend = options.meshBackend;
    this.#self = options.self;
    this.#relay = options.relay;
    this.#carriersTo = options.carriersTo;
    this.#workerRelay = new WorkerRelay({
      clock: systemClock,
      timers: systemTimers,
      log: options.log,
      say: sendToPeer,
      isBusy: () => this.#isBusy(),
      linkTo: (peerId) => this.#workerLink(peerId),
      arrived: (linkId, path) => this.#addPath(linkId, path),
    });
    const { port } = options;
    this.#admitsCaller = options.admitsCaller ?? (() => false);
    port?.serve(
      (linkId, path) => this.#addPath(linkId, path),
      (linkId, path) => this.#answerCall(linkId, path),
    );
    this.#invitations = port &&
      new PortInvitations(systemTimers, (link) => sendToPeer(link, port.invitation(link.id)));
    this.#iceServers = options.iceServers;
    this.#handlers = options.handlers;
  }

  /** Starts a link as its offerer or answerer. */
  begin(role: LinkOptions["role"], { linkId, peerId, isWorker, limitMs }: LinkAttempt): void {
    if (this.#links.has(linkId)) return;
    this.#begin(isWorker ? this.#meshBackend : this.#backend, { role, linkId, peerId, limitMs });
  }

  /** Starts a link at a worker's port, if it answers there. */
  async call(peerId: PeerId, port: PortAddress, ended: AbortSignal): Promise<void> {
    const linkId = newLinkId();
    const path = await callPort(port, linkId, ended);
    if (path === undefined) return;
    if (this.#isClosed || this.isLinked(peerId)) return await path.dispose();
    this.#begin(path, { role: "offerer", linkId, peerId, limitMs: CALL_MS });
  }

  /** Whether a link to that worker is open. */
  isLinked(peerId: PeerId): boolean {
    return this.#workerLink(peerId) !== undefined;
  }

  #answerCall(linkId: LinkId, path: LinkBackend): void {
    if (this.#isClosed || this.#links.has(linkId)) return void path.dispose();
    const [oldest] = this.#calls;
    if (this.#calls.size >= CALLS_MAX && oldest !== undefined) {
      this.#calls.delete(oldest);
      this.drop(oldest, "Too many connections are pending");
    }
    this.#calls.add(linkId);
    this.#begin(path, { role: "answerer", linkId, peerId: undefined, limitMs: CALL_MS });
  }

  /** @param peerId Unknown for a call that we answer. */
  #begin(
    backend: LinkBackend,
    { role, linkId, peerId, limitMs }: {
      role: LinkOptions["role"];
      linkId: LinkId;
      peerId: PeerId | undefined;
      limitMs: number;
    },
  ): void {
    const handlers = this.#handlers;
    let peer: Hello | undefined;
    const link: PeerLink = new PeerLink(backend, {
      id: linkId,
      role,
      iceServers: [...this.#iceServers, ...this.announcedIceServers],
      self: this.#self,
      expectedPeerId: peerId,
      openTimeoutMs: limitMs,
      relayAfterMs: backend.name === "werift" && !this.#wasRelayed
        ? WERIFT_HEAD_START_MS
        : undefined,
      stalls: peerId === undefined ? undefined : this.#stalls.forLink(peerId),
      allowanceAt,
      timers: systemTimers,
      handlers: {
        signal: (signal) => handlers.signal(linkId, signal),
        opened: (hello) => {
          this.#calls.delete(linkId);
          if (peerId === undefined && !this.#admitsCaller(hello)) return link.close(NOT_ADMITTED);
          peer = hello;
          if (role === "offerer") this.#wasRelayed = isRelayed(link.backend);
          handlers.opened(link, hello);
          this.#invitations?.opened(link, role);
        },
        message: (text) => {
          if (peer !== undefined) handlers.message(link, peer, text);
        },
        data: (stream, offset, bytes) => {
          if (peer !== undefined) handlers.data(link, peer, stream, offset, bytes);
          if (peer?.role === "client") this.#clientSentAt = systemClock.now();
        },
        // Only the offerer requests relays. The answerer waits.
        pathless: (attempts) =>
          backend.name !== "tls" && peerId !== undefined &&
          (role === "answerer" || this.#askCarrier(linkId, peerId, attempts)),
        closed: (reason) => {
          this.#links.delete(linkId);
          this.#invitations?.closed(link);
          this.#workerRelay.lost(link);
          this.#calls.delete(linkId);
          const other = peerId ?? peer?.peer_id;
          if (other !== undefined) handlers.closed(link, other, peer, reason);
          if (this.#links.size === 0) this.#emptied();
        },
      },
    });
    this.#links.set(linkId, link);
    const ticket = this.#tickets.get(linkId);
    if (ticket !== undefined && this.#tickets.delete(linkId)) this.relayed(linkId, ticket);
  }

  /** All links that have not closed, including those still opening. */
  get all(): Iterable<PeerLink> {
    return this.#links.values();
  }

  /** Returns a link, unless it has closed. */
  get(linkId: LinkId): PeerLink | undefined {
    return this.#links.get(linkId);
  }

  /** Passes a remote signal to a link. Ignored if the link has closed. */
  deliver(linkId: LinkId, signal: LinkSignal): void {
    this.#links.get(linkId)?.accept(signal);
  }

  /** Adds a path through the server's relay, or keeps its ticket until the link starts. */
  relayed(linkId: LinkId, ticket: string): void {
    if (this.#links.has(linkId)) return this.#addPath(linkId, this.#relay.by(ticket));
    setNewest(this.#tickets, linkId, ticket, TICKETS_MAX);
  }

  /** Handles a peer's message about paths. */
  onPathMessage(link: PeerLink, message: PathMessage): void {
    if (message.type !== "direct_port") return this.#workerRelay.onMessage(link, message);
    // A worker without a port dials none either, unless that takes a link between workers off a
    // relay.
    const sparesRelay = link.hello?.role === "worker" && isRelayed(link.backend);
    if (this.#invitations === undefined && !sparesRelay) return;
    void link.dialOfferedPort(() => dialPort(message));
  }

  /** Handles another worker's data frame, which belongs to a relayed link. */
  carried(link: PeerLink, stream: number, bytes: Uint8Array): void {
    this.#workerRelay.received(link, stream, bytes);
  }

  /** Closes a link. */
  drop(linkId: LinkId, reason: string): void {
    this.#links.get(linkId)?.close(reason);
  }

  #addPath(linkId: LinkId, path: LinkBackend): void {
    const link = this.#links.get(linkId);
    if (link === undefined) void path.dispose();
    else link.addPath(path);
  }

  /**
   * Asks the next relay for a link without a path, after `attempts` others. Returns false if none
   * is left.
   */
  #askCarrier(linkId: LinkId, peerId: PeerId, attempts: number): boolean {
    const carrier = this.#carriersTo(peerId)[attempts];
    if (carrier === undefined) return false;
    if (carrier.by === "server") return this.#relay.ask(linkId, peerId);
    const between = this.#links.get(carrier.linkId);
    if (between === undefined) return false;
    this.#workerRelay.ask(between, linkId, peerId);
    return true;
  }

  #workerLink(peerId: PeerId): PeerLink | undefined {
    return [...this.all].findLast(({ hello }) =>
      hello?.role === "worker" && hello.peer_id === peerId
    );
  }

  /** Whether files are being transferred to or from clients. */
  #isBusy(): boolean {
    if (msBetween(this.#clientSentAt, systemClock.now()) < BUSY_MS) return true;
    return [...this.all].some((link) => link.hello?.role === "client" && link.bufferedBytes > 0);
  }

  /** Closes every link and frees the backends. */
  async close(reason: string): Promise<void> {
    this.#isClosed = true;
    const emptied = new Promise<void>((resolve) => this.#emptied = resolve);
    for (const link of [...this.#links.values()]) link.close(reason);
    if (this.#links.size > 0) await emptied;
    await this.#relay.dispose();
    await Promise.all(
      new Set([this.#backend, this.#meshBackend]).values().map((one) => one.dispose()),
    );
  }
}
