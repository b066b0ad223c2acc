/** Tests relayed links: tickets, backpressure, limits and closing. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { CLIENTS_MAX, WORKERS_MAX } from "../../../lib/base/limits.ts";
import { SIGNALING_LIMITS } from "../../../signaling/guard/limits.ts";
import { SILENT_METER } from "../../../signaling/metrics/metric_event.ts";
import { LinkRelay, type RelayWire } from "../../../signaling/relay/link_relay.ts";
import { roomOf } from "../../net/link/hello_self.ts";
import { fakeClock } from "../../support/clocks.ts";

const ROOM = roomOf("room12345");
const HERE = "192.0.2.1";
const LIMITS = {
  ...SIGNALING_LIMITS,
  relayBufferedBytesMax: 100,
  relayFrameBytesMin: 10,
  relayWaitingBytesMax: 300,
  relaysPerRoomMax: 2,
};

class Wire implements RelayWire {
  readonly heard: string[] = [];
  /** The completion callbacks of the sent frames. The test calls them to drain the buffer. */
  readonly sent: (() => void)[] = [];
  isPaused = false;

  sendText(text: string): void {
    this.heard.push(text);
  }
  send(frame: Uint8Array, sent: () => void): void {
    this.heard.push(`${frame.length} bytes`);
    this.sent.push(sent);
  }
  pause(): void {
    this.isPaused = true;
  }
  resume(): void {
    this.isPaused = false;
  }
  close(code: number): void {
    this.heard.push(`closed ${code}`);
  }
}

class World {
  nowMs = 0;
  readonly waits: (() => void)[] = [];
  readonly relay: LinkRelay;
  #random = 0;

