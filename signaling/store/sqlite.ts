/**
 * Stores rooms in a SQLite file. While its disk is full, renewals and the heartbeat are kept in memory,
 * so that existing rooms go on working.
 */

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import type { RoomId } from "../../lib/base/id.ts";
import { WORKERS_DEFAULT } from "../../lib/base/limits.ts";
import { type Log, SILENT_LOG } from "../../lib/base/log.ts";
import { isOnShare } from "../../lib/os/disk/shared_disk.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";
import { SqliteDatabase } from "./sqlite_database.ts";
import { type DatabaseFile, isDiskFull, TRIAL_WRITE } from "./sqlite_file.ts";
import type { SqlValues } from "./sqlite_thread.ts";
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
const REPLACE_CONTACTS = `
  INSERT OR REPLACE INTO contacts
  SELECT room_id, :contacts FROM rooms LEFT JOIN contacts USING (room_id)
  WHERE room_id = :room_id AND coalesce(list, '') = :before
`;
const rowSchema = storedRoomSchema.extend({
  ttl_seconds: z.int().nullable(),
  is_there: z.int(),
});

export class SqliteStore implements Store {
  readonly #database: SqliteDatabase;
  readonly #log: Log;
  /** The changes that are not on disk yet. Every write saves them first. */
  readonly #renewals = new Map<RoomId, Renewal>();
  #heartbeat: ServerHeartbeat | undefined;
  /** Shared by all waiting writes. */
  #saving: Promise<void> | undefined;
  #wasFull = false;
  /** Whether the latest write failed, and not for lack of space. */
  #hasWriteFailed = false;

  private constructor(database: SqliteDatabase, log: Log) {
    this.#database = database;
    this.#log = log;
  }

  /**
   * Opens or creates the database in `folder`, which must exist.
   *
   * @throws {SetupError} If the file cannot be opened, is not SQLite, or has a newer schema.
   */
  static async open(
    folder: string,
    log: Log = SILENT_LOG,
    disk: Partial<Omit<DatabaseFile, "path">> = {},
  ): Promise<SqliteStore> {
    const database = await SqliteDatabase.open({
      path: join(folder, FILE_NAME),
      isOnShare: await isOnShare(folder),
      isDiskFull,
      ...disk,
    });
    const store = new SqliteStore(database, log);
    await store.#warnOfUnusedBackup(folder);
    return store;
  }

