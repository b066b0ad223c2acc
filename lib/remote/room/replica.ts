/**
 * Holds a client's read-only replica of one worker's room state, and that worker's liveness
 * reports. It verifies every change as a worker does, and answers queries locally. It has no clock
 * or I/O.
 */

import type { PeerId } from "../../base/id.ts";
import { type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import { waitingIn } from "../../mesh/queue/waiting_list.ts";
import type { Author } from "../../mesh/replica/author.ts";
import type { Acceptance } from "../../mesh/replica/change_intake.ts";
import { RoomState } from "../../mesh/replica/room_state.ts";
import { listRoom, type RoomStatus } from "../../mesh/view/directory.ts";
import { HEADS_MAX } from "../../protocol/link/heartbeat.ts";
import type { Equivocation, SignedChange } from "../../protocol/link/mesh_message.ts";
import type { WatchReport } from "../../protocol/link/watch_message.ts";
import type { Filters, WorkerList } from "../../protocol/worker/query.ts";
import type { Shares } from "../../protocol/worker/shares.ts";

/**
 * A replica is stale after this long without a report. Reports arrive every second. Higher:
 * outdated data passes for current.
 */
export const REPLICA_SILENCE_MS = 3 * SECOND_MS;

/** The status before the first report. */
const NO_STATUS: RoomStatus = {
  admin_peer_id: null,
  term: 0,
  stale: true,
  stale_ms: 0,
  lives: new Map(),
};

/** A replica of one worker's view of the room. */
export class Replica {
  /** The fair shares by which the worker orders its queue. */
  shares: Shares | undefined;
  readonly #state: RoomState;
  #status: RoomStatus = NO_STATUS;
  #reportedHeads: readonly string[] = [];
  #reportedAt: Instant;
  #isOver = false;

  /**
   * @param author The client. It never writes, but its signer verifies the workers' changes.
   * @param now The start time. Automerge must already be loaded.
   */
  constructor(author: Author, now: Instant) {
    this.#state = RoomState.create(author);
    this.#reportedAt = now;
  }

  /** The replica's heads, from which the worker computes the missing changes. */
  get heads(): string[] {
    return this.#state.advertisedHeads;
  }

  /** Whether a report has arrived, and the replica has all the changes that it names. */
  get isCaughtUp(): boolean {
    return this.#status !== NO_STATUS && !this.#state.lacks(this.#reportedHeads);
  }

  /** Merges changes. Returns the new ones, and why any were refused. */
  merge(changes: readonly SignedChange[]): Acceptance {
    return this.#state.merge(changes);
  }

  /** Applies a proof of equivocation. The offending worker's state is hidden from then on. */
  addProof(proof: Equivocation): Acceptance {
    return this.#state.addProof(proof);
  }

  /** Applies a report that arrived at `now`. */
  onReport(
    { lives, heads, admin_peer_id, term, stale, stale_ms }: WatchReport,
    now: Instant,
  ): void {
    this.#reportedAt = now;
    this.#reportedHeads = heads;
    this.#status = {
      admin_peer_id,
      term,
      stale,
      stale_ms,
      lives: new Map(lives.map(({ peer_id, ...life }) => [peer_id, life])),
    };
    if (heads.length === HEADS_MAX || !this.isCaughtUp) return;
    // The report names every author that the worker still passes on.
    for (const [author, document] of this.#state.authors) {
      const isNamed = this.#status.lives.has(author) ||
        document.heads.some((head) => heads.includes(head));
      if (!isNamed) this.#state.drop(author);
    }
  }

  /** Marks the replica as stale, because its worker is lost. */
  end(): void {
    this.#isOver = true;
  }

  /** Returns the workers that match `filters`, with ages as of `now`. */
  list(filters: Filters, now: Instant): WorkerList {
    const ageMs = Math.max(0, msBetween(this.#reportedAt, now));
    const { rows, entries } = this.#state;
    const { lives } = this.#status;
    const isLiving = (peerId: PeerId) => lives.get(peerId)?.alive ?? false;
    const waiting = waitingIn({ rows, entries, isLiving, shares: this.shares });
    const list = listRoom(entries.values(), this.#status, filters, waiting);
    const isSilent = this.#isOver || ageMs > REPLICA_SILENCE_MS;
    const stale = list.stale || isSilent;
    return {
      ...list,
      stale,
      stale_ms: stale ? Math.round(list.stale_ms + ageMs) : 0,
      workers: list.workers.map((worker) => ({
        ...worker,
        last_heard_ms: worker.last_heard_ms === null
          ? null
          : Math.round(worker.last_heard_ms + ageMs),
      })),
    };
  }

  /** Frees the room state. The replica must not be used again. */
  dispose(): void {
    this.#state.dispose();
  }
}
