/** Tests how the server extends rooms in use and sweeps expired ones. */

import assert from "node:assert/strict";
import type { RoomId } from "../../lib/base/id.ts";
import { instant } from "../../lib/base/time.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";
import { Housekeeping } from "../../signaling/housekeeping.ts";
import { SILENT_METER } from "../../signaling/metrics/metric_event.ts";
import { guardedStore } from "../../signaling/store/guarded.ts";
import { MemoryStore } from "../../signaling/store/memory.ts";
import { extend, isExpiring } from "../../signaling/store/room_lifetime.ts";
import { type Store, type StoredRoom, UnreadableRoom } from "../../signaling/store/store.ts";

const ROOM = {
  room_id: roomIdSchema.parse("aaaaaaaaaaaa"),
  name: "lab",
  owner: "ann",
  token_key: "A".repeat(43),
  members: "",
  max_workers: 10,
  created_at: 100,
  expires_at: 200,
};

const HOUR = 3_600;
const DAY = 86_400;
const LIMITS = {
  roomTtlSeconds: 2 * HOUR,
  roomTtlSecondsMax: 366 * DAY,
  keepMs: HOUR * 1_000,
  sweepGraceSeconds: 1_000,
  sweepMs: HOUR * 1_000,
};
/** Longer than any of these operations takes. */
const FINISHED_MS = 5_000;

function housekeepingAt(nowSeconds: number, store: Store, isClustered = true) {
  const log: string[] = [];
  const removed: string[] = [];
  let uptime = 0;
  const clock = { now: () => instant(uptime * 1_000), wallMs: () => (nowSeconds + uptime) * 1_000 };
  const ports = {
    store,
    clock,
    log: { write: (level: string) => void log.push(level) },
    meter: SILENT_METER,
    random: { next: () => 1 },
    isClustered,
  };
  const dated: (number | null)[] = [];
  const rooms = {
    removeRoom: (room: string) => void removed.push(room),
    setExpiry: (_room: string, expiresAt: number | null) => void dated.push(expiresAt),
  };
  const housekeeping = new Housekeeping(ports, LIMITS);
  /** Lets time pass with a tick every `step` seconds. */
  const run = async (seconds: number, occupied: RoomId[] = [], step = 20) => {
    for (const end = uptime + seconds; uptime < end;) {
      uptime += step;
      housekeeping.tick(occupied, rooms);
      await housekeeping.finished(FINISHED_MS);
    }
  };
  const start = () => {
    housekeeping.tick([], rooms);
    return housekeeping.finished(FINISHED_MS);
  };
  const jump = (seconds: number) => nowSeconds += seconds;
  return { housekeeping, rooms, log, removed, dated, run, start, jump };
}

Deno.test("housekeeping: a room in use is kept although the machine slept beyond its expiry", async () => {
  const store = new MemoryStore();
  await store.createRoom(ROOM, 100);
  await store.createRoom({ ...ROOM, room_id: roomIdSchema.parse("bbbbbbbbbbbb") }, 100);
  const { housekeeping, rooms, log, removed, dated } = housekeepingAt(5_000, store);
  housekeeping.renew(ROOM.room_id, rooms);
  housekeeping.tick([], rooms);
  await housekeeping.finished(FINISHED_MS);
  assert.equal((await store.findRoom(ROOM.room_id, 5_000))?.expires_at, 12_200);
  assert.equal(await store.countRooms(0), 1);
  assert.deepEqual([log, removed, dated], [["info"], [], [12_200]]);
});

Deno.test("housekeeping: the grace period protects rooms from a clock that jumps ahead", async () => {
  const store = new MemoryStore();
  await store.createRoom(ROOM, 100);
  const ahead = housekeepingAt(1_199, store);
  await ahead.start();
  assert.deepEqual([await store.findRoom(ROOM.room_id, 150), ahead.log], [ROOM, []]);
  const late = housekeepingAt(1_200, store);
  await late.start();
  assert.deepEqual([await store.findRoom(ROOM.room_id, 150), late.log], [undefined, ["info"]]);
});

Deno.test("housekeeping: a live room that is missing from the store is closed", async () => {
  const { housekeeping, rooms, removed } = housekeepingAt(150, new MemoryStore());
  housekeeping.renew(ROOM.room_id, rooms);
  await housekeeping.finished(FINISHED_MS);
  assert.deepEqual(removed, [ROOM.room_id]);
});

