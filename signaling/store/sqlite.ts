/**
 * Stores rooms in a SQLite file. While its disk is full, renewals and the heartbeat are kept in memory,
 * so that existing rooms go on working.
 */

import { readdirSync } from "node:fs";
import { join } from "node:path";
import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import { z } from "zod";
import type { RoomId } from "../../lib/base/id.ts";
import { WORKERS_DEFAULT } from "../../lib/base/limits.ts";
import { type Log, SILENT_LOG } from "../../lib/base/log.ts";
import { addMs, instant, SECOND_MS } from "../../lib/base/time.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";
import { type FullDiskCheck, isDiskFull, openDatabase, resultCode, SQLITE } from "./sqlite_file.ts";
import {
  DiskFull,
  IGNORE_EXPIRY,
  mergeRenewals,
  type Renewal,
  renewed,
  type ServerHeartbeat,
  serverHeartbeatSchema,
  type Store,
  type StoredRoom,
  storedRoomSchema,
  StoreUnavailable,
  UnreadableRoom,
} from "./store.ts";

const FILE_NAME = "signaling.sqlite";
/**
 * How long a write waits for another process's. Higher: it outlasts a backup. Lower: it fails
 * sooner.
 */
const LOCKED_MS_MAX = SECOND_MS;
/** Delay between attempts on a locked database. Other requests are served in between. */
const LOCKED_POLL_MS = 20;

const COLUMNS = Object.keys(storedRoomSchema.shape);
const UNEXPIRED = "(expires_at IS NULL OR expires_at > :now)";
const EXPIRED = "expires_at <= :now";

/** Selects the room, or else a dummy row, so that both cases take the same time. */
const FIND = `
  SELECT ${COLUMNS.join()}, 1 AS is_there FROM rooms WHERE room_id = :room_id AND ${UNEXPIRED}
  UNION ALL
  SELECT :room_id, 'a room', '', '${"A".repeat(43)}', 0, :now, '', ${WORKERS_DEFAULT}, 1, 0
  LIMIT 1
`;
const INSERT = `
  INSERT INTO rooms (${COLUMNS.join()}) VALUES (${COLUMNS.map((name) => `:${name}`).join()})
  ON CONFLICT DO NOTHING
`;
const RENEW = `
  UPDATE rooms SET expires_at = max(expires_at, :expires_at),
    ttl_seconds = max(coalesce(ttl_seconds, 0), :ttl_seconds)
  WHERE room_id = :room_id AND expires_at > :now
`;
const rowSchema = storedRoomSchema.extend({
  ttl_seconds: z.int().nullable(),
  is_there: z.int(),
});

export class SqliteStore implements Store {
  readonly #folder: string;
  readonly #log: Log;
  readonly #isDiskFull: FullDiskCheck;
  readonly #database: DatabaseSync;
  readonly #findStatement: StatementSync;
  /** The delay until the next attempt on a locked database, shared by all waiting requests. */
  #pause: Promise<void> | undefined;
  /** The changes that are not on disk yet. Every write saves them first. */
  readonly #renewals = new Map<RoomId, Renewal>();
  #heartbeat: ServerHeartbeat | undefined;
  #wasFull = false;

  /**
   * Opens or creates the database in `folder`, which must exist.
   *
   * @throws {SetupError} If the file cannot be opened, is not SQLite, or has a newer schema.
   */
  constructor(folder: string, log = SILENT_LOG, fullDiskCheck = isDiskFull) {
    this.#folder = folder;
    this.#log = log;
    this.#isDiskFull = fullDiskCheck;
    this.#database = openDatabase(join(folder, FILE_NAME), fullDiskCheck);
    this.#findStatement = this.#database.prepare(FIND);
    this.#warnOfUnusedBackup();
  }

