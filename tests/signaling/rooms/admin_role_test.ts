/** Tests how the server grants, revokes and announces a room's admin role. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { TERM_JUMP_MAX } from "../../../lib/protocol/signal/signal_message.ts";
import { type Arrival, only, ROOM, RoomsWorld, sentTo } from "./rooms_world.ts";

Deno.test("rooms: an admin that reconnects with the same incarnation keeps its role", () => {
  const world = new RoomsWorld();
  const watcher = world.join("w0");
  const old = world.join("w1");
  world.say(old.socket, { type: "claim_admin", term: 1 });
  const young = world.join("w1");
  assert.equal(only("registered_auth", young.socket, young.effects).admin_peer_id, "w1");
  assert.deepEqual(sentTo(watcher.socket, young.effects).map(({ type }) => type), [
    "peer_joined",
  ]);
  const reborn = world.join("w1", { incarnation: 2 });
  assert.deepEqual(sentTo(watcher.socket, reborn.effects).map(({ type }) => type), [
    "peer_left",
    "admin_changed",
    "peer_joined",
  ]);
  assert.equal(only("registered_auth", reborn.socket, reborn.effects).admin_peer_id, null);
});

Deno.test("rooms: claims are granted by compare-and-set on the term", () => {
  const world = new RoomsWorld();
  const w1 = world.join("w1");
  const w2 = world.join("w2");
  const client = world.join("c1", { role: "client" });
  const claim = (socket: number, term: number) => {
    const [answer] = sentTo(socket, world.say(socket, { type: "claim_admin", term }));
    assert(answer?.type === "admin_changed" || answer?.type === "error");
    const code = answer.type === "error" ? answer.code : "granted";
    return [code, answer.admin_peer_id, answer.term];
  };
  const table: [number, number, unknown[]][] = [
    [client.socket, 1, ["NOT_A_WORKER", undefined, undefined]],
    [w1.socket, 3, ["granted", "w1", 3]],
    [w1.socket, 3, ["granted", "w1", 3]],
    [w2.socket, 3, ["STALE_TERM", "w1", 3]],
    [w2.socket, 2, ["STALE_TERM", "w1", 3]],
    [w2.socket, 4, ["granted", "w2", 4]],
    [w1.socket, 3, ["STALE_TERM", "w2", 4]],
  ];
  for (const [socket, term, wanted] of table) assert.deepEqual(claim(socket, term), wanted);

  const told = world.say(w1.socket, { type: "claim_admin", term: 5 });
  for (const { socket } of [w1, w2, client]) {
    assert.equal(only("admin_changed", socket, told).admin_peer_id, "w1");
  }
});

Deno.test("rooms: the term outlives its admin, and only that admin can reclaim it", () => {
  const world = new RoomsWorld();
  const w1 = world.join("w1");
  const w2 = world.join("w2");
  world.say(w1.socket, { type: "claim_admin", term: 7 });
  const gone = world.close(w1.socket);
  assert.deepEqual(sentTo(w2.socket, gone).map(({ type }) => type), [
    "peer_left",
    "admin_changed",
  ]);
  assert.deepEqual(only("admin_changed", w2.socket, gone), {
    type: "admin_changed",
    admin_peer_id: null,
    term: 7,
  });
  const back = world.join("w1");
  assert.equal(only("registered_auth", back.socket, back.effects).admin_peer_id, null);
  const late = world.say(w2.socket, { type: "claim_admin", term: 7 });
  assert.equal(only("error", w2.socket, late).code, "STALE_TERM");
  const again = world.say(back.socket, { type: "claim_admin", term: 7 });
  assert.equal(only("admin_changed", back.socket, again).admin_peer_id, "w1");
});

Deno.test("rooms: a resigned admin can reclaim its term until another worker claims a later one", () => {
  const world = new RoomsWorld();
  const w1 = world.join("w1");
  const w2 = world.join("w2");
  world.say(w1.socket, { type: "claim_admin", term: 7 });
  const nothing: [number, number][] = [[w2.socket, 7], [w1.socket, 6], [w1.socket, 8]];
  for (const [socket, term] of nothing) {
    assert.deepEqual(world.say(socket, { type: "resign_admin", term }), []);
  }
  const vacant = { type: "admin_changed", admin_peer_id: null, term: 7 };
  const resigned = world.say(w1.socket, { type: "resign_admin", term: 7 });
  for (const { socket } of [w1, w2]) {
    assert.deepEqual(only("admin_changed", socket, resigned), vacant);
  }
  const claim = (socket: number, term: number) =>
    sentTo(socket, world.say(socket, { type: "claim_admin", term })).map(({ type }) => type);
  assert.deepEqual(claim(w2.socket, 7), ["error"]);
  assert.deepEqual(claim(w1.socket, 7), ["admin_changed"]);
  world.say(w1.socket, { type: "resign_admin", term: 7 });
  assert.deepEqual(claim(w2.socket, 8), ["admin_changed"]);
  assert.deepEqual(world.say(w1.socket, { type: "resign_admin", term: 7 }), []);
  assert.deepEqual(claim(w1.socket, 7), ["error"]);
});

Deno.test("rooms: a claim's term jump is bounded, so terms cannot be exhausted", () => {
  const world = new RoomsWorld();
  const honest = world.join("w1");
  const hostile = world.join("w2");
  const claim = (socket: number, term: number) => {
    const [answer] = sentTo(
      socket,
      world.say(socket, { type: "claim_admin", request_id: "r1", term }),
    );
    return answer?.type === "error" ? [answer.code, answer.request_id] : answer?.type;
  };
  assert.deepEqual(claim(hostile.socket, Number.MAX_SAFE_INTEGER), ["TERM_TOO_FAR", "r1"]);
  assert.deepEqual(claim(hostile.socket, TERM_JUMP_MAX + 1), ["TERM_TOO_FAR", "r1"]);
  assert.equal(claim(hostile.socket, TERM_JUMP_MAX), "admin_changed");
  assert.equal(claim(honest.socket, TERM_JUMP_MAX + 1), "admin_changed");
  assert.deepEqual(claim(hostile.socket, TERM_JUMP_MAX + 1), ["STALE_TERM", "r1"]);
});

Deno.test("rooms: an election is logged with the time that the room had no admin", () => {
  const world = new RoomsWorld();
  world.join("c1", { role: "client" });
  world.now = 5_000;
  const w1 = world.join("w1");
  const w2 = world.join("w2");
  const electionOf = (socket: number, term: number, admin_silent_ms?: number) =>
    world.say(socket, { type: "claim_admin", term, admin_silent_ms }).flatMap((effect) =>
      effect.kind === "log" && effect.message === "Admin elected" ? [effect.fields] : []
    );
  world.now = 5_040;
  const fields = { room_id: ROOM, admin_peer_id: "w1", term: 1, num_workers: 2 };
  assert.deepEqual(electionOf(w1.socket, 1), [{ ...fields, election_time_ms: 40 }]);
  // Repeating a granted claim is not a new election.
  assert.deepEqual(electionOf(w1.socket, 1), []);
  world.now = 9_000;
  world.close(w1.socket);
  world.now = 9_250;
  const next = { ...fields, admin_peer_id: "w2", term: 2, num_workers: 1 };
  assert.deepEqual(electionOf(w2.socket, 2), [{ ...next, election_time_ms: 250 }]);
  // A frozen admin keeps its socket.
  assert.deepEqual(electionOf(world.join("w1").socket, 3, 4_700), [{
    ...fields,
    term: 3,
    election_time_ms: 4_700,
  }]);
});

/** Returns a room whose admin is w1, and a function with which `asker` has it checked. */
function checkedRoom(asker: Arrival = {}) {
  const world = new RoomsWorld();
  const admin = world.join("w1").socket;
  const other = world.join("p2", asker).socket;
  world.say(admin, { type: "claim_admin", term: 1 });
  /** Returns the types of the messages that the admin gets. */
  const checkAt = (now: number) => {
    world.now = now;
    const effects = world.say(other, { type: "ping", check_admin: true });
    only("pong", other, effects);
    return sentTo(admin, effects).map(({ type }) => type).join();
  };
  return { world, admin, checkAt };
}

Deno.test("rooms: an admin that ignores a check is deposed, and may reclaim its term", () => {
  const { world, admin, checkAt } = checkedRoom();
  assert.deepEqual([10_000, 11_499, 11_500].map(checkAt), ["ping", "", "admin_changed"]);
  assert.equal(world.rooms.workerList(ROOM, {}, instant(world.now)).admin_peer_id, null);
  const effects = world.say(admin, { type: "claim_admin", term: 1 });
  assert.equal(only("admin_changed", admin, effects).admin_peer_id, "w1");
});

Deno.test("rooms: an admin that answers a check keeps its role until it is silent for 5.5 s", () => {
  const { world, admin, checkAt } = checkedRoom();
  assert.equal(checkAt(10_000), "ping");
  world.say(admin, { type: "pong" });
  const answers = [10_499, 11_000, 15_499, 15_500].map(checkAt);
  assert.deepEqual(answers, ["", "ping", "", "admin_changed"]);
});

Deno.test("rooms: a client or a standalone worker cannot have the admin checked", () => {
  for (const asker of [{ role: "client" }, { registry: false }] as const) {
    assert.deepEqual([10_000, 20_000].map(checkedRoom(asker).checkAt), ["", ""]);
  }
});
