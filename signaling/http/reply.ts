/** Defines the response bodies of the HTTP routes. */

import { z } from "zod";
import { peerIdSchema, roomIdSchema } from "../../lib/protocol/name/name.ts";
import { HTTP_REFUSAL_CODES } from "../guard/http_refusal.ts";

/** Unix time in seconds, or null for never. */
const expires_at = z.int().nullable();

/** `POST /anonymous-signin`. */
export const signInReplySchema = z.object({ id_token: z.string(), username: z.string() });
/** `POST /create-room`. The token is returned only once. The server stores its public key. */
export const createdReplySchema = z.object({
  room_id: roomIdSchema,
  /** Absent if the caller generated the token. */
  token: z.string().optional(),
  name: z.string(),
  expires_at,
});
/** `POST /extend-room`. */
export const extendedReplySchema = z.object({
  room_id: roomIdSchema,
  expires_at,
  /** Present only if the server's limit allowed less than was asked for. */
  added_seconds: z.int().optional(),
});
/** `POST /delete-peer` and `POST /delete-peers-and-room`. The status is a sentence. */
export const doneReplySchema = z.object({ status: z.string() });
/** `POST /remove-members`: the peers that were disconnected. */
export const removedReplySchema = z.object({ removed: z.array(peerIdSchema) });
/** `GET /health`. */
export const healthReplySchema = z.object({
  status: z.literal("ok"),
  version: z.string(),
  protocol: z.int(),
  timestamp: z.iso.datetime(),
  rooms: z.int(),
  peers: z.int(),
  sockets: z.int(),
});
/** `GET /ready`. */
export const readyReplySchema = z.object({ status: z.literal("ready") });
/** The error body of every route. */
export const refusalReplySchema = z.object({
  error: z.object({ code: z.enum(HTTP_REFUSAL_CODES), message: z.string() }),
});
