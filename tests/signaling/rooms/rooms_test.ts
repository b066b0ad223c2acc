/** Tests joining and leaving a room, the resulting notifications, and room expiry. */

import assert from "node:assert/strict";
import { CLIENTS_MAX, WORKERS_DEFAULT } from "../../../lib/base/limits.ts";
import { closedBy, only, peerId, ROOM, RoomsWorld, sentTo } from "./rooms_world.ts";

Deno.test("rooms: a new peer gets the peer list, and the others are notified", () => {
  const world = new RoomsWorld();
  const first = world.join("w1", { gpuMb: 24_000 });
  assert.deepEqual(first.effects[0], { kind: "keep_room", room_id: ROOM });
  const second = world.join("w2");
  const welcome = only("registered_auth", second.socket, second.effects);
  assert.deepEqual(welcome.peers.map(({ peer_id }) => peer_id), ["w1"]);
  assert.deepEqual(welcome.peer_list, ["w1"]);
  assert.deepEqual(welcome.peer_metadata["w1"]?.properties, { gpu_memory_mb: 24_000 });
  assert.equal(welcome.admin_peer_id, null);
  assert.equal(welcome.expires_at, 7_200);
  assert.equal(welcome.room_name, "Behaviour lab");
  assert.equal(only("peer_joined", first.socket, second.effects).peer.peer_id, "w2");
  assert.equal(only("peer_left", first.socket, world.close(second.socket)).incarnation, 1);
});

Deno.test("rooms: the others hear of a new worker before it can report that it is ready", () => {
  const world = new RoomsWorld();
  world.join("w1");
  world.join("w2");
  const sent = world.join("w3").effects.flatMap((one) => "message" in one ? [one.message] : []);
  assert.partialDeepStrictEqual(sent, [
    { type: "peer_joined" },
    { type: "peer_joined" },
    { type: "registered_auth" },
  ]);
});

Deno.test("rooms, defect h: clients hear of workers only, and no client is in the list of workers", () => {
  const world = new RoomsWorld();
  const worker = world.join("w1");
  const one = world.join("c1", { role: "client" });
  const other = world.join("c2", { role: "client" });
  assert.equal(only("peer_joined", worker.socket, other.effects).peer.role, "client");
  assert.deepEqual(sentTo(one.socket, other.effects), []);
  assert.deepEqual(
    only("registered_auth", other.socket, other.effects).peers.map((peer) => peer.peer_id),
    ["w1"],
  );
  const second = world.join("w2");
  const welcome = only("registered_auth", second.socket, second.effects);
  assert.deepEqual(welcome.peers.map((peer) => peer.peer_id), ["w1", "c1", "c2"]);
  assert.deepEqual(welcome.peer_list, ["w1"]);
  assert.deepEqual(Object.keys(welcome.peer_metadata), ["w1"]);
  assert.deepEqual(world.workerNames(), ["w1", "w2"]);
});

Deno.test("rooms, defect a: a peer's newest socket wins, and closing the old one does nothing", () => {
  const world = new RoomsWorld();
  const watcher = world.join("w0");
  const old = world.join("w1", { incarnation: 5 });
  // The newest socket wins even if it states an older incarnation.
  const young = world.join("w1", { incarnation: 4 });
  assert.equal(only("error", old.socket, young.effects).code, "REPLACED");
  assert.deepEqual(closedBy(young.effects), [old.socket]);
  assert.equal(only("peer_left", watcher.socket, young.effects).incarnation, 5);
  assert.equal(only("peer_joined", watcher.socket, young.effects).peer.incarnation, 4);

  assert.deepEqual(world.close(old.socket), []);
  assert.deepEqual(world.say(old.socket, { type: "ping" }), []);
  assert.deepEqual(world.workerNames(), ["w0", "w1"]);
  assert.deepEqual(sentTo(young.socket, world.say(young.socket, { type: "ping" })), [
    { type: "pong" },
  ]);
});

Deno.test("rooms: a worker or client beyond the room's capacity is refused with the reason", () => {
  const world = new RoomsWorld();
  const warnings: number[] = [];
  for (let count = 1; count <= WORKERS_DEFAULT; count++) {
    const { effects } = world.join(`w${count}`);
    if (effects.some((effect) => effect.kind === "log" && effect.level === "warning")) {
      warnings.push(count);
    }
  }
  assert.deepEqual(warnings, [8, 9, WORKERS_DEFAULT]);
  const extra = world.join("w11");
  const refused = only("error", extra.socket, extra.effects);
  assert.equal(refused.code, "ROOM_FULL");
  assert.match(refused.message, /maximum 10 workers/);
  assert.deepEqual(closedBy(extra.effects), [extra.socket]);
  assert.deepEqual(world.close(extra.socket), []);
  // A current member can reconnect to a full room, without another warning in the log.
  const { effects: back } = world.join("w3");
  only("registered_auth", 12, back);
  assert.ok(!back.some((effect) => effect.kind === "log" && effect.level === "warning"));

  const clients = Array.from(
    { length: CLIENTS_MAX + 1 },
    (_, at) => world.join(`c${at}`, { role: "client" }),
  );
  const last = clients.at(-1);
  assert(last !== undefined);
  assert.equal(only("error", last.socket, last.effects).code, "ROOM_FULL");
  const counts = world.rooms.counts();
  assert.deepEqual([counts.workers, counts.clients], [WORKERS_DEFAULT, CLIENTS_MAX]);
});

