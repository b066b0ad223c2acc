/** Derives this worker's current view of its room: liveness, admin, partition state and queue. */

import type { PeerId } from "../../base/id.ts";
import { memoizeLast } from "../../base/memo.ts";
import { type Instant, msBetween } from "../../base/time.ts";
import type { Waiting } from "../../protocol/worker/queue_message.ts";
import type { Election } from "../election/election.ts";
import type { KnownWorker } from "../membership/member.ts";
import type { Membership } from "../membership/membership.ts";
import type { Sharing } from "../queue/sharing.ts";
import { type QueueInfo, waitingIn } from "../queue/waiting_list.ts";
import type { RoomState } from "../replica/room_state.ts";
import type { Life, RoomStatus } from "./directory.ts";

export interface RoomViewParts {
  readonly self: PeerId;
  readonly membership: Membership;
  readonly election: Election;
  readonly state: RoomState;
  readonly sharing: Sharing;
}

export class RoomView {
  readonly #parts: RoomViewParts;
  readonly #living = memoizeLast((others: readonly KnownWorker[]): ReadonlySet<PeerId> =>
    new Set([this.#parts.self, ...others.map(({ peerId }) => peerId)])
  );
  readonly #waiting = memoizeLast((
    rows: QueueInfo["rows"],
    entries: QueueInfo["entries"],
    shares: QueueInfo["shares"],
    living: ReadonlySet<PeerId>,
  ) => waitingIn({ rows, entries, shares, isLiving: (peerId) => living.has(peerId) }));

  constructor(parts: RoomViewParts) {
    this.#parts = parts;
  }

  /**
   * Returns the room's status, with the liveness of every worker that has an entry and is not
   * forgotten.
   */
  status(now: Instant): RoomStatus {
    const { election, state } = this.#parts;
    const { admin, term, partitionedSince } = election;
    const lives = new Map<PeerId, Life>();
    for (const { peer_id: peerId, status } of state.entries.values()) {
      const life = status === "left" ? undefined : this.#lifeOf(peerId, now);
      if (life !== undefined) lives.set(peerId, life);
    }
    return {
      admin_peer_id: admin ?? null,
      term,
      stale: partitionedSince !== undefined,
      stale_ms: partitionedSince === undefined ? 0 : Math.max(0, msBetween(partitionedSince, now)),
      lives,
    };
  }

  /** Returns the queued requests in order. */
  waiting(now: Instant): readonly Waiting[] {
    const { rows, entries } = this.#parts.state;
    if (rows.size === 0) return [];
    return this.#waiting(rows, entries, this.#parts.sharing.shares, this.living(now));
  }

  /**
   * Returns the live workers, including this one. The set keeps its identity until something
   * changes.
   */
  living(now: Instant): ReadonlySet<PeerId> {
    return this.#living(this.#parts.membership.living(now));
  }

  #lifeOf(peerId: PeerId, now: Instant): Life | undefined {
    const { self, membership } = this.#parts;
    if (peerId === self) return { alive: true, last_heard_ms: 0 };
    const member = membership.get(peerId);
    if (member === undefined) return undefined;
    const liveness = membership.livenessOf(member, now);
    const heardAt = member.evidenceAt;
    return {
      alive: liveness === "alive" || liveness === "suspect",
      last_heard_ms: heardAt === undefined
        ? null
        : Math.max(0, Math.round(msBetween(heardAt, now))),
    };
  }
}
