/** The contract tests that every room store must pass. */

import assert from "node:assert/strict";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import type { Renewal, Store, StoredRoom } from "../../../signaling/store/store.ts";
import { testRestoration } from "./restoration_contract.ts";

const A = roomIdSchema.parse("aaaaaaaaaaaa");
const B = roomIdSchema.parse("bbbbbbbbbbbb");

function room(changes: Partial<StoredRoom> = {}): StoredRoom {
  return {
    room_id: A,
    name: "Lab – 2nd floor'; DROP TABLE rooms",
    owner: "anonymous-x",
    token_key: "A".repeat(43),
    members: "",
    max_workers: 32,
    created_at: 100,
    expires_at: 200,
    ...changes,
  };
}

function until(expires_at: number, ttl_seconds = 100): Renewal {
  return { expires_at, ttl_seconds };
}

/** Registers the contract's tests for the store `name`. `open` must return a new, empty store. */
export function testStore(
  name: string,
  open: () => Promise<{ readonly store: Store; dispose(): Promise<void> }>,
  options: Pick<Deno.TestDefinition, "ignore"> = {},
): void {
  const test = (behaviour: string, body: (store: Store) => Promise<void>) =>
    Deno.test(`store ${name}: ${behaviour}`, options, async () => {
      const { store, dispose } = await open();
      try {
        await body(store);
      } finally {
        await store.close();
        await dispose();
      }
    });

  testRestoration(test);

  test("a room is found as it was created, until it expires", async (store) => {
    assert.equal(await store.createRoom(room(), 100), true);
    assert.deepEqual(await store.findRoom(A, 100), room());
    assert.deepEqual(await store.findRoom(A, 199), room());
    assert.equal(await store.findRoom(A, 200), undefined);
    assert.equal(await store.findRoom(B, 100), undefined);
  });

  test("a room that never expires is always found", async (store) => {
    await store.createRoom(room({ expires_at: null }), 100);
    const late = Number.MAX_SAFE_INTEGER - 1;
    assert.deepEqual(await store.findRoom(A, late), room({ expires_at: null }));
    assert.deepEqual(await store.extendRoom(A, until(300), 100), room({ expires_at: null }));
    assert.equal(await store.sweepExpired(late), 0);
  });

  test("a room that is made permanent stays so, even after a late renewal", async (store) => {
    await store.createRoom(room({ ttl_seconds: 100 }), 100);
    assert.equal(await store.countRooms(100), 1);
    assert.deepEqual([await store.makePermanent(A), await store.makePermanent(B)], [true, false]);
    await store.renewRoom(A, until(300));
    assert.deepEqual(await store.findRoom(A, 900), room({ expires_at: null }));
    assert.deepEqual([await store.sweepExpired(900), await store.countRooms(900)], [0, 1]);
  });

  test("an ID is unique until its room has expired", async (store) => {
    await store.createRoom(room(), 100);
    assert.equal(await store.createRoom(room({ owner: "thief", expires_at: 900 }), 199), false);
    assert.equal((await store.findRoom(A, 199))?.owner, "anonymous-x");
    assert.equal(await store.createRoom(room({ owner: "next", expires_at: 900 }), 200), true);
    assert.equal((await store.findRoom(A, 200))?.owner, "next");
  });

  test("an expiry only moves forward, and never for an expired room", async (store) => {
    await store.createRoom(room(), 100);
    assert.equal((await store.extendRoom(A, until(150), 100))?.expires_at, 200);
    assert.equal((await store.extendRoom(A, until(300), 199))?.expires_at, 300);
    assert.equal((await store.findRoom(A, 299))?.expires_at, 300);
    assert.equal(await store.extendRoom(A, until(900), 300), undefined);
    assert.equal(await store.findRoom(A, 300), undefined);
    assert.equal(await store.extendRoom(B, until(900), 100), undefined);
    // For a room in continuous use, the caller passes a time before its expiry.
    assert.equal((await store.extendRoom(A, until(900), 0))?.expires_at, 900);
  });

  test("members are replaced only if they are unchanged since they were read", async (store) => {
    await store.createRoom(room(), 100);
    assert.equal(await store.replaceMembers(A, "ann", ""), true);
    assert.equal(await store.replaceMembers(A, "bob", ""), false);
    assert.equal(await store.replaceMembers(B, "bob", ""), false);
    assert.equal((await store.findRoom(A, 100))?.members, "ann");
    assert.equal(await store.replaceMembers(A, "ann and bob", "ann"), true);
    assert.equal((await store.findRoom(A, 100))?.members, "ann and bob");
  });

  test("contacts are replaced only if they are unchanged, and leave the room as it is", async (store) => {
    await store.createRoom(room(), 100);
    assert.deepEqual([await store.readContacts(A), await store.readContacts(B)], ["", undefined]);
    assert.equal(await store.replaceContacts(A, "ann", ""), true);
    assert.equal(await store.replaceContacts(A, "bob", ""), false);
    assert.equal(await store.replaceContacts(B, "bob", ""), false);
    assert.equal(await store.replaceContacts(A, "ann and 显卡", "ann"), true);
    assert.equal(await store.readContacts(A), "ann and 显卡");
    assert.deepEqual([await store.findRoom(A, 100), await store.findRoom(B, 100)], [
      room(),
      undefined,
    ]);
  });

  test("contacts end with their room", async (store) => {
    const ends = [
      () => store.deleteRoom(A),
      () => store.sweepExpired(200),
      () => Promise.resolve(),
    ];
    for (const end of ends) {
      await store.createRoom(room(), 100);
      await store.replaceContacts(A, "ann", "");
      await end();
      await store.createRoom(room({ owner: "next", expires_at: 900 }), 200);
      assert.equal(await store.readContacts(A), "");
      await store.deleteRoom(A);
    }
  });

  test("a token's hash is replaced by its key once", async (store) => {
    const hash = "ab".repeat(32);
    await store.createRoom({ ...room(), token_key: hash }, 100);
    await store.replaceTokenHash(A, hash, room().token_key);
    for (const id of [A, B]) await store.replaceTokenHash(id, hash, "w".repeat(43));
    assert.deepEqual([await store.findRoom(A, 100), await store.findRoom(B, 100)], [
      room(),
      undefined,
    ]);
  });

  test("a deleted room is gone", async (store) => {
    await store.createRoom(room(), 100);
    assert.equal(await store.deleteRoom(A), true);
    assert.equal(await store.deleteRoom(A), false);
    assert.equal(await store.findRoom(A, 100), undefined);
  });

  test("a sweep removes only expired rooms", async (store) => {
    await store.createRoom(room(), 100);
    await store.createRoom(room({ room_id: B, expires_at: 201 }), 100);
    assert.equal(await store.countRooms(199), 2);
    assert.equal(await store.countRooms(200), 1);
    assert.equal(await store.countRooms(199, "nobody"), 0);
    assert.equal(await store.countRooms(199, room().owner), 2);
    assert.equal(await store.sweepExpired(200), 1);
    assert.equal(await store.sweepExpired(200), 0);
    assert.equal(await store.extendRoom(A, until(900), 0), undefined);
    assert.equal((await store.findRoom(B, 200))?.room_id, B);
  });

  test("exactly one of several concurrent creations gets an ID", async (store) => {
    const owners = ["ann", "bob", "eve", "joe"];
    const got = await Promise.all(owners.map((owner) => store.createRoom(room({ owner }), 100)));
    assert.equal(got.filter((won) => won).length, 1);
    assert.equal((await store.findRoom(A, 100))?.owner, owners[got.indexOf(true)]);
  });

  test("the latest expiry of concurrent extensions wins", async (store) => {
    await store.createRoom(room(), 100);
    await Promise.all([300, 900, 500, 250].map((time) => store.extendRoom(A, until(time), 100)));
    assert.equal((await store.findRoom(A, 100))?.expires_at, 900);
  });

  test("a renewal stores the lifetime, and revives the room", async (store) => {
    const fresh = room({ ttl_seconds: 100 });
    await store.createRoom(fresh, 100);
    assert.deepEqual(await store.findRoom(A, 100), fresh);
    const renew = (expires_at: number) => store.renewRoom(A, { expires_at, ttl_seconds: 100 });
    assert.deepEqual(await renew(150), room({ ttl_seconds: 100 }));
    assert.deepEqual(await renew(900), room({ ttl_seconds: 100, expires_at: 900 }));
    assert.equal((await renew(800))?.expires_at, 900);
    assert.equal((await store.extendRoom(A, until(1_000), 899))?.expires_at, 1_000);
    assert.equal(await store.createRoom(room({ owner: "thief" }), 999), false);
    assert.deepEqual([await store.countRooms(999), await store.countRooms(1_000)], [1, 0]);
    assert.deepEqual([await store.sweepExpired(999), await store.sweepExpired(1_000)], [0, 1]);
    assert.equal(await renew(2_000), undefined);
  });

  test("a renewal that was computed before an extension does not undo it", async (store) => {
    await store.createRoom(room({ ttl_seconds: 100 }), 100);
    const extended = room({ expires_at: 900, ttl_seconds: 800 });
    assert.deepEqual(await store.extendRoom(A, until(900, 800), 100), extended);
    assert.deepEqual(await store.renewRoom(A, until(250, 100)), extended);
    assert.deepEqual(await store.renewRoom(A, until(950, 100)), { ...extended, expires_at: 950 });
    assert.deepEqual(await store.renewRoom(A, until(250, 801)), room(until(950, 801)));
  });

  test("no name keeps a room from being changed", async (store) => {
    const hash = "ab".repeat(32);
    const whole = ["🐭/\\ \u2028 %1 $&", "\0", "a\0b", `"token_key":"${hash}"`];
    // SQLite reads text up to its first null character, and replaces half an emoji.
    const shown = (name: string) => name.toWellFormed().split("\0", 1).join();
    // Earlier releases stored these halves of an emoji.
    for (const name of [...whole, "mice \ud83d", "\udc2d"]) {
      await store.createRoom(room({ name, token_key: hash }), 100);
      await store.renewRoom(A, until(300));
      await store.extendRoom(A, until(400), 100);
      await store.replaceTokenHash(A, hash, room().token_key);
      const found = await store.findRoom(A, 100);
      assert.deepEqual(
        { ...found, name: shown(found?.name ?? "") },
        room({ name: shown(name), ...until(400) }),
      );
      assert.equal(await store.sweepExpired(400), 1);
    }
  });

  test("only rooms with an expiry are listed and renewed", async (store) => {
    const permanent = room({ room_id: B, expires_at: null });
    for (const one of [room(), permanent]) await store.createRoom(one, 100);
    assert.deepEqual(await store.renewRoom(B, { expires_at: 900, ttl_seconds: 60 }), permanent);
    assert.deepEqual([await store.expiringRoomIds(199), await store.expiringRoomIds(200)], [
      [A],
      [],
    ]);
  });

  test("the latest heartbeat is kept, and is no room", async (store) => {
    assert.equal(await store.readHeartbeat(), undefined);
    for (const beat of [{ seen_at: 900, jumped_at: 800 }, { seen_at: 100, jumped_at: null }]) {
      await store.writeHeartbeat(beat);
      assert.deepEqual(await store.readHeartbeat(), beat);
    }
    assert.equal(await store.countRooms(0), 0);
  });

  test("the health check succeeds", (store) => store.ping());
}