  async createRoom(room: StoredRoom, nowSeconds: number): Promise<boolean> {
    const { room_id, ttl_seconds = null } = room;
    await this.#change(`DELETE FROM rooms WHERE room_id = :room_id AND ${EXPIRED}`, {
      room_id,
      now: nowSeconds,
    });
    return await this.#change(INSERT, { ...room, ttl_seconds }) === 1;
  }

  /** Always reads and decodes a row, so that timing does not reveal which rooms exist. */
  async findRoom(roomId: RoomId, nowSeconds: number): Promise<StoredRoom | undefined> {
    const renewal = this.#renewals.get(roomId);
    const now = (renewal?.expires_at ?? 0) > nowSeconds ? IGNORE_EXPIRY : nowSeconds;
    const [row] = await this.#database.query(FIND, { room_id: roomId, now });
    const { data, error: cause } = rowSchema.safeParse(row);
    if (data === undefined) throw new UnreadableRoom(`Room ${roomId} is damaged`, { cause });
    const { is_there, ttl_seconds, ...rest } = data;
    const room: StoredRoom = { ...rest, ...ttl_seconds !== null && { ttl_seconds } };
    if (is_there === 0) return undefined;
    return renewal ? renewed(room, renewal) : room;
  }

  async extendRoom(
    roomId: RoomId,
    renewal: Renewal,
    nowSeconds: number,
  ): Promise<StoredRoom | undefined> {
    await this.#change(RENEW, { room_id: roomId, ...renewal, now: nowSeconds });
    return await this.findRoom(roomId, nowSeconds);
  }

  async renewRoom(roomId: RoomId, renewal: Renewal): Promise<StoredRoom | undefined> {
    this.#renewals.set(roomId, mergeRenewals(renewal, this.#renewals.get(roomId)));
    await this.#saveIfThereIsSpace();
    return await this.findRoom(roomId, IGNORE_EXPIRY);
  }

  async makePermanent(roomId: RoomId): Promise<boolean> {
    const sql = "UPDATE rooms SET expires_at = NULL, ttl_seconds = NULL WHERE room_id = :room_id";
    return await this.#change(sql, { room_id: roomId }) === 1;
  }

  async expiringRoomIds(nowSeconds: number): Promise<RoomId[]> {
    const renewals = new Map(this.#renewals);
    const sql = "SELECT room_id, expires_at FROM rooms WHERE expires_at IS NOT NULL";
    return (await this.#database.query(sql)).flatMap((row) => {
      const roomId = roomIdSchema.parse(row["room_id"]);
      const unsaved = renewals.get(roomId)?.expires_at ?? 0;
      return Math.max(Number(row["expires_at"]), unsaved) > nowSeconds ? roomId : [];
    });
  }

  async readHeartbeat(): Promise<ServerHeartbeat | undefined> {
    if (this.#heartbeat !== undefined) return this.#heartbeat;
    const [row] = await this.#database.query("SELECT * FROM heartbeat");
    return serverHeartbeatSchema.optional().parse(row);
  }

  writeHeartbeat(heartbeat: ServerHeartbeat): Promise<void> {
    this.#heartbeat = heartbeat;
    return this.#saveIfThereIsSpace();
  }

  async replaceMembers(roomId: RoomId, members: string, before: string): Promise<boolean> {
    const sql =
      "UPDATE rooms SET members = :members WHERE room_id = :room_id AND members = :before";
    return await this.#change(sql, { room_id: roomId, members, before }) === 1;
  }

  async readContacts(roomId: RoomId): Promise<string | undefined> {
    const sql = `SELECT coalesce(list, '') AS list FROM rooms LEFT JOIN contacts USING (room_id)
      WHERE room_id = :room_id`;
    const [row] = await this.#database.query(sql, { room_id: roomId });
    return row && String(row["list"]);
  }

  async replaceContacts(roomId: RoomId, contacts: string, before: string): Promise<boolean> {
    return await this.#change(REPLACE_CONTACTS, { room_id: roomId, contacts, before }) === 1;
  }

  async replaceTokenHash(roomId: RoomId, hash: string, key: string): Promise<void> {
    const sql = "UPDATE rooms SET token_key = :key WHERE room_id = :room_id AND token_key = :hash";
    await this.#change(sql, { room_id: roomId, hash, key });
  }

  async deleteRoom(roomId: RoomId): Promise<boolean> {
    const sql = "DELETE FROM rooms WHERE room_id = :room_id";
    return await this.#change(sql, { room_id: roomId }) === 1;
  }

  async countRooms(nowSeconds: number, owner?: string): Promise<number> {
    const [row] = await this.#database.query(
      `SELECT count(*) AS count FROM rooms WHERE ${UNEXPIRED} AND owner = coalesce(:owner, owner)`,
      { now: nowSeconds, owner: owner ?? null },
    );
    return Number(row?.["count"]);
  }

  sweepExpired(nowSeconds: number): Promise<number> {
    return this.#change(`DELETE FROM rooms WHERE ${EXPIRED}`, { now: nowSeconds });
  }

  async ping(): Promise<void> {
    await this.#hasRooms();
    // A cache can answer reads long after its disk has failed.
    if (this.#hasWriteFailed) await this.#write(TRIAL_WRITE);
  }

  async close(): Promise<void> {
    try {
      await this.#database.close();
    } catch (error) {
      if (!(error instanceof StoreUnavailable)) throw error;
      this.#log.write("warning", error.message);
    }
  }

  async #hasRooms(): Promise<boolean> {
    return (await this.#database.query("SELECT 1 FROM rooms LIMIT 1")).length > 0;
  }

  /** A backup that was put back under another name would otherwise be ignored without a word. */
  async #warnOfUnusedBackup(folder: string): Promise<void> {
    if (await this.#hasRooms()) return;
    const others = (await readdir(folder)).filter((name) =>
      name.endsWith(".sqlite") && name !== FILE_NAME
    );
    if (others.length === 0) return;
    this.#log.write(
      "warning",
      `The server has no rooms, and does not read ${others.join(" or ")} in ${folder}. To ` +
        `restore a backup, stop the server, and rename the backup to ${FILE_NAME}.`,
    );
  }

  async #saveIfThereIsSpace(): Promise<void> {
    try {
      await this.#saved();
      if (this.#wasFull) this.#log.write("info", "The server's disk has space again");
      this.#wasFull = false;
    } catch (error) {
      if (!(error instanceof DiskFull)) throw error;
      if (!this.#wasFull) this.#log.write("warning", `${error.message} Existing rooms still work.`);
      this.#wasFull = true;
    }
  }

  /**
   * Returns the number of changed rows.
   *
   * @throws {DiskFull} If there is no space for the change.
   */
  async #change(sql: string, values: SqlValues): Promise<number> {
    await this.#saved();
    return await this.#write(`${sql} RETURNING 1`, values);
  }

  /** Resolves when the changes that are unsaved now are on disk. */
  async #saved(): Promise<void> {
    // A pass that has already begun lacks the latest changes.
    await this.#saving;
    await (this.#saving ??= this.#saveUnsaved().finally(() => this.#saving = undefined));
  }

  async #saveUnsaved(): Promise<void> {
    for (const [room_id, renewal] of [...this.#renewals]) {
      await this.#write(RENEW, { room_id, ...renewal, now: IGNORE_EXPIRY });
      if (this.#renewals.get(room_id) === renewal) this.#renewals.delete(room_id);
    }
    const heartbeat = this.#heartbeat;
    if (heartbeat === undefined) return;
    await this.#write(
      "INSERT OR REPLACE INTO heartbeat VALUES (1, :seen_at, :jumped_at)",
      heartbeat,
    );
    if (this.#heartbeat === heartbeat) this.#heartbeat = undefined;
  }

  async #write(sql: string, values?: SqlValues): Promise<number> {
    try {
      const rows = await this.#database.query(sql, values);
      this.#hasWriteFailed = false;
      return rows.length;
    } catch (error) {
      this.#hasWriteFailed = !(error instanceof DiskFull);
      throw error;
    }
  }
}
