/** Chooses the address to listen on, so that the address which is announced works. */

import { lookup } from "node:dns/promises";
import { isIP, isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import { SECOND_MS } from "../../base/time.ts";
import { withinOr } from "../../os/deadline.ts";
import { PLATFORM } from "../../os/platform/platform.ts";

/** Higher: a server starts later while DNS is down. */
const LOOKUP_MS = 2 * SECOND_MS;

/** What the choice needs from this computer. */
export interface HostNetwork {
  /** The address that accepts IPv4, and also IPv6 if this computer can with one socket. */
  anyAddress(): string;
  /** Whether a name has an IPv6 address. Rejects if DNS does not know the name. */
  hasIpv6(name: string): Promise<boolean>;
}

const SYSTEM_NETWORK: HostNetwork = {
  anyAddress() {
    const all = Object.values(networkInterfaces()).flat();
    return all.some((one) => one?.family === "IPv6") ? PLATFORM.anyAddress : "0.0.0.0";
  },
  async hasIpv6(name) {
    return (await lookup(name, { all: true })).some(({ family }) => family === 6);
  },
};

/**
 * Widens `0.0.0.0` to IPv6 if the announced URL needs that. Any other host stays as it is.
 *
 * @param announced Absent if a proxy answers there.
 * @param warn Called if the URL has an IPv6 address that the result does not cover.
 */
export async function listeningHost(
  host: string,
  announced: string | undefined,
  warn: (sentence: string) => void,
  network = SYSTEM_NETWORK,
): Promise<string> {
  if (announced === undefined || !isIPv4(host)) return host;
  const name = new URL(announced).hostname.replace(/^\[|\]$/g, "");
  // A service may start before DNS works, and must be reachable afterwards.
  const needsIpv6 = isIP(name) === 0 && host === "0.0.0.0"
    ? await withinOr(network.hasIpv6(name).catch(() => true), LOOKUP_MS, true)
    : isIP(name) === 6;
  if (!needsIpv6) return host;
  const chosen = host === "0.0.0.0" ? network.anyAddress() : host;
  if (isIPv4(chosen) && isIP(name) === 6) {
    warn(
      `${announced} is an IPv6 address, but ${host} accepts only IPv4. Give --host :: to use it.`,
    );
  }
  return chosen;
}
