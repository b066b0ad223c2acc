/**
 * Tracks all live rooms and maps each registered socket to its member.
 *
 * This is a pure state machine. The caller verifies credentials, passes in the time, and performs
 * the effects. Each room's own rules are in `room.ts`.
 */

import type { PeerId, RoomId } from "../../lib/base/id.ts";
import { type Instant, msBetween } from "../../lib/base/time.ts";
import type { PresentMember } from "../../lib/protocol/member/member_list.ts";
import type { FromServer } from "../../lib/protocol/signal/signal_message.ts";
import type { Filters, WorkerList } from "../../lib/protocol/worker/query.ts";
import { checkMetadataSize, handlePeerRequest, type Seat } from "./request_handler.ts";
import { type Member, ServerRoom } from "./room.ts";
import {
  CLOSE_CODE,
  echoRequestId,
  type PeerRequest,
  type Refusal,
  refusal,
  type RoomsEffect,
  type RoomsInput,
  type SocketId,
} from "./room_event.ts";
import type { LiveRoomSnapshot } from "./snapshot.ts";
import { listRoomWorkers } from "./worker_list.ts";

/** How often peers are pinged, and how long one may be silent before it is disconnected. */
export interface RoomsLimits {
  readonly pingIntervalMs: number;
  readonly silenceMs: number;
}

/** The reason sent to a removed member. */
const REVOKED_REASON = "The room's owner has revoked this invite";

export interface RoomsCounts {
  /** Rooms with at least one peer. */
  readonly rooms: number;
  /** The rooms that have a mesh. */
  readonly registryRooms: number;
  readonly workers: number;
  readonly clients: number;
}

/**
 * Invariants:
 * 1. The socket identifies the sender. Sender fields in a message are never trusted.
 * 2. A refused, replaced or removed socket has no seat, so its later events are ignored.
 * 3. A room exists here only while it has members. Its term restarts at 0 after it empties.
 */
export class Rooms {
  readonly #limits: RoomsLimits;
  readonly #keepsRegistry: (roomId: RoomId) => boolean;
  readonly #rooms = new Map<RoomId, ServerRoom>();
  readonly #seats = new Map<SocketId, Seat>();

  /**
   * @param keepsRegistry Selects the rooms that elect an admin and have room state. Default: all.
   */
  constructor(limits: RoomsLimits, keepsRegistry: (roomId: RoomId) => boolean = () => true) {
    this.#limits = limits;
    this.#keepsRegistry = keepsRegistry;
  }

