/** Tests the circuit breaker, deadline and concurrency limit around a store. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { GUARD_LIMITS, guardedStore } from "../../../signaling/store/guarded.ts";
import { MemoryStore } from "../../../signaling/store/memory.ts";
import { StoreThrottled, StoreUnavailable } from "../../../signaling/store/store.ts";
import { testStore } from "../../support/contract/store_contract.ts";

testStore("guarded memory", () =>
  Promise.resolve({
    store: guardedStore(new MemoryStore(), { now: () => instant(0) }),
    dispose: async () => {},
  }));

const ROOM = roomIdSchema.parse("aaaaaaaaaaaa");
const down = () => Promise.reject(new StoreUnavailable("Down", { retryAfterMs: 1 }));

/** Builds a guarded store with a manual clock. `find` sets how the inner store answers. */
function guarded(limits: Partial<typeof GUARD_LIMITS> = {}) {
  const inner = new MemoryStore();
  const time = { now: 0 };
  const store = guardedStore(inner, { now: () => instant(time.now) }, {
    ...GUARD_LIMITS,
    ...limits,
  });
  let asked = 0;
  const find = (answer: () => Promise<undefined>) => {
    inner.findRoom = () => {
      asked++;
      return answer();
    };
  };
  return { store, inner, time, find, asked: () => asked };
}

Deno.test("guard: three failures open the breaker, and one probe closes it after the pause", async () => {
  const { store, time, find, asked } = guarded();
  find(down);
  for (let round = 0; round < 5; round++) {
    await assert.rejects(store.findRoom(ROOM, 0), StoreUnavailable);
  }
  assert.equal(asked(), 3);
  time.now = GUARD_LIMITS.pauseMs - 500;
  await assert.rejects(
    store.findRoom(ROOM, 0),
    (error) => error instanceof StoreUnavailable && error.retryAfterMs === 500,
  );
  time.now = GUARD_LIMITS.pauseMs;
  let release = () => {};
  find(() => new Promise((resolve) => release = () => resolve(undefined)));
  const probe = store.findRoom(ROOM, 0);
  await assert.rejects(store.findRoom(ROOM, 0), StoreUnavailable, "others wait for the probe");
  assert.equal(asked(), 4);
  release();
  assert.equal(await probe, undefined);
  find(() => Promise.resolve(undefined));
  assert.equal(await store.findRoom(ROOM, 0), undefined);
});

Deno.test("guard: a failed probe starts another pause", async () => {
  const { store, time, find, asked } = guarded({ failuresMax: 1 });
  find(down);
  await assert.rejects(store.findRoom(ROOM, 0), StoreUnavailable);
  time.now = GUARD_LIMITS.pauseMs;
  await assert.rejects(store.findRoom(ROOM, 0), StoreUnavailable);
  await assert.rejects(store.findRoom(ROOM, 0), /paused after repeated failures/);
  assert.equal(asked(), 2);
});

Deno.test("guard: an error other than an outage resets the failure count", async () => {
  const { store, find, asked } = guarded({ failuresMax: 2 });
  for (let round = 0; round < 4; round++) {
    find(down);
    await assert.rejects(store.findRoom(ROOM, 0), StoreUnavailable);
    find(() => Promise.reject(new TypeError("A row of somebody else")));
    await assert.rejects(store.findRoom(ROOM, 0), TypeError);
  }
  assert.equal(asked(), 8);
});

Deno.test("guard: requests time out, and pending requests are limited", async () => {
  const { store, find } = guarded({ answerMs: 30, openMax: 2 });
  find(() => new Promise(() => {}));
  const silent = [store.findRoom(ROOM, 0), store.findRoom(ROOM, 0)];
  const crowd = store.findRoom(ROOM, 0);
  await assert.rejects(crowd, /more than 2 pending requests/);
  for (const request of silent) await assert.rejects(request, /did not respond within 30 ms/);
  find(() => Promise.resolve(undefined));
  assert.equal(await store.findRoom(ROOM, 0), undefined, "the places are free again");
});

Deno.test("guard: throttled writes and failed scans do not pause reads", async () => {
  const { store, inner } = guarded({ failuresMax: 1 });
  inner.deleteRoom = () => Promise.reject(new StoreThrottled("Busy", { retryAfterMs: 1 }));
  inner.countRooms = down;
  await assert.rejects(store.deleteRoom(ROOM), /Busy/);
  await assert.rejects(store.countRooms(0), /Down/);
  assert.equal(await store.findRoom(ROOM, 0), undefined);
});

Deno.test("guard: a slow scan after a pause does not keep other requests out", async () => {
  const { store, inner, time, find } = guarded({ failuresMax: 1 });
  find(down);
  await assert.rejects(store.findRoom(ROOM, 0), StoreUnavailable);
  time.now = GUARD_LIMITS.pauseMs;
  const slow = Promise.withResolvers<number>();
  inner.sweepExpired = () => slow.promise;
  const sweep = store.sweepExpired(0);
  await store.ping();
  slow.resolve(3);
  assert.equal(await sweep, 3);
});
