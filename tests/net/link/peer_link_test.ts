/**
 * Tests peer links over in-memory transports: the handshake, messages, data, goodbyes and
 * deadlines.
 */

import { deepEqual, equal, match, ok, throws } from "node:assert/strict";
import { encodeBye, encodeMessage } from "../../../lib/net/link/framing.ts";
import type { HelloSelf } from "../../../lib/net/link/hello.ts";
import { PeerLink, type PeerLinkOptions } from "../../../lib/net/link/peer_link.ts";
import { invitedAs, linkOf, roomOf, selfOf } from "./hello_self.ts";
import { ManualTimers } from "./manual_timers.ts";
import { MemoryBackend, settled } from "./memory_backend.ts";

const ada = selfOf("ada", "a");
const bob = selfOf("bob", "b", "client");
const id = linkOf("ada.bob.1");

class Side {
  readonly events: string[] = [];
  readonly data: { stream: number; offset: number; bytes: Uint8Array }[] = [];
  readonly timers = new ManualTimers();
  readonly link: PeerLink;
  onMessage: (text: string) => void = () => {};

  constructor(backend: MemoryBackend, self: HelloSelf, options: Partial<PeerLinkOptions> = {}) {
    this.link = new PeerLink(backend, {
      id,
      role: "offerer",
      iceServers: [],
      self,
      expectedPeerId: undefined,
      timers: this.timers,
      handlers: {
        signal: () => this.events.push("signal"),
        opened: (hello) => this.events.push(`opened ${hello.peer_id}`),
        message: (text) => {
          this.events.push(`message ${text}`);
          this.onMessage(text);
        },
        data: (stream, offset, bytes) => this.data.push({ stream, offset, bytes }),
        closed: (reason) => this.events.push(`closed ${reason}`),
      },
      ...options,
    });
  }
}

async function pair(): Promise<[Side, Side]> {
  const backend = new MemoryBackend();
  const sides: [Side, Side] = [
    new Side(backend, ada, { expectedPeerId: bob.peerId }),
    new Side(backend, bob, { role: "answerer", expectedPeerId: ada.peerId }),
  ];
  await settled();
  return sides;
}

Deno.test("both sides open after the hello, and no deadline is left", async () => {
  const [a, b] = await pair();
  deepEqual(a.events, [`opened ${bob.peerId}`]);
  deepEqual(b.events, [`opened ${ada.peerId}`]);
  equal(a.link.hello?.role, "client");
  equal(a.timers.pending.size + b.timers.pending.size, 0);
});

Deno.test("the hellos get a deadline of their own after the key exchange", async () => {
  const backend = new MemoryBackend();
  const a = new Side(backend, ada);
  const b = new Side(backend, bob, { role: "answerer" });
  const deadlines: unknown[] = [];
  backend.change = (frame) => {
    deadlines.push(...b.timers.pending.values().filter(({ delayMs }) => delayMs === 5_000));
    return frame;
  };
  await settled();
  deepEqual(a.events, [`opened ${bob.peerId}`]);
  equal(new Set(deadlines).size, 2);
});

Deno.test("messages of any length arrive in order", async () => {
  const [a, b] = await pair();
  a.link.sendMessage("short");
  a.link.sendMessage("é".repeat(3_000));
  a.link.sendMessage("last");
  await settled();
  deepEqual(b.events.slice(1), ["message short", `message ${"é".repeat(3_000)}`, "message last"]);
});

Deno.test("data of any length arrives whole, in parts that follow each other", async () => {
  const [a, b] = await pair();
  const bytes = Uint8Array.from({ length: 5_000 }, (_, index) => index & 0xff);
  a.link.sendData(7, 1_000_000, bytes);
  a.link.sendData(7, 0, new Uint8Array(0));
  await settled();
  ok(b.data.length > 1);
  let next = 1_000_000;
  const arrived: number[] = [];
  for (const part of b.data) {
    deepEqual([part.stream, part.offset], [7, next]);
    arrived.push(...part.bytes);
    next += part.bytes.length;
  }
  deepEqual(Uint8Array.from(arrived), bytes);
});

Deno.test("a goodbye tells the other side why, and nothing follows it", async () => {
  const [a, b] = await pair();
  a.link.sendMessage("one");
  a.link.close("Leaving the room");
  a.link.close("Again");
  await settled();
  deepEqual(a.events.slice(1), ["closed Leaving the room"]);
  deepEqual(b.events.slice(1), [
    "message one",
    'closed The peer closed the connection: "Leaving the room"',
  ]);
  throws(() => a.link.sendMessage("two"), /Cannot send: the connection is closed/);
  throws(() => b.link.sendData(1, 0, new Uint8Array(1)), /Cannot send: the connection is closed/);
  equal(a.link.hello, undefined);
});

