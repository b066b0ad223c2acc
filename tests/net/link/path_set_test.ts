/**
 * Tests in-memory links with several paths: which path carries frames, and how a link moves to a
 * better one.
 */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import type { HelloSelf } from "../../../lib/net/link/hello.ts";
import type { Link } from "../../../lib/net/link/lifecycle/link.ts";
import { PeerLink } from "../../../lib/net/link/peer_link.ts";
import { OfferingBackend } from "../../remote/room/memory_room.ts";
import { linkOf, selfOf } from "./hello_self.ts";
import { ManualTimers } from "./manual_timers.ts";
import { MemoryBackend, settled } from "./memory_backend.ts";

const ada = selfOf("ada", "a", "client");
const bob = selfOf("bob", "b");

/** Options for a path end that never sends. */
const NOBODY = {
  role: "answerer",
  iceServers: [],
  handlers: { signal: () => {}, opened: () => {}, received: () => {}, closed: () => {} },
} as const;

/** Longer than a link waits for a direct path before it looks for others. */
const IMPATIENT_MS = 300;

/** Two ends of a link. By default, no direct path opens until the test adds one. */
class Stage {
  readonly relay = new MemoryBackend(false, undefined, { name: "websocket", frameBytesMax: 600 });
  readonly direct = new MemoryBackend();
  readonly a: End;
  readonly b: End;

  constructor({ isReachable = false, isRelayed = true } = {}) {
    const nowhere = () => new MemoryBackend();
    this.a = new End(isReachable ? this.direct : nowhere(), ada, "offerer", isRelayed);
    this.b = new End(isReachable ? this.direct : nowhere(), bob, "answerer", isRelayed);
  }

  addPath(backend: MemoryBackend): void {
    for (const { link } of [this.a, this.b]) link.addPath(backend);
  }
}

class End {
  readonly heard: string[] = [];
  readonly timers = new ManualTimers();
  readonly link: PeerLink;
  pathless = 0;
  moves = 0;
  closed = "";

  constructor(
    backend: MemoryBackend,
    self: HelloSelf,
    role: "offerer" | "answerer",
    isRelayed: boolean,
    renewAfterBytes = 1e9,
  ) {
    this.link = new PeerLink(backend, {
      renewAfterBytes,
      id: linkOf("ada.bob.1"),
      role,
      iceServers: [],
      self,
      expectedPeerId: undefined,
      timers: this.timers,
      openTimeoutMs: 2_000,
      handlers: {
        signal: () => {},
        opened: ({ peer_id }) =>
          this.heard.push(`opened ${peer_id === bob.peerId ? "bob" : "ada"}`),
        message: (text) => this.heard.push(text),
        data: (_stream, _offset, bytes) => {
          this.heard.push(new TextDecoder().decode(bytes));
          // Detach the buffer, as the file receiver does.
          if (bytes.buffer instanceof ArrayBuffer) bytes.buffer.transfer(0);
        },
        closed: (reason) => this.closed += reason,
        moved: () => this.moves++,
        pathless: () => {
          this.pathless++;
          return isRelayed;
        },
      },
    });
  }
}

async function relayed(): Promise<Stage> {
  const stage = new Stage();
  stage.a.timers.elapse(IMPATIENT_MS);
  equal(stage.a.pathless, 1);
  stage.addPath(stage.relay);
  await settled();
  deepEqual([stage.a.heard, stage.b.heard], [["opened bob"], ["opened ada"]]);
  equal(stage.a.link.backend, "websocket");
  return stage;
}

Deno.test("a link with a direct path asks for no other", async () => {
  const { a, b } = new Stage({ isReachable: true });
  await settled();
  a.timers.elapse(60_000);
  deepEqual([a.pathless, b.pathless, a.closed], [0, 0, ""]);
  equal(a.timers.pending.size + b.timers.pending.size, 0);
});

Deno.test("if no direct path opens, the link opens on a relay", async () => {
  const { a, b } = await relayed();
  a.link.sendMessage("by the relay");
  await settled();
  equal(b.heard.at(-1), "by the relay");
});

