/**
 * Lets a room from protocol 1 learn its key. Such a room has only the SHA-256 of its token, so peers
 * vouch for the key with a MAC under that hash. No server can make a peer send the token itself.
 */

import { createHash, createHmac } from "node:crypto";
import { z } from "zod";
import type { PublicKey } from "../name/identity.ts";
import { roomKeyOf } from "./room_key.ts";

/** The HTTP header that carries the proof of a signed request. */
export const TOKEN_PROOF_HEADER = "sleap-rtc-token-proof";

/** The SHA-256 of a token, in hexadecimal. */
export const tokenHashSchema = z.string().regex(/^[0-9a-f]{64}$/);

/** The proof that a holder of `token` sends along with its public key. */
export function tokenProof(token: string): string {
  return expectedProof(
    createHash("sha256").update(token).digest("hex"),
    roomKeyOf(token).publicKey,
  );
}

/** The proof that binds `key` to the token with that hash. */
export function expectedProof(tokenHash: string, key: PublicKey): string {
  return createHmac("sha256", tokenHash).update(`sleap-rtc/token-proof/1\n${key}`).digest(
    "base64url",
  );
}
