/**
 * Keeps a client in its room while a command runs. It starts at the workers' last known ports, and
 * registers with the signaling server once those are not enough. It then discovers workers through
 * the server, and carries the signaling messages of links. If the server is unreachable, any known
 * worker may answer.
 */

import { Failure } from "../../base/failure.ts";
import type { LinkId, PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { FAR_PAST, type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import { serverSignalMessage } from "../../mesh/links/signal_router.ts";
import type { HelloSelf } from "../../net/link/hello.ts";
import type { IceServer, LinkBackend } from "../../net/link/lifecycle/link.ts";
import { iceServersOf } from "../../net/paths/ice_servers.ts";
import { ServerRelay } from "../../net/paths/server_relay.ts";
import { isOnMachine, machineHash } from "../../net/room/machine_hash.ts";
import { outageFailure, registrationFailure } from "../../net/room/registration.ts";
import type { RoomMembership } from "../../net/room/room_membership.ts";
import { RoomMemory } from "../../net/room/room_memory.ts";
import { SignalClient } from "../../net/room/signal_client.ts";
import { systemClock } from "../../os/clock.ts";
import { onAbort, onTimeout, unlessAborted } from "../../os/deadline.ts";
import { randomName } from "../../os/random_ids.ts";
import { type LinkSignal, signalOf } from "../../protocol/signal/link_signal.ts";
import type { FromServer, RegisteredPeer, ToServer } from "../../protocol/signal/signal_message.ts";
import type { PortAddress } from "../../protocol/worker/port.ts";
import type { Filters, WorkerList } from "../../protocol/worker/query.ts";
import type { RoomAccess } from "../../settings/config.ts";
import type { PeerIdentity } from "../../settings/credentials.ts";
import { ADMIN_ANSWER_MS, AdminQueries } from "./admin_queries.ts";
import { type DirectAnswer, queryDirectly } from "./direct_query.ts";
import { DIRECT_LIMITS, type DirectLimits, DirectRoute } from "./direct_route.ts";
import { lineOf } from "./own_line.ts";
import { claimSilenceNotice } from "./recent_notices.ts";
import { fetchWorkers } from "./room_api.ts";

/** Workers whose failure is quoted in an error. */
const REASONS_MAX = 3;
/** How long the admin's list says who is in the room. Without the server, no arrival is announced. */
const LISTED_MS = 5 * SECOND_MS;
/** For each installation, the servers that this process is bypassing and has warned about. */
const outages = new WeakMap<PeerIdentity, Set<string>>();

/** Delay before the warning. Lower: it also appears when a fallback succeeds. */
const SLOW_SERVER_MS = 2_500;

/** The room to join, and the identity to join it with. */
export interface SessionOptions {
  readonly room: RoomAccess;
  readonly identity: PeerIdentity;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** Whether to register with the server even if the workers could do without it. */
  readonly needsServer?: boolean;
  /** Overrides {@linkcode DIRECT_LIMITS}. */
  readonly directLimits?: DirectLimits;
}

/** A worker list, and its source. */
export type Discovery =
  & Answered
  & (
    /** `admin`: from the elected worker; `server`: the server's own copy, by HTTP. */
    | { readonly via: "admin" | "server" }
    | { readonly via: "worker"; readonly worker: PeerId }
  );

interface Answered {
  readonly list: WorkerList;
  readonly tookMs: number;
  /** The room's display name, if it has one. */
  readonly roomName: string | undefined;
  /** Absent if the server has not stated it. */
  readonly serverVersion: string | undefined;
}

/** Receives the server's messages about one link. */
export interface LinkListener {
  signal(signal: LinkSignal): void;
  /** The server offers a relayed path for the link. */
  relayed(path: LinkBackend): void;
  /** The server cannot deliver the link's signaling to the worker. */
  undeliverable(reason: string): void;
}

export class Session implements AsyncDisposable {
  readonly peerId: PeerId;
  readonly incarnation: number;
  /** Our membership of the room, and the means to verify that of other peers. */
  readonly membership: RoomMembership;
  readonly #options: SessionOptions;
  /** Exactly one of these two is set, once the session is open. */
  #direct: DirectRoute | undefined;
  #signaling: SignalClient | undefined;
  #directEnded: Promise<void> | undefined;
  readonly #memory: RoomMemory;
  /** The outcome of the first attempt to register: a failure if the server is unavailable. */
  readonly #registered = Promise.withResolvers<Failure | undefined>();
  /** Aborts direct queries to workers. */
  readonly #closed = new AbortController();
  /** Why the server is unavailable. `undefined` while registered, and before the first outcome. */
  #outage: Failure | undefined;
  readonly #queries = new AdminQueries((message) => this.#send(message));
  readonly #links = new Map<LinkId, LinkListener>();
  readonly #relay: ServerRelay;
  readonly #mark: string;
  /** Registered peers that report being on this machine. */
  readonly #near = new Set<PeerId>();
  /** The workers that are registered with the server. */
  readonly #workers = new Set<PeerId>();
  #listedAt: Instant = FAR_PAST;
  /** Workers whose direct port this session has connected to. */
  readonly #reached = new Set<PeerId>();
  readonly #leaveListeners = new Set<(peerId: PeerId) => void>();
  #iceServers: readonly IceServer[] = [];
  #relayBytesPerSecond = 0;
  #refusal: Failure | undefined;
  #keepsRegistry = true;
  #roomName: string | undefined;
  #serverVersion: string | undefined;

  private constructor(options: SessionOptions) {
    const { room, identity, log } = options;
    this.#options = options;
    this.#memory = new RoomMemory(room, identity.home, log);
    this.membership = this.#memory.membership;
    this.#roomName = this.#memory.settings.name;
    this.#relay = new ServerRelay(room, (message) => this.#send(message));
    this.#mark = machineHash(room.roomId);
    // Each session has its own peer ID, so that two commands of one user do not replace each other.
    this.peerId = newPeerId(identity);
    this.incarnation = systemClock.wallMs();
    // Nobody may be waiting when the server refuses. Later calls throw `#refusal`.
    this.#registered.promise.catch((error) => log.write("debug", `Not registered: ${error}`));
  }

  /** Leaves the direct route for good, and starts to register with the server. */
  register(): void {
    if (this.#signaling !== undefined || this.#closed.signal.aborted) return;
    const { room, identity, log } = this.#options;
    this.#directEnded = this.#direct?.[Symbol.asyncDispose]();
    this.#direct = undefined;
    this.#signaling = new SignalClient({
      server: room.server,
      authority: room.authority,
      roomId: room.roomId,
      token: room.token,
      registry: room.registry,
      peerId: this.peerId,
      role: "client",
      incarnation: this.incarnation,
      identity,
      metadata: () => ({ tags: ["sleap-rtc", "training-client"], properties: {} }),
      pinnedKey: () => this.#memory.pinnedKey,
      log,
      handlers: {
        received: (message) => this.#onMessage(message),
        lost: (reason, next, isMissing) => {
          this.#outage = outageFailure(room.server, { reason, next, isMissing });
          this.#registered.resolve(this.#outage);
        },
        refused: (code, message) => {
          if (code === "ROOM_REFUSED") this.#memory.refused();
          this.#refusal = registrationFailure(code, message);
          this.#registered.reject(this.#refusal);
        },
      },
    });
  }

  /** Like `register`, for timers. An invalid proxy setting only leaves the session without the server. */
  registerInBackground(): void {
    try {
      this.register();
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      this.#options.log.write("warning", error.message);
    }
  }

  /**
   * Joins the room.
   *
   * @throws {Failure} If the server refuses, or neither it nor a known worker answers.
   */
  static async open(options: SessionOptions): Promise<Session> {
    const session = new Session(options);
    using _warning = warnIfSlow(options);
    using _abort = onAbort(options.signal, () => session.#registered.reject(options.signal.reason));
    try {
      options.signal.throwIfAborted();
      await session.#enter();
      return session;
    } catch (error) {
      await session.close();
      throw error;
    }
  }

  async #enter(): Promise<void> {
    const { identity, room, log, signal, needsServer, directLimits } = this.#options;
    const registered = this.#registered.promise;
    const isBypassed = outages.get(identity)?.has(room.server) ?? false;
    if (!isBypassed && needsServer !== true && room.registry !== false) {
      this.#direct = new DirectRoute({
        credentials: { ...room, machine: identity },
        memory: this.#memory,
        log,
        signal,
        limits: directLimits ?? DIRECT_LIMITS,
        newSelf: () => ({ ...this.self, peerId: newPeerId(identity) }),
        outdated: () => this.registerInBackground(),
      });
      if (await this.#askAdmin({}) !== undefined) return;
      signal.throwIfAborted();
    }
    this.register();
    if (isBypassed) {
      // A server that drops packets would cost each session of this process the full timeout.
      const direct = this.#query({}).then((answer) => "list" in answer ? undefined : registered);
      if (await Promise.race([registered, direct]) === undefined) return;
      if (await direct === undefined) return;
    }
    const outage = await registered;
    if (outage !== undefined) await this.#askWorkers({}, outage);
  }

  /** This session's identity in a link handshake. */
  get self(): HelloSelf {
    const { identity, room: { roomId, secret } } = this.#options;
    const { peerId, incarnation, membership } = this;
    const metadata = { tags: [], properties: {} };
    return {
      ...identity,
      roomId,
      secret,
      peerId,
      role: "client",
      incarnation,
      metadata,
      membership,
    };
  }

  /** Starts the link `id` at the port of `worker`, if this session is doing without the server. */
  async callFirst(
    worker: PeerId,
    id: LinkId,
    signal: AbortSignal,
  ): Promise<LinkBackend | undefined> {
    return await this.#direct?.call(worker, id, signal);
  }

  /**
   * Registers with the server, unless that has been tried. Resolves even if it is unreachable.
   *
   * @throws {Failure} If the server refuses.
   * @throws The signal's reason, if it is aborted.
   */
  async reachServer(signal: AbortSignal): Promise<void> {
    const { identity, room } = this.#options;
    this.register();
    // A server that drops packets would cost each session of this process the full timeout.
    if (outages.get(identity)?.has(room.server)) return;
    const ended = AbortSignal.any([signal, this.#closed.signal]);
    ended.throwIfAborted();
    using _warning = warnIfSlow(this.#options);
    await unlessAborted(this.#registered.promise, ended);
  }

  get #isRegistered(): boolean {
    return this.#signaling?.isRegistered ?? false;
  }

  #send(message: ToServer): boolean {
    return this.#signaling?.send(message) ?? false;
  }

  /** Returns the last known port of `worker`, but only while the server is unavailable. */
  directPort(worker: PeerId): PortAddress | undefined {
    if (this.#isRegistered || this.#refusal !== undefined) return undefined;
    return this.#memory.workers.find(({ peer_id }) => peer_id === worker);
  }

  /** Records whether this session could connect to the direct port of `worker`. */
  notePort(worker: PeerId, isReachable: boolean): void {
    if (isReachable) return void this.#reached.add(worker);
    this.#reached.delete(worker);
    this.#memory.noteCall(worker, false);
  }

  /** Stops skipping the port of `worker` if a connection to it has just been quick enough. */
  notePortTime(worker: PeerId, tookMs: number): void {
    const { callMs } = this.#options.directLimits ?? DIRECT_LIMITS;
    if (tookMs < callMs) this.#memory.noteCall(worker, true);
  }

  /** The port of `worker`, if this session has reached it and may start a link there. */
  reachedPort(worker: PeerId): PortAddress | undefined {
    return this.#reached.has(worker) ? this.callablePort(worker) : undefined;
  }

  /** The port that `worker` announces, if this session may start a link there. */
  callablePort(worker: PeerId): PortAddress | undefined {
    const caller = { pass: this.membership.pass, public_key: this.#options.identity.publicKey };
    const mayCall = this.#isRegistered && this.#memory.admitsCaller(caller);
    return mayCall ? this.#memory.workers.find(({ peer_id }) => peer_id === worker) : undefined;
  }

  /** The STUN and TURN servers that the signaling server advertises. */
  get iceServers(): readonly IceServer[] {
    return this.#iceServers;
  }

  /** Why the server is unavailable, if this session is using the workers without it. */
  get outage(): Failure | undefined {
    return this.#outage;
  }

  /** Why the server has refused this client, if it has. */
  get refusal(): Failure | undefined {
    return this.#refusal;
  }

  /** The server's software version, if it reports one. */
  get serverVersion(): string | undefined {
    return this.#serverVersion;
  }

  /**
   * Lists the workers. Asks the admin at its port or through the server, then the server's HTTP API
   * if no admin answers, or any worker if the server is unavailable.
   *
   * @throws {Failure} If none answers, or this client has lost access to the room.
   * @throws The signal's reason, if it is aborted.
   */
  async discover(filters: Filters): Promise<Discovery> {
    this.#options.signal.throwIfAborted();
    if (this.#refusal !== undefined) throw this.#refusal;
    const startedAt = systemClock.now();
    const answer = await this.#ask(filters);
    this.#memory.addWorkers(answer.list.workers.filter(({ alive }) => alive));
    const { roomName, serverVersion } = this;
    return { ...answer, tookMs: msBetween(startedAt, systemClock.now()), roomName, serverVersion };
  }

  async #ask(
    filters: Filters,
  ): Promise<{ list: WorkerList; via: "admin" | "server" } | DirectAnswer & { via: "worker" }> {
    const list = await this.#askAdmin(filters);
    if (list !== undefined) return { list, via: "admin" };
    await this.reachServer(this.#options.signal);
    if (!this.#isRegistered) {
      const answer = await this.#query(filters);
      if ("list" in answer) return { ...answer, via: "worker" };
    }
    try {
      return await this.#askServer(filters);
    } catch (error) {
      this.#options.signal.throwIfAborted();
      if (!(error instanceof Failure) || error.kind !== "server_unreachable") throw error;
      if (this.#outage !== undefined) throw error;
      this.probeServer();
      return { ...await this.#askWorkers(filters, error), via: "worker" };
    }
  }

  async #askAdmin(filters: Filters): Promise<WorkerList | undefined> {
    const answer = await this.#direct?.ask(filters);
    if (answer === undefined) return undefined;
    const { list, report } = answer;
    this.#roomName = report.room_name;
    this.#serverVersion = report.server_version;
    if (this.#direct !== undefined && Object.keys(filters).length === 0) {
      const living = list.workers.filter(({ alive }) => alive);
      this.#workers.clear();
      for (const worker of living) this.#notePeer({ ...worker, role: "worker" });
      this.#memory.addWorkers(living);
      this.#listedAt = systemClock.now();
    }
    return list;
  }

  async #askServer(filters: Filters): Promise<{ list: WorkerList; via: "admin" | "server" }> {
    const { room, identity, signal, log } = this.#options;
    using _warning = warnIfSlow(this.#options);
    const answer = this.#keepsRegistry
      ? await this.#queries.ask(filters, lineOf(identity).allowedMs(ADMIN_ANSWER_MS), signal)
      : new Failure("protocol", "The room has no admin worker because its mesh is turned off");
    signal.throwIfAborted();
    if (!(answer instanceof Failure)) return { list: answer, via: "admin" };
    // The question may have been lost in a dead socket, and then every later one would be too.
    if (this.#keepsRegistry) this.probeServer();
    log.write("info", `${answer.message}; asking the server instead`);
    const list = await fetchWorkers({ ...room, machine: identity }, filters, { signal });
    return { list, via: "server" };
  }

  /** @throws {Failure} `outage`, if no worker answers. */
  async #askWorkers(filters: Filters, outage: Failure): Promise<DirectAnswer> {
    const answer = await this.#query(filters, outage);
    if ("list" in answer) return answer;
    if (answer.reasons.length === 0) throw outage;
    const reasons = answer.reasons.slice(0, REASONS_MAX).join("; ");
    const first = outage.message.replace(/\.$/, "");
    throw new Failure(outage.kind, `${first}. No known worker accepted a connection (${reasons}).`);
  }

  async #query(filters: Filters, outage = this.#outage): ReturnType<typeof queryDirectly> {
    const { identity, room, log } = this.#options;
    const signal = AbortSignal.any([this.#options.signal, this.#closed.signal]);
    const self = { ...this.self, peerId: newPeerId(identity) };
    const answer = await queryDirectly(filters, { self, memory: this.#memory, signal });
    const servers = outages.get(identity) ?? new Set();
    if ("list" in answer && outage !== undefined && !servers.has(room.server)) {
      outages.set(identity, servers.add(room.server));
      const problem = outage.kind === "room_refused"
        ? "has lost this room or invite; the room's owner can run `sleap-rtc room restore`"
        : "is unreachable";
      const text = `The server at ${room.server} ${problem}. Connecting to workers directly.`;
      log.write("warning", text, { event: "server_bypassed" });
    }
    return answer;
  }

  /** The room's display name, if it has one. */
  get roomName(): string | undefined {
    return this.#roomName;
  }

  /** Sends a link's signaling message through the server. Returns false if it is not connected. */
  signal(worker: PeerId, linkId: LinkId, signal: LinkSignal): boolean {
    return this.#send(serverSignalMessage(worker, linkId, signal));
  }

  /** The rate limit of the server's relay, or 0 if WebRTC links should not try it. */
  get relayBytesPerSecond(): number {
    return this.#relayBytesPerSecond;
  }

  /** Keeps WebRTC links off the relay until the next registration, so a batch tries a slow one once. */
  endRelayTrials(): void {
    this.#relayBytesPerSecond = 0;
  }

  /** Asks the server to relay a link. Returns whether the request was sent. */
  askRelay(worker: PeerId, linkId: LinkId): boolean {
    return this.#relay.ask(linkId, worker);
  }

  /** Probes the connection to the server, because the network may have changed. */
  probeServer(): void {
    this.#signaling?.doubt();
  }

  /** Returns whether the worker reports being on this machine. */
  isNear(worker: PeerId): boolean {
    return this.#near.has(worker);
  }

  /** Returns whether `worker` is known to be the only one in the room. */
  isOnlyWorker(worker: PeerId): boolean {
    const isCurrent = this.#isRegistered ||
      msBetween(this.#listedAt, systemClock.now()) < LISTED_MS;
    return isCurrent && this.#workers.size === 1 && this.#workers.has(worker);
  }

  /** Subscribes to the server's messages about a link. Returns a function that unsubscribes. */
  listen(linkId: LinkId, listener: LinkListener): () => void {
    this.#links.set(linkId, listener);
    return () => this.#links.delete(linkId);
  }

  /** Subscribes to peers that leave the server, or replace their socket to it. Returns a function that unsubscribes. */
  onLeft(listener: (peerId: PeerId) => void): () => void {
    this.#leaveListeners.add(listener);
    return () => this.#leaveListeners.delete(listener);
  }

  /** Aborted when the session is closed. */
  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  /** Leaves the room. */
  async close(): Promise<void> {
    this.#closed.abort(new Failure("protocol", "The session ended before a response arrived"));
    this.#queries.close();
    await this.#relay.dispose();
    await (this.#directEnded ??= this.#direct?.[Symbol.asyncDispose]());
    await this.#signaling?.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #onMessage(message: FromServer): void {
    this.#memory.hear(message);
    switch (message.type) {
      case "registered_auth":
        this.#keepsRegistry = message.registry ?? true;
        this.#roomName = message.room_name;
        this.#iceServers = iceServersOf(this.#options.room.server, message.link_help);
        this.#relayBytesPerSecond = message.link_help?.relay_bytes_per_second ?? 0;
        this.#serverVersion = message.version;
        this.#outage = undefined;
        lineOf(this.#options.identity).noteRoundTrip(this.#signaling?.roundTripMs ?? 0);
        outages.get(this.#options.identity)?.delete(this.#options.room.server);
        this.membership.learn(message.removals ?? []);
        this.#near.clear();
        this.#workers.clear();
        for (const peer of message.peers) this.#notePeer(peer);
        return this.#registered.resolve(undefined);
      case "worker_list":
        return this.#queries.answered(message);
      case "mesh_answer":
      case "ice_candidate":
        return this.#links.get(message.link_id)?.signal(signalOf(message));
      case "link_relayed":
        return this.#links.get(message.link_id)?.relayed(this.#relay.by(message.ticket));
      case "members_removed":
        this.membership.learn(message.removals);
        return;
      case "peer_joined":
        // A known worker has reconnected. Whatever broke its socket has probably broken its links too.
        if (this.#workers.has(message.peer.peer_id)) this.#reportLeft(message.peer.peer_id);
        return this.#notePeer(message.peer);
      case "peer_left":
        this.#near.delete(message.peer_id);
        this.#workers.delete(message.peer_id);
        return this.#reportLeft(message.peer_id);
      case "error":
        if (message.link_id !== undefined) {
          this.#links.get(message.link_id)?.undeliverable(message.message);
        } else if (message.request_id !== undefined) {
          this.#queries.refused(message.request_id, message.message);
        }
        return;
      default:
        return;
    }
  }

  #reportLeft(peerId: PeerId): void {
    for (const listener of this.#leaveListeners) listener(peerId);
  }

  #notePeer(
    { peer_id, role, metadata }: Pick<RegisteredPeer, "peer_id" | "role" | "metadata">,
  ): void {
    if (role === "worker") this.#workers.add(peer_id);
    if (isOnMachine(metadata, this.#mark)) this.#near.add(peer_id);
    else this.#near.delete(peer_id);
  }
}

function newPeerId(identity: PeerIdentity): PeerId {
  return identity.peerIdOf(`${Deno.hostname().slice(0, 24)}-${randomName(4)}`);
}

/** Logs a warning soon, unless it is disposed of first. */
function warnIfSlow({ room, identity, log }: SessionOptions): Disposable {
  const text = `No response from ${room.server} yet, still trying. ` +
    "Check your network or VPN, or run `sleap-rtc doctor`.";
  return onTimeout(SLOW_SERVER_MS, () => {
    // The server's answer may only be waiting behind our own transfer.
    if (lineOf(identity).isMoving) return;
    if (!claimSilenceNotice(identity, "server", systemClock.now())) return;
    log.write("warning", text, { event: "server_slow" });
  });
}
