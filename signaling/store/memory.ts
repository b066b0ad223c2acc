/** Stores rooms in memory, for tests and for servers that need no persistence. */

import type { RoomId } from "../../lib/base/id.ts";
import {
  type Renewal,
  renewed,
  type ServerHeartbeat,
  type Store,
  type StoredRoom,
} from "./store.ts";

export class MemoryStore implements Store {
  readonly #rooms = new Map<RoomId, StoredRoom>();
  readonly #contacts = new Map<RoomId, string>();
  #heartbeat: ServerHeartbeat | undefined;

  createRoom(room: StoredRoom, nowSeconds: number): Promise<boolean> {
    const free = this.#findUnexpired(room.room_id, nowSeconds) === undefined;
    if (free) {
      this.#rooms.set(room.room_id, { ...room });
      this.#contacts.set(room.room_id, "");
    }
    return Promise.resolve(free);
  }

  findRoom(roomId: RoomId, nowSeconds: number): Promise<StoredRoom | undefined> {
    return Promise.resolve(this.#findUnexpired(roomId, nowSeconds));
  }

  extendRoom(
    roomId: RoomId,
    renewal: Renewal,
    nowSeconds: number,
  ): Promise<StoredRoom | undefined> {
    const room = this.#findUnexpired(roomId, nowSeconds);
    return room === undefined ? Promise.resolve(room) : this.renewRoom(roomId, renewal);
  }

  renewRoom(roomId: RoomId, renewal: Renewal): Promise<StoredRoom | undefined> {
    const room = this.#rooms.get(roomId);
    if (room !== undefined) this.#rooms.set(roomId, renewed(room, renewal));
    return Promise.resolve(this.#rooms.get(roomId));
  }

  makePermanent(roomId: RoomId): Promise<boolean> {
    const room = this.#rooms.get(roomId);
    if (room === undefined) return Promise.resolve(false);
    const { ttl_seconds: _lifetime, ...rest } = room;
    this.#rooms.set(roomId, { ...rest, expires_at: null });
    return Promise.resolve(true);
  }

  expiringRoomIds(nowSeconds: number): Promise<RoomId[]> {
    const rooms = [...this.#rooms.values()].filter((room) => (room.expires_at ?? 0) > nowSeconds);
    return Promise.resolve(rooms.map(({ room_id }) => room_id));
  }

  readHeartbeat(): Promise<ServerHeartbeat | undefined> {
    return Promise.resolve(this.#heartbeat);
  }

  writeHeartbeat(heartbeat: ServerHeartbeat): Promise<void> {
    this.#heartbeat = heartbeat;
    return Promise.resolve();
  }

  replaceMembers(roomId: RoomId, members: string, before: string): Promise<boolean> {
    const room = this.#rooms.get(roomId);
    if (room?.members !== before) return Promise.resolve(false);
    this.#rooms.set(roomId, { ...room, members });
    return Promise.resolve(true);
  }

  readContacts(roomId: RoomId): Promise<string | undefined> {
    return Promise.resolve(this.#contacts.get(roomId));
  }

  replaceContacts(roomId: RoomId, contacts: string, before: string): Promise<boolean> {
    const isUnchanged = this.#contacts.get(roomId) === before;
    if (isUnchanged) this.#contacts.set(roomId, contacts);
    return Promise.resolve(isUnchanged);
  }

  replaceTokenHash(roomId: RoomId, hash: string, key: string): Promise<void> {
    const room = this.#rooms.get(roomId);
    if (room?.token_key === hash) this.#rooms.set(roomId, { ...room, token_key: key });
    return Promise.resolve();
  }

  deleteRoom(roomId: RoomId): Promise<boolean> {
    return Promise.resolve(this.#delete(roomId));
  }

  countRooms(nowSeconds: number, owner?: string): Promise<number> {
    const unexpired = [...this.#rooms.values()].filter((room) =>
      isUnexpired(room, nowSeconds) && (owner ?? room.owner) === room.owner
    );
    return Promise.resolve(unexpired.length);
  }

  sweepExpired(nowSeconds: number): Promise<number> {
    const expired = [...this.#rooms.values()].filter((room) => !isUnexpired(room, nowSeconds));
    for (const room of expired) this.#delete(room.room_id);
    return Promise.resolve(expired.length);
  }

  ping(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    this.#rooms.clear();
    this.#contacts.clear();
    return Promise.resolve();
  }

  #delete(roomId: RoomId): boolean {
    this.#contacts.delete(roomId);
    return this.#rooms.delete(roomId);
  }

  #findUnexpired(roomId: RoomId, nowSeconds: number): StoredRoom | undefined {
    const room = this.#rooms.get(roomId);
    return room !== undefined && isUnexpired(room, nowSeconds) ? room : undefined;
  }
}

function isUnexpired(room: StoredRoom, nowSeconds: number): boolean {
  return room.expires_at === null || room.expires_at > nowSeconds;
}
