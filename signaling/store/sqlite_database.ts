/** Keeps the room database usable while it is locked, and after its disk has failed or hung. */

import { dirname } from "node:path";
import { errorMessage } from "../../lib/base/error_message.ts";
import { addMs, instant, SECOND_MS } from "../../lib/base/time.ts";
import { HangGuard, UnresponsiveDisk } from "../../lib/os/disk/hang_guard.ts";
import { resultCode, SQLITE, SqliteConnection } from "./sqlite_connection.ts";
import { type DatabaseFile, openDatabase, reopenDatabase } from "./sqlite_file.ts";
import type { Row, SqlValues } from "./sqlite_thread.ts";
import { DiskFull, StoreUnavailable } from "./store.ts";

/**
 * How long a statement waits for another process's. Higher: it outlasts a backup. Lower: it fails
 * sooner.
 */
const LOCKED_MS_MAX = SECOND_MS;
/** Delay between attempts on a locked database. Other requests are served in between. */
const LOCKED_POLL_MS = 20;
/** Higher: more requests pile up behind a hung disk. Lower: a disk that spins up fails them. */
export const QUERY_MS_MAX = 15 * SECOND_MS;
const RETRY_AFTER_MS = 2 * SECOND_MS;

export class SqliteDatabase {
  readonly #connection: SqliteConnection;
  readonly #file: DatabaseFile;
  /** `failed` after an error, because a share's file handles may stay stale when it is back. */
  #state: "open" | "failed" | "closed" = "open";
  #reopening: Promise<void> | undefined;
  /** The delay until the next attempt on a locked database, shared by all waiting requests. */
  #pause: Promise<void> | undefined;
  readonly #guard = new HangGuard(QUERY_MS_MAX);

  private constructor(connection: SqliteConnection, file: DatabaseFile) {
    this.#connection = connection;
    this.#file = file;
  }

  /** @throws {SetupError} If the file cannot be opened, is not SQLite, or has a newer schema. */
  static async open(file: DatabaseFile): Promise<SqliteDatabase> {
    using untilOpen = new DisposableStack();
    const connection = untilOpen.use(new SqliteConnection());
    await openDatabase(connection, file);
    untilOpen.move();
    return new SqliteDatabase(connection, file);
  }

  /**
   * Runs one statement. One that misses its deadline may still take effect.
   *
   * @throws {StoreUnavailable} If the database is locked, or its disk is full, fails or hangs.
   */
  async query(sql: string, values?: SqlValues): Promise<readonly Row[]> {
    const deadline = addMs(instant(performance.now()), LOCKED_MS_MAX);
    for (;;) {
      while (this.#pause !== undefined) await this.#pause;
      const rows = await this.#inTime(() => this.#attempt(sql, values));
      if (rows !== "locked") return rows;
      if (instant(performance.now()) >= deadline) {
        const text = `The room database was locked for more than ${LOCKED_MS_MAX} ms`;
        throw new StoreUnavailable(text, { retryAfterMs: LOCKED_MS_MAX });
      }
      this.#pause ??= new Promise<void>((resolve) => setTimeout(resolve, LOCKED_POLL_MS))
        .finally(() => this.#pause = undefined);
    }
  }

  /** @throws {StoreUnavailable} If the disk hangs. The next start then recovers as after a crash. */
  async close(): Promise<void> {
    using connection = this.#connection;
    this.#state = "closed";
    await this.#inTime(() => connection.close());
  }

  async #attempt(sql: string, values: SqlValues | undefined): Promise<readonly Row[] | "locked"> {
    if (this.#state === "closed") throw new Error("The room database is closed");
    const fault = this.#file.folderFault?.();
    if (fault !== undefined) throw new StoreUnavailable(fault, { retryAfterMs: RETRY_AFTER_MS });
    try {
      if (this.#state === "failed") await (this.#reopening ??= this.#reopen());
      return await this.#connection.query(sql, values);
    } catch (cause) {
      if (resultCode(cause) === SQLITE.busy) return "locked";
      throw await this.#failure(cause);
    }
  }

  async #reopen(): Promise<void> {
    try {
      await reopenDatabase(this.#connection, this.#file);
      if (this.#state === "failed") this.#state = "open";
    } finally {
      this.#reopening = undefined;
    }
  }

  async #failure(cause: unknown): Promise<StoreUnavailable> {
    const { path, isDiskFull } = this.#file;
    if (resultCode(cause) !== undefined && await isDiskFull(cause, dirname(path))) {
      return new DiskFull(`The disk of ${dirname(path)} is full. Free some space.`, cause);
    }
    if (this.#state === "open") this.#state = "failed";
    const text = `Cannot use the room database ${path}: ${errorMessage(cause)}`;
    return new StoreUnavailable(text, { cause, retryAfterMs: RETRY_AFTER_MS });
  }

  async #inTime<T>(call: () => Promise<T>): Promise<T> {
    try {
      return await this.#guard.runAtOnce(this.#file.path, call);
    } catch (cause) {
      if (!(cause instanceof UnresponsiveDisk)) throw cause;
      const text = `The disk of ${this.#file.path} is not responding`;
      throw new StoreUnavailable(text, { retryAfterMs: RETRY_AFTER_MS });
    }
  }
}