Deno.test("a link moves to a better path, and no message is lost, doubled or out of order", async () => {
  const { a, b, direct, ...stage } = await relayed();
  const said = { a: [] as string[], b: [] as string[] };
  const say = (count: number) => {
    for (let n = 0; n < count; n++) {
      for (const [name, { link }] of [["a", a], ["b", b]] as const) {
        // Some messages are longer than a frame of either path.
        const text = `${name}${said[name].length} ${"x".repeat(n * 300)}`;
        said[name].push(text);
        link.sendMessage(text);
      }
    }
  };
  say(4);
  for (const { link } of [a, b]) link.addPath(direct);
  for (let turn = 0; turn < 200; turn++) {
    say(1 + turn % 3);
    await Promise.resolve();
  }
  await settled();
  deepEqual(b.heard.slice(1), said.a);
  deepEqual(a.heard.slice(1), said.b);
  deepEqual([a.link.backend, b.link.backend], ["native", "native"]);
  deepEqual([a.moves, b.moves], [1, 1]);
  deepEqual([a.closed, b.closed], ["", ""]);
  const { bytesReceived } = b.link.info();
  stage.relay.change = () => {
    throw new Error("Expected nothing more by the relay");
  };
  a.link.sendMessage("direct");
  await settled();
  equal(b.heard.at(-1), "direct");
  equal(b.link.info().bytesReceived, bytesReceived + "direct".length + 2);
  // Only the open timeout of the first path is still pending.
  for (const { timers } of [a, b]) timers.elapse(20_000);
  await settled();
  deepEqual([a.closed, b.closed], ["", ""]);
  equal(a.timers.pending.size + b.timers.pending.size, 0);
});

const loads: [string, (link: PeerLink, text: string) => void][] = [
  ["messages", (link, text) => link.sendMessage(text)],
  ["data", (link, text) => link.sendData(0, 0, new TextEncoder().encode(text))],
];
for (const [what, send] of loads) {
  Deno.test(`a link that carries ${what} renews its path after the configured number of bytes`, async () => {
    const backend = new OfferingBackend();
    const made: Link[] = [];
    const create = backend.create.bind(backend);
    backend.create = (options) => {
      const link = create(options);
      made.push(link);
      return link;
    };
    const a = new End(backend, ada, "offerer", false, 10_000);
    const b = new End(backend, bob, "answerer", false, 10_000);
    await settled();
    const said: string[] = [];
    for (let count = 0; count < 100; count++) {
      said.push(`${count} ${"x".repeat(500)}`);
      send(a.link, said.at(-1) ?? "");
      if (count % 10 === 9) await settled();
    }
    await settled();
    deepEqual(b.heard.slice(1), said);
    ok(made.length >= 8, `${made.length} ends of paths`);
    deepEqual([a.moves, a.closed, b.closed], [0, "", ""]);
    equal(made.filter((link) => link.info().path === "host").length, 2, "old ones are closed");
  });
}

Deno.test("a path that is no better than the current one is not used", async () => {
  const { a, b, relay } = new Stage({ isReachable: true });
  await settled();
  for (const { link } of [a, b]) link.addPath(relay);
  await settled();
  a.link.sendMessage("one");
  await settled();
  deepEqual([a.link.backend, b.heard.at(-1)], ["native", "one"]);
});

Deno.test("a link's goodbye is sent on the current path, and both ends free the other paths", async () => {
  const stage = await relayed();
  const { a, b } = stage;
  b.link.close("Bob stops");
  await settled();
  deepEqual([b.closed, a.closed], ["Bob stops", 'The peer closed the connection: "Bob stops"']);
  equal(a.timers.pending.size + b.timers.pending.size, 0);
});

Deno.test("a link whose paths all fail reports why, once no other path can be found", async () => {
  const { a } = new Stage({ isRelayed: false });
  a.timers.elapse(2_000);
  await settled();
  match(a.closed, /^The peer did not open within 2000 ms/);
  equal(a.pathless, 2);
  const hopeful = new Stage().a;
  hopeful.timers.elapse(2_000);
  await settled();
  equal(hopeful.closed, "");
  hopeful.timers.elapse(4_000);
  match(hopeful.closed, /^The peer did not open within 2000 ms/);
  await settled();
  equal(hopeful.timers.pending.size, 0);
});

