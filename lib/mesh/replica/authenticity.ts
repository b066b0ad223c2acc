/** Verifies a change's signature and author, and decodes it. */

import type { SignedChange } from "../../protocol/link/mesh_message.ts";
import { type Author, changeBytes } from "./author.ts";
import { decodeChange } from "./automerge.ts";
import type { ChangeInfo } from "./change_info.ts";

/**
 * Verifies and decodes `change` for the room of `reader`, or returns the requirement that it fails.
 * The signature is checked first, so unsigned bytes never reach the decoder.
 */
export function verifyChange(
  change: SignedChange,
  { roomId, signer, decode = decodeChange }: Author,
): ChangeInfo | string {
  const chunk = Uint8Array.fromBase64(change.change);
  const bytes = changeBytes(roomId, chunk);
  if (!signer.verify(change.author, change.public_key, bytes, change.signature)) {
    return "a signature by the key that owns the peer id";
  }
  const info = decode(change.change);
  if (info === undefined) return "an uncompressed Automerge change";
  if (info.actor !== signer.actorOf(change.author, change.incarnation)) {
    return "an actor ID that belongs to the author";
  }
  return info;
}
