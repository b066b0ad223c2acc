/** Opens and migrates the SQLite file, and tells a full disk from a damaged file. */

import { randomUUID } from "node:crypto";
import { realpath } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { errorMessage } from "../../lib/base/error_message.ts";
import { WORKERS_DEFAULT } from "../../lib/base/limits.ts";
import { SECOND_MS } from "../../lib/base/time.ts";
import { probe } from "../../lib/os/disk/probe.ts";
import { tryLockFile } from "../../lib/os/platform/file_lock.ts";
import { isSystemError } from "../../lib/os/platform/platform.ts";
import { SetupError } from "./setup_error.ts";
import { resultCode, SQLITE, type SqliteConnection } from "./sqlite_connection.ts";

/** The schema version, stored in the file's `user_version`. */
const SCHEMA_VERSION = 6;
/** How long opening blocks on another process's write. */
const OPEN_MS_MAX = 1_000;
/** More than SQLite needs for its index of the write-ahead log. */
const PROBE_BYTES = 64 * 1024;

/** Writes a page of the database without changing its content. */
export const TRIAL_WRITE = `PRAGMA user_version = ${SCHEMA_VERSION}`;

/** The pragmas for each kind of disk. */
const MODES = {
  // A commit survives a process crash. Only a power cut can lose the latest ones.
  local: ["journal_mode = WAL", "synchronous = NORMAL"],
  // An exclusive lock keeps the log's index in memory, so reading needs no space.
  full: ["locking_mode = EXCLUSIVE", "journal_mode = WAL", "synchronous = NORMAL"],
  // The index of a write-ahead log is memory-mapped, which does not work between computers. The
  // exclusive lock avoids that index while the log of an earlier start is merged.
  share: ["locking_mode = EXCLUSIVE", "journal_mode = DELETE", "locking_mode = NORMAL"],
} as const;

/** The tables of version 1. */
const SCHEMA = `
  CREATE TABLE rooms (
    room_id    TEXT PRIMARY KEY,
    name       TEXT NOT NULL,
    owner      TEXT NOT NULL,
    token_hash TEXT NOT NULL,
    created_at INTEGER NOT NULL,
    expires_at INTEGER
  ) STRICT, WITHOUT ROWID;
  CREATE INDEX rooms_by_expiry ON rooms (expires_at);
`;
/** From version 1 to 2, from 2 to 3, and so on. */
const MIGRATIONS = [
  "ALTER TABLE rooms RENAME COLUMN token_hash TO token_key;",
  "ALTER TABLE rooms ADD COLUMN members TEXT NOT NULL DEFAULT '';",
  `ALTER TABLE rooms ADD COLUMN max_workers INTEGER NOT NULL DEFAULT ${WORKERS_DEFAULT};`,
  // Nothing reads `is_unused` any more.
  `ALTER TABLE rooms ADD COLUMN ttl_seconds INTEGER;
   ALTER TABLE rooms ADD COLUMN is_unused INTEGER NOT NULL DEFAULT 0;
   CREATE TABLE heartbeat (
     id INTEGER PRIMARY KEY CHECK (id = 1), seen_at INTEGER NOT NULL, jumped_at INTEGER
   ) STRICT;`,
  // Release 0.7.0 created this table on first use.
  `CREATE TABLE IF NOT EXISTS contacts (
     room_id TEXT PRIMARY KEY REFERENCES rooms ON DELETE CASCADE, list TEXT NOT NULL
   ) STRICT;`,
];

/** Returns whether an error of SQLite's has a full disk as its cause. */
export type FullDiskCheck = (error: unknown, folder: string) => Promise<boolean>;

/** The database's file and its disk. */
export interface DatabaseFile {
  readonly path: string;
  readonly isOnShare: boolean;
  readonly isDiskFull: FullDiskCheck;
  /** Returns why this server must not use the file's folder now, if that is so. */
  readonly folderFault?: (() => string | undefined) | undefined;
}

/**
 * Opens or creates the database.
 *
 * @throws {SetupError} If the file cannot be opened, is not SQLite, or has a newer schema.
 */
export async function openDatabase(
  connection: SqliteConnection,
  file: DatabaseFile,
): Promise<void> {
  try {
    await connect(connection, file);
  } catch (cause) {
    if (cause instanceof SetupError) throw cause;
    throw new SetupError(await explain(cause, file), { cause });
  }
}

/** Opens the database again. It creates none, because an unmounted share must not lose its rooms. */
export async function reopenDatabase(
  connection: SqliteConnection,
  file: DatabaseFile,
): Promise<void> {
  if ((await Deno.stat(file.path)).size === 0) throw new Error("the file is empty");
  await connect(connection, file);
}

