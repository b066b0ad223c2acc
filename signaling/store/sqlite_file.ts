/** Opens and migrates the SQLite file, and tells a full disk from a damaged file. */

import { randomUUID } from "node:crypto";
import { existsSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { errorMessage } from "../../lib/base/error_message.ts";
import { WORKERS_DEFAULT } from "../../lib/base/limits.ts";
import { SECOND_MS } from "../../lib/base/time.ts";
import { isSystemError } from "../../lib/os/platform/platform.ts";
import { SetupError } from "./setup_error.ts";

/** The schema version, stored in the file's `user_version`. */
const SCHEMA_VERSION = 5;
/** How long opening blocks on another process's write. No requests are being served yet. */
const OPEN_MS_MAX = 1_000;
/** More than SQLite needs for its index of the write-ahead log. */
const PROBE_BYTES = 64 * 1024;

/** The low bytes of SQLite's result codes. */
export const SQLITE = { busy: 5, corrupt: 11, full: 13, notADatabase: 26 } as const;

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
  // Only earlier releases read `is_unused`. They can still open the file.
  `ALTER TABLE rooms ADD COLUMN ttl_seconds INTEGER;
   ALTER TABLE rooms ADD COLUMN is_unused INTEGER NOT NULL DEFAULT 0;
   CREATE TABLE heartbeat (
     id INTEGER PRIMARY KEY CHECK (id = 1), seen_at INTEGER NOT NULL, jumped_at INTEGER
   ) STRICT;`,
];

/** Returns whether an error of SQLite's has a full disk as its cause. */
export type FullDiskCheck = (error: unknown, folder: string) => boolean;

/**
 * Opens or creates the database.
 *
 * @throws {SetupError} If the file cannot be opened, is not SQLite, or has a newer schema.
 */
export function openDatabase(path: string, isDiskFull: FullDiskCheck): DatabaseSync {
  const attempt = (mode: "NORMAL" | "EXCLUSIVE"): DatabaseSync => {
    try {
      return openIn(mode, path);
    } catch (cause) {
      if (cause instanceof SetupError) throw cause;
      if (!isDiskFull(cause, dirname(path))) throw unusable(path, cause);
      // This mode keeps the log's index in memory, so reading needs no space.
      if (mode === "NORMAL") return attempt("EXCLUSIVE");
      const text = `The disk of ${path} is full. Free some space, and start the server again.`;
      throw new SetupError(text, { cause });
    }
  };
  return attempt("NORMAL");
}

/** SQLite reports most writes to a full disk as I/O errors, so this tries one itself. */
export function isDiskFull(error: unknown, folder: string): boolean {
  if (resultCode(error) === SQLITE.full) return true;
  const probe = join(folder, `.${randomUUID()}.probe`);
  try {
    using file = Deno.createSync(probe);
    try {
      const bytes = new Uint8Array(PROBE_BYTES);
      return file.writeSync(bytes) < bytes.length;
    } finally {
      Deno.removeSync(probe);
    }
  } catch (probeError) {
    return isSystemError(probeError, "full_disk");
  }
}

/** Returns the low byte of the result code in an error of SQLite's. */
export function resultCode(error: unknown): number | undefined {
  return error instanceof Error && "errcode" in error && typeof error.errcode === "number"
    ? error.errcode & 0xff
    : undefined;
}

/** From Deno 2.9.7 on, SQLite refuses a path that has a symbolic link anywhere in it. */
export function withoutLinks(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realpathSync(dirname(path)), basename(path));
}

function openIn(mode: string, path: string): DatabaseSync {
  const real = withoutLinks(path);
  const writtenMs = Math.max(
    ...[real, `${real}-wal`].map((file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0),
  );
  const database = new DatabaseSync(real);
  try {
    database.exec(`PRAGMA locking_mode = ${mode}; PRAGMA busy_timeout = ${OPEN_MS_MAX}`);
    // Prepared statements, unlike `exec`, fail with SQLite's result code.
    database.prepare("PRAGMA journal_mode = WAL").get();
    // A commit then survives a process crash. Only a power cut can lose the latest ones.
    database.exec("PRAGMA synchronous = NORMAL");
    migrate(database, path, Math.floor(writtenMs / SECOND_MS));
    database.prepare("SELECT count(*) FROM rooms, heartbeat").get();
    // SQLite's own wait would block every live room, so the store retries asynchronously instead.
    database.exec("PRAGMA busy_timeout = 0");
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}

/** @param writtenAt When the file was last written, which dates an earlier release's last run. */
function migrate(database: DatabaseSync, path: string, writtenAt: number): void {
  const version = Number(database.prepare("PRAGMA user_version").get()?.["user_version"]);
  if (version === SCHEMA_VERSION) return;
  if (version > SCHEMA_VERSION) {
    throw new SetupError(
      `The room database ${path} has version ${version}, but this program supports version ` +
        `${SCHEMA_VERSION}. Update sleap-rtc, or use another --data folder.`,
    );
  }
  const steps = version === 0 ? [SCHEMA, ...MIGRATIONS] : [
    ...MIGRATIONS.slice(version - 1),
    `INSERT OR IGNORE INTO heartbeat VALUES (1, ${writtenAt}, NULL);`,
  ];
  database.exec(`BEGIN; ${steps.join("")} PRAGMA user_version = ${SCHEMA_VERSION}; COMMIT`);
}

function unusable(path: string, cause: unknown): SetupError {
  const code = resultCode(cause);
  const advice = code === SQLITE.corrupt || code === SQLITE.notADatabase
    ? "It is damaged. Restore it from a backup, or move it away to start again without its rooms."
    : code === SQLITE.busy
    ? "Stop the other program that uses it."
    : "Check the permissions of the file and its folder, and the disk.";
  return new SetupError(`Cannot use the room database ${path}: ${errorMessage(cause)}. ${advice}`, {
    cause,
  });
}
