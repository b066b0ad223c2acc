/**
 * The encrypted `hello` with which each end of a link identifies and authenticates itself after the
 * key exchange.
 */

import { z } from "zod";
import { passSchema, publicKeySchema, signatureSchema } from "../member/pass.ts";
import { peerIdSchema, roleSchema, sha256Schema } from "../name/name.ts";
import { metadataSchema } from "../worker/worker.ts";

export const helloSchema = z.object({
  type: z.literal("hello"),
  /** The sender's `SOFTWARE_VERSION`. */
  version: z.string().min(1).max(64),
  peer_id: peerIdSchema,
  role: roleSchema,
  /** Identifies the peer's process. Each restart has a higher number. */
  incarnation: z.int().min(0),
  public_key: publicKeySchema,
  /**
   * SHA-256 digests of the sender's own certificate and of the one that it was shown. Null if the
   * transport does not authenticate certificates.
   */
  certificates: z.object({ own: sha256Schema, shown: sha256Schema }).nullable(),
  /** Signs the handshake hash with `public_key`, which binds the hello to this session. */
  signature: signatureSchema,
  /** The room owner's certificate for the sender's invite. Absent for the owner's invite. */
  pass: passSchema.optional(),
  /**
   * Signs the handshake hash with the invite's key. A pass is public, so this proves possession of
   * the invite.
   */
  member_signature: signatureSchema,
  metadata: metadataSchema,
});

export type Hello = z.infer<typeof helloSchema>;
