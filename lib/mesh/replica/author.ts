/** The identity of a room state's writer, and the bytes that a change's signature covers. */

import type { PeerId, RoomId } from "../../base/id.ts";
import { memoizeLast } from "../../base/memo.ts";
import type { ChangeInfo } from "./change_info.ts";
import type { Signer } from "./signer.ts";

/** The peer that owns a replica. */
export interface Author {
  readonly roomId: RoomId;
  readonly peerId: PeerId;
  readonly incarnation: number;
  readonly signer: Signer;
  /** Replaces `decodeChange`, so that many replicas in one process can share a cache. */
  readonly decode?: (text: string) => ChangeInfo | undefined;
}

const domainOf = memoizeLast((roomId: RoomId) =>
  new TextEncoder().encode(`sleap-rtc/change/1\n${roomId}\n`)
);

/**
 * Returns the bytes to sign for a change. They include the room ID, which prevents replay in
 * another room.
 */
export function changeBytes(roomId: RoomId, chunk: Uint8Array): Uint8Array {
  const domain = domainOf(roomId);
  const bytes = new Uint8Array(domain.length + chunk.length);
  bytes.set(domain);
  bytes.set(chunk, domain.length);
  return bytes;
}
