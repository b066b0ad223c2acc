/**
 * The message with which a peer registers with the signaling server, and the bytes that it signs.
 */

import { z } from "zod";
import {
  peerIdSchema,
  requestIdSchema,
  type Role,
  roleSchema,
  roomIdSchema,
} from "../name/name.ts";
import { metadataSchema } from "../worker/worker.ts";

/** A peer's first frame. */
export const registrationSchema = z.object({
  type: z.literal("register"),
  request_id: requestIdSchema.optional(),
  room_id: roomIdSchema,
  peer_id: peerIdSchema,
  role: roleSchema,
  incarnation: z.int().min(0),
  protocol: z.int().min(1),
  /** Its `SOFTWARE_VERSION`. Other programs and release 0.7.0 omit it. */
  version: z.string().min(1).max(64).optional(),
  public_key: z.string().max(64),
  /** Signs {@linkcode registrationBytes}, which proves that the sender owns the peer ID. */
  signature: z.string().max(128),
  /** Another key of the same computer, and its signature of the same bytes. */
  sponsor: z.object({ public_key: z.string().max(64), signature: z.string().max(128) }).optional(),
  /** The public key derived from the invite's token. */
  member_key: z.string().max(64),
  /** Signs the same bytes with that key, which proves that the sender holds the invite. */
  member_signature: z.string().max(128),
  /**
   * The room key that a returning peer has pinned. The peer does not join a room with a different
   * key.
   */
  room_key: z.string().max(64).optional(),
  /** Ties `member_key` to the token's hash, which is all that a room from protocol 1 has. */
  token_proof: z.string().max(64).optional(),
  /**
   * The ID token, if the peer signed in. The server keeps that user while the peer is connected.
   */
  id_token: z.string().min(1).max(8_192).optional(),
  metadata: metadataSchema,
  /** False opts this peer out of the mesh and the room state. */
  registry: z.boolean().optional(),
  /** Whether the peer understands `move`. */
  can_move: z.boolean().optional(),
  /** Whether the worker keeps retrying while the server is overloaded, even at its first start. */
  can_wait: z.boolean().optional(),
  /** Set to resume the seat that was kept when the peer sent `moving`. */
  resumes: z.boolean().optional(),
});

/** Returns the bytes that a registration signs: the server's nonce and the claimed identity. */
export function registrationBytes(
  claim: { nonce: string; room_id: string; peer_id: string; role: Role; incarnation: number },
): Uint8Array {
  return new TextEncoder().encode(
    [
      "sleap-rtc/register/1",
      claim.nonce,
      claim.room_id,
      claim.peer_id,
      claim.role,
      claim.incarnation,
    ]
      .join("\n"),
  );
}
