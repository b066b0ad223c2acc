/**
 * How a peer moves to another server of a cluster without leaving its room (docs/design/server.md#clusters). The server says `move`,
 * the peer `moving`, and the server closes the socket; the peer registers with `resumes`, and hears `resumed`.
 */

import { SECOND_MS } from "../../base/time.ts";

/** For a move. Higher: a peer that died on its way is listed for longer; lower: a slow one is dropped. */
export const MOVE_MS = 10 * SECOND_MS;

/** The WebSocket close codes of a cluster. */
export const MOVE_CODE = {
  /** All that was sent either way has arrived, and the room waits for the peer. */
  seatKept: 4003,
  /** The room does not know the peer any more, and messages may be lost: it must register anew. */
  seatLost: 4004,
} as const;
