/** The machine-readable error codes of the signaling server. */

import { z } from "zod";

export const refusalCodeSchema = z.enum([
  "INVALID_JSON",
  "INVALID_MESSAGE",
  "UNKNOWN_MESSAGE_TYPE",
  "NOT_REGISTERED",
  "ALREADY_REGISTERED",
  /**
   * Covers an unknown room, a wrong token and an expired room, so that outsiders cannot tell them
   * apart.
   */
  "ROOM_REFUSED",
  /** Instead of `ROOM_REFUSED`, to a peer that names its `room_key`: a restoration may admit it again. */
  "ROOM_MISSING",
  "IDENTITY_REFUSED",
  "PROTOCOL_VERSION",
  "ROOM_FULL",
  "PEER_NOT_FOUND",
  "NO_ADMIN",
  "STALE_TERM",
  /** The term is so far ahead that no honest election can have reached it. */
  "TERM_TOO_FAR",
  /** The room has no mesh, and so no admin. */
  "REGISTRY_OFF",
  "NOT_A_WORKER",
  "NOT_THE_ADMIN",
  "RATE_LIMITED",
  "REPLACED",
  "SERVER_BUSY",
]);
export type RefusalCode = z.infer<typeof refusalCodeSchema>;
