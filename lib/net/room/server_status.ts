/** Tracks whether a worker can answer clients in place of the signaling server. */

import type { PeerId } from "../../base/id.ts";
import type { MeshView } from "../../mesh/view/view.ts";
import type { ServerReport } from "../../protocol/link/directory_message.ts";
import type { FromServer } from "../../protocol/signal/signal_message.ts";

/** What the server has told one worker about its room. */
export class ServerStatus {
  readonly #isRegistered: () => boolean;
  readonly #view: () => Pick<MeshView, "self" | "liveness">;
  /** `undefined` before the first registration, and once the room is closed. */
  #info: ServerReport | undefined;
  #admin: PeerId | null = null;
  /** `undefined` until the server has said. */
  #hasStandalone: boolean | undefined;

  constructor(isRegistered: () => boolean, view: () => Pick<MeshView, "self" | "liveness">) {
    this.#isRegistered = isRegistered;
    this.#view = view;
  }

  /**
   * The report for a client, if the server would forward its query here and add nothing to the
   * answer. A worker that is not registered may have missed a removal, or the end of the room.
   * An admin that misses a worker may be on a dead socket, and replaced by that worker already.
   */
  get report(): ServerReport | undefined {
    const { self, liveness } = this.#view();
    const isAdmin = this.#isRegistered() && this.#admin === self;
    const hearsAll = liveness.values().every((state) => state === "alive" || state === "left");
    return isAdmin && hearsAll && this.#hasStandalone === false ? this.#info : undefined;
  }

  hear(message: FromServer): void {
    if (message.type === "registered_auth") {
      const { room_name, version: server_version } = message;
      this.#info = { type: "server_report", room_name, server_version };
      this.#admin = message.admin_peer_id;
      this.#hasStandalone = message.has_standalone;
    } else if (message.type === "admin_changed") this.#admin = message.admin_peer_id;
    else if (message.type === "standalone_changed") this.#hasStandalone = message.has_standalone;
    else if (message.type === "room_closed") this.#info = undefined;
  }
}
