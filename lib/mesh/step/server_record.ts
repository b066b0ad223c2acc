/** The signaling server's record of a room, as an input of the election. */

import type { PeerId } from "../../base/id.ts";
import type { Instant } from "../../base/time.ts";

export interface ServerRecord {
  readonly adminPeerId: PeerId | undefined;
  readonly term: number;
  /** When this worker learned of the current admin, or of the vacancy. */
  readonly changedAt: Instant;
  /** The other workers that are connected to the server. */
  readonly workers: ReadonlySet<PeerId>;
}