for (const late of ["offerer", "answerer"] as const) {
  Deno.test(`a link leaves the relay although WebRTC has missed the ${late}'s timeout`, async () => {
    const { direct, relay } = new Stage();
    const first = new End(direct, ada, late, true);
    first.timers.elapse(2_000);
    await settled();
    const second = new End(
      new MemoryBackend(),
      bob,
      late === "offerer" ? "answerer" : "offerer",
      true,
    );
    for (const { link } of [first, second]) link.addPath(relay);
    await settled();
    equal(first.link.backend, "websocket");
    second.link.addPath(direct);
    await settled();
    deepEqual([first.link.backend, second.link.backend, first.closed], ["native", "native", ""]);
  });
}

Deno.test("a link looks for another path if the one that it found fails", async () => {
  const { a, b, relay } = new Stage();
  a.timers.elapse(IMPATIENT_MS);
  const broken = new MemoryBackend(false, undefined, { name: "websocket" });
  a.link.addPath(broken);
  broken.create({ ...NOBODY, id: a.link.id }).close("Cut");
  await settled();
  deepEqual([a.pathless, a.closed], [2, ""]);
  for (const { link } of [a, b]) link.addPath(relay);
  await settled();
  equal(a.heard[0], "opened bob");
  a.link.close("Over");
  await settled();
});

/** Opens a WebRTC link that has carried enough for a relay trial, and is renewed every 2 MB. */
async function busyLink() {
  const backend = new OfferingBackend();
  const a = new End(backend, ada, "offerer", false, 2e6);
  const b = new End(backend, bob, "answerer", false, 2e6);
  const said: string[] = [];
  const send = async (messages: number, bytes: number) => {
    for (let count = 0; count < messages; count++) {
      said.push(`${said.length} ${"x".repeat(bytes)}`);
      a.link.sendMessage(said.at(-1) ?? "");
      await Promise.resolve();
    }
    await settled();
    deepEqual([a.closed, b.closed], ["", ""]);
    deepEqual(b.heard.slice(1), said);
    return [a.link.backend, b.link.backend];
  };
  await settled();
  await send(6, 100_000);
  return { a, b, send, relay: new MemoryBackend(false, undefined, { name: "websocket" }) };
}

for (const megabytes of [0, 3]) {
  Deno.test(`a link stays on a preferred relay for ${megabytes} MB, and then returns to WebRTC`, async () => {
    const { a, b, send, relay } = await busyLink();
    a.link.preferRelay(true);
    for (const { link } of [a, b]) link.addPath(relay);
    await send(200, 10);
    deepEqual(await send(10 * megabytes, 100_000), ["websocket", "websocket"]);
    a.link.preferRelay(false);
    deepEqual(await send(200, 10), ["native", "native"]);
    deepEqual([a.moves, b.moves], [2, 2]);
  });
}

Deno.test("a link stays on WebRTC if the worker ignores the relay, as earlier releases do", async () => {
  const { a, b, send, relay } = await busyLink();
  a.link.preferRelay(true);
  a.link.addPath(relay);
  await send(1, 10);
  for (const { timers } of [a, b]) timers.elapse(60_000);
  a.link.preferRelay(false);
  deepEqual(await send(1, 10), ["native", "native"]);
  equal(a.moves, 0);
});

Deno.test("a relay path that opens after the trial was given up is not used", async () => {
  const { a, b, send, relay } = await busyLink();
  a.link.preferRelay(true);
  for (const { link } of [a, b]) link.addPath(relay);
  a.link.preferRelay(false);
  deepEqual(await send(1, 10), ["native", "native"]);
  equal(a.moves, 0);
});

for (const [bytes, limitMs] of [[100, 15_000], [600_000, 60_000]] as const) {
  Deno.test(`a link that has relayed ${bytes} bytes waits ${limitMs} ms for a move`, async () => {
    const { a, b, direct, relay } = new Stage();
    const ends: Link[] = [];
    const create = relay.create.bind(relay);
    relay.create = (options) => {
      const end = create(options);
      ends.push(end);
      return end;
    };
    for (const { link } of [a, b]) link.addPath(relay);
    await settled();
    a.link.sendMessage("x".repeat(bytes));
    await settled();
    for (const end of ends) end.send = () => {};
    for (const { link } of [a, b]) link.addPath(direct);
    await settled();
    a.timers.elapse(limitMs - 1);
    await settled();
    equal(a.closed, "");
    a.timers.elapse(limitMs);
    await settled();
    match(a.closed, /did not switch paths/);
  });
}
