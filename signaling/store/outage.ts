/** Tracks the time that each room is owed after an outage, until the store has it. */

import type { RoomId } from "../../lib/base/id.ts";
import { isExpiring, type LifetimeLimits, resume } from "./room_lifetime.ts";
import { type Renewal, renewed, type StoredRoom } from "./store.ts";

/** A time in which no server could serve, in Unix seconds. */
export class Outage {
  readonly since: number;
  readonly #until: number;
  readonly #limits: LifetimeLimits;
  /** Computed once per room. A later read may already include the credit, which would double it. */
  readonly #credits = new Map<RoomId, Renewal>();

  constructor(since: number, until: number, limits: LifetimeLimits) {
    this.since = since;
    this.#until = until;
    this.#limits = limits;
  }

  /** Returns the renewal that the stored room still lacks, if any. */
  owedTo(room: StoredRoom): Renewal | undefined {
    if (!isExpiring(room) || room.expires_at <= this.since) return undefined;
    const credit = this.#credits.get(room.room_id) ??
      resume(room, { since: this.since, now: this.#until }, this.#limits);
    this.#credits.set(room.room_id, credit);
    return credit.expires_at > room.expires_at ? credit : undefined;
  }

  /** Returns the room as it will be once its credit is stored. */
  credited(room: StoredRoom): StoredRoom {
    const credit = this.owedTo(room);
    return credit === undefined ? room : renewed(room, credit);
  }
}