  /** The rooms with at least one peer. */
  get roomIds(): RoomId[] {
    return [...this.#rooms.keys()];
  }

  /** The rooms with workers, which do not expire. */
  get occupiedRoomIds(): RoomId[] {
    return [...this.#rooms.values()].filter((room) => room.workerCount > 0).map(({ id }) => id);
  }

  counts(): RoomsCounts {
    const rooms = [...this.#rooms.values()];
    const workers = rooms.reduce((sum, room) => sum + room.workerCount, 0);
    return {
      rooms: rooms.length,
      registryRooms: rooms.filter((room) => room.keepsRegistry).length,
      workers,
      clients: this.#seats.size - workers,
    };
  }

  has(roomId: RoomId, peerId: PeerId): boolean {
    return this.#rooms.get(roomId)?.find(peerId) !== undefined;
  }

  /** Finds a peer's room. If it is in several, returns the one that became live first. */
  roomOf(peerId: PeerId): RoomId | undefined {
    // Check every room, so that timing reveals nothing.
    return this.roomIds.filter((roomId) => this.has(roomId, peerId))[0];
  }

  /** Lists the room's connected peers with their keys. */
  presentIn(roomId: RoomId): PresentMember[] {
    return (this.#rooms.get(roomId)?.members ?? []).map((member) => ({
      peer_id: member.peer_id,
      role: member.role,
      machine_key: member.machineKey,
      member_key: member.memberKey,
      connected_at: member.connectedAt,
    }));
  }

  /** Captures a room for a handover. Returns `undefined` if it is empty. */
  snapshot(roomId: RoomId, now: Instant): LiveRoomSnapshot | undefined {
    return this.#rooms.get(roomId)?.snapshot(now);
  }

  /** Takes over a room without notifying its peers. Its socket IDs must be unused here. */
  restore(roomId: RoomId, snapshot: LiveRoomSnapshot, now: Instant): void {
    const room = this.#newRoom(roomId);
    room.restore(snapshot, now);
    this.#rooms.set(roomId, room);
    for (const member of room.members) this.#seats.set(member.socket, { room, member });
  }

  /** Lists a room's workers from the server's own records. */
  workerList(roomId: RoomId, filters: Filters, now: Instant): WorkerList {
    return listRoomWorkers(this.#rooms.get(roomId) ?? this.#newRoom(roomId), filters, now);
  }

  /** Applies an input and returns the effects to perform, in order. */
  step(input: RoomsInput, now: Instant): RoomsEffect[] {
    switch (input.kind) {
      case "admitted":
        return this.#admit(input, now);
      case "received":
        return this.#receive(input.socket, input.message, now);
      case "closed":
        return this.#leave(input.socket, now);
      case "peer_removed": {
        const member = this.#rooms.get(input.room_id)?.find(input.peer_id);
        return member === undefined ? [] : this.#remove([member], input.reason, now);
      }
      case "members_removed": {
        const { members = [] } = this.#rooms.get(input.room_id) ?? {};
        const isOut = ({ peer_id }: Member) => input.peer_ids.includes(peer_id);
        const message: FromServer = { type: "members_removed", removals: [...input.removals] };
        return [
          ...members.filter((member) => !isOut(member))
            .map(({ socket }): RoomsEffect => ({ kind: "send", socket, message })),
          ...this.#remove(members.filter(isOut), REVOKED_REASON, now),
        ];
      }
      case "room_removed":
        return this.#remove(this.#rooms.get(input.room_id)?.members ?? [], input.reason, now);
      case "dated":
        this.#rooms.get(input.room_id)?.expiry.update(input.expires_at, input.restMs, now);
        return [];
      case "tick":
        return this.#tick(now);
    }
    return input satisfies never;
  }

  #admit(input: Extract<RoomsInput, { kind: "admitted" }>, now: Instant): RoomsEffect[] {
    const { socket, registration, connectedAt } = input;
    const { peer_id, role, incarnation, metadata } = registration;
    const member: Member = {
      socket,
      peer_id,
      role,
      incarnation,
      machineKey: registration.public_key,
      memberKey: registration.member_key,
      usesRegistry: registration.registry ?? true,
      metadata,
      connectedAt,
      heardAt: now,
      pingedAt: now,
    };
    const room = this.#rooms.get(input.room.room_id) ?? this.#newRoom(input.room.room_id);
    const about = echoRequestId(registration.request_id);
    const full = room.checkCapacity(member, input.room);
    if (full !== undefined) return refuseEntry(socket, refusal("ROOM_FULL", full, about));
    const tooBig = checkMetadataSize(metadata, member);
    if (tooBig !== undefined) return refuseEntry(socket, refusal("INVALID_MESSAGE", tooBig, about));

    const replaced = room.find(peer_id);
    const wasOccupied = room.workerCount > 0;
    const effects = room.join(member, input.room, this.#limits.pingIntervalMs);
    if (replaced !== undefined) this.#seats.delete(replaced.socket);
    this.#seats.set(socket, { room, member });
    this.#rooms.set(room.id, room);
    const fields = { room_id: room.id, peer_id, role, incarnation };
    effects.push({ kind: "count", fact: { kind: "registered", role } });
    effects.push({ kind: "log", level: "info", message: "A peer has registered", fields });
    const isOccupied = room.workerCount > 0;
    return wasOccupied === isOccupied
      ? effects
      : [{ kind: "keep_room", room_id: room.id }, ...effects];
  }

  #leave(socket: SocketId, now: Instant): RoomsEffect[] {
    const seat = this.#seats.get(socket);
    if (seat === undefined) return [];
    const { room, member } = seat;
    this.#seats.delete(socket);
    const wasOccupied = room.workerCount > 0;
    const effects = room.leave(member, now);
    const fields = { room_id: room.id, peer_id: member.peer_id, role: member.role };
    effects.push({ kind: "log", level: "info", message: "A peer has left", fields });
    if (wasOccupied && room.workerCount === 0) {
      effects.push({ kind: "keep_room", room_id: room.id });
    }
    if (room.members.length === 0) this.#rooms.delete(room.id);
    return effects;
  }

  #remove(members: readonly Member[], reason: string, now: Instant): RoomsEffect[] {
    const notices = members.flatMap(({ socket }): RoomsEffect[] => [
      { kind: "send", socket, message: { type: "room_closed", reason } },
      { kind: "close", socket, code: CLOSE_CODE.removed, reason },
    ]);
    // Peers that are removed together need no notice of each other's departure.
    const leaving = new Set(members.map(({ socket }) => socket));
    const left = members.flatMap(({ socket }) => this.#leave(socket, now));
    return [
      ...notices,
      ...left.filter((effect) => effect.kind !== "send" || !leaving.has(effect.socket)),
    ];
  }

  #tick(now: Instant): RoomsEffect[] {
    const effects: RoomsEffect[] = [];
    for (const [socket, { member }] of [...this.#seats]) {
      if (msBetween(member.heardAt, now) >= this.#limits.silenceMs) {
        const reason = `No response for ${this.#limits.silenceMs} ms`;
        effects.push({ kind: "close", socket, code: CLOSE_CODE.policy, reason });
        effects.push(...this.#leave(socket, now));
      } else if (msBetween(member.pingedAt, now) >= this.#limits.pingIntervalMs) {
        member.pingedAt = now;
        effects.push({ kind: "send", socket, message: { type: "ping" } });
      }
    }
    for (const room of [...this.#rooms.values()]) effects.push(...this.#expire(room, now));
    return effects;
  }

  /**
   * A room with workers never expires. With only clients, it closes at its stored expiry
   * (docs/dev/security.md#rooms).
   */
  #expire(room: ServerRoom, now: Instant): RoomsEffect[] {
    if (room.workerCount > 0) return [];
    const { expiry, members } = room;
    const due = expiry.due(now);
    if (due === "end") return this.#remove(members, "The room has expired", now);
    if (due === "nothing" || expiry.expiresAt === null) return [];
    const message = { type: "room_expiring", expires_at: expiry.expiresAt } as const;
    return members.map(({ socket }) => ({ kind: "send", socket, message }));
  }

  #newRoom(roomId: RoomId): ServerRoom {
    return new ServerRoom(roomId, this.#keepsRegistry(roomId));
  }

  #receive(socket: SocketId, message: PeerRequest, now: Instant): RoomsEffect[] {
    const seat = this.#seats.get(socket);
    if (seat === undefined) return [];
    seat.member.heardAt = now;
    return handlePeerRequest(message, seat, now);
  }
}

function refuseEntry(socket: SocketId, message: Refusal): RoomsEffect[] {
  const reason = message.code;
  return [
    { kind: "send", socket, message },
    { kind: "close", socket, code: CLOSE_CODE.policy, reason },
  ];
}
