/** What runs the live rooms for a server's sockets, as a port: this process alone, or a cluster. */

import type { PeerId, RoomId } from "../../lib/base/id.ts";
import type { Log } from "../../lib/base/log.ts";
import type { Clock } from "../../lib/base/time.ts";
import type { PresentMember } from "../../lib/protocol/member/member_list.ts";
import type { Filters, WorkerList } from "../../lib/protocol/worker/query.ts";
import type { Gate } from "../guard/admission.ts";
import type { SignalingLimits } from "../guard/limits.ts";
import type { RandomBytes } from "../identity/credential.ts";
import type { Meter } from "../metrics/fact.ts";
import type { LinkRelay } from "../relay/link_relay.ts";
import type { RoomsEffect, RoomsInput, SocketId } from "../rooms/room_event.ts";
import type { RoomsCounts } from "../rooms/rooms.ts";
import type { Socket, Traffic } from "./socket.ts";

/** What can be asked of live rooms. Methods reject where a room's server does not answer. */
export interface RoomQueries {
  workerList(roomId: RoomId, filters: Filters): Promise<WorkerList>;
  /** The room that a peer is in; one of them where it is in several. */
  roomOf(peerId: PeerId): Promise<RoomId | undefined>;
  /** Who is in the room, and by which keys. */
  presentIn(roomId: RoomId): Promise<readonly PresentMember[]>;
  /** False while the server is out of its cluster. */
  readonly isServing: boolean;
}

/** Runs the live rooms. */
export interface RoomDriver extends RoomQueries {
  /** Takes `input` to its room, and gives what its socket is to be charged with. */
  step(input: RoomsInput): Traffic;
  /** Of the rooms that this server owns. */
  counts(): RoomsCounts & { readonly servers: number };
  /** Those of them that workers are in. */
  readonly occupiedRoomIds: RoomId[];
}

/** What a driver runs on. */
export interface RoomDriverPorts {
  readonly sockets: ReadonlyMap<SocketId, Socket>;
  readonly gate: Gate;
  readonly clock: Clock;
  readonly randomBytes: RandomBytes;
  readonly log: Log;
  readonly meter: Meter;
  readonly limits: SignalingLimits;
  /** Takes the frames of links that find no path. */
  readonly relay: Pick<LinkRelay, "open" | "size">;
  /** Which rooms elect an admin and keep a registry. */
  readonly keepsRegistry: (roomId: RoomId) => boolean;
  /** A worker came into a room that had none, or the last one left: its expiry counts from now. */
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
