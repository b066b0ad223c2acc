/** Defines the HTTP request schemas. They reject unknown fields, so that a typo is not ignored. */

import { z } from "zod";
import { WORKERS_DEFAULT, WORKERS_MAX } from "../../lib/base/limits.ts";
import { memberListSchema } from "../../lib/protocol/member/member_list.ts";
import { passSchema, publicKeySchema, signatureSchema } from "../../lib/protocol/member/pass.ts";
import { removalSchema } from "../../lib/protocol/member/removal.ts";
import { peerIdSchema, roomIdSchema } from "../../lib/protocol/name/name.ts";
import { filtersSchema } from "../../lib/protocol/worker/query.ts";
import { workerStatusSchema } from "../../lib/protocol/worker/worker.ts";
import { sentTokenSchema } from "../guard/invite_as_token.ts";

const token = sentTokenSchema.optional();
/** The shortest lifetime of a room. */
const SECONDS_MIN = 60;

/** `POST /create-room`. */
export const createRoomSchema = z.strictObject({
  // Half of a surrogate pair has no UTF-8 form, so each store would treat it differently.
  name: z.string().trim().overwrite((name) => name.toWellFormed()).min(1).max(100).optional(),
  /** How long the room lasts without workers, or null for no limit. */
  ttl_seconds: z.int().min(SECONDS_MIN).nullable().optional(),
  /** How many workers may be in the room at once. */
  max_workers: z.int().min(1).max(WORKERS_MAX).default(WORKERS_DEFAULT),
  /** The public key derived from the room's token, if the caller generated the token. */
  token_key: publicKeySchema.optional(),
});

/** `POST /restore-room`. */
export const restoreRoomSchema = createRoomSchema.extend({
  room_id: roomIdSchema,
  token_key: publicKeySchema,
  /** The room key's signature of `restorationBytes`. */
  signature: signatureSchema,
});

/** `POST /extend-room`. */
export const extendRoomSchema = z.strictObject({
  room_id: roomIdSchema,
  token,
  /** Null makes the room permanent. */
  by_seconds: z.int().min(SECONDS_MIN).nullable().optional(),
});

/** `POST /delete-peer`. The room defaults to the peer's, as in the original. */
export const deletePeerSchema = z.strictObject({
  room_id: roomIdSchema.optional(),
  peer_id: peerIdSchema,
  token,
});

/** `POST /delete-peers-and-room`. A peer in the room can identify it, as in the original. */
export const deleteRoomSchema = z.strictObject({
  room_id: roomIdSchema.optional(),
  peer_id: peerIdSchema.optional(),
  token,
}).refine(({ room_id, peer_id }) => room_id !== undefined || peer_id !== undefined, {
  error: "Either room_id or the peer_id of a peer in the room is required",
});

/** `POST /add-pass`. */
export const addPassSchema = z.strictObject({
  pass: passSchema,
  /** Makes a server that does not know roles refuse the request. */
  needs_roles: z.literal(true).optional(),
});

/** `POST /members` and `POST /contacts`. */
export const membersSchema = z.strictObject({ room_id: roomIdSchema });

/** `POST /merge-members`. */
export const mergeMembersSchema = memberListSchema.extend({
  room_id: roomIdSchema,
  /** The sender's own pass, in case the server has lost it. */
  pass: passSchema.optional(),
});

/** `POST /remove-members`. */
export const removeMembersSchema = z.strictObject({ removal: removalSchema });

/** `POST /discover-workers`. */
export const discoverSchema = z.strictObject({
  room_id: roomIdSchema,
  token,
  filters: filtersSchema.strict().default({}),
});

/** The query of `GET /discover-workers`. It takes no token, because URLs end up in logs. */
export const discoverQuerySchema = z.strictObject({
  room_id: roomIdSchema,
  status: workerStatusSchema.optional(),
  min_gpu_memory_mb: z.coerce.number().min(0).optional(),
  /** Separated by commas. */
  tags: z.string().max(2_048).transform((text) => text.split(",").filter((tag) => tag !== ""))
    .pipe(z.array(z.string().max(64)).max(32)).optional(),
});
