/** Whether a change is by whom it says, and what it is then. Knows nothing of what came before it. */

import type { SignedChange } from "../../protocol/link/mesh_message.ts";
import { type Author, changeBytes } from "./author.ts";
import { decodeChange } from "./automerge.ts";
import type { ChangeFacts } from "./change_facts.ts";

/** One change as bytes. Higher: a member can make the others hold more; lower: long entries fail. */
export const CHANGE_BYTES_MAX = 32 * 1024;

/**
 * Opens `change` for the room of `reader`, or gives in words what was wanted of it. Nothing is read of
 * what nobody signed.
 */
export function openChange(
  change: SignedChange,
  { roomId, signer, decode = decodeChange }: Author,
): ChangeFacts | string {
  if (change.change.length > (CHANGE_BYTES_MAX * 4) / 3 + 4) {
    return `a change of at most ${CHANGE_BYTES_MAX} bytes`;
  }
  const chunk = Uint8Array.fromBase64(change.change);
  const bytes = changeBytes(roomId, chunk);
  if (!signer.verify(change.author, change.public_key, bytes, change.signature)) {
    return "a signature by the key that owns the peer id";
  }
  const facts = decode(change.change);
  if (facts === undefined) return "an uncompressed Automerge change";
  if (facts.actor !== signer.actorOf(change.author, change.incarnation)) {
    return "an actor ID that belongs to the author";
  }
  return facts;
}
