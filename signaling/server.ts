/** Assembles the signaling server, runs its timers and shuts it down in order. */

import { randomBytes } from "node:crypto";
import { cpuUsage } from "node:process";
import type { Log } from "../lib/base/log.ts";
import { raiseOpenFileLimit } from "../lib/os/platform/open_file_limit.ts";
import type { LinkHelp } from "../lib/protocol/signal/ice_server.ts";
import { type Clock, instant } from "../lib/base/time.ts";
import { createApp } from "./app.ts";
import type { ClusterOptions } from "./cluster_member.ts";
import { identifyCaller } from "./guard/caller.ts";
import { AuthThrottle } from "./guard/auth_throttle.ts";
import { Housekeeping } from "./housekeeping.ts";
import { UserPresence } from "./identity/user_presence.ts";
import { type IdentityChoice, openIdentity } from "./identity/open_identity.ts";
import { TOUCH_MS } from "./identity/user_cleanup.ts";
import { limitsWith, type SignalingLimits } from "./guard/limits.ts";
import { LogRateLimiter } from "./guard/log_rate_limiter.ts";
import { CERTIFICATE_CHECK_MS, checkCertificate } from "./http/certificate_expiry.ts";
import { listen, type Tls } from "./http/listener.ts";
import { LegacyPeers } from "./legacy/peers.ts";
import { legacyRoutes } from "./legacy/routes.ts";
import { Metrics } from "./metrics/metrics.ts";
import { connectionsWithin } from "./guard/open_files.ts";
import { EVERY_ROOM, keepsRegistry, type RegistryRollout } from "./rooms/rollout.ts";
import { LinkRelay } from "./relay/link_relay.ts";
import { ContactLog } from "./guard/contact_log.ts";
import { openStore, type StoreChoice } from "./store/open_store.ts";
import { StunPort } from "./stun/stun_port.ts";
import type { SocketId } from "./rooms/room_event.ts";
import type { Socket } from "./socket/socket.ts";
import { SocketHub, type SocketHubPorts } from "./socket/socket_hub.ts";
import { Upgrades } from "./http/upgrade.ts";

export interface SignalingOptions {
  readonly hostname: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** Holds the local identity's keys and the `sqlite` store. Created if it is missing. */
  readonly dataFolder: string;
  /** Returns why the `sqlite` store must not use that folder now, if that is so. */
  readonly folderFault?: () => string | undefined;
  readonly store: "sqlite" | "memory" | Extract<StoreChoice, { kind: "dynamodb" | "redis" }>;
  /** The cluster to join. Its servers must also share the store. */
  readonly cluster?: ClusterOptions | undefined;
  /** The identity provider for creating rooms. Default: the server's own keys. */
  readonly identity?: Extract<IdentityChoice, { kind: "cognito" }> | undefined;
  /** Selects the rooms that have a mesh. Default: all. */
  readonly rollout?: RegistryRollout;
  readonly tls?: Tls | undefined;
  /** The server's external URL, if it differs from the listening address. */
  readonly publicUrl?: string | undefined;
  /** The bearer token for `/metrics`. Requests from this machine need none. */
  readonly metricsToken?: string | undefined;
  /** Whether the server is behind a trusted proxy, whose `X-Forwarded-For` header it uses. */
  readonly isProxied?: boolean;
  /** The UDP port for STUN. 0 picks a free port. Default: no STUN. */
  readonly stunPort?: number | undefined;
  /** STUN and TURN servers that are announced to every peer. */
  readonly iceServers?: LinkHelp["ice_servers"];
  /** Whether rooms created without `token_key` admit the Python original. Not for a cluster. */
  readonly hasLegacyRooms?: boolean;
  /** Overrides of the default limits. */
  readonly limits?: Partial<SignalingLimits>;
  /** Aborts the wait to join a cluster. */
  readonly signal?: AbortSignal;
}

/** A running server. */
export interface SignalingServer {
  /** `http://host:port`, as reached from this machine. */
  readonly url: string;
  /** Notifies the peers, closes every socket and releases all resources. */
  stop(): Promise<void>;
}

const CLOCK: Clock = { now: () => instant(performance.now()), wallMs: () => Date.now() };

/**
 * Starts a server.
 *
 * @throws {Error} If a limit is invalid, the data folder, store or identity provider is unusable,
 *   or the port is in use (`EADDRINUSE`).
 */
