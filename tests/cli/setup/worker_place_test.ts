/** Tests a worker's name and folder, also after its computer gets another host name. */

import { deepEqual, equal, fail, match, rejects } from "node:assert/strict";
import { join, resolve } from "node:path";
import { Failure } from "../../../lib/base/failure.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { claimPlace, findPlace, type PlaceRequest } from "../../../lib/cli/setup/worker_place.ts";
import { datedEntries } from "../../../lib/os/folder_content.ts";
import { PEER_NAME_LENGTH_MAX } from "../../../lib/protocol/name/identity.ts";
import { Config } from "../../../lib/settings/config.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { holdWorkerFolder } from "../../../lib/worker/worker_folder.ts";
import { withFolder } from "../../support/condition.ts";

const identity = temporaryIdentity();

const host = "pc";
const places: [
  string,
  number[],
  Record<string, [string, string]>,
  { name: string; folder?: string },
][] = [
  ["nothing is named", [], {}, { name: host }],
  ["a GPU is chosen", [1], {}, { name: `${host}-gpu1` }],
  ["several GPUs are chosen", [2, 0, 2], { "worker.name": ["box", "sleap-rtc.toml"] }, {
    name: "box-gpu0-2",
  }],
  ["the settings name it", [1], {
    "worker.name": ["box", "sleap-rtc.toml"],
    "worker.folder": ["/srv/box", "sleap-rtc.toml"],
  }, { name: "box-gpu1", folder: join("/srv/box", "gpu1") }],
  ["the settings name it, and no GPU is chosen", [], {
    "worker.name": ["box", "sleap-rtc.toml"],
    "worker.folder": ["/srv/box", "sleap-rtc.toml"],
  }, { name: "box", folder: "/srv/box" }],
  ["the command line names it", [0], {
    "worker.name": ["box", "--name"],
    "worker.folder": ["/srv/box", "--folder"],
  }, { name: "box", folder: "/srv/box" }],
  ["its name is very long", [7], { "worker.name": ["x".repeat(40), "sleap-rtc.toml"] }, {
    name: `${"x".repeat(PEER_NAME_LENGTH_MAX - 5)}-gpu7`,
  }],
];
for (const [what, gpus, settings, { name, folder }] of places) {
  Deno.test(`workers on one machine get distinct names and folders: ${what}`, () =>
    withFolder(async (home) => {
      const layer = Object.fromEntries(
        Object.entries(settings).map(([key, [value, from]]) => [key, { value, from }]),
      );
      const request = { gpus, config: new Config([layer]), home, identity };
      deepEqual(await findPlace({ ...request, host: { hostname: host, machine: undefined } }), {
        name,
        folder: resolve(folder ?? join(home, "workers", identity.peerIdOf(name))),
      });
    }));
}

/** Starts a worker without a configured name. It runs until it is disposed of. */
async function start(home: string, hostname: string, machine?: string, folder?: string) {
  const config = new Config(
    folder ? [{ "worker.folder": { value: folder, from: "--folder" } }] : [],
  );
  const request = { gpus: [], config, home, identity, host: { hostname, machine } };
  let said = "";
  const place = await claimPlace(request, { write: (level, text) => said = `${level}: ${text}` });
  deepEqual(await findPlace(request), place);
  // The next start must have a later time.
  for (const { path, sinceMs } of await datedEntries(join(home, "hosts"))) {
    await Deno.utime(path, new Date(sinceMs - 5_000), new Date(sinceMs - 5_000));
  }
  return { ...await holdWorkerFolder(place.folder, 0), name: place.name, said };
}

async function runOnce(...where: Parameters<typeof start>) {
  using worker = await start(...where);
  return worker;
}

Deno.test("a computer keeps its worker under a new host name, and under the old one again", () =>
  withFolder(async (home) => {
    const first = await runOnce(home, "ip-5", "m1");
    const renamed = await runOnce(home, "ip-9", "m1");
    deepEqual([renamed.name, renamed.path], ["ip-5", first.path]);
    match(renamed.said, /^info: .*keeps the name ip-5/);
    for (const hostname of ["ip-9", "ip-5"]) {
      const { name, said } = await runOnce(home, hostname, "m1");
      deepEqual([name, said], ["ip-5", ""]);
    }
  }));

Deno.test("two computers that swap their host names keep their workers", () =>
  withFolder(async (home) => {
    for (const [hostname, machine] of [["a", "m1"], ["b", "m2"]] as const) {
      await runOnce(home, hostname, machine);
    }
    equal((await runOnce(home, "b", "m1")).name, "a");
    equal((await runOnce(home, "a", "m2")).name, "b");
  }));

Deno.test("hosts that share a data folder stay separate workers", () =>
  withFolder(async (home) => {
    using _running = await start(home, "node1", "m1");
    for (const [hostname, machine] of [["container", "m1"], ["node2", "m2"]] as const) {
      equal((await runOnce(home, hostname, machine)).name, hostname);
    }
  }));