  createRoom(room: StoredRoom, nowSeconds: number): Promise<boolean> {
    return this.#write(() => {
      const { room_id, ttl_seconds = null } = room;
      this.#run(`DELETE FROM rooms WHERE room_id = :room_id AND ${EXPIRED}`, {
        room_id,
        now: nowSeconds,
      });
      return this.#run(INSERT, { ...room, ttl_seconds }) === 1;
    });
  }

  findRoom(roomId: RoomId, nowSeconds: number): Promise<StoredRoom | undefined> {
    return this.#retryWhileLocked(() => this.#find(roomId, nowSeconds));
  }

  extendRoom(
    roomId: RoomId,
    renewal: Renewal,
    nowSeconds: number,
  ): Promise<StoredRoom | undefined> {
    return this.#write(() => {
      this.#run(RENEW, { room_id: roomId, ...renewal, now: nowSeconds });
      return this.#find(roomId, nowSeconds);
    });
  }

  async renewRoom(roomId: RoomId, renewal: Renewal): Promise<StoredRoom | undefined> {
    this.#renewals.set(roomId, mergeRenewals(renewal, this.#renewals.get(roomId)));
    await this.#saveIfThereIsSpace();
    return await this.findRoom(roomId, IGNORE_EXPIRY);
  }

  makePermanent(roomId: RoomId): Promise<boolean> {
    return this.#write(() =>
      this.#run("UPDATE rooms SET expires_at = NULL, ttl_seconds = NULL WHERE room_id = :room_id", {
        room_id: roomId,
      }) === 1
    );
  }

  expiringRoomIds(nowSeconds: number): Promise<RoomId[]> {
    return this.#retryWhileLocked(() =>
      this.#database.prepare("SELECT room_id, expires_at FROM rooms WHERE expires_at IS NOT NULL")
        .all().flatMap((row) => {
          const roomId = roomIdSchema.parse(row["room_id"]);
          const unsaved = this.#renewals.get(roomId)?.expires_at ?? 0;
          return Math.max(Number(row["expires_at"]), unsaved) > nowSeconds ? roomId : [];
        })
    );
  }

  readHeartbeat(): Promise<ServerHeartbeat | undefined> {
    return this.#retryWhileLocked(() =>
      this.#heartbeat ??
        serverHeartbeatSchema.optional().parse(
          this.#database.prepare("SELECT * FROM heartbeat").get(),
        )
    );
  }

  writeHeartbeat(heartbeat: ServerHeartbeat): Promise<void> {
    this.#heartbeat = heartbeat;
    return this.#saveIfThereIsSpace();
  }

  replaceMembers(roomId: RoomId, members: string, before: string): Promise<boolean> {
    return this.#write(() =>
      this.#run(
        "UPDATE rooms SET members = :members WHERE room_id = :room_id AND members = :before",
        { room_id: roomId, members, before },
      ) === 1
    );
  }

  replaceTokenHash(roomId: RoomId, hash: string, key: string): Promise<void> {
    return this.#write(() => {
      this.#run(
        "UPDATE rooms SET token_key = :key WHERE room_id = :room_id AND token_key = :hash",
        { room_id: roomId, hash, key },
      );
    });
  }

  deleteRoom(roomId: RoomId): Promise<boolean> {
    return this.#write(() =>
      this.#run("DELETE FROM rooms WHERE room_id = :room_id", { room_id: roomId }) === 1
    );
  }

  countRooms(nowSeconds: number, owner?: string): Promise<number> {
    return this.#retryWhileLocked(() => {
      const row = this.#database.prepare(
        `SELECT count(*) AS count FROM rooms WHERE ${UNEXPIRED} AND owner = coalesce(:owner, owner)`,
      ).get({ now: nowSeconds, owner: owner ?? null });
      return Number(row?.["count"]);
    });
  }

  sweepExpired(nowSeconds: number): Promise<number> {
    return this.#write(() => this.#run(`DELETE FROM rooms WHERE ${EXPIRED}`, { now: nowSeconds }));
  }

  ping(): Promise<void> {
    return this.#retryWhileLocked(() => {
      this.#database.prepare("SELECT 1").get();
    });
  }

  close(): Promise<void> {
    return this.#retryWhileLocked(() => this.#database.close());
  }

  /** A backup that was put back under another name would otherwise be ignored without a word. */
  #warnOfUnusedBackup(): void {
    if (this.#database.prepare("SELECT 1 FROM rooms LIMIT 1").get() !== undefined) return;
    const others = readdirSync(this.#folder).filter((name) =>
      name.endsWith(".sqlite") && name !== FILE_NAME
    );
    if (others.length === 0) return;
    this.#log.write(
      "warning",
      `The server has no rooms, and does not read ${others.join(" or ")} in ${this.#folder}. To ` +
        `restore a backup, stop the server, and rename the backup to ${FILE_NAME}.`,
    );
  }

  /** Always reads and decodes a row, so that timing does not reveal which rooms exist. */
  #find(roomId: RoomId, nowSeconds: number): StoredRoom | undefined {
    const renewal = this.#renewals.get(roomId);
    const now = (renewal?.expires_at ?? 0) > nowSeconds ? IGNORE_EXPIRY : nowSeconds;
    const row = this.#findStatement.get({ room_id: roomId, now });
    const { data, error: cause } = rowSchema.safeParse(row);
    if (data === undefined) throw new UnreadableRoom(`Room ${roomId} is damaged`, { cause });
    const { is_there, ttl_seconds, ...rest } = data;
    const room: StoredRoom = { ...rest, ...ttl_seconds !== null && { ttl_seconds } };
    return is_there === 0 ? undefined : renewal ? renewed(room, renewal) : room;
  }

  #run(statement: string, values: Record<string, SQLInputValue>): number {
    return Number(this.#database.prepare(statement).run(values).changes);
  }

  async #saveIfThereIsSpace(): Promise<void> {
    try {
      await this.#write(() => {});
      if (this.#wasFull) this.#log.write("info", "The server's disk has space again");
      this.#wasFull = false;
    } catch (error) {
      if (!(error instanceof DiskFull)) throw error;
      if (!this.#wasFull) this.#log.write("warning", `${error.message} Existing rooms still work.`);
      this.#wasFull = true;
    }
  }

  /** @throws {DiskFull} If there is no space for the change. */
  async #write<T>(change: () => T): Promise<T> {
    try {
      return await this.#retryWhileLocked(() => {
        this.#saveUnsaved();
        return change();
      });
    } catch (cause) {
      if (resultCode(cause) === undefined || !this.#isDiskFull(cause, this.#folder)) throw cause;
      throw new DiskFull(`The disk of ${this.#folder} is full. Free some space.`, cause);
    }
  }

  #saveUnsaved(): void {
    for (const [room_id, renewal] of this.#renewals) {
      this.#run(RENEW, { room_id, ...renewal, now: IGNORE_EXPIRY });
      this.#renewals.delete(room_id);
    }
    if (this.#heartbeat === undefined) return;
    this.#run("INSERT OR REPLACE INTO heartbeat VALUES (1, :seen_at, :jumped_at)", this.#heartbeat);
    this.#heartbeat = undefined;
  }

  /** Runs a synchronous query, and retries while another process holds the lock. */
  async #retryWhileLocked<T>(query: () => T): Promise<T> {
    const deadline = addMs(instant(performance.now()), LOCKED_MS_MAX);
    for (;;) {
      while (this.#pause !== undefined) await this.#pause;
      try {
        return query();
      } catch (cause) {
        if (resultCode(cause) !== SQLITE.busy) throw cause;
        if (instant(performance.now()) >= deadline) {
          const text = `The room database was locked for more than ${LOCKED_MS_MAX} ms`;
          throw new StoreUnavailable(text, { cause, retryAfterMs: LOCKED_MS_MAX });
        }
        this.#pause = new Promise<void>((resolve) => setTimeout(resolve, LOCKED_POLL_MS))
          .finally(() => this.#pause = undefined);
      }
    }
  }
}