Deno.test("a message handler that closes the link is not called again", async () => {
  const [a, b] = await pair();
  b.onMessage = () => b.link.close("Heard enough");
  a.link.sendMessage("one");
  a.link.sendMessage("two");
  await settled();
  deepEqual(b.events.slice(1), ["message one", "closed Heard enough"]);
  deepEqual(a.events.slice(1), ['closed The peer closed the connection: "Heard enough"']);
});

const named = ({ peerId, publicKey }: HelloSelf) => ({ peerId, publicKey });
const strangers: readonly [name: string, self: HelloSelf, reason: RegExp][] = [
  [
    "of another room",
    { ...ada, roomId: roomOf("room99999") },
    /different secret for room room12345/,
  ],
  ["that is not expected", selfOf("eve", "e"), /Connected to .* instead of ada-/],
  [
    "with a key that is not its own",
    { ...ada, publicKey: bob.publicKey },
    /key does not match its ID/,
  ],
  ["that has only seen the key", { ...selfOf("eve", "e"), ...named(ada) }, /Invalid signature/],
];
for (const [name, self, reason] of strangers) {
  Deno.test(`a peer ${name} is refused, and both sides know why`, async () => {
    const backend = new MemoryBackend();
    const stranger = new Side(backend, self);
    const b = new Side(backend, bob, { role: "answerer", expectedPeerId: ada.peerId });
    await settled();
    equal(b.events.length, 1);
    match(b.events[0] ?? "", reason);
    ok(/^closed /.test(stranger.events.at(-1) ?? ""));
    ok(stranger.events.some((event) => reason.test(event)));
    ok(!b.events.some((event) => event.startsWith("opened")));
  });
}

Deno.test("a user invite links only as a worker's client, and cannot drop its role", async () => {
  const user = invitedAs("ann", selfOf("ann", "c", "client"), "user");
  const { membership } = user;
  const showing = (pass: typeof membership.pass): HelloSelf => ({
    ...user,
    role: "worker",
    membership: {
      pass,
      sign: (bytes) => membership.sign(bytes),
      admits: () => true,
      isRevoked: () => false,
    },
  });
  const cases: [HelloSelf, HelloSelf, RegExp][] = [
    [user, ada, /^opened ann-/],
    [showing(membership.pass), ada, /^closed .*has the user role/],
    [showing(membership.pass), bob, /^closed .*has the user role/],
    [user, bob, /^closed .*has the user role/],
    [showing(undefined), ada, /^closed .*is not valid/],
    [
      showing(membership.pass && { ...membership.pass, expires_at: null }),
      ada,
      /^closed .*is not valid/,
    ],
  ];
  for (const [self, other, outcome] of cases) {
    const backend = new MemoryBackend();
    const offerer = new Side(backend, other);
    new Side(backend, self, { role: "answerer" });
    await settled();
    match(offerer.events.find((event) => event !== "signal") ?? "", outcome);
  }
});

Deno.test("a peer without the room's secret is refused, and both sides know why", async () => {
  const backend = new MemoryBackend();
  const stranger = new Side(backend, { ...ada, secret: "t".repeat(26) });
  const b = new Side(backend, bob, { role: "answerer", expectedPeerId: ada.peerId });
  await settled();
  match(
    b.events.join(),
    /^closed Cannot verify ada-.*: it has a different secret for room room12345/,
  );
  match(
    stranger.events.join(),
    /^closed The peer closed the connection: "Cannot verify ada-.*: it has a different secret/,
  );
});

Deno.test("on an unauthenticated transport, an intermediary can neither read nor alter messages", async () => {
  const frames: Uint8Array[] = [];
  const backend = new MemoryBackend(false, (frame) => {
    frames.push(frame);
    return frame;
  });
  const a = new Side(backend, ada, { expectedPeerId: bob.peerId });
  const b = new Side(backend, bob, { role: "answerer", expectedPeerId: ada.peerId });
  await settled();
  a.link.sendMessage("the package");
  a.link.sendData(1, 0, new TextEncoder().encode("the weights"));
  await settled();
  deepEqual(b.events.slice(1), ["message the package"]);
  equal(new TextDecoder().decode(b.data[0]?.bytes), "the weights");
  const seen = frames.map((frame) => new TextDecoder("latin1").decode(frame)).join();
  for (const words of ["the package", "the weights", "hello", ada.peerId]) {
    equal(seen.includes(words), false, words);
  }
  backend.change = (frame) => frame.with(-1, (frame.at(-1) ?? 0) ^ 1);
  a.link.sendMessage("more");
  await settled();
  equal(b.events.at(-1), "closed Cannot decrypt the message");
});