for (const history of ["recorded", "from an earlier release", "in a given folder"]) {
  Deno.test(`a host that cannot be recognized names a worker ${history}, once`, () =>
    withFolder(async (home) => {
      const folder = history === "in a given folder" ? join(home, "volume") : undefined;
      const { path } = await runOnce(home, "pod-1", undefined, folder);
      if (history.endsWith("release")) await Deno.remove(join(home, "hosts"), { recursive: true });
      const { name, said } = await runOnce(home, "pod-2", undefined, folder);
      equal(name, "pod-2");
      match(said.replace(path, "FOLDER"), /^warning: .* pod-1 \(FOLDER\)\. .*--name/);
      equal((await runOnce(home, "pod-2", undefined, folder)).said, "");
    }));
}

/** Each start is a host name, a machine and the name that its worker must get. */
const histories: Record<string, string> = {
  "a new machine gets a renamed one's host name": "a 1 a, old 1 a, a 2 a-2, a 2 a-2, old 1 a",
  "the new machine starts before the renamed one": "a 1 a, a 2 a, old 1 a, a 2 a-2, old 1 a",
  "a host name is passed on twice": "a 1 a, b 1 a, a 2 a-2, c 2 a-2, a 3 a-3",
  "a container gets a renamed machine's host name": "a 1 a, b 1 a, a - a-2, a - a-2",
  "a later host has the numbered name": "a 1 a, b 1 a, a 2 a-2, a-2 3 a-2-2",
  "a machine gets a new network card": "a 1 a, a 2 a, b 2 a, a 2 a",
  "a renamed machine gets a new network card": "a 1 a, b 1 a, b 2 a, a 2 a",
  "a machine gets its host name back, and then a new card": "a 1 a, b 1 a, a 1 a, a 2 a",
};
for (const [what, history] of Object.entries(histories)) {
  Deno.test(`each computer has its own worker: ${what}`, () =>
    withFolder(async (home) => {
      for (const step of history.split(", ")) {
        const [hostname = "", machine, name] = step.split(" ");
        equal(
          (await runOnce(home, hostname, machine === "-" ? undefined : machine)).name,
          name,
          step,
        );
      }
    }));
}

Deno.test("a new machine does not take the name of a worker that still runs", () =>
  withFolder(async (home) => {
    using _renamed = await start(home, "gpu1", "m1");
    const { name, said } = await runOnce(home, "gpu1", "m2");
    equal(name, "gpu1-2");
    match(said, /^warning: Another computer has used the host name gpu1/);
  }));

Deno.test("the host records of earlier releases tell a new machine from a renamed one", () =>
  withFolder(async (home) => {
    await Deno.mkdir(join(home, "hosts"));
    for (const hostname of ["gpu1", "gpu1-old"]) {
      const record = JSON.stringify({ hostname, machine: "m1", name: "gpu1" });
      await Deno.writeTextFile(join(home, "hosts", `${hostname}.m1.json`), record);
    }
    const host = { hostname: "gpu1", machine: "m2" };
    const found = await findPlace({ gpus: [], config: new Config([]), home, identity, host });
    deepEqual([found.name, (await runOnce(home, "gpu1-old", "m1")).name], ["gpu1-2", "gpu1"]);
  }));

Deno.test("a cloned disk does not displace the original's worker", () =>
  withFolder(async (home) => {
    const claim = async (
      hostname: string,
      machine: string,
      listWorkers: PlaceRequest["listWorkers"],
    ) => {
      const request = { gpus: [], config: new Config([]), home, identity, listWorkers };
      return (await claimPlace({ ...request, host: { hostname, machine } }, SILENT_LOG)).name;
    };
    const listing = (incarnation: number, alive = true) => () =>
      Promise.resolve([{ peer_id: identity.peerIdOf("gpu1"), incarnation, alive }]);
    const refusal = { kind: "no_place", message: /gpu1 is already online.*--name/ };
    const original = await runOnce(home, "gpu1", "m1");
    equal(await claim("gpu1", "m1", () => fail("The original need not ask the room")), "gpu1");
    await rejects(claim("gpu1", "m2", listing(original.incarnation)), refusal);
    equal(await claim("gpu2", "m2", listing(original.incarnation)), "gpu2");

    // This copy has started once while the original was off.
    const { incarnation } = await runOnce(home, "gpu1", "m3");
    for (const hostname of ["gpu1", "gpu3"]) {
      await rejects(claim(hostname, "m3", listing(incarnation + 1)), refusal);
    }
    const unreachable = () => Promise.reject(new Failure("server_unreachable", "No answer"));
    for (const room of [listing(incarnation), listing(incarnation + 1, false), unreachable]) {
      equal(await claim("gpu1", "m3", room), "gpu1");
    }
  }));
