/** Sets up a clustered server's shared rooms and its port for the other servers. */

import { z } from "zod";
import { ClusterRooms } from "./cluster/cluster_rooms.ts";
import { addressTowards } from "./cluster/own_address.ts";
import { listen, type ListenerHandlers } from "./http/listener.ts";
import { RelayTunnels } from "./http/relay_tunnel.ts";
import type { RoomDriverPorts } from "./socket/room_driver.ts";
import { RedisClient } from "./store/redis_connection.ts";
import { SetupError } from "./store/setup_error.ts";

export interface ClusterOptions {
  /** The Redis URL, including its password. */
  readonly url: string;
  readonly leaseMs: number;
  /** The host at which other servers reach this one's relay. Default: its address towards Redis. */
  readonly hostname?: string | undefined;
  /** 0 picks a free port. */
  readonly port: number;
}

/** A server's cluster membership. The caller must call `rooms.join`, and `rooms.leave` in the end. */
export interface ClusterMember {
  readonly rooms: ClusterRooms;
  readonly tunnels: RelayTunnels;
}

/** The port for the other servers. */
export interface ClusterPort extends AsyncDisposable {
  /** @param upgrade Accepts an end of a relayed link that another server forwards. */
  createMember(ports: RoomDriverPorts, upgrade: ListenerHandlers["upgrade"]): ClusterMember;
}

/**
 * @throws {StoreUnavailable} If Redis does not respond.
 * @throws {SetupError} If the port cannot be opened.
 */
export async function openClusterPort(
  { url, leaseMs, port, ...options }: ClusterOptions,
  { limits, log, meter }: Pick<RoomDriverPorts, "limits" | "log" | "meter">,
): Promise<ClusterPort> {
  const redis = new RedisClient(url);
  await redis.ask(["PING"], z.string()).finally(() => redis.close());
  const hostname = options.hostname ?? await addressTowards(url);
  const connectionsMax = 2 * limits.relaysMax;
  // The member needs the port's address, so it comes later. A link that arrives first waits for it.
  const served = Promise.withResolvers<ListenerHandlers["upgrade"]>();
  const listener = await listen({ ...limits, hostname, port, connectionsMax, isProxied: true }, {
    answer: () => new Response(null, { status: 404 }),
    upgrade: (...request) => void served.promise.then((upgrade) => upgrade(...request)),
    onRefused: (code) => meter.count({ kind: "refused", by: "connection", code }),
  }, log).catch((cause: unknown) => {
    throw new SetupError(
      `Cannot listen on ${hostname}:${port} for the other servers. ` +
        "Choose another --cluster-host or --cluster-port.",
      { cause },
    );
  });
  const address = listener.url.replace("http://", "");
  log.write("info", "Joining the cluster; this takes one lease period if Redis is new", {
    address,
  });
  return {
    createMember(ports, upgrade) {
      const rooms = new ClusterRooms({ url, leaseMs, address }, ports);
      const tunnels = new RelayTunnels((ticket) => rooms.relayAddress(ticket), limits, log);
      served.resolve(upgrade);
      return { rooms, tunnels };
    },
    [Symbol.asyncDispose]: () => listener.close(limits.stopMs),
  };
}
