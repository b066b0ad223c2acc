/** Counts rooms from a recent listing, for a store in which each count would read every room. */

import type { RoomId } from "../../lib/base/id.ts";
import { withinOr } from "../../lib/os/deadline.ts";
import type { StoredRoom } from "./store.ts";

/** How long other servers' changes may go uncounted. Lower: more listings. */
export const CENSUS_SECONDS = 60;
/** How long a count waits for a new listing before it uses the previous one. */
export const REFRESH_WAIT_MS = 1_000;

/** The fields of a room that a count needs. */
export type CountedRoom = Pick<StoredRoom, "owner" | "expires_at">;

type Listing = Map<RoomId, CountedRoom>;

/** Keeps one listing, and applies this server's own changes to it. */
export class RoomCensus {
  readonly #list: () => Promise<Listing>;
  #rooms: Listing | undefined;
  #refreshing: Promise<Listing> | undefined;
  /** The changes since the running refresh began, which its listing may lack. */
  readonly #changes = new Map<RoomId, CountedRoom | undefined>();
  /** When a count last asked for a refresh that has not failed. */
  #refreshedAtSeconds = -Infinity;

  /** @param list Reads all rooms, by ID. */
  constructor(list: () => Promise<Listing>) {
    this.#list = list;
  }

  /** The number of unexpired rooms, of `owner` or of everybody. */
  async count(
    nowSeconds: number,
    owner: string | undefined,
    ageSecondsMax: number = CENSUS_SECONDS,
  ): Promise<number> {
    if (Math.abs(nowSeconds - this.#refreshedAtSeconds) >= ageSecondsMax) {
      this.#refreshedAtSeconds = nowSeconds;
      await withinOr(this.refresh(), REFRESH_WAIT_MS, undefined);
    }
    return [...(this.#rooms ?? await this.refresh()).values()].filter((room) =>
      (room.expires_at ?? Infinity) > nowSeconds && (owner === undefined || room.owner === owner)
    ).length;
  }

  /** Lists the rooms anew. Concurrent callers share one listing. */
  refresh(): Promise<ReadonlyMap<RoomId, CountedRoom>> {
    return this.#refreshing ??= this.#list().then((rooms) => {
      for (const [roomId, room] of this.#changes) apply(rooms, roomId, room);
      return this.#rooms = rooms;
    }, (error: unknown) => {
      this.#refreshedAtSeconds = -Infinity;
      throw error;
    }).finally(() => {
      this.#refreshing = undefined;
      this.#changes.clear();
    });
  }

  /** Records that a room was written, or deleted if `room` is `undefined`. */
  record(roomId: RoomId, room: CountedRoom | undefined): void {
    if (this.#rooms !== undefined) apply(this.#rooms, roomId, room);
    if (this.#refreshing !== undefined) this.#changes.set(roomId, room);
  }
}

function apply(rooms: Listing, roomId: RoomId, room: CountedRoom | undefined): void {
  if (room === undefined) rooms.delete(roomId);
  else rooms.set(roomId, { owner: room.owner, expires_at: room.expires_at });
}
