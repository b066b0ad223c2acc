/** Tests the SQLite store's persistence, migrations and locking. */

import assert from "node:assert/strict";
import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { SqliteStore } from "../../../signaling/store/sqlite.ts";
import { QUERY_MS_MAX } from "../../../signaling/store/sqlite_database.ts";
import { withoutLinks } from "../../../signaling/store/sqlite_file.ts";
import { DiskFull, StoreUnavailable } from "../../../signaling/store/store.ts";
import { testStore } from "../../support/contract/store_contract.ts";
import { withFolder } from "../../support/condition.ts";
import { holdTimers } from "../../support/held_timers.ts";
import { waitFor } from "../../suites/system/harness/condition.ts";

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

const FULL = { isDiskFull: () => Promise.resolve(true) };
const SHARE = { isOnShare: true };

for (const [name, disk] of [["sqlite", {}], ["sqlite on a share", SHARE]] as const) {
  testStore(name, async () => {
    const folder = await Deno.makeTempDir();
    return {
      store: await SqliteStore.open(folder, SILENT_LOG, disk),
      dispose: () => Deno.remove(folder, { recursive: true }),
    };
  });
}

Deno.test("store sqlite, defect n: rooms outlive the process that made them", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const first = await SqliteStore.open(folder);
    await first.createRoom(ROOM, 100);
    await first.close();
    const second = await SqliteStore.open(folder);
    assert.deepEqual(await second.findRoom(ROOM.room_id, 100), ROOM);
    await second.close();
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("store sqlite: a file of another version is left alone", async () => {
  const folder = await Deno.makeTempDir();
  try {
    await (await SqliteStore.open(folder)).close();
    const database = new DatabaseSync(join(folder, "signaling.sqlite"));
    database.exec("PRAGMA user_version = 99");
    await assert.rejects(SqliteStore.open(folder), /version 99/);
    database.close();
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

const DOWNGRADES = {
  4: "DROP TABLE contacts; DROP TABLE heartbeat; ALTER TABLE rooms DROP COLUMN ttl_seconds; " +
    "ALTER TABLE rooms DROP COLUMN is_unused;",
  2: "ALTER TABLE rooms DROP COLUMN max_workers; ALTER TABLE rooms DROP COLUMN members;",
};
for (const version of [4, 2]) {
  Deno.test(`store sqlite: version ${version} is migrated, with the time of its last run`, () =>
    withFolder(async (folder) => {
      const path = join(folder, "signaling.sqlite");
      const first = await SqliteStore.open(folder);
      await first.createRoom(ROOM, 100);
      await first.close();
      const database = new DatabaseSync(path);
      database.exec(DOWNGRADES[4] + (version === 2 ? DOWNGRADES[2] : ""));
      database.exec(`PRAGMA user_version = ${version}`);
      database.close();
      await Deno.utime(path, 150, 150);
      const store = await SqliteStore.open(folder);
      assert.deepEqual(await store.findRoom(ROOM.room_id, 100), ROOM);
      assert.equal(await store.readContacts(ROOM.room_id), "");
      assert.deepEqual(await store.readHeartbeat(), { seen_at: 150, jumped_at: null });
      await store.close();
    }));
}

Deno.test("store sqlite: on a full disk, rooms are renewed in memory and saved later", () =>
  withFolder(async (folder) => {
    const levels: string[] = [];
    const store = await SqliteStore.open(
      folder,
      { write: (level) => void levels.push(level) },
      FULL,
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
    await assert.rejects(SqliteStore.open(folder), /Check the permissions[^.]*\.$/);
    await assert.rejects(SqliteStore.open(folder, SILENT_LOG, FULL), /is full\. Free some/);
    await Deno.remove(path);
    await Deno.writeTextFile(path, "not a database".repeat(100));
    await assert.rejects(SqliteStore.open(folder), /It is damaged\..*move it away/);
  }));

Deno.test("store sqlite: another process's write lock delays writes without blocking reads", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const store = await SqliteStore.open(folder);
    const other = new DatabaseSync(join(folder, "signaling.sqlite"));
    other.exec("BEGIN IMMEDIATE");
    const refused = store.createRoom(ROOM, 100);
    // Reads continue. Only a write waits, and then fails as retryable.
    assert.equal(await store.findRoom(ROOM.room_id, 100), undefined);
    await assert.rejects(refused, StoreUnavailable);
    const writing = store.createRoom(ROOM, 100);
    // The lock holder can commit here only because the store does not wait synchronously.
    other.exec("COMMIT");
    other.close();
    await writing;
    await store.extendRoom(ROOM.room_id, { expires_at: 300, ttl_seconds: 200 }, 100);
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
    const store = await SqliteStore.open(folder);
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
    const real = join(await Deno.realPath(folder), "real");
    const link = join(folder, "link");
    await Deno.mkdir(real);
    await Deno.symlink(real, link);
    assert.equal(await withoutLinks(join(link, "rooms")), join(real, "rooms"));
    await Deno.writeTextFile(join(real, "rooms"), "");
    await Deno.symlink(join(link, "rooms"), join(folder, "file"));
    assert.equal(await withoutLinks(join(folder, "file")), join(real, "rooms"));
    const store = await SqliteStore.open(link);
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
      const store = await SqliteStore.open(folder, {
        write: (_level, text) => warnings.push(text),
      });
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

Deno.test("store sqlite: on a share, the write-ahead log of a killed server is merged", () =>
  withFolder(async (folder) => {
    const share = join(folder, "share");
    const killed = await SqliteStore.open(folder);
    await killed.createRoom(ROOM, 100);
    for (const name of ["signaling.sqlite", "signaling.sqlite-wal"]) {
      cpSync(join(folder, name), join(share, name));
    }
    await killed.close();
    const store = await SqliteStore.open(share, SILENT_LOG, SHARE);
    assert.deepEqual(await store.findRoom(ROOM.room_id, 100), ROOM);
    assert.deepEqual(readdirSync(share), ["signaling.sqlite"]);
    const backup = new DatabaseSync(join(share, "signaling.sqlite"), { readOnly: true });
    assert.equal(backup.prepare("SELECT * FROM rooms").all().length, 1);
    backup.close();
    await store.close();
  }));

Deno.test("store sqlite: a file that has vanished is awaited, and not created anew", {
  ignore: Deno.build.os === "windows",
}, () =>
  withFolder(async (folder) => {
    const path = join(folder, "signaling.sqlite");
    const store = await SqliteStore.open(folder, SILENT_LOG, SHARE);
    await store.createRoom(ROOM, 100);
    await Deno.rename(path, join(folder, "away"));
    await assert.rejects(store.makePermanent(ROOM.room_id), StoreUnavailable);
    await assert.rejects(store.ping(), StoreUnavailable);
    assert.deepEqual(readdirSync(folder), ["away"]);
    await Deno.copyFile(join(folder, "away"), path);
    await store.ping();
    assert.ok(await store.makePermanent(ROOM.room_id));
    await store.close();
  }));

Deno.test("store sqlite: while a call is overdue, others fail at once", () =>
  withFolder(async (folder) => {
    const store = await SqliteStore.open(folder);
    {
      using deadlines = holdTimers(QUERY_MS_MAX);
      const overdue = store.ping();
      deadlines.fire();
      const calls = [overdue, store.ping()];
      await Promise.all(calls.map((call) => assert.rejects(call, /is not responding/)));
    }
    await waitFor("an answer", () => store.ping().then(() => true, () => false));
    await store.close();
  }));

Deno.test("store sqlite: nothing is written while another node has the folder", () =>
  withFolder(async (folder) => {
    const faults: string[] = [];
    const store = await SqliteStore.open(folder, SILENT_LOG, { folderFault: () => faults[0] });
    faults.push("taken");
    await assert.rejects(store.createRoom(ROOM, 100), /taken/);
    await assert.rejects(store.ping(), /taken/);
    faults.pop();
    assert.equal(await store.countRooms(100), 0);
    await store.close();
  }));
