/** Checks UDP connectivity, and classifies the NAT's mapping behaviour (RFC 5780). */

import type { IceServer } from "../net/link/lifecycle/link.ts";
import { isLocalAddress } from "../net/link/webrtc/host_address.ts";
import { parseIceServer } from "../net/link/webrtc/ice_endpoint.ts";
import type { Finding } from "./finding.ts";
import { askStun, type UdpEndpoint } from "./stun_query.ts";

/** Maximum number of servers to query. Two classify the NAT, and the rest are spares. */
const ASKED_MAX = 8;

/** Queries the STUN and TURN servers in `iceServers`. Both kinds answer binding requests. */
export async function checkUdp(iceServers: readonly IceServer[]): Promise<Finding> {
  const places = udpEndpoints(iceServers);
  const [first] = places;
  if (first === undefined) {
    return {
      part: "udp",
      result: "warning",
      message: "No STUN server is configured, so this computer's public address is unknown",
      next:
        "start the server with --stun-port; otherwise it must relay connections between networks",
    };
  }
  const answers = await askStun(places);
  const responses = places.flatMap(({ host }, index) => {
    const seen = answers[index];
    return seen === undefined ? [] : [{ host, seen }];
  });
  // A server on the local network sees no NAT, even if the others do.
  const routed = responses.filter(({ seen }) => !isLocalAddress(seen.host));
  const answer = routed[0] ?? responses[0];
  if (answer === undefined) {
    return {
      part: "udp",
      result: "warning",
      message: `No UDP response from ${first.host}, port ${first.port}`,
      next: "allow outgoing UDP to that port; otherwise connections between networks use the " +
        "slower server relay",
    };
  }
  const { host, seen } = answer;
  if (routed.length === 0) {
    const message = `UDP reaches ${host} directly (no NAT)`;
    return { part: "udp", result: "ok", message, figures: { nat: "none" } };
  }
  const message = `UDP reaches ${host} through a router with the public address ${seen.host}`;
  if (routed.length < 2) return { part: "udp", result: "ok", message, figures: { nat: "unknown" } };
  const outside = new Set(routed.map(({ seen }) => `${seen.host} ${seen.port}`));
  if (outside.size === 1) {
    const more = "and a fixed port, so direct connections can work";
    return {
      part: "udp",
      result: "ok",
      message: `${message} ${more}`,
      figures: { nat: "one_port" },
    };
  }
  return {
    part: "udp",
    result: "warning",
    message: `${message}, which uses a different port for each destination (symmetric NAT)`,
    next: "use a VPN if transfers are slow; workers behind a similar router are only reachable " +
      "through the server",
    figures: { nat: "port_each" },
  };
}

/** Returns the distinct UDP endpoints that have the same address family as the first. */
function udpEndpoints(iceServers: readonly IceServer[]): readonly UdpEndpoint[] {
  const places = new Map<string, UdpEndpoint>();
  for (const server of iceServers) {
    const endpoint = parseIceServer(server);
    if (endpoint?.transport !== "udp") continue;
    const { host, port } = endpoint;
    places.set(`${host} ${port}`, { host, port });
  }
  const all = [...places.values()];
  const isVersion6 = all[0]?.host.includes(":");
  return all.filter(({ host }) => host.includes(":") === isVersion6).slice(0, ASKED_MAX);
}
