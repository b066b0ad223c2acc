/**
 * Wraps a store so that every room already has the time that an outage owes it. Reading a room needs
 * no write, so a server can serve while its store is still catching up.
 */

import type { RoomId } from "../../lib/base/id.ts";
import type { Outage } from "./outage.ts";
import {
  IGNORE_EXPIRY,
  type Renewal,
  type ServerHeartbeat,
  type Store,
  type StoredRoom,
} from "./store.ts";

export class CreditedStore implements Store {
  readonly #inner: Store;
  readonly #pendingOutage: () => Promise<Outage | undefined>;

  /** @param pendingOutage Returns the outage whose credit is not fully stored yet, if any. */
  constructor(inner: Store, pendingOutage: () => Promise<Outage | undefined>) {
    this.#inner = inner;
    this.#pendingOutage = pendingOutage;
  }

  async createRoom(room: StoredRoom, nowSeconds: number): Promise<boolean> {
    const isTaken = await this.#pendingOutage() && await this.findRoom(room.room_id, nowSeconds);
    return !isTaken && await this.#inner.createRoom(room, nowSeconds);
  }

  async findRoom(roomId: RoomId, nowSeconds: number): Promise<StoredRoom | undefined> {
    const outage = await this.#pendingOutage();
    if (outage === undefined) return await this.#inner.findRoom(roomId, nowSeconds);
    const stored = await this.#inner.findRoom(roomId, IGNORE_EXPIRY);
    const room = stored && outage.credited(stored);
    return (room?.expires_at ?? Infinity) > nowSeconds ? room : undefined;
  }

  async extendRoom(
    roomId: RoomId,
    renewal: Renewal,
    nowSeconds: number,
  ): Promise<StoredRoom | undefined> {
    const outage = await this.#pendingOutage();
    if (outage === undefined) return await this.#inner.extendRoom(roomId, renewal, nowSeconds);
    const extended = await this.findRoom(roomId, nowSeconds) &&
      await this.#inner.extendRoom(roomId, renewal, IGNORE_EXPIRY);
    return extended && outage.credited(extended);
  }

  async countRooms(nowSeconds: number, owner?: string, ageSecondsMax?: number): Promise<number> {
    return await this.#inner.countRooms(await this.#beforeOutage(nowSeconds), owner, ageSecondsMax);
  }

  async expiringRoomIds(nowSeconds: number): Promise<RoomId[]> {
    return await this.#inner.expiringRoomIds(await this.#beforeOutage(nowSeconds));
  }

  async sweepExpired(nowSeconds: number): Promise<number> {
    return await this.#inner.sweepExpired(await this.#beforeOutage(nowSeconds));
  }

  renewRoom(roomId: RoomId, renewal: Renewal): Promise<StoredRoom | undefined> {
    return this.#inner.renewRoom(roomId, renewal);
  }

  makePermanent(roomId: RoomId): Promise<boolean> {
    return this.#inner.makePermanent(roomId);
  }

  readHeartbeat(): Promise<ServerHeartbeat | undefined> {
    return this.#inner.readHeartbeat();
  }

  writeHeartbeat(heartbeat: ServerHeartbeat): Promise<void> {
    return this.#inner.writeHeartbeat(heartbeat);
  }

  replaceMembers(roomId: RoomId, members: string, before: string): Promise<boolean> {
    return this.#inner.replaceMembers(roomId, members, before);
  }

  readContacts(roomId: RoomId): Promise<string | undefined> {
    return this.#inner.readContacts(roomId);
  }

  replaceContacts(roomId: RoomId, contacts: string, before: string): Promise<boolean> {
    return this.#inner.replaceContacts(roomId, contacts, before);
  }

  replaceTokenHash(roomId: RoomId, hash: string, key: string): Promise<void> {
    return this.#inner.replaceTokenHash(roomId, hash, key);
  }

  deleteRoom(roomId: RoomId): Promise<boolean> {
    return this.#inner.deleteRoom(roomId);
  }

  ping(): Promise<void> {
    return this.#inner.ping();
  }

  close(): Promise<void> {
    return this.#inner.close();
  }

  /** Any room that was unexpired when the outage began may still be. */
  async #beforeOutage(nowSeconds: number): Promise<number> {
    return Math.min(nowSeconds, (await this.#pendingOutage())?.since ?? Infinity);
  }
}
