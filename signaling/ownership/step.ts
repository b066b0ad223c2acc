/** What comes into a step of a cluster's server and what goes out of it, as values. */

import type { BucketLimits } from "../../lib/base/bucket.ts";
import type { RoomId } from "../../lib/base/id.ts";
import type { RoomsEffect } from "../rooms/room_event.ts";
import type { RoomsLimits } from "../rooms/rooms.ts";
import type { Admitted, Mail, OwnerInput, OwnerMail } from "./body.ts";
import type { BusCommand, BusEvent, ServerId } from "./bus.ts";

/** How a server takes part in a cluster. */
export interface ClusterNodeOptions {
  readonly id: ServerId;
  /** Higher: a dead server's rooms are silent for longer; lower: a short pause drops its peers. */
  readonly leaseMs: number;
  readonly limits: RoomsLimits & {
    /** What one peer may have the room send. */
    readonly frames: BucketLimits;
    readonly bytes: BucketLimits;
    /** What may wait for the peers of one room that move. */
    readonly bufferedBytesMax: number;
    /** What this server may have on the bus, unread. */
    readonly busBytesMax: number;
    /** After which delay peers that cannot move may come back. */
    readonly retryAfterMs: number;
  };
  keepsRegistry(roomId: RoomId): boolean;
  /** Tickets for the ends of a relayed link; `undefined` where there are too many. */
  openRelay(roomId: RoomId, address: string): readonly [string, string] | undefined;
}

/** Something that happened. */
export type ClusterInput =
  | OwnerInput
  /** Answered by every server. */
  | Extract<Mail, { kind: "find_peer" }>
  | { readonly kind: "bus"; readonly event: BusEvent }
  /** The connection to the bus broke, so events may be missing. */
  | { readonly kind: "bus_failed"; readonly reason: string }
  /** The server is to stop. Each one asks some more peers to move. */
  | { readonly kind: "drain" }
  /** Time to renew the lease: several times within `leaseMs`. */
  | { readonly kind: "renew" }
  | { readonly kind: "tick" };

/** Something to do. */
export type ClusterEffect =
  | Extract<RoomsEffect, { kind: "keep_room" | "count" | "log" }>
  | OwnerMail
  | { readonly kind: "command"; readonly command: BusCommand }
  /** The room's owner has answered this registration. */
  | { readonly kind: "seated"; readonly admitted: Admitted }
  /** The session is over, and its sockets are closed. */
  | { readonly kind: "fenced"; readonly reason: string };

/** Where the parts of a node put what they decide. */
export type Emit = (effect: ClusterEffect) => void;
