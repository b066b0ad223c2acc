/**
 * Constants for moving a peer to another server of a cluster without leaving its room
 * (docs/dev/connections.md#server-clusters). The server sends `move`, the peer answers `moving`,
 * and the server closes the socket. The peer then registers with `resumes` and receives `resumed`.
 */

import { SECOND_MS } from "../../base/time.ts";

/**
 * Deadline for a move. Higher: a peer that died meanwhile is listed for longer; lower: a slow one
 * is dropped.
 */
export const MOVE_MS = 10 * SECOND_MS;

/** The WebSocket close codes of a cluster. */
export const MOVE_CODE = {
  /** All messages in both directions were delivered, and the room is keeping the peer's seat. */
  seatKept: 4003,
  /** The room has dropped the peer and messages may be lost, so it must register from scratch. */
  seatLost: 4004,
} as const;
