/** Tells under which addresses other computers can reach this machine. */

import { networkInterfaces } from "node:os";
import { rankedAddresses } from "../link/webrtc/address_rank.ts";

/**
 * Lists addresses, best first: the default route, other networks, VPNs, then container bridges.
 *
 * @param routes Linux's routing table; empty on other systems.
 */
export function lanAddresses(
  interfaces: ReturnType<typeof networkInterfaces> = networkInterfaces(),
  routes?: string,
): string[] {
  return rankedAddresses(interfaces, routes).map(({ address }) => address);
}

/** Whether only this machine can reach `url`. */
export function isLoopbackUrl(url: string): boolean {
  return /^(localhost|\[::1?\]|0\.0\.0\.0|127(\.\d+){3})$/.test(new URL(url).hostname);
}
