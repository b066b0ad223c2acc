/** Ranks this machine's addresses, so that a node with many tries the likely ones. */

import { BlockList, isIPv6 } from "node:net";
import type { NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { FAR_PAST, msBetween, SECOND_MS } from "../../../base/time.ts";
import { systemClock } from "../../../os/clock.ts";
import { outwardAddresses, recentInterfaces } from "./host_address.ts";

const VIRTUAL =
  /^(docker|br-|virbr|veth|lx[cd]br|cni|podman|flannel|bridge\d|vmnet|vmware|vbox|virtualbox)/i;
const TUNNEL = /^(u?tun|tap|wg|tailscale|zt|ppp)/i;
/** InfiniBand and Slingshot, which only a cluster's own nodes reach. */
const FABRIC = /^(ib|hsn)/;
/** The kinds of interface, best first. */
const KINDS = ["default", "other", "fabric", "tunnel", "virtual"] as const;
/** Addresses from which a peer beyond a router is checked. Higher: more checks that fail. */
const ROUTED_SOURCES_MAX = 3;

/** An outward address, with the kind of its interface. */
export interface RankedAddress extends Pick<NetworkInterfaceInfo, "address" | "family" | "cidr"> {
  readonly kind: typeof KINDS[number];
}

let known = { routes: "", at: FAR_PAST };

/**
 * Returns Linux's routing table as it was up to a second ago. It is empty on other systems, and in
 * a process that has dropped its permissions.
 */
function recentRoutes(): string {
  const now = systemClock.now();
  if (Deno.build.os !== "linux" || msBetween(known.at, now) < SECOND_MS) return known.routes;
  try {
    known = { routes: Deno.readTextFileSync("/proc/net/route"), at: now };
  } catch (error) {
    const isUnreadable = error instanceof Deno.errors.NotCapable ||
      error instanceof Error && "code" in error;
    if (!isUnreadable) throw error;
    known = { routes: "", at: now };
  }
  return known.routes;
}

/** Lists the outward addresses by how likely other computers are to reach them. */
export function rankedAddresses(
  interfaces: ReturnType<typeof networkInterfaces> = recentInterfaces(),
  routes: string = recentRoutes(),
): RankedAddress[] {
  // The kernel lists default routes in order of preference.
  const preferred = /^(\S+)\s+0{8}(?:\s+\S+){5}\s+0{8}\s/m.exec(routes)?.[1];
  return Object.entries(interfaces)
    .flatMap(([name, entries]) =>
      outwardAddresses({ [name]: entries }).map((entry) => ({
        ...entry,
        kind: kindOf(name, preferred),
      }))
    )
    .sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind));
}

function kindOf(name: string, preferred: string | undefined): RankedAddress["kind"] {
  if (TUNNEL.test(name)) return "tunnel";
  if (name === preferred) return "default";
  if (FABRIC.test(name)) return "fabric";
  return VIRTUAL.test(name) ? "virtual" : "other";
}

/**
 * Chooses at most `count` addresses. The first of each kind and family comes before the rest, so
 * that neither InfiniBand ports nor temporary IPv6 addresses crowd out a VPN. Bridges stay last.
 */
export function bestAddresses(ranked: readonly RankedAddress[], count: number): string[] {
  const firsts = ranked.filter((one) =>
    one.kind !== "virtual" &&
    one === ranked.find(({ kind, family }) => kind === one.kind && family === one.family)
  );
  return [...new Set([...firsts, ...ranked].map(({ address }) => address))].slice(0, count);
}

/**
 * Returns whether ICE should check a remote address from the socket of a local one. ICE pairs each
 * with each, which makes 289 checks between two nodes with 17 addresses.
 *
 * The sockets are bound to the wildcard address, so any of them reaches what the others do, and no
 * remote address is left out. The choice matters only between two firewalls, which open if each side
 * sends from the socket that the other one aims at. That is the one on their common subnet, if any.
 */
export function pairFilter(
  ranked: readonly RankedAddress[],
): (local: string, remote: string) => boolean {
  const subnets = new Map(ranked.map((entry) => [entry.address, subnetOf(entry)]));
  const routed = [...Map.groupBy(ranked, ({ family }) => family).values()]
    .flatMap((entries) => bestAddresses(entries, ROUTED_SOURCES_MAX));
  return (local, remote) => {
    const hasRemote = (subnet: BlockList) => subnet.check(remote, familyOf(remote));
    const own = subnets.get(local);
    // A TURN server's address and the loopback address are not ranked.
    if (own === undefined || hasRemote(own)) return true;
    return routed.includes(local) && !subnets.values().some(hasRemote);
  };
}

function subnetOf({ address, cidr }: RankedAddress): BlockList {
  const subnet = new BlockList();
  const bits = Number(cidr?.split("/")[1]);
  // The system may report no prefix, or an invalid one.
  if (bits <= (isIPv6(address) ? 128 : 32)) subnet.addSubnet(address, bits, familyOf(address));
  return subnet;
}

function familyOf(address: string): "ipv4" | "ipv6" {
  return isIPv6(address) ? "ipv6" : "ipv4";
}
