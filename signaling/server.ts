/** Starts the signaling server, runs its timers and shuts it down in order. */

import type { Log } from "../lib/base/log.ts";
import { raiseOpenFileLimit } from "../lib/os/platform/open_file_limit.ts";
import { createApp } from "./app.ts";
import { identifyCaller } from "./guard/caller.ts";
import { connectionsWithin } from "./guard/open_files.ts";
import { CERTIFICATE_CHECK_MS, checkCertificate } from "./http/certificate_expiry.ts";
import { listen, type Listener } from "./http/listener.ts";
import { TOUCH_MS } from "./identity/user_cleanup.ts";
import { legacyRoutes } from "./legacy/routes.ts";
import { PeerSockets } from "./peer_sockets.ts";
import { EVERY_ROOM } from "./rooms/rollout.ts";
import type { SignalingOptions } from "./server_options.ts";
import { openServices, type ServerServices, storeChoice } from "./server_services.ts";

/** A running server. */
export interface SignalingServer {
  /** `http://host:port`, as reached from this machine. */
  readonly url: string;
  /** Notifies the peers, closes every socket and releases all resources. */
  stop(): Promise<void>;
}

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
  await using opened = new AsyncDisposableStack();
  const services = await openServices(options, unlimitedLog, opened);
  const clusterPort = options.cluster && opened.use(
    await (await import("./cluster_member.ts")).openClusterPort(options.cluster, services),
  );
  const sockets = opened.use(new PeerSockets(options, services, clusterPort));
  await sockets.member?.rooms.join(options.signal);
  const listener = await openPort(options, services, sockets);
  const held = opened.move();
  const timers = startTimers(options, services, sockets);
  const { url } = listener;
  logStart(options, services.log, url);

  const stop = async () => {
    const { limits, log } = services;
    // The port closes first: a refused connection sends any load balancer on to the next server.
    const closing = sockets.member && listener.close(limits.handOverMs);
    await sockets.handOver();
    for (const timer of timers) clearInterval(timer);
    await sockets.drain();
    await (closing ?? listener.close(limits.stopMs));
    await held.disposeAsync();
    log.write("info", "The signaling server has stopped", { url });
  };
  let stopping: Promise<void> | undefined;
  return { url, stop: () => stopping ??= stop() };
}

/** Serves the Hono application and the WebSockets on one port. */
function openPort(
  options: SignalingOptions,
  services: ServerServices,
  sockets: PeerSockets,
): Promise<Listener> {
  const { isProxied = false, hasLegacyRooms, publicUrl, metricsToken } = options;
  const { limits, log, meter } = services;
  const legacy = hasLegacyRooms ? legacyRoutes(sockets.legacy) : undefined;
  const rooms = sockets.hub;
  const access = { publicUrl, metricsToken };
  const app = createApp({ ...services, ...access, rooms, legacy, metrics: meter });
  const connectionsMax = connectionsWithin(raiseOpenFileLimit(), limits.connectionsMax);
  if (connectionsMax < limits.connectionsMax) {
    const message = "The system's open file limit reduces the maximum number of connections";
    log.write("warning", message, { wanted: limits.connectionsMax, got: connectionsMax });
  }
  return listen({ ...options, ...limits, connectionsMax, isProxied }, {
    answer: (request, remote) =>
      app.fetch(request, identifyCaller(request.headers, remote, isProxied)),
    upgrade: (...request) => sockets.upgrade(...request),
    onRefused: (code) => meter.count({ kind: "refused", by: "connection", code }),
  }, log);
}

function startTimers(
  { tls }: SignalingOptions,
  { housekeeping, connectedUsers, limits, clock, log }: ServerServices,
  sockets: PeerSockets,
): ReturnType<typeof setInterval>[] {
  const keepRooms = () => housekeeping.tick(sockets.hub.occupiedRoomIds, sockets.hub);
  keepRooms();
  const timers = [
    setInterval(() => {
      keepRooms();
      sockets.tick();
    }, limits.tickMs),
    setInterval(() => connectedUsers.keepAll(), TOUCH_MS),
  ];
  if (tls === undefined) return timers;
  const check = () => checkCertificate(tls.cert, clock.wallMs(), log);
  check();
  return [...timers, setInterval(check, CERTIFICATE_CHECK_MS)];
}

function logStart(options: SignalingOptions, log: Log, url: string): void {
  const { rollout = EVERY_ROOM, identity } = options;
  log.write("info", "The signaling server is listening", {
    url,
    store: storeChoice(options).kind,
    identity: identity?.kind ?? "local",
    registry_percent: rollout.isEnabled ? rollout.percent : 0,
  });
}
