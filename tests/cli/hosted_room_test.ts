/** Tests which address `up` puts into invites, and which invites it recommends. */

import { deepEqual, equal, match } from "node:assert/strict";
import { ADDRESS_CHECK_MS, chooseUrl, watchAddress } from "../../lib/cli/room/hosted_address.ts";
import { printWelcome } from "../../lib/cli/worker/room_host.ts";
import { lanAddresses } from "../../lib/net/room/lan_address.ts";
import { holdTimers } from "../support/held_timers.ts";
import { fakeIo } from "./fake_io.ts";

Deno.test("up: the default route comes first, VPNs and container bridges last", () => {
  const at = (address: string, internal = false) => [
    { address, internal, family: "IPv4" as const, netmask: "", mac: "", cidr: null },
  ];
  const interfaces = {
    lo: at("127.0.0.1", true),
    docker0: at("172.17.0.1"),
    tun0: at("10.8.0.2"),
    camera: at("169.254.3.3"),
    eth0: at("192.168.5.1"),
    eth1: at("10.1.2.3"),
  };
  const routes = "eth0\t0005A8C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\n" +
    "eth1\t00000000\t0102010A\t0003\t0\t0\t100\t00000000\t0\t0\t0\n";
  deepEqual(lanAddresses(interfaces, routes), [
    "10.1.2.3",
    "192.168.5.1",
    "10.8.0.2",
    "172.17.0.1",
  ]);
  equal(lanAddresses(interfaces, "")[0], "192.168.5.1");
});

Deno.test("up: the first address is kept for as long as the machine has it", () => {
  const a = "10.0.0.1";
  const b = "10.0.0.2";
  const cases: [object, string[], string, string | undefined][] = [
    [{}, ["fd00::1", a, b], `http://${a}:8080`, a],
    [{ address: a }, [b, a], `http://${a}:8080`, a],
    [{ address: a }, [], `http://${a}:8080`, a],
    [{ address: a }, [b], `http://${b}:8080`, a],
    [{}, [], "http://127.0.0.1:8080", undefined],
    [{ host: b }, [a, b], `http://${b}:8080`, undefined],
    [{ host: "::" }, ["fd00::1"], "http://[fd00::1]:8080", "fd00::1"],
    [{ public_url: "https://lab.example" }, [a], "https://lab.example", undefined],
  ];
  for (const [state, available, url, address] of cases) {
    deepEqual(chooseUrl({ host: "0.0.0.0", port: 8080, ...state }, available), { url, address });
  }
});

Deno.test("up: a new address is saved and reported once, and a lost network is not", async () => {
  const first = "http://192.0.2.10:8080";
  const cases = [[undefined, ["http://192.0.2.77:8080", first]], ["http://lab.test", []]] as const;
  for (const [public_url, expected] of cases) {
    using timers = holdTimers(ADDRESS_CHECK_MS);
    const readings = [[], ["192.0.2.77"], [], ["192.0.2.77"], ["192.0.2.77", "192.0.2.10"]];
    const saved: string[] = [];
    const advised: unknown[] = [];
    const watch = watchAddress({
      place: { host: "0.0.0.0", port: 8080, address: "192.0.2.10", public_url },
      url: public_url ?? first,
      save: (url) => Promise.resolve(void saved.push(url)),
      log: { write: (_, text) => advised.push(/`sleap-rtc join --server (\S+)`/.exec(text)?.[1]) },
      addresses: () => readings.shift() ?? [],
    });
    for (const _ of readings) timers.fire();
    await watch[Symbol.asyncDispose]();
    deepEqual([saved, advised], [expected, expected]);
  }
});

Deno.test("up: it recommends personal invites, and offers the shared one only for a trial", () => {
  const io = fakeIo();
  printWelcome({ label: "lab", url: "http://127.0.0.1:8080" }, "sleap1.shared", io);
  match(
    io.outLines.join("\n"),
    /each person an invite.*invite --for NAME.*quick trial.*cannot revoke.*\nsleap1\.shared\n/s,
  );
});