Deno.test("housekeeping: a store that does not answer is logged and ends no room", async () => {
  const store = new MemoryStore();
  await store.createRoom(ROOM, 100);
  store.renewRoom = () => Promise.reject(new Error("disk on fire"));
  store.sweepExpired = () => Promise.reject(new Error("disk on fire"));
  const { housekeeping, rooms, log, removed } = housekeepingAt(150, store);
  housekeeping.renew(ROOM.room_id, rooms);
  housekeeping.tick([], rooms);
  await housekeeping.finished(FINISHED_MS);
  assert.deepEqual([log, removed], [["error", "error"], []]);
});

Deno.test("housekeeping: a hung sweep does not block shutdown", async () => {
  const store = new MemoryStore();
  store.sweepExpired = () => new Promise(() => {});
  const { housekeeping, rooms, log } = housekeepingAt(150, store);
  housekeeping.tick([], rooms);
  await housekeeping.finished(1);
  assert.deepEqual(log, ["warning"]);
});

Deno.test("housekeeping: extends more rooms than a guarded store accepts concurrently", async () => {
  const store = guardedStore(new MemoryStore(), { now: () => instant(0) });
  await store.createRoom(ROOM, 100);
  const { housekeeping, rooms, log, dated } = housekeepingAt(150, store);
  for (let room = 0; room < 1_000; room++) housekeeping.renew(ROOM.room_id, rooms);
  await housekeeping.finished(FINISHED_MS);
  assert.deepEqual([dated.length, log], [1_000, []]);
});

async function storeWith(...rooms: Partial<StoredRoom>[]): Promise<Store> {
  const store = new MemoryStore();
  for (const room of rooms) await store.createRoom({ ...ROOM, ...room }, 100);
  return store;
}

const expiryOf = async (store: Store, roomId = ROOM.room_id) =>
  (await store.findRoom(roomId, 0))?.expires_at;
const madeFor = (ttl_seconds: number) => ({ expires_at: 100 + ttl_seconds, ttl_seconds }) as const;

const lifetimes: [string, Partial<StoredRoom>, seconds: number][] = [
  ["30 days", madeFor(30 * DAY), 30 * DAY],
  ["a minute", madeFor(60), 60],
  ["30 days, from an earlier release", { expires_at: 100 + 30 * DAY }, 30 * DAY],
  ["30 days, which an earlier release added to its expiry", {
    ...madeFor(2 * HOUR),
    expires_at: 120 + 30 * DAY,
  }, 30 * DAY],
  ["a minute, which an earlier release renewed by the default", { expires_at: 160 }, 2 * HOUR],
];
for (const [what, room, seconds] of lifetimes) {
  Deno.test(`housekeeping: a room in use keeps its lifetime of ${what}`, async () => {
    const store = await storeWith(room);
    const { housekeeping, rooms, run } = housekeepingAt(100, store);
    for (let passed = 20; passed <= 3 * HOUR; passed += 20) {
      await run(20, [ROOM.room_id]);
      assert.ok(await store.findRoom(ROOM.room_id, 100 + passed + 20), `after ${passed} s`);
    }
    // The last worker leaves.
    housekeeping.renew(ROOM.room_id, rooms);
    await housekeeping.finished(FINISHED_MS);
    assert.equal(await expiryOf(store), 100 + 3 * HOUR + seconds);
  });
}

Deno.test("housekeeping: an extension is not used up while a worker is connected", async () => {
  const store = await storeWith(madeFor(2 * HOUR));
  const { housekeeping, rooms, run } = housekeepingAt(100, store);
  await run(400, [ROOM.room_id]);
  const room = await store.findRoom(ROOM.room_id, 500);
  assert.ok(room && isExpiring(room));
  await store.extendRoom(ROOM.room_id, extend(room, HOUR, { now: 500, limits: LIMITS }), 500);
  await run(4 * HOUR, [ROOM.room_id]);
  housekeeping.renew(ROOM.room_id, rooms);
  await housekeeping.finished(FINISHED_MS);
  await run(3 * HOUR);
  assert.equal(await expiryOf(store), 500 + 7 * HOUR);
});

