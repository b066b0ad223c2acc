/** Tests which of a large node's addresses are announced, and which pairs ICE checks. */

import { deepEqual, ok } from "node:assert/strict";
import type { NetworkInterfaceInfo } from "node:os";
import {
  bestAddresses,
  pairFilter,
  rankedAddresses,
} from "../../../lib/net/link/webrtc/address_rank.ts";

function entry(cidr: string): NetworkInterfaceInfo {
  const [address = ""] = cidr.split("/");
  const family = address.includes(":") ? "IPv6" : "IPv4";
  return { address, cidr, family, scopeid: 0, netmask: "", mac: "", internal: false };
}

const TEN = [...Array(10).keys()];
const INTERFACES = {
  ...Object.fromEntries(TEN.map((at) => [`br-${at}`, [entry(`172.20.${at}.1/24`)]])),
  ...Object.fromEntries(TEN.map((at) => [`ib${at}`, [entry(`10.9.${at}.5/24`)]])),
  eno1: [...TEN.map((at) => entry(`fd00::1${at}/64`)), entry("192.0.2.5/24")],
  tailscale0: [entry("100.64.0.5/32")],
};
const RANKED = rankedAddresses(INTERFACES, "");

Deno.test("many addresses of one kind crowd out no other kind, even without a default route", () => {
  deepEqual(bestAddresses(RANKED, 5), [
    "fd00::10",
    "192.0.2.5",
    "10.9.0.5",
    "100.64.0.5",
    "fd00::11",
  ]);
});

Deno.test("the interface of the default route comes first, whatever its name", () => {
  const routes = "br-7\t00000000\t010714AC\t0003\t0\t0\t0\t00000000\t0\t0\t0\n";
  deepEqual(bestAddresses(rankedAddresses(INTERFACES, routes), 1), ["172.20.7.1"]);
});

Deno.test("a peer's address is checked from its own subnet, or else from the best addresses", () => {
  const isChecked = pairFilter(RANKED);
  const cases = [
    ["10.9.7.6", "IPv4", ["10.9.7.5"]],
    ["172.20.3.2", "IPv4", ["172.20.3.1"]],
    ["100.64.0.6", "IPv4", ["192.0.2.5", "10.9.0.5", "100.64.0.5"]],
    ["fd01::1", "IPv6", ["fd00::10", "fd00::11", "fd00::12"]],
  ] as const;
  for (const [remote, family, expected] of cases) {
    const locals = RANKED.filter((one) => one.family === family).map(({ address }) => address);
    deepEqual(locals.filter((local) => isChecked(local, remote)), expected);
  }
  ok(isChecked("203.0.113.1", "10.9.7.6"), "from a TURN server");
});
