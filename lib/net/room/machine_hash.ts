/**
 * Detects whether two peers share a machine and network namespace, from a hash in their properties.
 */

import { createHash } from "node:crypto";
import { hostname } from "node:os";
import type { RoomId } from "../../base/id.ts";
import { propertyOf } from "../../protocol/worker/property.ts";
import type { Metadata } from "../../protocol/worker/worker.ts";
import { outwardAddresses, recentInterfaces } from "../link/webrtc/host_address.ts";

/** Hexadecimal digits of the hash. Higher: longer entries; lower: collisions between machines. */
const DIGITS = 16;

/** Returns this machine's hash, which differs between rooms. */
export function machineHash(roomId: RoomId, machine: string = machineName()): string {
  return createHash("sha256").update(`${roomId}\n${machine}`).digest("hex").slice(0, DIGITS);
}

/** Whether a peer's metadata names the machine with that hash. */
export function isOnMachine(metadata: Pick<Metadata, "properties">, mark: string): boolean {
  return propertyOf(metadata, "machine") === mark;
}

/**
 * Returns a string unique to this machine and network namespace: a container has its own host name
 * and interfaces. IPv6 addresses are omitted because some change daily. `/proc` has a direct
 * answer, but a compiled program may not read it.
 */
export function machineName(host = hostname(), interfaces = recentInterfaces()): string {
  const lasting = outwardAddresses(interfaces).flatMap(({ mac, family, address }) =>
    family === "IPv4" ? [mac, address] : [mac]
  );
  return [host, ...[...new Set(lasting)].sort()].join("\n");
}
