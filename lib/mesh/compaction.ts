/**
 * Keeps the room state as small as the room, however old that is (docs/design/mesh.md#compaction): has this worker's history
 * replaced by snapshots, and forgets the documents of departed workers.
 *
 * Forgetting takes two steps and no agreement. A document is first retired: held, so that it is not fetched
 * again from those who are slower, but not passed on, so that newcomers do not keep it alive. Then it is dropped.
 */

import type { PeerId } from "../base/id.ts";
import { type Instant, MINUTE_MS, SECOND_MS } from "../base/time.ts";
import { HEADS_TOLD_MAX } from "../protocol/link/heartbeat.ts";
import { isCapable } from "../protocol/worker/capability.ts";
import type { Membership } from "./membership/membership.ts";
import { requestsIn } from "./queue/waiting_list.ts";
import type { OwnEntry } from "./replica/own_entry.ts";
import type { RoomState } from "./replica/room_state.ts";
import type { StateSync } from "./replica/state_sync.ts";

/** Departed workers whose documents are passed on. Higher: joining takes longer; lower: places in the queue are lost sooner. */
export const DEPARTED_KEPT_MAX = 16;
/** From retiring a document to dropping it. Lower: it is fetched again from workers that forget it later. */
export const RETIRED_MS = 5 * MINUTE_MS;
/** Between two looks at who has departed. */
const SWEEP_EVERY_MS = 5 * SECOND_MS;

/** What compaction works with. */
export interface CompactionParts {
  readonly self: PeerId;
  readonly own: Pick<OwnEntry, "entry">;
  readonly membership: Membership;
  readonly state: RoomState;
  readonly sync: Pick<StateSync, "compact">;
}

/** The compaction of one replica. */
export class Compaction {
  readonly #parts: CompactionParts;
  #retiredSince = new Map<PeerId, Instant>();
  #sweptAt: Instant = -Infinity;
  /** How many authors the last sweep left. */
  #authors = 0;

  constructor(parts: CompactionParts) {
    this.#parts = parts;
  }

  /** Does what is due. Heartbeats bring it here often enough. */
  reconcile(now: Instant): void {
    const { own, state, sync } = this.#parts;
    if (state.isCompactable && this.#allReadSnapshots()) sync.compact(own.entry, now);
    const hasGrown = state.authors.size > this.#authors;
    if (hasGrown || now >= this.#sweptAt + SWEEP_EVERY_MS) this.#sweep(now);
  }

  /** A worker has a link now. One that is back needs its earlier document at once, to write on from it. */
  greet(peerId: PeerId, now: Instant): void {
    if (this.#retiredSince.has(peerId)) this.#sweep(now);
  }

  /** The dead count too: they may only be cut off. */
  #allReadSnapshots(): boolean {
    return [...this.#parts.membership.members].every(({ evidenceAt, leftAt, metadata }) =>
      evidenceAt === undefined || leftAt !== undefined || isCapable(metadata, "snapshots")
    );
  }

  #sweep(now: Instant): void {
    const { state } = this.#parts;
    const retiredSince = new Map<PeerId, Instant>();
    for (const author of this.#surplus()) {
      const since = this.#retiredSince.get(author) ?? now;
      if (now - since >= RETIRED_MS) state.drop(author);
      else retiredSince.set(author, since);
    }
    this.#sweptAt = now;
    this.#authors = state.authors.size;
    this.#retiredSince = retiredSince;
    state.retire(new Set(retiredSince.keys()));
  }

  /** The departed beyond those that are kept. Ranked by the room state alone, so that all keep the same. */
  #surplus(): PeerId[] {
    const { membership, self, state: { authors, entries } } = this.#parts;
    const departed = [...authors.keys()].filter((author) => {
      const member = membership.get(author);
      return author !== self && (member === undefined || member.leftAt !== undefined);
    });
    const freeHeads = Math.max(0, HEADS_TOLD_MAX - (authors.size - departed.length));
    const kept = Math.min(DEPARTED_KEPT_MAX, freeHeads);
    if (departed.length <= kept) return [];
    const needed = this.#neededByQueue();
    const startOf = (author: PeerId) => entries.get(author)?.incarnation ?? 0;
    return departed.sort((one, other) =>
      Number(needed.has(other)) - Number(needed.has(one)) || startOf(other) - startOf(one) ||
      (one < other ? -1 : 1)
    ).slice(kept);
  }

  /** Authors of rows that keep a client's place, or without which a finished request would wait again. */
  #neededByQueue(): ReadonlySet<PeerId> {
    const { entries, rows } = this.#parts.state;
    const needed = requestsIn({ entries, rows, isLiving: () => false }).flatMap((request) => {
      if (!request.isOver) return request.rows;
      const ends = request.rows.filter(({ standing }) => standing === "over");
      return ends.length < request.rows.length ? ends : [];
    });
    return new Set(needed.map(({ author }) => author));
  }
}
