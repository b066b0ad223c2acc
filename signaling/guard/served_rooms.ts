/** Tracks the rooms that have workers on this server, or recently had. An overload spares them. */

import type { RoomId } from "../../lib/base/id.ts";
import { type Instant, MINUTE_MS, msBetween } from "../../lib/base/time.ts";
import type { SocketId } from "../rooms/room_event.ts";

/** Time for a room's last worker to return. Lower: a reboot or a network outage loses its place. */
const RETURN_MS = 5 * MINUTE_MS;

export class ServedRooms {
  readonly #roomBySocket = new Map<SocketId, RoomId>();
  readonly #workerCounts = new Map<RoomId, number>();
  /** When each room without workers lost its last one, oldest first. */
  readonly #emptiedAt = new Map<RoomId, Instant>();

  /** The number of connected workers in all rooms. */
  get workers(): number {
    return this.#roomBySocket.size;
  }

  has(roomId: RoomId): boolean {
    return this.#workerCounts.has(roomId) || this.#emptiedAt.has(roomId);
  }

  workerJoined(socket: SocketId, roomId: RoomId): void {
    this.#roomBySocket.set(socket, roomId);
    this.#workerCounts.set(roomId, (this.#workerCounts.get(roomId) ?? 0) + 1);
    this.#emptiedAt.delete(roomId);
  }

  /** Records that a socket has closed, whether or not it was a worker's. */
  closed(socket: SocketId, now: Instant): void {
    const roomId = this.#roomBySocket.get(socket);
    if (roomId === undefined) return;
    this.#roomBySocket.delete(socket);
    const left = (this.#workerCounts.get(roomId) ?? 1) - 1;
    if (left > 0) return void this.#workerCounts.set(roomId, left);
    this.#workerCounts.delete(roomId);
    this.#emptiedAt.set(roomId, now);
  }

  /** Forgets the rooms whose workers have not returned in time. */
  tick(now: Instant): void {
    for (const [roomId, emptiedAt] of this.#emptiedAt) {
      if (msBetween(emptiedAt, now) < RETURN_MS) return;
      this.#emptiedAt.delete(roomId);
    }
  }
}