  constructor(limits: Partial<typeof LIMITS> = {}) {
    this.relay = new LinkRelay({
      clock: fakeClock(() => this.nowMs),
      randomBytes: (length) => new Uint8Array(length).fill(++this.#random),
      meter: SILENT_METER,
      limits: { ...LIMITS, ...limits },
      after: (_delayMs, callback) => this.waits.push(callback),
    });
  }

  /** Opens a link and connects both ends. */
  pair(address = HERE) {
    const tickets = this.relay.open(ROOM, address);
    if (tickets === undefined) throw new Error("Expected tickets, got none");
    const a = new Wire();
    const b = new Wire();
    const fromA = this.relay.enter(tickets[0], a);
    const fromB = this.relay.enter(tickets[1], b);
    if (fromA === undefined || fromB === undefined) throw new Error("Expected to come in");
    return { a, b, fromA, fromB, tickets };
  }
}

Deno.test("both ends get a ready message, and frames are forwarded", () => {
  const { a, b, fromA } = new World().pair();
  fromA.received(new Uint8Array(7));
  deepEqual([a.heard, b.heard], [["ready"], ["ready", "7 bytes"]]);
});

Deno.test("a ticket works only once, and only for its link", () => {
  const world = new World();
  const { tickets } = world.pair();
  for (const ticket of [...tickets, "x", ""]) {
    equal(world.relay.expects(ticket), false);
    equal(world.relay.enter(ticket, new Wire()), undefined);
  }
});

Deno.test("an end that sends before its peer has arrived is disconnected", () => {
  const { relay } = new World();
  const early = new Wire();
  relay.enter(relay.open(ROOM, HERE)?.[0] ?? "", early)?.received(new Uint8Array(1));
  deepEqual(early.heard, ["closed 1008"]);
  equal(relay.size, 0);
});

Deno.test("one end is read no faster than the other one reads", () => {
  const { a, b, fromA } = new World().pair();
  fromA.received(new Uint8Array(60));
  equal(a.isPaused, false);
  fromA.received(new Uint8Array(60));
  equal(a.isPaused, true);
  b.sent[0]?.();
  equal(a.isPaused, false);
  equal(b.isPaused, false);
});

Deno.test("empty frames are throttled like others", () => {
  const { a, b, fromA } = new World().pair();
  for (let count = 0; count < 11; count++) fromA.received(new Uint8Array(0));
  equal(a.isPaused, true);
  b.sent[0]?.();
  equal(a.isPaused, false);
  const hurried = new World({ relayFramesPerSecond: 1 }).pair();
  hurried.fromA.received(new Uint8Array(0));
  equal(hurried.a.isPaused, true);
});

Deno.test("a link is closed if too many frames are buffered at once", () => {
  const { a, b, fromA } = new World().pair();
  for (let count = 0; count < 40; count++) fromA.received(new Uint8Array(1));
  deepEqual([a.heard.at(-1), b.heard.at(-1)], ["closed 1008", "closed 1008"]);
  equal(b.sent.length, 30);
});

Deno.test("a room that exceeds its rate is paused and later resumed", () => {
  const world = new World({ relayBytesPerSecond: 100 });
  const { a, b, fromA } = world.pair();
  fromA.received(new Uint8Array(90));
  for (const sent of b.sent) sent();
  ok(a.isPaused);
  equal(world.waits.length, 1);
  world.waits[0]?.();
  equal(a.isPaused, false);
});

Deno.test("a link closes when either end leaves, when it is idle, and at shutdown", () => {
  const world = new World();
  const one = world.pair();
  one.fromA.closed();
  one.fromB.closed();
  equal(one.b.heard.at(-1), "closed 1001");
  const two = world.pair();
  world.nowMs = LIMITS.relayIdleMs - 1;
  world.relay.tick();
  equal(world.relay.size, 1);
  world.nowMs++;
  world.relay.tick();
  equal(two.a.heard.at(-1), "closed 1008");
  const three = world.pair();
  world.relay.drain();
  deepEqual([three.a.heard.at(-1), world.relay.size], ["closed 1001", 0]);
});

Deno.test("a half-open link times out, and links are limited per room", () => {
  const world = new World();
  const tickets = [world.relay.open(ROOM, HERE), world.relay.open(ROOM, HERE)];
  equal(world.relay.open(ROOM, HERE), undefined);
  ok(world.relay.open(roomOf("room54321"), HERE));
  const alone = new Wire();
  world.relay.enter(tickets[0]?.[0] ?? "", alone);
  world.nowMs = LIMITS.relayOpenMs;
  world.relay.tick();
  deepEqual(alone.heard, ["closed 1008"]);
  equal(world.relay.size, 0);
});

Deno.test("the links of one address are limited across all rooms", () => {
  const { relay } = new World({ relaysPerAddressMax: 3 });
  const opened = (address: string) =>
    [1, 2, 3, 4].map((room) => relay.open(roomOf(`room1234${room}`), address) !== undefined);
  deepEqual(opened(HERE), [true, true, true, false]);
  deepEqual(opened("192.0.2.2"), [true, true, true, false]);
});

Deno.test("the largest room fits from one address, and its heartbeats fit the lowest rate", () => {
  const world = new World({ ...SIGNALING_LIMITS, relayBytesPerSecond: 1e6 });
  for (let link = 0; link < WORKERS_MAX * (WORKERS_MAX - 1) / 2 + CLIENTS_MAX; link++) {
    const { fromA, fromB } = world.pair();
    for (const end of [fromA, fromB]) end.received(new Uint8Array(100));
  }
  equal(world.waits.length, 0);
});

Deno.test("over the total buffer limit, the address with the most data loses its fullest link", () => {
  const world = new World({ relaysPerRoomMax: 9, relayWaitingBytesTotalMax: 200 });
  const fill = (bytes: number, address?: string) => {
    const { b, fromA } = world.pair(address);
    fromA.received(new Uint8Array(bytes));
    return b;
  };
  fill(100).sent[0]?.();
  const readers = [fill(50), fill(70), fill(90, "192.0.2.2")];
  const closed = () => readers.map(({ heard }) => heard.includes("closed 1008"));
  deepEqual(closed(), [false, true, false]);
  // A closed link's bytes are subtracted from the total only once.
  readers[1]?.sent[0]?.();
  readers.push(fill(60));
  deepEqual(closed(), [false, true, false, false]);
  fill(10);
  deepEqual(closed(), [false, true, false, true]);
});