type Server = ReturnType<typeof housekeepingAt>;
const DOWN = 3 * HOUR;
/** Each takes a running server at the time `at`, and ends {@linkcode DOWN} seconds later. */
const outages: Record<string, (server: Server, store: Store, at: number) => Promise<unknown>> = {
  "a restart": (_, store, at) => housekeepingAt(at + DOWN, store).start(),
  "a restart of two servers at once": (_, store, at) =>
    Promise.all([1, 2].map(() => housekeepingAt(at + DOWN, store).start())),
  "a suspension": ({ jump, run }) => {
    jump(DOWN - 1);
    return run(1, [], 1);
  },
  "a boot with a stale clock": async (_, store, at) => {
    const { start, jump, run } = housekeepingAt(at, store);
    await start();
    jump(DOWN - 1);
    await run(1, [], 1);
  },
  "an outage of the store": async ({ run }, store) => {
    const { readHeartbeat } = store;
    store.readHeartbeat = () => Promise.reject(new Error("no answer"));
    await run(DOWN - 20);
    store.readHeartbeat = readHeartbeat;
    await run(20);
    // The longest backoff.
    await run(60);
  },
};
for (const [what, outage] of Object.entries(outages)) {
  Deno.test(`housekeeping: ${what} takes no time from any room`, async () => {
    const [empty, expired] = ["bbbbbbbbbbbb", "cccccccccccc"].map((id) => roomIdSchema.parse(id));
    assert.ok(empty && expired);
    const store = await storeWith(madeFor(2 * HOUR), { room_id: empty, ...madeFor(2 * HOUR) }, {
      room_id: expired,
      expires_at: 110,
    });
    // Keeps the expired room, to show that it gets no credit.
    store.sweepExpired = () => Promise.resolve(0);
    const server = housekeepingAt(100, store);
    await server.run(HOUR, [ROOM.room_id]);
    await outage(server, store, 100 + HOUR);
    const now = 100 + HOUR + DOWN;
    assert.deepEqual(
      [await expiryOf(store), await expiryOf(store, empty), await expiryOf(store, expired)],
      [now + 2 * HOUR, now + HOUR, 110],
    );
  });
}

Deno.test("housekeeping: a boot in 1970 gives a room no more than its lifetime", async () => {
  const now = 56 * 365 * DAY;
  const store = await storeWith({ created_at: now - DAY, expires_at: now + 60, ttl_seconds: HOUR });
  const { start, jump, run } = housekeepingAt(100, store);
  await start();
  await run(20, [ROOM.room_id]);
  jump(now - 140);
  await run(20);
  assert.equal(await expiryOf(store), now + HOUR);
});

Deno.test("housekeeping: servers whose clocks differ do not keep an empty room alive", async () => {
  const store = await storeWith({ ...madeFor(2 * HOUR), expires_at: HOUR });
  const servers = [housekeepingAt(100, store), housekeepingAt(400, store)];
  for (const { start } of servers) await start();
  const before = await expiryOf(store);
  for (let beat = 0; beat < 10; beat++) for (const { run } of servers) await run(20);
  assert.equal(await expiryOf(store), before);
});

Deno.test("housekeeping: a room in use is renewed at once after the clock jumps", async () => {
  const store = await storeWith(madeFor(2 * HOUR));
  const { run, jump } = housekeepingAt(100, store);
  await run(1, [ROOM.room_id], 1);
  jump(DAY);
  await run(1, [ROOM.room_id], 1);
  assert.equal(await expiryOf(store), 102 + DAY + 2 * HOUR);
});

Deno.test("housekeeping: starts with a wrong clock delete no room for three days", async () => {
  const store = await storeWith({ expires_at: 110 });
  await housekeepingAt(120, store).start();
  const first = housekeepingAt(365 * DAY, store);
  const second = housekeepingAt(365 * DAY + 60, store);
  for (const { start } of [first, second]) await start();
  assert.deepEqual([first.log, second.log], [["warning"], []]);
  await second.run(3 * DAY - HOUR, [], HOUR);
  assert.equal(await expiryOf(store), 110);
  await second.run(HOUR, [], HOUR);
  assert.equal(await expiryOf(store), undefined);
});

const OTHER = roomIdSchema.parse("bbbbbbbbbbbb");
const BACK = 100 + HOUR + DOWN;
const fail = () => Promise.reject(new Error("throttled"));

