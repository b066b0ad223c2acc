/** Tests links that a worker relays for two others: confidentiality, limits and teardown. */

import { deepEqual, equal, ok } from "node:assert/strict";
import type { LinkId } from "../../../lib/base/id.ts";
import { instant } from "../../../lib/base/time.ts";
import type { Link, LinkBackend, LinkOptions } from "../../../lib/net/link/lifecycle/link.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { OfferingBackend } from "../../remote/room/memory_room.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { until } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { linkOf, selfOf } from "../link/hello_self.ts";
import { ManualTimers } from "../link/manual_timers.ts";
import { MemoryBackend, settled } from "../link/memory_backend.ts";
import { Process } from "../room/worker_process.ts";
import { join, MiddleWorker, RelayingWorker } from "./middle_worker.ts";

await automergeReady();

const KIB = 1024;
const LINK = linkOf("ann.bob");

/** Opens an end of a relayed path that only receives. */
function endOf(path: LinkBackend, received: (frame: Uint8Array) => void = () => {}): Link {
  const silent = { signal: () => {}, opened: () => {}, closed: () => {} };
  return path.create({
    id: LINK,
    role: "offerer",
    iceServers: [],
    handlers: { ...silent, received },
  });
}

Deno.test("worker relay: the relaying worker cannot read the link's messages", async () => {
  const scene = await MiddleWorker.open();
  const passed: string[] = [];
  const { relay } = scene.middle;
  const received = relay.received.bind(relay);
  relay.received = (link, stream, bytes) => {
    passed.push(new TextDecoder("latin1").decode(bytes));
    received(link, stream, bytes);
  };
  const { ann, bob } = scene;
  const [atAnn, atBob] = await scene.carried();
  const toBob = ann.link(atAnn, bob, "offerer");
  const toAnn = bob.link(atBob, ann, "answerer");
  await settled();
  equal(ann.to(bob), toBob);
  const said = { type: "relay_ended", stream: 424_242 } as const;
  toBob.sendMessage(JSON.stringify(said));
  await settled();
  deepEqual(bob.heard.at(-1), said);
  ok(passed.length > 4, `${passed.length} frames`);
  ok(!passed.some((text) => text.includes("relay_ended") || text.includes(ann.self.peerId)));
  deepEqual([toBob.backend, toAnn.info().path], ["worker", "relay"]);
  await scene.close();
  deepEqual(
    [toBob.hello, toAnn.hello],
    [undefined, undefined],
    "ends with the links that it went by",
  );
});

Deno.test("worker relay: there is a limit for each worker, and a relayed link is not relayed again", async () => {
  const scene = await MiddleWorker.open();
  const { ann, bob, middle } = scene;
  const refusals = () => ann.heard.filter(({ type }) => type === "mesh_undeliverable").length;
  ann.relay.ask(ann.to(middle), LINK, selfOf("nobody", "n").peerId);
  ann.relay.ask(ann.to(middle), LINK, ann.self.peerId);
  await settled();
  equal(refusals(), 2);
  for (let count = 0; count < 100; count++) ann.relay.ask(ann.to(middle), LINK, bob.self.peerId);
  await settled();
  // A worker gets 64 paths (`LINKS_PER_WORKER_MAX`). The other 36 requests add to the 2 refusals above.
  deepEqual([ann.arrived.length, refusals()], [64, 38]);
  for (const path of ann.arrived) await path.dispose();
  await settled();
  const [atAnn, atBob] = await scene.carried();
  ann.link(atAnn, bob, "offerer");
  bob.link(atBob, ann, "answerer");
  const far = new RelayingWorker("far", {});
  join(far, bob);
  await settled();
  ann.relay.ask(ann.to(bob), LINK, far.self.peerId);
  far.relay.ask(far.to(bob), LINK, ann.self.peerId);
  await settled();
  deepEqual([refusals(), far.heard.at(-1)?.type], [39, "mesh_undeliverable"]);
  far.to(bob).close("Over");
  await scene.close();
});