/** SQLite reports most writes to a full disk as I/O errors, so this tries one itself. */
export async function isDiskFull(error: unknown, folder: string): Promise<boolean> {
  if (resultCode(error) === SQLITE.full) return true;
  const path = join(folder, `.${randomUUID()}.probe`);
  try {
    using file = await Deno.create(path);
    try {
      const bytes = new Uint8Array(PROBE_BYTES);
      if (await file.write(bytes) < bytes.length) return true;
      // NFS reports a full disk or a quota only now.
      await file.syncData();
      return false;
    } finally {
      await Deno.remove(path);
    }
  } catch (probeError) {
    return isSystemError(probeError, "full_disk");
  }
}

/** From Deno 2.9.7 on, SQLite refuses a path that has a symbolic link anywhere in it. */
export async function withoutLinks(path: string): Promise<string> {
  if (await writtenAt(path) !== undefined) return await realpath(path);
  return join(await realpath(dirname(path)), basename(path));
}

/** In Unix seconds, or `undefined` if the file is absent. @throws {Error} If that is unknown. */
async function writtenAt(path: string): Promise<number | undefined> {
  const file = await probe(path);
  if (file.state === "unknown") throw new Error(file.reason);
  return file.state === "present" ? Math.floor(Number(file.value.mtime) / SECOND_MS) : undefined;
}

async function connect(connection: SqliteConnection, file: DatabaseFile): Promise<void> {
  if (file.isOnShare) return await connectIn("share", connection, file.path);
  try {
    await connectIn("local", connection, file.path);
  } catch (error) {
    if (!await file.isDiskFull(error, dirname(file.path))) throw error;
    await connectIn("full", connection, file.path);
  }
}

async function connectIn(
  mode: keyof typeof MODES,
  connection: SqliteConnection,
  path: string,
): Promise<void> {
  const real = await withoutLinks(path);
  const lastRunAt = Math.max(await writtenAt(real) ?? 0, await writtenAt(`${real}-wal`) ?? 0);
  await connection.open(real);
  try {
    await connection.query(`PRAGMA busy_timeout = ${OPEN_MS_MAX}`);
    for (const pragma of MODES[mode]) await connection.query(`PRAGMA ${pragma}`);
    await migrate(connection, path, lastRunAt);
    await connection.query("SELECT count(*) FROM rooms, heartbeat");
    // SQLite's own wait would hold up every read behind a write, so the store retries instead.
    await connection.query("PRAGMA busy_timeout = 0");
  } catch (error) {
    await connection.close();
    throw error;
  }
}

/** @param lastRunAt When the file was last written, which dates an earlier release's last run. */
async function migrate(
  connection: SqliteConnection,
  path: string,
  lastRunAt: number,
): Promise<void> {
  const [row] = await connection.query("PRAGMA user_version");
  const version = Number(row?.["user_version"]);
  if (version === SCHEMA_VERSION) return;
  if (version > SCHEMA_VERSION) {
    throw new SetupError(
      `The room database ${path} has version ${version}, but this program supports version ` +
        `${SCHEMA_VERSION}. Update sleap-rtc, or use another --data folder.`,
    );
  }
  const steps = version === 0 ? [SCHEMA, ...MIGRATIONS] : [
    ...MIGRATIONS.slice(version - 1),
    `INSERT OR IGNORE INTO heartbeat VALUES (1, ${lastRunAt}, NULL);`,
  ];
  const script = `BEGIN; ${steps.join("")} PRAGMA user_version = ${SCHEMA_VERSION}; COMMIT`;
  for (const statement of script.split(";")) await connection.query(statement);
}

async function explain(cause: unknown, { path, isDiskFull }: DatabaseFile): Promise<string> {
  if (await isDiskFull(cause, dirname(path))) {
    return `The disk of ${path} is full. Free some space, and start the server again.`;
  }
  if (resultCode(cause) !== undefined && await lacksLocks(path)) {
    return `Cannot use the room database ${path}: its file system has no locks. Choose a folder ` +
      "on a local disk, with SLEAP_RTC_HOME or `sleap-rtc signal --data`.";
  }
  return `Cannot use the room database ${path}: ${errorMessage(cause)}. ${adviceFor(cause)}`;
}

/** SQLite reports that as an I/O error, or as another program's lock. */
async function lacksLocks(path: string): Promise<boolean> {
  // If the file cannot even be opened, SQLite's own error says more.
  using lock = await tryLockFile(path, { isOptional: true }).catch(() => undefined);
  return lock?.isLocal === true;
}

function adviceFor(error: unknown): string {
  const code = resultCode(error);
  if (code === SQLITE.corrupt || code === SQLITE.notADatabase) {
    return "It is damaged. Restore it from a backup, or move it away to start again without its rooms.";
  }
  if (code === SQLITE.busy) return "Stop the other program that uses it.";
  return "Check the permissions of the file and its folder, and the disk.";
}
