/**
 * Tracks where each peer of a room has its socket, and buffers messages for peers that are moving.
 */

import { type Instant, msBetween } from "../../lib/base/time.ts";
import { MOVE_CODE, MOVE_MS } from "../../lib/protocol/signal/move.ts";
import type { Registration, SocketId } from "../rooms/room_event.ts";
import type { Admitted, OwnerMail, SeatRecord, SocketOutput } from "./body.ts";
import type { ServerId } from "./bus.ts";
import { frameOutput } from "./output.ts";

/** The seats of one room. A seat ends when a close is sent to its socket. */
export class SeatTable {
  readonly #seats: Map<number, SeatRecord>;
  readonly #post: (server: ServerId, mail: OwnerMail) => void;
  readonly #backlogBytesMax: number;
  /** When each move was first seen, keyed by the seat's `place`. */
  readonly #movingSince = new WeakMap<object, Instant>();
  #lastId: number;

  constructor(
    seats: readonly SeatRecord[],
    backlogBytesMax: number,
    post: (server: ServerId, mail: OwnerMail) => void,
  ) {
    this.#seats = new Map(seats.map((seat) => [seat.id, seat]));
    this.#lastId = Math.max(0, ...this.#seats.keys());
    this.#backlogBytesMax = backlogBytesMax;
    this.#post = post;
  }

  get all(): SeatRecord[] {
    return [...this.#seats.values()];
  }

  get(id: number): SeatRecord | undefined {
    return this.#seats.get(id);
  }

  /** Finds the seat of a server's socket. */
  findBySocket(server: ServerId, socket: SocketId): SeatRecord | undefined {
    return this.#seats.values().find(({ place }) =>
      place.kind === "socket" && place.socket === socket && place.server === server
    );
  }

  /** Finds the seat of the same peer and incarnation. */
  findByPeer({ peer_id, incarnation }: Registration): SeatRecord | undefined {
    return this.all.find((seat) => seat.peer_id === peer_id && seat.incarnation === incarnation);
  }

  /** Creates a seat and returns its ID. */
  add(server: ServerId, { socket, address, registration }: Admitted): number {
    const id = ++this.#lastId;
    const { peer_id, incarnation } = registration;
    const place = { kind: "socket", server, socket } as const;
    this.#seats.set(id, { id, peer_id, incarnation, address, place });
    return id;
  }

  delete(id: number): void {
    this.#seats.delete(id);
  }

  /** Sends `output` to the seat's socket, or buffers it while the peer is moving. */
  send(id: number, output: SocketOutput): void {
    const place = this.#seats.get(id)?.place;
    if (place?.kind === "socket") {
      this.#post(place.server, { kind: "output", socket: place.socket, output });
      if (output.kind === "close") this.#seats.delete(id);
    } else if (place !== undefined && place.bytes <= this.#backlogBytesMax) {
      place.backlog.push(output);
      if (output.kind === "frame") place.bytes += output.text.length;
      // The limit is per room, because a handover carries all of its backlogs.
      if (this.#backlogBytes <= this.#backlogBytesMax) return;
      place.backlog = [];
      // The peer has now missed a message, so it cannot resume.
      place.bytes = Number.MAX_SAFE_INTEGER;
    }
  }

  /** Closes the seat's socket and keeps the seat. */
  park(seat: SeatRecord): void {
    this.send(seat.id, { kind: "close", code: MOVE_CODE.seatKept, reason: "Resume elsewhere" });
    seat.place = { kind: "moving", backlog: [], bytes: 0 };
    this.#seats.set(seat.id, seat);
  }

  /**
   * Attaches a parked seat to its new socket. Returns false if it is not parked or missed a
   * message.
   */
  resume(seat: SeatRecord, server: ServerId, socket: SocketId): boolean {
    const { place } = seat;
    if (place.kind !== "moving" || place.bytes > this.#backlogBytesMax) return false;
    seat.place = { kind: "socket", server, socket };
    this.send(seat.id, frameOutput({ type: "resumed" }));
    for (const output of place.backlog) this.send(seat.id, output);
    return true;
  }

  /** Returns the seats whose server is not among `servers`, or whose move has timed out. */
  abandoned(servers: ReadonlyMap<ServerId, unknown>, now: Instant): SeatRecord[] {
    return this.all.filter(({ place }) => {
      if (place.kind === "socket") return !servers.has(place.server);
      const since = this.#movingSince.getOrInsert(place, now);
      return msBetween(since, now) >= MOVE_MS;
    });
  }

  /** Counts the sockets on `server`. */
  countOn(server: ServerId): number {
    return this.all.filter(({ place }) => place.kind === "socket" && place.server === server)
      .length;
  }

  /** The buffered bytes of seats that can still resume. */
  get #backlogBytes(): number {
    return this.all.reduce(
      (sum, { place }) =>
        place.kind === "moving" && place.backlog.length > 0 ? sum + place.bytes : sum,
      0,
    );
  }
}
