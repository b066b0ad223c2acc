/** Lists the addresses of this machine that a link can use. */

import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { FAR_PAST, msBetween, SECOND_MS } from "../../../base/time.ts";
import { systemClock } from "../../../os/clock.ts";

export const LOOPBACK_ADDRESS = "127.0.0.1";
/** Listing the interfaces is slow, and a busy worker describes itself many times a second. */
const INTERFACES_KEPT_MS = SECOND_MS;

let known = { interfaces: {}, at: FAR_PAST };

/** Returns the network interfaces as they were up to a second ago. */
export function recentInterfaces(): ReturnType<typeof networkInterfaces> {
  const now = systemClock.now();
  if (msBetween(known.at, now) >= INTERFACES_KEPT_MS) {
    known = { interfaces: networkInterfaces(), at: now };
  }
  return known.interfaces;
}

/**
 * Returns the addresses that another machine might reach. Link-local ones need a zone, so they are
 * omitted.
 */
export function outwardAddresses(interfaces = networkInterfaces()): NetworkInterfaceInfo[] {
  return Object.values(interfaces).flatMap((entries) => entries ?? [])
    .filter((entry) => !entry.internal && !/^(169\.254\.|fe[89ab])/i.test(entry.address));
}

/**
 * Returns the outward addresses, or the loopback address if there are none, so that peers on an
 * offline machine can still connect.
 */
export function hostAddresses(interfaces = networkInterfaces()): readonly string[] {
  const addresses = outwardAddresses(interfaces).map((entry) => entry.address);
  return addresses.length > 0 ? [...new Set(addresses)] : [LOOPBACK_ADDRESS];
}

/** Returns a text that changes whenever the addresses of this machine do. */
export function addressFingerprint(): string {
  return hostAddresses(recentInterfaces()).join();
}

/** Whether `addresses` are those of a machine without a network. */
export function isOffline(addresses: readonly string[]): boolean {
  return addresses.length === 1 && addresses[0] === LOOPBACK_ADDRESS;
}

/**
 * Returns a candidate's type. An address of this machine that the library has not listed appears as
 * peer-reflexive, although nothing has translated it.
 */
export function candidateType(
  { type, address }: { readonly type: string; readonly address: string },
): string {
  return type === "prflx" && isLocalAddress(address) ? "host" : type;
}

/** Whether `address` belongs to this machine. */
export function isLocalAddress(address: string, interfaces = networkInterfaces()): boolean {
  return Object.values(interfaces).some((entries) =>
    entries?.some((entry) => entry.address === address)
  );
}