/** Two rooms with one of their eight hours left when the server stopped, and down until `BACK`. */
async function storeAfterOutage(): Promise<Store> {
  const times = { expires_at: 100 + 2 * HOUR, ttl_seconds: 8 * HOUR };
  const store = await storeWith(times, { room_id: OTHER, ...times });
  await store.writeHeartbeat({ seen_at: 100 + HOUR, jumped_at: null });
  return store;
}

for (const broken of ["renewRoom", "expiringRoomIds"] as const) {
  Deno.test(`housekeeping: rooms have their time back, also after a restart, while ${broken} fails`, async () => {
    const store = await storeAfterOutage();
    const working = store[broken];
    let attempts = 0;
    store[broken] = () => (attempts++, fail());
    const { housekeeping: { store: served }, run } = housekeepingAt(BACK, store);
    assert.equal((await served.findRoom(OTHER, BACK))?.expires_at, BACK + HOUR);
    assert.equal(await served.findRoom(OTHER, BACK + HOUR), undefined);
    assert.equal(await served.createRoom(ROOM, BACK), false);
    await run(200, [], 1);
    assert.equal(attempts, 7, "with pauses of 5, 10, 20, 40, 60 and 60 s");
    assert.equal(await served.countRooms(BACK + 200), 2);
    Object.assign(store, { [broken]: working });
    await housekeepingAt(BACK + 200, store).start();
    assert.equal(await expiryOf(store), BACK + 200 + HOUR);
    assert.equal((await store.readHeartbeat())?.seen_at, BACK + 200);
  });
}

Deno.test("housekeeping: a failing room does not hold up the next, and none is credited twice", async () => {
  const store = await storeAfterOutage();
  const renewRoom = store.renewRoom.bind(store);
  store.renewRoom = (roomId, renewal) => roomId === OTHER ? renewRoom(roomId, renewal) : fail();
  const { housekeeping, start, run } = housekeepingAt(BACK, store);
  await start();
  await run(100);
  assert.equal(await expiryOf(store, OTHER), BACK + HOUR);
  assert.equal(await expiryOf(housekeeping.store, OTHER), BACK + HOUR);
  // The write succeeds, but its response is lost.
  store.renewRoom = (roomId, renewal) => renewRoom(roomId, renewal).then(fail);
  await run(200);
  assert.equal(await expiryOf(store), BACK + HOUR);
  assert.equal((await store.readHeartbeat())?.seen_at, BACK + 300);
});

Deno.test("housekeeping: a damaged room is reported once and skipped", async () => {
  const store = await storeAfterOutage();
  const findRoom = store.findRoom.bind(store);
  store.findRoom = (roomId, now) =>
    roomId === OTHER ? findRoom(roomId, now) : Promise.reject(new UnreadableRoom("damaged"));
  const { start, run, log } = housekeepingAt(BACK, store);
  await start();
  await run(100);
  assert.equal(await expiryOf(store, OTHER), BACK + HOUR);
  assert.equal(log.filter((level) => level === "error").length, 1);
});

Deno.test("housekeeping: a room can be extended before its credit is stored", async () => {
  const store = await storeAfterOutage();
  const { housekeeping, start } = housekeepingAt(BACK, store);
  const renewal = { expires_at: BACK + 2 * HOUR, ttl_seconds: 9 * HOUR };
  await housekeeping.store.extendRoom(OTHER, renewal, BACK);
  await start();
  assert.equal(await expiryOf(store, OTHER), BACK + 2 * HOUR);
});

Deno.test("housekeeping: a request right after a suspension finds its room", async () => {
  const { housekeeping, start, jump } = housekeepingAt(100, await storeWith(madeFor(HOUR)));
  await start();
  jump(DOWN);
  assert.ok(await housekeeping.store.findRoom(ROOM.room_id, 100 + DOWN));
});

Deno.test("housekeeping: servers that share a store without a cluster each warn once", async () => {
  const store = new MemoryStore();
  const first = housekeepingAt(100, store, false);
  const second = housekeepingAt(205, store, false);
  await first.run(100);
  assert.deepEqual(first.log, []);
  for (let beat = 0; beat < 5; beat++) for (const { run } of [first, second]) await run(20);
  assert.deepEqual([first.log, second.log], [["warning"], ["warning"]]);
});
