/** Answers worker queries from the local replica. Any worker can do so, not just the admin. */

import type { PeerId, RequestId } from "../../base/id.ts";
import { SIGNAL_FRAME_BYTES_MAX } from "../../base/limits.ts";
import type { Instant } from "../../base/time.ts";
import type { Filters } from "../../protocol/worker/query.ts";
import type { Membership } from "../membership/membership.ts";
import type { RoomState } from "../replica/room_state.ts";
import type { Asker } from "../step/input.ts";
import type { Outbox } from "../step/outbox.ts";
import { fitInto, listRoom } from "./directory.ts";
import type { RoomView } from "./room_view.ts";

/** Maximum size of a list sent through the server, leaving space for the envelope. */
const RELAYED_LIST_BYTES_MAX = SIGNAL_FRAME_BYTES_MAX - 1024;

export interface WorkerQueriesParts {
  readonly membership: Membership;
  readonly outbox: Outbox;
  readonly roomView: RoomView;
  readonly state: RoomState;
}

export class WorkerQueries {
  readonly #parts: WorkerQueriesParts;
  #hasCaughtUp = false;

  constructor(parts: WorkerQueriesParts) {
    this.#parts = parts;
  }

  reply(asker: Asker, requestId: RequestId, filters: Filters, now: Instant): void {
    const { outbox, roomView, state } = this.#parts;
    const waiting = roomView.waiting(now);
    const pending = this.#pendingWorkers(now);
    const entries = state.entries.values().filter(({ peer_id }) => !pending.has(peer_id));
    const known = listRoom(entries, roomView.status(now), filters, waiting);
    const list = pending.size === 0
      ? known
      : { ...known, left_out: pending.size, total_count: known.total_count + pending.size };
    // The server closes a socket that sends an oversized frame, which would disconnect the admin.
    const answer = asker.by === "server" ? fitInto(RELAYED_LIST_BYTES_MAX, list) : list;
    outbox.add({ type: "reply", asker, requestId, list: answer });
  }

  /**
   * Returns the members that a newly started worker has not heard yet, or whose entries it lacks. It
   * can be queried, and even be elected, before it has them. Its answer must then not look complete.
   */
  #pendingWorkers(now: Instant): ReadonlySet<PeerId> {
    if (this.#hasCaughtUp) return new Set();
    const { membership, state } = this.#parts;
    const living = membership.living(now);
    const unmet = membership.unmet(now);
    const pending = [...membership.members].filter((member) =>
      living.includes(member)
        ? !state.entries.has(member.peerId)
        : membership.livenessOf(member, now) === "unknown" && !unmet.includes(member)
    );
    this.#hasCaughtUp = living.length > 0 && pending.length === 0;
    return new Set(pending.map(({ peerId }) => peerId));
  }
}
