/** Tests how peers detect that they are on the same machine. */

import { equal, match, notEqual } from "node:assert/strict";
import type { NetworkInterfaceInfo } from "node:os";
import { isOnMachine, machineHash, machineName } from "../../../lib/net/room/machine_hash.ts";
import { roomOf } from "../link/hello_self.ts";

const ROOM = roomOf("room12345");

function entry(address: string, mac: string, internal = false): NetworkInterfaceInfo {
  const rest = { netmask: "", mac, internal, cidr: null };
  return address.includes(":")
    ? { address, family: "IPv6", scopeid: 0, ...rest }
    : { address, family: "IPv4", ...rest };
}

const WIRE = [entry("10.0.0.2", "02:01")];
const LOOP = [entry("127.0.0.1", "00:00", true)];
const HERE = machineName("lab-1", { lo: LOOP, eth0: WIRE });

for (
  const [what, name, isSame] of [
    ["itself", machineName("lab-1", { lo: LOOP, eth0: WIRE }), true],
    ["interfaces in another order", machineName("lab-1", { eth0: WIRE, lo: LOOP }), true],
    [
      "a container's virtual interface",
      machineName("lab-1", { lo: LOOP, eth0: WIRE, veth1: [entry("fe80::1", "02:09")] }),
      true,
    ],
    [
      "a temporary IPv6 address",
      machineName("lab-1", { lo: LOOP, eth0: [...WIRE, entry("2001:db8::5", "02:01")] }),
      true,
    ],
    ["another host", machineName("lab-2", { lo: LOOP, eth0: WIRE }), false],
    ["another address", machineName("lab-1", { eth0: [entry("10.0.0.3", "02:01")] }), false],
    ["another network card", machineName("lab-1", { eth0: [entry("10.0.0.2", "02:02")] }), false],
  ] as const
) {
  Deno.test(`machine mark: ${isSame ? "the same for" : "not that of"} ${what}`, () => {
    const metadata = { properties: { machine: machineHash(ROOM, name) } };
    equal(isOnMachine(metadata, machineHash(ROOM, HERE)), isSame);
  });
}

Deno.test("machine mark: it is an opaque hash that differs between rooms", () => {
  const mark = machineHash(ROOM, HERE);
  match(mark, /^[0-9a-f]{16}$/);
  notEqual(mark, machineHash(roomOf("room12346"), HERE));
});

Deno.test("machine mark: a peer without a mark counts as another machine", () => {
  equal(isOnMachine({ properties: {} }, machineHash(ROOM)), false);
  equal(isOnMachine({ properties: { machine: null } }, machineHash(ROOM)), false);
});
