/** Stored rooms as a port. Knows nothing of who is in them, and never sees a token. */

import { z } from "zod";
import type { RoomId } from "../../lib/base/id.ts";
import { WORKERS_DEFAULT } from "../../lib/base/limits.ts";
import { publicKeySchema } from "../../lib/protocol/member/pass.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";
import { tokenHashSchema } from "../../lib/protocol/member/token_proof.ts";

/** A room as it is kept. */
export const storedRoomSchema = z.object({
  room_id: roomIdSchema,
  name: z.string(),
  /** Subject of the identity that made it. */
  owner: z.string(),
  /** The public half of the room's key. A room from protocol 1 has its token's hash until next used. */
  token_key: publicKeySchema.or(tokenHashSchema),
  /** Seconds since 1970. */
  created_at: z.int(),
  /** Seconds since 1970 from which on the room does not exist any more; null for never. */
  expires_at: z.int().nullable(),
  /** Whom its owner has let in and put out, as `signaling/guard/member_list.ts` writes it. */
  members: z.string().default(""),
  /** How many workers may be in it at once. */
  max_workers: z.int().min(1).default(WORKERS_DEFAULT),
});
/** A room as it is kept. */
export type StoredRoom = z.infer<typeof storedRoomSchema>;

/** The storage does not answer now, and may later: whoever asked is told when to come back. */
export class StoreUnavailable extends Error {
  override readonly name = "StoreUnavailable";
  /** After how long it is worth asking again. */
  readonly retryAfterMs: number;

  constructor(message: string, options: ErrorOptions & { readonly retryAfterMs: number }) {
    super(message, options);
    this.retryAfterMs = options.retryAfterMs;
  }
}

/**
 * Keeps rooms. A room whose expiry is not after `nowSeconds` does not exist for any method, whether it
 * has been swept or not. Methods reject where the storage does not answer, those of a store elsewhere
 * with {@linkcode StoreUnavailable}.
 */
export interface Store {
  /** Keeps `room`, and says whether its id was free. An expired room frees its id. */
  createRoom(room: StoredRoom, nowSeconds: number): Promise<boolean>;
  /** The room, where it exists. */
  findRoom(roomId: RoomId, nowSeconds: number): Promise<StoredRoom | undefined>;
  /** Moves the expiry to `expiresAt` unless it is later or never, and gives the room as it is then. */
  extendRoom(
    roomId: RoomId,
    expiresAt: number,
    nowSeconds: number,
  ): Promise<StoredRoom | undefined>;
  /** Keeps `members` in the place of `before`, and says whether that was what the room had. */
  keepMembers(roomId: RoomId, members: string, before: string): Promise<boolean>;
  /** Sets the room's `token_key` to `key` if it is still `hash`. */
  replaceTokenHash(roomId: RoomId, hash: string, key: string): Promise<void>;
  /** Forgets the room, and says whether it was there. */
  deleteRoom(roomId: RoomId): Promise<boolean>;
  /** How many rooms exist, or of them are `owner`'s. */
  countRooms(nowSeconds: number, owner?: string): Promise<number>;
  /** Removes the rooms that have expired, and says how many there were. */
  sweepExpired(nowSeconds: number): Promise<number>;
  /** Answers where the storage does; costs next to nothing, however many rooms there are. */
  ping(): Promise<void>;
  /** Gives back what the store holds. Nothing may be asked of it afterwards. */
  close(): Promise<void>;
}
