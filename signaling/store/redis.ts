/** Stores rooms in Redis or Valkey, for a cluster. Each change is one script, and so is atomic. */

import { z } from "zod";
import type { RoomId } from "../../lib/base/id.ts";
import type { Log } from "../../lib/base/log.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";
import { REDIS_PREFIX, RedisClient } from "./redis_connection.ts";
import {
  IGNORE_EXPIRY,
  type Renewal,
  type ServerHeartbeat,
  serverHeartbeatSchema,
  type Store,
  type StoredRoom,
  storedRoomSchema,
  UnreadableRoom,
} from "./store.ts";

/**
 * Key prefix of each room's hash: `owner`, `expires_at`, `members`, the `rest` as JSON, `contacts`, and
 * `ttl_seconds` once it is renewed. Scripts must not decode the `rest`: Redis refuses valid JSON, such as a room's name
 * that ends in half an emoji.
 */
const ROOM = `${REDIS_PREFIX}room:`;
/** Room IDs sorted by expiry: one set for all rooms, and one per owner. */
const ALL = `${REDIS_PREFIX}rooms`;
const OWNED = `${REDIS_PREFIX}rooms-of:`;
const HEARTBEAT = `${REDIS_PREFIX}heartbeat`;
const NEVER = "+inf";
/** Rooms deleted per script run. Higher: Redis blocks other clients for longer. */
const SWEEP_MAX = 500;

const FUNCTIONS = `
local call = redis.call
local function field(id, name) return call('HGET', '${ROOM}' .. id, name) end
local function lives(id, at)
  local ends = field(id, 'expires_at')
  return ends == '${NEVER}' or (ends and tonumber(ends) > tonumber(at))
end
local function date(id, ends)
  call('HSET', '${ROOM}' .. id, 'expires_at', ends)
  call('ZADD', '${ALL}', ends, id)
  call('ZADD', '${OWNED}' .. field(id, 'owner'), ends, id)
end
local function delete(id)
  call('ZREM', '${OWNED}' .. (field(id, 'owner') or ''), id)
  call('ZREM', '${ALL}', id)
  return call('DEL', '${ROOM}' .. id)
end`;
const CREATE = `
local id, now, owner, ends, members, rest = unpack(ARGV)
if lives(id, now) then return 0 end
delete(id)
call('HSET', '${ROOM}' .. id, 'owner', owner, 'members', members, 'rest', rest)
date(id, ends)
return 1`;
const RENEW = `
local id, ends, lifetime, now = unpack(ARGV)
if not lives(id, now) or field(id, 'expires_at') == '${NEVER}' then return 0 end
if tonumber(lifetime) > tonumber(field(id, 'ttl_seconds') or 0) then
  call('HSET', '${ROOM}' .. id, 'ttl_seconds', lifetime)
end
if not lives(id, ends) then date(id, ends) end
return 1`;
const MAKE_PERMANENT = `
if not field(ARGV[1], 'rest') then return 0 end
date(ARGV[1], '${NEVER}')
return 1`;
const KEEP_MEMBERS = `
local id, members, before = unpack(ARGV)
if field(id, 'members') ~= before then return 0 end
call('HSET', '${ROOM}' .. id, 'members', members)
return 1`;
const KEEP_CONTACTS = `
local id, contacts, before = unpack(ARGV)
if not field(id, 'rest') or (field(id, 'contacts') or '') ~= before then return 0 end
call('HSET', '${ROOM}' .. id, 'contacts', contacts)
return 1`;
const REPLACE_IN_REST = `
local id, old, new = unpack(ARGV)
local rest = field(id, 'rest') or ''
local first, last = rest:find(old, 1, true)
if not first then return 0 end
return call('HSET', '${ROOM}' .. id, 'rest', rest:sub(1, first - 1) .. new .. rest:sub(last + 1))`;
const SWEEP = `
local ids = call('ZRANGEBYSCORE', '${ALL}', '-inf', ARGV[1], 'LIMIT', 0, ${SWEEP_MAX})
for _, id in ipairs(ids) do delete(id) end
return #ids`;

const fieldsSchema = z.array(z.string().nullable());
const countSchema = z.int();

export class RedisStore implements Store {
  readonly #redis: RedisClient;

  private constructor(redis: RedisClient) {
    this.#redis = redis;
  }

  /**
   * Connects, and warns of settings with which Redis could lose rooms.
   *
   * @throws {StoreUnavailable} If Redis does not respond, or refuses.
   */
  static async open(url: string, log: Log): Promise<RedisStore> {
    const redis = new RedisClient(url);
    const info = await redis.ask(["INFO"], z.string());
    if (info.includes("aof_enabled:0")) {
      log.write(
        "warning",
        "Redis may lose rooms when it restarts; set `appendonly yes` in its configuration",
      );
    }
    if (info.includes("maxmemory_policy:allkeys")) {
      const text = "Redis may evict rooms and leases; set `maxmemory-policy noeviction` there";
      log.write("warning", text);
    }
    return new RedisStore(redis);
  }

