/**
 * Wraps a store so that every room already has the time that an outage owes it. Reading a room needs
 * no write, so a server can serve while its store is still catching up.
 */

import type { RoomId } from "../../lib/base/id.ts";
import { forwardingStore } from "./forwarding.ts";
import type { Outage } from "./outage.ts";
import { IGNORE_EXPIRY, type Store, type StoredRoom } from "./store.ts";

/** @param pendingOutage Returns the outage whose credit is not fully stored yet, if any. */
export function creditedStore(
  inner: Store,
  pendingOutage: () => Promise<Outage | undefined>,
): Store {
  async function findRoom(roomId: RoomId, nowSeconds: number): Promise<StoredRoom | undefined> {
    const outage = await pendingOutage();
    if (outage === undefined) return await inner.findRoom(roomId, nowSeconds);
    const stored = await inner.findRoom(roomId, IGNORE_EXPIRY);
    const room = stored && outage.credited(stored);
    return (room?.expires_at ?? Infinity) > nowSeconds ? room : undefined;
  }

  /** Any room that was unexpired when the outage began may still be. */
  async function beforeOutage(nowSeconds: number): Promise<number> {
    return Math.min(nowSeconds, (await pendingOutage())?.since ?? Infinity);
  }

  return {
    ...forwardingStore(inner),
    findRoom,
    async createRoom(room, nowSeconds) {
      const isTaken = await pendingOutage() && await findRoom(room.room_id, nowSeconds);
      return !isTaken && await inner.createRoom(room, nowSeconds);
    },
    async extendRoom(roomId, renewal, nowSeconds) {
      const outage = await pendingOutage();
      if (outage === undefined) return await inner.extendRoom(roomId, renewal, nowSeconds);
      const extended = await findRoom(roomId, nowSeconds) &&
        await inner.extendRoom(roomId, renewal, IGNORE_EXPIRY);
      return extended && outage.credited(extended);
    },
    countRooms: async (nowSeconds, ...rest) =>
      inner.countRooms(await beforeOutage(nowSeconds), ...rest),
    expiringRoomIds: async (nowSeconds) => inner.expiringRoomIds(await beforeOutage(nowSeconds)),
    sweepExpired: async (nowSeconds) => inner.sweepExpired(await beforeOutage(nowSeconds)),
  };
}