Deno.test("an end keeps the agreed encryption even if the transport is authenticated later", async () => {
  const backend = new MemoryBackend(false);
  const a = new Side(backend, ada);
  const b = new Side(backend, bob, { role: "answerer" });
  backend.change = (frame) => {
    backend.isProven = true;
    return frame;
  };
  await settled();
  a.link.sendMessage("one");
  b.link.sendMessage("two");
  await settled();
  deepEqual([a.events.at(-1), b.events.at(-1)], ["message two", "message one"]);
  equal(a.link.pieceBytes, b.link.pieceBytes);
  backend.change = (frame) => {
    equal(frame[0], 3, "sealed");
    return frame;
  };
  a.link.sendMessage("three");
  await settled();
});

Deno.test("no other message is parsed until the handshake succeeds", async () => {
  const frames: [Uint8Array, RegExp][] = [
    ...encodeMessage('{"type":"job_start"}', 100).map((frame): [Uint8Array, RegExp] => [
      frame,
      /Received a frame of kind 1 instead of a handshake/,
    ]),
    [
      new Uint8Array([5, 3]),
      /The peer uses protocol 3, but this computer uses 2; update sleap-rtc on bob-/,
    ],
    [
      new Uint8Array([2, ...new Uint8Array(20)]),
      /Received a frame of kind 2 instead of a handshake/,
    ],
    [new Uint8Array([5, 2, ...new Uint8Array(48)]), /has a different secret for room/],
    [new Uint8Array([5, 2]), /has a different secret for room/],
    [encodeBye("x"), /^closed The peer closed the connection: "x"$/],
  ];
  for (const [frame, reason] of frames) {
    const backend = new MemoryBackend();
    const raw = backend.create({
      id,
      role: "offerer",
      iceServers: [],
      handlers: {
        signal: () => {},
        opened: () => raw.send(frame),
        received: () => {},
        closed: () => {},
      },
    });
    const b = new Side(backend, bob, { role: "answerer" });
    await settled();
    equal(b.events.length, 1);
    match(b.events[0] ?? "", reason);
  }
});

Deno.test("garbage after the handshake closes the link", async () => {
  const backend = new MemoryBackend();
  const a = new Side(backend, ada);
  const b = new Side(backend, bob, { role: "answerer" });
  await settled();
  backend.change = () => new Uint8Array([9]);
  a.link.sendMessage("one");
  await settled();
  deepEqual(b.events, [
    `opened ${ada.peerId}`,
    "closed Unknown frame kind 9",
  ]);
});

Deno.test("a peer that never opens the link, or never sends its hello, times out", async () => {
  const alone = new Side(new MemoryBackend(), ada, { openTimeoutMs: 3_000 });
  alone.timers.elapse(2_999);
  await settled();
  deepEqual(alone.events, []);
  alone.timers.elapse(3_000);
  await settled();
  deepEqual(alone.events, ["closed The peer did not open within 3000 ms"]);

  const backend = new MemoryBackend();
  const mute = { signal: () => {}, opened: () => {}, received: () => {}, closed: () => {} };
  backend.create({ id, role: "offerer", iceServers: [], handlers: mute });
  const b = new Side(backend, bob);
  await settled();
  b.timers.elapse(5_000);
  await settled();
  deepEqual(b.events, ["closed The peer did not complete the handshake within 5000 ms"]);
  equal(b.timers.pending.size, 0);
});

Deno.test("a peer that announces several ports gets a connection only to the first", async () => {
  const [a, b] = await pair();
  let dials = 0;
  const dial = () => Promise.resolve(void dials++);
  for (let count = 0; count < 3; count++) await a.link.dialOfferedPort(dial);
  await settled();
  equal(dials, 1);
  match(b.events.at(-1) ?? "", /The peer announced more than one port/);
});

Deno.test("closing before it opens leaves nothing behind", async () => {
  const alone = new Side(new MemoryBackend(), ada);
  alone.link.close("Changed our mind");
  await settled();
  deepEqual(alone.events, ["closed Changed our mind"]);
  equal(alone.timers.pending.size, 0);
});
