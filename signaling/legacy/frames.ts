/**
 * Defines the WebSocket frames that the Python original sends, from revision 6dcda06 to ec15071.
 */

import { z } from "zod";
import { bindingIn } from "../../lib/protocol/name/identity.ts";
import { peerIdSchema, roomIdSchema } from "../../lib/protocol/name/name.ts";
import { isNestedTooDeeply } from "../../lib/protocol/decoding/nesting.ts";
import { filtersSchema } from "../../lib/protocol/worker/query.ts";
import { metadataSchema } from "../../lib/protocol/worker/worker.ts";
import { sentTokenSchema } from "../guard/invite_as_token.ts";

const forwardedSchema = z.unknown().refine((value) => !isNestedTooDeeply(value));

/**
 * Matches a registration of any version of the original, and ours, which have `protocol` and
 * `public_key`. Rejecting ours here would build a validation error for every join.
 */
export const anyRegistrationSchema = z.object({
  type: z.literal("register"),
  protocol: z.unknown().optional(),
  public_key: z.unknown().optional(),
  api_key: z.unknown().optional(),
  jwt: z.unknown().optional(),
});

/** A registration with the room's token. */
export const legacyRegistrationSchema = z.object({
  type: z.literal("register"),
  peer_id: peerIdSchema.refine((id) => bindingIn(id) === "", "Must not end in a key digest"),
  room_id: roomIdSchema,
  token: sentTokenSchema,
  id_token: z.string().min(1).max(8_192).optional(),
  /** The original's tracking client states no role. */
  role: z.enum(["worker", "client", "peer"]).default("peer"),
  metadata: metadataSchema.default({ tags: [], properties: {} }),
  /** Sent by `worker --legacy`: the current worker that this socket takes old clients' jobs for. */
  bridge_for: peerIdSchema.optional(),
});
export type LegacyRegistration = z.infer<typeof legacyRegistrationSchema>;

const target = peerIdSchema;

/** Any frame of a registered peer. Sender fields are ignored: the socket identifies the sender. */
export const legacyFrameSchema = z.discriminatedUnion("type", [
  legacyRegistrationSchema,
  z.object({ type: z.literal("discover_peers"), filters: filtersSchema.default({}) }),
  z.object({ type: z.literal("update_metadata"), metadata: metadataSchema }),
  z.object({ type: z.literal("peer_message"), to_peer_id: target, payload: forwardedSchema }),
  z.object({ type: z.enum(["offer", "answer"]), target, sdp: z.string().min(1).max(32_768) }),
  z.object({ type: z.literal("candidate"), target, candidate: forwardedSchema }),
  z.object({ type: z.literal("error"), target, reason: z.string().max(500) }),
]);
export type LegacyFrame = z.infer<typeof legacyFrameSchema>;
