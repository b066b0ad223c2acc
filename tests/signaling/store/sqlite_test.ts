/** Tests the SQLite store's persistence, migrations and locking. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { SqliteStore } from "../../../signaling/store/sqlite.ts";
import { withoutLinks } from "../../../signaling/store/sqlite_file.ts";
import { DiskFull, StoreUnavailable } from "../../../signaling/store/store.ts";
import { testStore } from "../../support/contract/store_contract.ts";
import { withFolder } from "../../support/condition.ts";

const ROOM = {
  room_id: roomIdSchema.parse("aaaaaaaaaaaa"),
  name: "lab",
  owner: "anonymous-x",
  token_key: "A".repeat(43),
  members: "",
  max_workers: 10,
  created_at: 100,
  expires_at: 200,
};

testStore("sqlite", async () => {
  const folder = await Deno.makeTempDir();
  return {
    store: new SqliteStore(folder),
    dispose: () => Deno.remove(folder, { recursive: true }),
  };
});

Deno.test("store sqlite, defect n: rooms outlive the process that made them", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const first = new SqliteStore(folder);
    await first.createRoom(ROOM, 100);
    await first.close();
    const second = new SqliteStore(folder);
    assert.deepEqual(await second.findRoom(ROOM.room_id, 100), ROOM);
    await second.close();
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("store sqlite: a file of another version is left alone", async () => {
  const folder = await Deno.makeTempDir();
  try {
    await new SqliteStore(folder).close();
    const database = new DatabaseSync(join(folder, "signaling.sqlite"));
    database.exec("PRAGMA user_version = 99");
    assert.throws(() => new SqliteStore(folder), /version 99/);
    database.close();
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

const DOWNGRADES = {
  4: "DROP TABLE heartbeat; ALTER TABLE rooms DROP COLUMN ttl_seconds; " +
    "ALTER TABLE rooms DROP COLUMN is_unused;",
  2: "ALTER TABLE rooms DROP COLUMN max_workers; ALTER TABLE rooms DROP COLUMN members;",
};
for (const version of [4, 2]) {
  Deno.test(`store sqlite: version ${version} is migrated, with the time of its last run`, () =>
    withFolder(async (folder) => {
      const path = join(folder, "signaling.sqlite");
      const first = new SqliteStore(folder);
      await first.createRoom(ROOM, 100);
      await first.close();
      const database = new DatabaseSync(path);
      database.exec(DOWNGRADES[4] + (version === 2 ? DOWNGRADES[2] : ""));
      database.exec(`PRAGMA user_version = ${version}`);
      database.close();
      await Deno.utime(path, 150, 150);
      const store = new SqliteStore(folder);
      assert.deepEqual(await store.findRoom(ROOM.room_id, 100), ROOM);
      assert.deepEqual(await store.readHeartbeat(), { seen_at: 150, jumped_at: null });
      await store.close();
    }));
}

Deno.test("store sqlite: on a full disk, rooms are renewed in memory and saved later", () =>
  withFolder(async (folder) => {
    const levels: string[] = [];
    const store = new SqliteStore(
      folder,
      { write: (level) => void levels.push(level) },
      () => true,
    );
    await store.createRoom(ROOM, 100);
    const other = new DatabaseSync(join(folder, "signaling.sqlite"));
    other.exec("CREATE TRIGGER full BEFORE UPDATE ON rooms BEGIN SELECT RAISE(ABORT, 'I/O'); END");
    const renewal = { expires_at: 900, ttl_seconds: 100 };
    assert.deepEqual(await store.renewRoom(ROOM.room_id, renewal), { ...ROOM, ...renewal });
    await store.writeHeartbeat({ seen_at: 800, jumped_at: null });
    assert.equal((await store.readHeartbeat())?.seen_at, 800);
    assert.equal((await store.findRoom(ROOM.room_id, 899))?.expires_at, 900);
    assert.equal(await store.findRoom(ROOM.room_id, 900), undefined);
    assert.deepEqual(await store.expiringRoomIds(899), [ROOM.room_id]);
    const extension = { ...renewal, expires_at: 2_000 };
    await assert.rejects(store.extendRoom(ROOM.room_id, extension, 800), DiskFull);
    await assert.rejects(store.sweepExpired(800), DiskFull);
    other.exec("DROP TRIGGER full");
    await store.writeHeartbeat({ seen_at: 820, jumped_at: null });
    assert.equal(other.prepare("SELECT expires_at FROM rooms").get()?.["expires_at"], 900);
    assert.deepEqual(levels, ["warning", "info"]);
    other.close();
    await store.close();
  }));

Deno.test("store sqlite: only a damaged file gets the advice to move it away", () =>
  withFolder(async (folder) => {
    const path = join(folder, "signaling.sqlite");
    await Deno.mkdir(path);
    assert.throws(() => new SqliteStore(folder), /Check the permissions[^.]*\.$/);
    assert.throws(() => new SqliteStore(folder, SILENT_LOG, () => true), /is full\. Free some/);
    await Deno.remove(path);
    await Deno.writeTextFile(path, "not a database".repeat(100));
    assert.throws(() => new SqliteStore(folder), /It is damaged\..*move it away/);
  }));

Deno.test("store sqlite: another process's write lock delays writes without blocking reads", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const store = new SqliteStore(folder);
    const other = new DatabaseSync(join(folder, "signaling.sqlite"));
    other.exec("BEGIN IMMEDIATE");
    const refused = store.createRoom(ROOM, 100);
    // Reads continue. Only a write waits, and then fails as retryable.
    assert.equal(await store.findRoom(ROOM.room_id, 100), undefined);
    await assert.rejects(refused, StoreUnavailable);
    const writing = [
      store.createRoom(ROOM, 100),
      store.extendRoom(ROOM.room_id, { expires_at: 300, ttl_seconds: 200 }, 100),
    ];
    // The lock holder can commit here only because the store does not wait synchronously.
    other.exec("COMMIT");
    other.close();
    await Promise.all(writing);
    assert.deepEqual(await store.findRoom(ROOM.room_id, 100), {
      ...ROOM,
      expires_at: 300,
      ttl_seconds: 200,
    });
    await store.close();
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("store sqlite: a store that cannot answer rejects", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const store = new SqliteStore(folder);
    await store.close();
    await assert.rejects(store.findRoom(ROOM.room_id, 100));
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("store sqlite: a linked folder or file is opened by its real path", {
  ignore: Deno.build.os === "windows",
}, () =>
  withFolder(async (folder) => {
    const [real, link] = [join(await Deno.realPath(folder), "real"), join(folder, "link")];
    await Deno.mkdir(real);
    await Deno.symlink(real, link);
    assert.equal(withoutLinks(join(link, "rooms")), join(real, "rooms"));
    await Deno.writeTextFile(join(real, "rooms"), "");
    await Deno.symlink(join(link, "rooms"), join(folder, "file"));
    assert.equal(withoutLinks(join(folder, "file")), join(real, "rooms"));
    const store = new SqliteStore(link);
    await store.createRoom(ROOM, 100);
    assert.deepEqual(await store.findRoom(ROOM.room_id, 100), ROOM);
    await store.close();
  }));

Deno.test("store sqlite: a backup under another name is pointed out while there are no rooms", async () => {
  const folder = await Deno.makeTempDir();
  const warnings: string[] = [];
  try {
    await Deno.writeTextFile(join(folder, "rooms.sqlite"), "");
    for (const _start of [1, 2]) {
      const store = new SqliteStore(folder, { write: (_level, text) => warnings.push(text) });
      await store.createRoom(ROOM, 100);
      await store.close();
    }
    assert.equal(warnings.length, 1);
    assert.match(
      warnings.join(),
      /not read rooms\.sqlite .* rename the backup to signaling\.sqlite/,
    );
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
