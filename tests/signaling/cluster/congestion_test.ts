/**
 * Tests the limit on what a hostile room can queue between two servers. Server `a` owns the rooms.
 */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { registrationSchema } from "../../../lib/protocol/signal/registration.ts";
import { SIGNALING_LIMITS } from "../../../signaling/guard/limits.ts";
import type { BusEvent } from "../../../signaling/ownership/bus.ts";
import { ClusterNode } from "../../../signaling/ownership/node.ts";
import { SeatTable } from "../../../signaling/ownership/seat_table.ts";
import type { ClusterInput } from "../../../signaling/ownership/step.ts";
import type { PeerRequest } from "../../../signaling/rooms/room_event.ts";
import { roomOf } from "../../net/link/hello_self.ts";
import { SimBus } from "../../suites/sim/cluster/sim_bus.ts";
import { PeerKey, registration } from "../lab_peer.ts";

const LEASE_MS = 5_000;
const LIMITS = { ...SIGNALING_LIMITS, busBytesMax: 400_000 };
const EVIL = roomOf("evil0000");
const GOOD = roomOf("good0000");
const LONG = { text: "€".repeat(10_000) };

type Name = "a" | "b";

class TwoServers {
  now = 0;
  /** The server that does not read its inbox. */
  stalled: Name | undefined;
  readonly inboxes: Record<string, BusEvent[]> = { a: [], b: [] };
  readonly #bus = new SimBus(LEASE_MS, (id, event) => this.inboxes[id]?.push(event));
  readonly #nodes = { a: nodeOf("a"), b: nodeOf("b") };
  readonly #heard: (string | number)[][] = [];

  constructor() {
    this.pass(2 * LEASE_MS);
  }

  get unreadBytes(): number {
    return new Blob([JSON.stringify(this.inboxes)]).size;
  }

  pass(ms: number): void {
    for (const end = this.now + ms; this.now <= end; this.now += 1_000) {
      for (const name of ["a", "b"] as const) {
        this.step(name, { kind: "renew" });
        this.step(name, { kind: "tick" });
      }
    }
  }

  join(at: Name, room_id = EVIL) {
    const key = new PeerKey("peer");
    const heard: (string | number)[] = [];
    const socket = this.#heard.push(heard) - 1;
    this.step(at, {
      kind: "admitted",
      socket,
      address: "",
      connectedAt: 0,
      room: { room_id, name: "lab", expires_at: null, max_workers: 32 },
      registration: registrationSchema.parse({
        ...registration(key, { room_id, token: "token" }, "nonce"),
        metadata: { properties: { list: Array(15).fill("x".repeat(500)) } },
      }),
    });
    const say = (message: PeerRequest) => this.step(at, { kind: "received", socket, message });
    const long = { type: "peer_message", to_peer_id: key.peerId, payload: LONG } as const;
    return { heard, say, long };
  }

  step(at: Name, input: ClusterInput): void {
    for (const effect of this.#nodes[at].step(input, instant(this.now))) {
      if (effect.kind === "command") this.#bus.apply(at, effect.command, this.now);
      if (effect.kind !== "output") continue;
      const { socket, output } = effect;
      this.#heard[socket]?.push(output.kind === "frame" ? output.type : output.code);
    }
    for (const name of ["a", "b"] as const) {
      const event = name === this.stalled ? undefined : this.inboxes[name]?.shift();
      if (event !== undefined) this.step(name, { kind: "bus", event });
    }
  }
}

function nodeOf(id: Name): ClusterNode {
  const ports = { keepsRegistry: () => true, openRelay: () => undefined };
  return new ClusterNode({ id, leaseMs: LEASE_MS, limits: LIMITS, ...ports });
}

type Peer = ReturnType<TwoServers["join"]>;
const FLOODS: Record<string, (servers: TwoServers, peer: Peer) => void> = {
  "long messages": (_, peer) => peer.say(peer.long),
  "registrations": (servers) => servers.join("b"),
};

for (const [name, flood] of Object.entries(FLOODS)) {
  for (const stalled of ["a", "b"] as const) {
    Deno.test(`congestion: a flood of ${name} to ${stalled} ends, and spares other rooms`, () => {
      const servers = new TwoServers();
      for (const room of [EVIL, GOOD]) servers.join("a", room);
      const evil = servers.join("b");
      const good = servers.join("b", GOOD);
      servers.stalled = stalled;
      for (let count = 0; count < 60; count++) flood(servers, evil);
      assert(servers.unreadBytes < LIMITS.busBytesMax, `${servers.unreadBytes} bytes`);
      good.say(good.long);
      servers.stalled = undefined;
      good.say({ type: "ping" });
      assert.deepEqual(good.heard, ["registered_auth", "peer_message", "pong"]);
    });
  }
}

Deno.test("congestion: worker lists requested over HTTP count too", () => {
  const servers = new TwoServers();
  servers.join("a");
  servers.stalled = "b";
  for (let id = 0; id < 100; id++) {
    servers.step("b", { kind: "list_workers", room_id: EVIL, id, filters: {} });
  }
  assert(servers.unreadBytes < LIMITS.busBytesMax, `${servers.unreadBytes} bytes`);
});

Deno.test("congestion: a removal that is repeated without end closes the room's sockets", () => {
  const servers = new TwoServers();
  const peers = [servers.join("a"), servers.join("b")];
  servers.stalled = "b";
  for (let count = 0; count < 2_000; count++) {
    servers.step("a", { kind: "members_removed", room_id: EVIL, peer_ids: [], removals: [] });
  }
  assert.equal(peers[0]?.heard.at(-1), 1013);
});

Deno.test("congestion: bytes count until they are read, or for one lease", () => {
  const servers = new TwoServers();
  servers.join("a");
  const peer = servers.join("b");
  for (let count = 0; count < 30; count++) peer.say(peer.long);
  assert(!peer.heard.includes(1013));
  servers.stalled = "a";
  for (let count = 0; count < 30; count++) peer.say(peer.long);
  assert.equal(peer.heard.at(-1), 1013);
  servers.inboxes["a"] = [];
  servers.stalled = undefined;
  servers.pass(LEASE_MS);
  assert.deepEqual(servers.join("b").heard, ["registered_auth"]);
});

Deno.test("congestion: a room's migrating peers share one backlog limit", () => {
  const peer = { peer_id: new PeerKey("peer").peerId, incarnation: 1, address: "" };
  const place = { kind: "socket", server: "a", socket: 0 } as const;
  const seats = new SeatTable([1, 2, 3].map((id) => ({ id, place, ...peer })), 100, () => {});
  for (const seat of seats.all) {
    seats.park(seat);
    seats.send(seat.id, { kind: "frame", type: "peer_message", text: "x".repeat(40) });
  }
  assert.deepEqual(seats.all.map((seat) => seats.resume(seat, "b", 0)), [true, true, false]);
});