Deno.test("worker relay: a sender that exceeds its credit is cut off, and the relay's own links stay open", async () => {
  // The clock is frozen, so the rate limit never refills.
  const scene = await MiddleWorker.open({
    clock: { now: () => instant(0) },
    timers: new ManualTimers(),
  });
  const { ann, bob, middle } = scene;
  const [atAnn, atBob] = await scene.carried();
  let arrived = 0;
  const end = endOf(atAnn);
  endOf(atBob, (frame) => arrived += frame.length);
  await settled();
  // The rate limit allows a burst of 1 MB, and flow control another 256 KiB.
  for (let sent = 0; sent < 4_000; sent += 10) end.send(new Uint8Array(10 * KIB));
  await settled();
  ok(arrived > 1_000 * KIB && arrived < 1_300 * KIB, `${arrived} bytes`);
  ok(end.bufferedBytes > 2_000 * KIB);
  for (let more = 0; more < 26; more++) ann.to(middle).sendData(2, 0, new Uint8Array(10 * KIB));
  await settled();
  equal(end.info().path, "unknown", "is over");
  ok(arrived < 1_300 * KIB, `${arrived} bytes`);
  ok(ann.to(middle).hello !== undefined && bob.to(middle).hello !== undefined);
  await scene.close();
});

Deno.test("worker relay: relayed traffic is sixteen times slower while the worker transfers its own files", async () => {
  const seconds: number[] = [];
  for (const isBusy of [false, true]) {
    let now = 0;
    const timers = new ManualTimers();
    const scene = await MiddleWorker.open({
      clock: { now: () => instant(now) },
      timers,
      isBusy: () => isBusy,
    });
    const [atAnn, atBob] = await scene.carried();
    let arrived = 0;
    const end = endOf(atAnn);
    endOf(atBob, (frame) => arrived += frame.length);
    await settled();
    const total = 8_000 * KIB;
    for (let sent = 0; sent < total; sent += 10 * KIB) end.send(new Uint8Array(10 * KIB));
    for (await settled(); arrived < total; await settled()) {
      const waitMs = Math.min(...[...timers.pending.values()].map(({ delayMs }) => delayMs));
      ok(waitMs > 0 && waitMs < 100, `waits ${waitMs} ms`);
      now += waitMs;
      timers.elapse(waitMs);
    }
    seconds.push(now / 1_000);
    await scene.close();
    equal(timers.pending.size, 0);
  }
  const [free = 0, busy = 0] = seconds;
  ok(free > 0.35 && free < 0.5 && busy > 7 && busy < 8, seconds.join());
});

/** A network in which every pair of workers can connect except one. */
class BrokenNetwork {
  readonly #common = new OfferingBackend(true, undefined, { frameBytesMax: 16 * KIB });
  readonly #offerers = new Map<LinkId, string>();

  constructor(readonly apart: readonly string[]) {}

  /** Returns the backend of the worker called `name`. */
  of(name: string): OfferingBackend {
    const backend = new OfferingBackend();
    const nowhere = new MemoryBackend();
    backend.create = (options: LinkOptions) => {
      if (options.role === "offerer") this.#offerers.set(options.id, name);
      const other = this.#offerers.get(options.id) ?? name;
      const isApart = other !== name && [name, other].every((each) => this.apart.includes(each));
      return (isApart ? nowhere : this.#common).create(options);
    };
    return backend;
  }
}

Deno.test("worker relay: a worker relays a link if the server will not", () =>
  SignalingLab.with(async ({ room }) => {
    const network = new BrokenNetwork(["one", "two"]);
    const said: string[] = [];
    const log = { write: (_level: string, message: string) => void said.push(message) };
    const workers = ["one", "two", "three"].map((name) =>
      new Process(room, network.of(name), temporaryIdentity(), name, 1, { log })
    );
    const hasSaid = (words: RegExp) => () => said.some((message) => words.test(message));
    await until("a whole mesh", () => workers.every(({ peer }) => peer.view.links.length === 2));
    equal(hasSaid(/^Relaying between one-\w+ and two-\w+, which cannot connect/)(), true);
    await workers[2]?.peer.leave();
    const end = /^Connection to two-\w+ closed: Lost the worker that was relaying the connection/;
    await until("its end with that worker", hasSaid(end));
    for (const { peer } of workers.slice(0, 2)) await peer.leave();
  }, { limits: { relayWaitingBytesMax: 1 } }));