Deno.test("rooms: all peers are pinged, and silent ones are disconnected", () => {
  const world = new RoomsWorld();
  const silent = world.join("w1");
  const healthy = world.join("w2");
  assert.deepEqual(world.pass(14_000), []);
  for (const passed of [1_000, 15_000]) {
    const pings = world.pass(passed);
    assert.deepEqual(pings.map((effect) => effect.kind === "send" && effect.message.type), [
      "ping",
      "ping",
    ]);
    assert.deepEqual(world.say(healthy.socket, { type: "pong" }), []);
  }
  const last = world.pass(15_000);
  assert.deepEqual(closedBy(last), [silent.socket]);
  assert.equal(only("peer_left", healthy.socket, last).peer_id, "w1");
  assert.deepEqual(world.close(silent.socket), []);
});

Deno.test("rooms: removing a room notifies and disconnects all its peers", () => {
  const world = new RoomsWorld();
  const w1 = world.join("w1");
  const c1 = world.join("c1", { role: "client" });
  const effects = world.step({ kind: "room_removed", room_id: ROOM, reason: "Deleted" });
  for (const { socket } of [w1, c1]) {
    assert.deepEqual(sentTo(socket, effects), [{ type: "room_closed", reason: "Deleted" }]);
  }
  assert.deepEqual(closedBy(effects), [w1.socket, c1.socket]);
  assert.deepEqual(effects.filter(({ kind }) => kind === "keep_room").length, 1);
  const { rooms, workers, clients } = world.rooms.counts();
  assert.deepEqual([rooms, workers, clients], [0, 0, 0]);
});

Deno.test("rooms: one peer can be removed, and the last to leave empties the room", () => {
  const world = new RoomsWorld();
  const w1 = world.join("w1");
  const w2 = world.join("w2");
  const remove = { kind: "peer_removed", room_id: ROOM, reason: "Removed" } as const;
  assert.deepEqual(world.step({ ...remove, peer_id: peerId("w9") }), []);
  const removed = world.step({ ...remove, peer_id: peerId("w2") });
  only("room_closed", w2.socket, removed);
  only("peer_left", w1.socket, removed);
  const last = world.close(w1.socket);
  assert.deepEqual(last.at(-1), { kind: "keep_room", room_id: ROOM });
  // The next peer finds a fresh room at term 0.
  const next = world.join("w3");
  assert.equal(only("registered_auth", next.socket, next.effects).term, 0);
});

Deno.test("rooms: a room without workers warns ten minutes before it expires, and then closes", () => {
  const world = new RoomsWorld();
  const minute = 60_000;
  const client = world.join("c1", { role: "client" });
  const date = (restMinutes: number, expires_at: number) =>
    world.step({ kind: "dated", room_id: ROOM, expires_at, restMs: restMinutes * minute });
  const later = (minutes: number) => {
    world.now = minutes * minute;
    world.say(client.socket, { type: "pong" });
    return world.pass(0);
  };
  const types = (minutes: number) => sentTo(client.socket, later(minutes)).map(({ type }) => type);
  date(30, 1_800);
  assert.deepEqual(types(19), ["ping"]);
  const warning = only("room_expiring", client.socket, later(20));
  assert.equal(warning.expires_at, 1_800);
  assert.deepEqual(types(21), ["ping"], "a warning comes once");
  // The room is extended, so the next warning is for the new expiry.
  date(20, 2_460);
  // A registration that read the old expiry arrives late through another server.
  date(9, 1_800);
  assert.deepEqual(types(30), ["ping"]);
  assert.deepEqual(types(31), ["ping", "room_expiring"]);
  // A connected worker keeps the room open past its expiry.
  const worker = world.join("w1");
  world.now = 60 * minute;
  world.say(client.socket, { type: "pong" });
  world.say(worker.socket, { type: "pong" });
  assert.deepEqual(closedBy(world.pass(0)), []);
  const left = world.close(worker.socket);
  assert(left.some(({ kind }) => kind === "keep_room"), "the expiry counts from now");
  date(120, 10_800);
  assert.deepEqual(types(169), ["ping"]);
  const end = later(181);
  assert.equal(only("room_closed", client.socket, end).reason, "The room has expired");
  assert.deepEqual(closedBy(end), [client.socket]);
  assert.equal(world.rooms.counts().rooms, 0);
});
