/** Maps this server's registered sockets to their rooms, whichever server owns those. */

import type { PeerId, RoomId } from "../../lib/base/id.ts";
import { CLOSE_CODE, type SocketId } from "../rooms/room_event.ts";
import type { Admitted, OwnerInput, SocketOutput } from "./body.ts";
import { frameOutput } from "./output.ts";
import type { Emit } from "./step.ts";

/** Peers asked to move at a time. Higher: they crowd the other servers. Lower: a slower drain. */
const MOVES_MAX = 50;

interface Row {
  readonly roomId: RoomId;
  readonly peerId: PeerId;
  readonly canMove: boolean;
  /** Set until the room's owner has answered. */
  pending: Admitted | undefined;
  isAskedToMove: boolean;
}

export class SocketTable {
  readonly #rows = new Map<SocketId, Row>();
  readonly #emit: Emit;

  constructor(emit: Emit) {
    this.#emit = emit;
  }

  get size(): number {
    return this.#rows.size;
  }

  /** Updates the table for `input`, and returns the room to route it to, if any. */
  route(input: OwnerInput): RoomId | undefined {
    if ("room_id" in input) return input.room_id;
    if (input.kind === "admitted") {
      const { room_id: roomId, peer_id: peerId, can_move: canMove = false } = input.registration;
      const row = { roomId, peerId, canMove, pending: input, isAskedToMove: false };
      this.#rows.set(input.socket, row);
      return roomId;
    }
    const row = this.#rows.get(input.socket);
    if (input.kind === "closed") this.#rows.delete(input.socket);
    // A parked seat escapes the socket limits, so only a peer that was asked to move gets one.
    else if (input.message.type === "moving" && !row?.isAskedToMove) return undefined;
    return row?.roomId;
  }

  /** Finds a peer's room. It scans every row, so that timing reveals nothing. */
  roomOf(peerId: PeerId): RoomId | undefined {
    return [...this.#rows.values()].filter((row) => row.peerId === peerId)[0]?.roomId;
  }

  /** Applies an output from the room's owner to a socket. */
  write(socket: SocketId, output: SocketOutput): void {
    const row = this.#rows.get(socket);
    if (row === undefined) return;
    this.#emit({ kind: "output", socket, output });
    if (output.kind === "close") this.#rows.delete(socket);
    else if (row.pending !== undefined) this.#emit({ kind: "seated", admitted: row.pending });
    row.pending = undefined;
  }

  /**
   * Closes the sockets of the matching rooms. Each is later reported as `closed`, like any other.
   */
  close(matches: (roomId: RoomId) => boolean, output: SocketOutput): void {
    for (const [socket, { roomId }] of this.#rows) {
      if (matches(roomId)) this.#emit({ kind: "output", socket, output });
    }
  }

  /**
   * Asks the next batch of peers to move. Those that cannot move are told to reconnect in `retryAfterMs`.
   */
  askToMove(retryAfterMs: number): void {
    const rows = this.#rows.entries()
      .filter(([, row]) => row.pending === undefined && !row.isAskedToMove).take(MOVES_MAX);
    for (const [socket, row] of rows) {
      row.isAskedToMove = true;
      const outputs: SocketOutput[] = row.canMove ? [frameOutput({ type: "move" })] : [
        frameOutput({ type: "server_draining", retry_after_ms: retryAfterMs }),
        { kind: "close", code: CLOSE_CODE.goingAway, reason: "The server is stopping" },
      ];
      for (const output of outputs) this.#emit({ kind: "output", socket, output });
    }
  }
}
