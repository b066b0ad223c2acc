/** Verifies a change's signature and author, and decodes it. */

import type { SignedChange } from "../../protocol/link/mesh_message.ts";
import { type Author, changeBytes } from "./author.ts";
import { decodeChange } from "./automerge.ts";
import type { ChangeInfo } from "./change_info.ts";
import type { ChangeLayout } from "./change_layout.ts";
import { boundedLayout, CHANGE_BYTES_MAX } from "./state_limits.ts";

/**
 * Verifies and decodes `change` for the room of `reader`, or returns the requirement that it fails.
 * The signature is checked first, so unsigned bytes never reach the decoder.
 *
 * @param admit Called just before decoding. It may return a further requirement that fails.
 */
export function verifyChange(
  change: SignedChange,
  { roomId, signer, decode = decodeChange }: Author,
  admit?: (layout: ChangeLayout) => string | undefined,
): ChangeInfo | string {
  const chunk = Uint8Array.fromBase64(change.change);
  if (chunk.length > CHANGE_BYTES_MAX) return `a change of at most ${CHANGE_BYTES_MAX} bytes`;
  const bytes = changeBytes(roomId, chunk);
  if (!signer.verify(change.author, change.public_key, bytes, change.signature)) {
    return "a signature by the key that owns the peer id";
  }
  const layout = boundedLayout(chunk);
  const excess = typeof layout === "string" ? layout : admit?.(layout);
  if (excess !== undefined) return excess;
  const info = decode(change.change);
  if (info === undefined) return "an uncompressed Automerge change";
  if (info.actor !== signer.actorOf(change.author, change.incarnation)) {
    return "an actor ID that belongs to the author";
  }
  return info;
}