export async function startSignaling(
  options: SignalingOptions,
  unlimitedLog: Log,
): Promise<SignalingServer> {
  const { dataFolder, cluster, tls, rollout = EVERY_ROOM, isProxied = false } = options;
  const limits = limitsWith(options.limits ?? {});
  const log = new LogRateLimiter(unlimitedLog, CLOCK, limits.notices);
  await using opened = new AsyncDisposableStack();
  if (cluster === undefined) await Deno.mkdir(dataFolder, { recursive: true, mode: 0o700 });
  const ownKeys: IdentityChoice = cluster === undefined
    ? { kind: "local", folder: dataFolder }
    : { kind: "shared", url: cluster.url };
  const identity = await openIdentity(options.identity ?? ownKeys, {
    clock: CLOCK,
    randomBytes,
    log,
  });
  opened.defer(() => identity.close());
  const choice: StoreChoice = options.store === "sqlite"
    ? { kind: "sqlite", folder: dataFolder, folderFault: options.folderFault }
    : options.store === "memory"
    ? { kind: "memory" }
    : options.store;
  const storage = await openStore(choice, { clock: CLOCK, log });
  opened.defer(() => storage.close());
  const authThrottle = new AuthThrottle(limits);
  const userPresence = new UserPresence({
    keep: (username) => identity.keep(username),
    // In a cluster the user may still be on another server, so deletion is left to
    // `cleanup-cognito`.
    forget: (username) => cluster === undefined ? identity.forget(username) : Promise.resolve(),
  }, log);
  const metrics = new Metrics(() => hub.counts());
  const relay = new LinkRelay({
    clock: CLOCK,
    randomBytes,
    meter: metrics,
    limits,
    after: (delayMs, callback) => void setTimeout(callback, delayMs),
  });
  const housekeeping = new Housekeeping(
    {
      store: storage,
      clock: CLOCK,
      log,
      meter: metrics,
      random: { next: Math.random },
      isClustered: cluster !== undefined,
    },
    limits,
  );
  const { store } = housekeeping;
  const { hostname, stunPort, iceServers } = options;
  const stun = stunPort === undefined
    ? undefined
    : await StunPort.open({ hostname, port: stunPort }, { clock: CLOCK, log });
  opened.defer(() => stun?.close());
  opened.defer(() => userPresence.finished());
  opened.defer(() => housekeeping.stop(limits.stopMs));
  const contacts = new ContactLog({ store, clock: CLOCK, log });
  opened.defer(() => contacts.stop(limits.stopMs));
  const linkHelp = {
    ...(stun === undefined ? {} : { stun_port: stun.port }),
    ...(iceServers === undefined ? {} : { ice_servers: iceServers }),
    relay_bytes_per_second: limits.relayBytesPerSecond,
  };
  const ports: SocketHubPorts = {
    gate: { store, identity, clock: CLOCK, authThrottle, log, linkHelp },
    clock: CLOCK,
    randomBytes,
    log,
    meter: metrics,
    userPresence,
    contacts,
    cpuMs,
    limits,
    relay,
    keepsRegistry: (roomId) => keepsRegistry(roomId, rollout),
    keepRoom: (roomId) => housekeeping.renew(roomId, hub),
  };
  const sockets = new Map<SocketId, Socket>();
  const member = cluster && await (await import("./cluster_member.ts")).openClusterMember(
    cluster,
    { ...ports, sockets },
    (...request): void => upgrades.upgradeLink(...request),
  );
  opened.use(member);
  const legacy = new LegacyPeers({
    ...ports,
    isEnabled: options.hasLegacyRooms === true,
    currentWorkers: (roomId) => hub.workerList(roomId, {}),
  });
  const hub: SocketHub = new SocketHub({ ...ports, legacy }, sockets, member?.rooms);
  const app = createApp({
    rooms: hub,
    legacy: options.hasLegacyRooms ? legacyRoutes(legacy) : undefined,
    store,
    contacts,
    identity,
    clock: CLOCK,
    randomBytes,
    log,
    meter: metrics,
    metrics,
    limits,
    authThrottle,
    publicUrl: options.publicUrl,
    metricsToken: options.metricsToken,
  });
  const upgrades = new Upgrades(hub, relay, limits, isProxied, options.publicUrl);
  await member?.rooms.join(options.signal);

  const connectionsMax = connectionsWithin(raiseOpenFileLimit(), limits.connectionsMax);
  if (connectionsMax < limits.connectionsMax) {
    const fields = { wanted: limits.connectionsMax, got: connectionsMax };
    log.write(
      "warning",
      "The system's open file limit reduces the maximum number of connections",
      fields,
    );
  }

  const listener = await listen({ ...options, ...limits, connectionsMax, isProxied }, {
    answer: (request, remote) =>
      app.fetch(request, identifyCaller(request.headers, remote, isProxied)),
    upgrade: (...request) => member?.tunnels.take(...request) || upgrades.upgrade(...request),
    onRefused: (code) => metrics.count({ kind: "refused", by: "connection", code }),
  }, log);
  const held = opened.move();
  housekeeping.tick(hub.occupiedRoomIds, hub);
  const timers = [
    setInterval(() => {
      housekeeping.tick(hub.occupiedRoomIds, hub);
      hub.tick();
      relay.tick();
    }, limits.tickMs),
    setInterval(() => userPresence.keepAll(), TOUCH_MS),
  ];
  if (tls !== undefined) {
    const check = () => checkCertificate(tls.cert, CLOCK.wallMs(), log);
    check();
    timers.push(setInterval(check, CERTIFICATE_CHECK_MS));
  }
  const { url } = listener;
  log.write("info", "The signaling server is listening", {
    url,
    store: choice.kind,
    identity: options.identity?.kind ?? "local",
    registry_percent: rollout.isEnabled ? rollout.percent : 0,
  });

  let stopping: Promise<void> | undefined;
  const stop = async () => {
    // The port closes first: a refused connection sends any load balancer on to the next server.
    const closing = member && listener.close(limits.handOverMs);
    await member?.rooms.handOver();
    member?.tunnels.close();
    for (const timer of timers) clearInterval(timer);
    userPresence.drain();
    hub.drain();
    relay.drain();
    await upgrades.allClosed(limits.stopMs);
    await (closing ?? listener.close(limits.stopMs));
    await held.disposeAsync();
    log.write("info", "The signaling server has stopped", { url });
  };
  return { url, stop: () => stopping ??= stop() };
}

function cpuMs(): number {
  const { user, system } = cpuUsage();
  return (user + system) / 1_000;
}
