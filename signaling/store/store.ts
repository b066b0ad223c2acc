/** Defines the interface for persistent rooms. A store never sees a room's token. */

import { z } from "zod";
import type { RoomId } from "../../lib/base/id.ts";
import { WORKERS_DEFAULT } from "../../lib/base/limits.ts";
import { MINUTE_MS } from "../../lib/base/time.ts";
import { publicKeySchema } from "../../lib/protocol/member/pass.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";
import { tokenHashSchema } from "../../lib/protocol/member/token_proof.ts";

export const storedRoomSchema = z.object({
  room_id: roomIdSchema,
  name: z.string(),
  /** The subject of the identity that created the room. */
  owner: z.string(),
  /** The public half of the room's key. A room from protocol 1 has its token's hash until next used. */
  token_key: publicKeySchema.or(tokenHashSchema),
  /** Unix time in seconds. */
  created_at: z.int(),
  /** Unix time in seconds at which the room ceases to exist, or null for never. */
  expires_at: z.int().nullable(),
  /** Its invites and removals, as serialized by `signaling/guard/member_list.ts`. */
  members: z.string().default(""),
  /** The maximum number of connected workers. */
  max_workers: z.int().min(1).default(WORKERS_DEFAULT),
  /** How long it is kept without workers. Absent if it never expires, or is an earlier release's. */
  ttl_seconds: z.int().optional(),
});
export type StoredRoom = z.infer<typeof storedRoomSchema>;

/** A room's new expiry and lifetime. A store only ever raises them, so the order does not matter. */
export interface Renewal {
  readonly expires_at: number;
  readonly ttl_seconds: number;
}

/** Returns `room` after {@linkcode Store.renewRoom}. */
export function renewed(room: StoredRoom, renewal: Renewal): StoredRoom {
  return room.expires_at === null ? room : { ...room, ...mergeRenewals(renewal, room) };
}

/** Returns the later expiry and the longer lifetime. */
export function mergeRenewals(
  renewal: Renewal,
  earlier: Pick<StoredRoom, keyof Renewal> | undefined,
): Renewal {
  return {
    expires_at: Math.max(renewal.expires_at, earlier?.expires_at ?? 0),
    ttl_seconds: Math.max(renewal.ttl_seconds, earlier?.ttl_seconds ?? 0),
  };
}

/** In Unix seconds: when a server last ran, and when its clock jumped if that was recent. */
export const serverHeartbeatSchema = z.object({ seen_at: z.int(), jumped_at: z.int().nullable() });
export type ServerHeartbeat = z.infer<typeof serverHeartbeatSchema>;

/** Passed to a store as the current time, so that no room counts as expired. */
export const IGNORE_EXPIRY = 0;

/** The store is temporarily unavailable, and the caller should retry later. */
export class StoreUnavailable extends Error {
  override readonly name: string = "StoreUnavailable";
  readonly retryAfterMs: number;

  constructor(message: string, options: ErrorOptions & { readonly retryAfterMs: number }) {
    super(message, options);
    this.retryAfterMs = options.retryAfterMs;
  }
}

/** The store responds, but has no capacity for the request at the moment. */
export class StoreThrottled extends StoreUnavailable {
  override readonly name = "StoreThrottled";
}

/** A stored room is damaged or another program's, so reading it again would not help. */
export class UnreadableRoom extends Error {
  override readonly name = "UnreadableRoom";
}

/** The store has no space for more members in this room, so a retry would not help. */
export class MembersFull extends Error {
  override readonly name = "MembersFull";

  constructor(cause: unknown) {
    super("The room's list of invites and computers is full; its owner must create a new room", {
      cause,
    });
  }
}

/** The store cannot make a change until its disk has space again. */
export class DiskFull extends StoreUnavailable {
  override readonly name = "DiskFull";

  constructor(message: string, cause: unknown) {
    super(message, { cause, retryAfterMs: MINUTE_MS });
  }
}

/** What a peer is told about {@linkcode DiskFull}. */
export const DISK_FULL_REASON =
  "The server's disk is full; ask its administrator to free some space";

/**
 * Persists rooms. A room that expires at or before `nowSeconds` counts as missing, even if it has
 * not been swept yet. Methods reject if the storage fails, with {@linkcode StoreUnavailable} for a
 * remote store.
 */
export interface Store {
  /** Stores `room` and returns true, unless an unexpired room has its ID. */
  createRoom(room: StoredRoom, nowSeconds: number): Promise<boolean>;
  findRoom(roomId: RoomId, nowSeconds: number): Promise<StoredRoom | undefined>;
  /** Like {@linkcode Store.renewRoom}, but not for an expired room, and it rejects on a full disk. */
  extendRoom(roomId: RoomId, renewal: Renewal, nowSeconds: number): Promise<StoredRoom | undefined>;
  /**
   * Raises the room's expiry and lifetime, even if it has expired, and returns the current room. A room
   * that never expires is unchanged.
   */
  renewRoom(roomId: RoomId, renewal: Renewal): Promise<StoredRoom | undefined>;
  /** Removes the room's expiry and lifetime, even if it has expired. Returns whether it exists. */
  makePermanent(roomId: RoomId): Promise<boolean>;
  /** Lists the unexpired rooms that have an expiry. */
  expiringRoomIds(nowSeconds: number): Promise<RoomId[]>;
  /** Returns the latest heartbeat of any server, or `undefined` if there has been none. */
  readHeartbeat(): Promise<ServerHeartbeat | undefined>;
  writeHeartbeat(heartbeat: ServerHeartbeat): Promise<void>;
  /**
   * Compare-and-set: stores `members` and returns true, if the room still has `before`.
   *
   * @throws {MembersFull} If the store limits the size of a room.
   */
  replaceMembers(roomId: RoomId, members: string, before: string): Promise<boolean>;
  /**
   * Returns the room's contacts, as serialized by `ContactLog`, or `undefined` if it is not stored. They
   * start as an empty string, and are deleted with the room. Earlier releases ignore them.
   */
  readContacts(roomId: RoomId): Promise<string | undefined>;
  /** Compare-and-set, like {@linkcode Store.replaceMembers}. */
  replaceContacts(roomId: RoomId, contacts: string, before: string): Promise<boolean>;
  /** Sets the room's `token_key` to `key` if it is still `hash`. */
  replaceTokenHash(roomId: RoomId, hash: string, key: string): Promise<void>;
  /** Deletes the room, and returns whether it existed. */
  deleteRoom(roomId: RoomId): Promise<boolean>;
  /**
   * Counts all rooms, or those of `owner`. If a count is costly, the store may leave out the changes
   * that other servers have made in the last `ageSecondsMax` (default: a minute).
   */
  countRooms(nowSeconds: number, owner?: string, ageSecondsMax?: number): Promise<number>;
  /** Deletes expired rooms, and returns their number. */
  sweepExpired(nowSeconds: number): Promise<number>;
  /** Checks that the storage responds. The cost does not depend on the number of rooms. */
  ping(): Promise<void>;
  /** Releases the store's resources. It must not be used afterwards. */
  close(): Promise<void>;
}
