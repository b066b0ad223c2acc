/**
 * Defines the interface between sockets and live rooms, which run in this process or in a cluster.
 */

import type { PeerId, RoomId } from "../../lib/base/id.ts";
import type { Log } from "../../lib/base/log.ts";
import type { Clock } from "../../lib/base/time.ts";
import type { PresentMember } from "../../lib/protocol/member/member_list.ts";
import type { Filters, WorkerList } from "../../lib/protocol/worker/query.ts";
import type { AdmissionPorts } from "../guard/admission.ts";
import type { SignalingLimits } from "../guard/limits.ts";
import type { RandomBytes } from "../identity/credential.ts";
import type { Meter } from "../metrics/metric_event.ts";
import type { LinkRelay } from "../relay/link_relay.ts";
import type { RoomsEffect, RoomsInput, SocketId } from "../rooms/room_event.ts";
import type { RoomsCounts } from "../rooms/rooms.ts";
import type { Socket, Traffic } from "./socket.ts";

/** Queries on live rooms. Methods reject if the server that owns a room does not respond. */
export interface RoomQueries {
  workerList(roomId: RoomId, filters: Filters): Promise<WorkerList>;
  /** Finds a peer's room, or any one of them if it is in several. */
  roomOf(peerId: PeerId): Promise<RoomId | undefined>;
  /** Lists the room's connected peers with their keys. */
  presentIn(roomId: RoomId): Promise<readonly PresentMember[]>;
  /** False while the server is disconnected from its cluster. */
  readonly isServing: boolean;
}

/** Runs the live rooms. */
export interface RoomDriver extends RoomQueries {
  /** Routes `input` to its room, and returns the traffic to charge to its socket. */
  step(input: RoomsInput): Traffic;
  /** Counts only the rooms that this server owns. */
  counts(): RoomsCounts & { readonly servers: number };
  /** The owned rooms that have workers. */
  readonly occupiedRoomIds: RoomId[];
}

export interface RoomDriverPorts {
  readonly sockets: ReadonlyMap<SocketId, Socket>;
  readonly gate: AdmissionPorts;
  readonly clock: Clock;
  readonly randomBytes: RandomBytes;
  readonly log: Log;
  readonly meter: Meter;
  readonly limits: SignalingLimits;
  /** Relays links that have no direct path. */
  readonly relay: Pick<LinkRelay, "open" | "size">;
  /** Whether a room elects an admin and has room state. */
  readonly keepsRegistry: (roomId: RoomId) => boolean;
  /** Restarts a room's lifetime, because its first worker joined or its last one left. */
  readonly keepRoom: (roomId: RoomId) => void;
}

/** Performs an effect that touches no socket. */
export function performNotice(
  effect: Extract<RoomsEffect, { kind: "keep_room" | "count" | "log" }>,
  { keepRoom, meter, log }: RoomDriverPorts,
): void {
  switch (effect.kind) {
    case "keep_room":
      return keepRoom(effect.room_id);
    case "count":
      return meter.count(effect.fact);
    case "log":
      return log.write(effect.level, effect.message, effect.fields);
  }
  return effect satisfies never;
}