  async createRoom(room: StoredRoom, nowSeconds: number): Promise<boolean> {
    const { room_id, owner, expires_at, members, ...rest } = room;
    const fields = [owner, expires_at ?? NEVER, members, JSON.stringify(rest)];
    return await this.#run(CREATE, room_id, nowSeconds, ...fields) === 1;
  }

  async findRoom(room_id: RoomId, nowSeconds: number): Promise<StoredRoom | undefined> {
    const names = ["owner", "expires_at", "members", "rest", "ttl_seconds"];
    const args = ["HMGET", `${ROOM}${room_id}`, ...names];
    const [owner, ends, members, rest, ttl] = await this.#redis.ask(args, fieldsSchema);
    const expires_at = ends === NEVER ? null : Number(ends);
    if (typeof rest !== "string" || (expires_at ?? Infinity) <= nowSeconds) return undefined;
    try {
      const { ttl_seconds: initial = 0, ...room } = storedRoomSchema.parse({
        ...JSON.parse(rest),
        room_id,
        owner,
        expires_at,
        members,
      });
      const ttl_seconds = Math.max(Number(ttl ?? 0), initial);
      // A room that was made permanent still has its lifetime in the `rest`.
      return expires_at === null || ttl_seconds === 0 ? room : { ...room, ttl_seconds };
    } catch (cause) {
      throw new UnreadableRoom(`Room ${room_id} is damaged`, { cause });
    }
  }

  async extendRoom(
    roomId: RoomId,
    renewal: Renewal,
    nowSeconds: number,
  ): Promise<StoredRoom | undefined> {
    await this.#run(RENEW, roomId, renewal.expires_at, renewal.ttl_seconds, nowSeconds);
    return await this.findRoom(roomId, nowSeconds);
  }

  renewRoom(roomId: RoomId, renewal: Renewal): Promise<StoredRoom | undefined> {
    return this.extendRoom(roomId, renewal, IGNORE_EXPIRY);
  }

  async makePermanent(roomId: RoomId): Promise<boolean> {
    return await this.#run(MAKE_PERMANENT, roomId) === 1;
  }

  expiringRoomIds(nowSeconds: number): Promise<RoomId[]> {
    const command = ["ZRANGEBYSCORE", ALL, `(${nowSeconds}`, `(${NEVER}`];
    return this.#redis.ask(command, z.array(roomIdSchema));
  }

  async readHeartbeat(): Promise<ServerHeartbeat | undefined> {
    const text = await this.#redis.ask(["GET", HEARTBEAT], z.string().nullable());
    return text === null ? undefined : serverHeartbeatSchema.parse(JSON.parse(text));
  }

  async writeHeartbeat(heartbeat: ServerHeartbeat): Promise<void> {
    await this.#redis.ask(["SET", HEARTBEAT, JSON.stringify(heartbeat)], z.string());
  }

  async replaceMembers(roomId: RoomId, members: string, before: string): Promise<boolean> {
    return await this.#run(KEEP_MEMBERS, roomId, members, before) === 1;
  }

  async readContacts(roomId: RoomId): Promise<string | undefined> {
    const command = ["HMGET", `${ROOM}${roomId}`, "rest", "contacts"];
    const [rest, contacts] = await this.#redis.ask(command, fieldsSchema);
    return typeof rest === "string" ? contacts ?? "" : undefined;
  }

  async replaceContacts(roomId: RoomId, contacts: string, before: string): Promise<boolean> {
    return await this.#run(KEEP_CONTACTS, roomId, contacts, before) === 1;
  }

  async replaceTokenHash(roomId: RoomId, hash: string, key: string): Promise<void> {
    // A name cannot contain this text, because JSON escapes its quotes.
    await this.#run(REPLACE_IN_REST, roomId, `"token_key":"${hash}"`, `"token_key":"${key}"`);
  }

  async deleteRoom(roomId: RoomId): Promise<boolean> {
    return await this.#run("return delete(ARGV[1])", roomId) === 1;
  }

  countRooms(nowSeconds: number, owner?: string): Promise<number> {
    const key = owner === undefined ? ALL : `${OWNED}${owner}`;
    return this.#redis.ask(["ZCOUNT", key, `(${nowSeconds}`, NEVER], countSchema);
  }

  async sweepExpired(nowSeconds: number): Promise<number> {
    const count = await this.#run(SWEEP, nowSeconds);
    return count < SWEEP_MAX ? count : count + await this.sweepExpired(nowSeconds);
  }

  async ping(): Promise<void> {
    await this.#redis.ask(["PING"], z.string());
  }

  close(): Promise<void> {
    this.#redis.close();
    return Promise.resolve();
  }

  #run(script: string, ...args: readonly (string | number)[]): Promise<number> {
    const command = ["EVAL", `${FUNCTIONS}\n${script}`, "0", ...args.map(String)];
    return this.#redis.ask(command, countSchema);
  }
}
