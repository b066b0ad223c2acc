/** Tracks whether a worker can answer clients in place of the signaling server. */

import type { PeerId } from "../../base/id.ts";
import type { ServerReport } from "../../protocol/link/directory_message.ts";
import type { FromServer } from "../../protocol/signal/signal_message.ts";

/** What the server has told one worker about its room. */
export class ServerStanding {
  readonly #self: PeerId;
  readonly #isRegistered: () => boolean;
  /** `undefined` before the first registration, and once the room is closed. */
  #facts: ServerReport | undefined;
  #admin: PeerId | null = null;
  /** `undefined` if the server is too old to say. */
  #hasStandalone: boolean | undefined;

  constructor(self: PeerId, isRegistered: () => boolean) {
    this.#self = self;
    this.#isRegistered = isRegistered;
  }

  /**
   * The report for a client, if the server would forward its query here and add nothing to the
   * answer. A worker that is not registered may have missed a removal, or the end of the room.
   */
  get report(): ServerReport | undefined {
    const isAdmin = this.#isRegistered() && this.#admin === this.#self;
    return isAdmin && this.#hasStandalone === false ? this.#facts : undefined;
  }

  hear(message: FromServer): void {
    if (message.type === "registered_auth") {
      const { room_name, version: server_version } = message;
      this.#facts = { type: "server_report", room_name, server_version };
      this.#admin = message.admin_peer_id;
      this.#hasStandalone = message.has_standalone;
    } else if (message.type === "admin_changed") this.#admin = message.admin_peer_id;
    else if (message.type === "standalone_changed") this.#hasStandalone = message.has_standalone;
    else if (message.type === "room_closed") this.#facts = undefined;
  }
}
