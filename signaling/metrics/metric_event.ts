/** Defines the events that the server counts in its metrics. */

import type { Role } from "../../lib/protocol/name/name.ts";

/** Who answers a worker query: the admin through the server, the server, or a worker by itself. */
export const DISCOVERY_WAYS = ["admin", "http", "direct"] as const;
export type DiscoveryWay = typeof DISCOVERY_WAYS[number];

/** An event to count. */
export type MetricEvent =
  | { readonly kind: "socket_opened" }
  | { readonly kind: "socket_closed" }
  /** A frame from a peer. `type` is a known message type, or `invalid`. */
  | { readonly kind: "frame_received"; readonly type: string; readonly bytes: number }
  | { readonly kind: "frame_sent"; readonly type: string; readonly bytes: number }
  /** The server relayed a frame of a link. */
  | { readonly kind: "link_relayed"; readonly bytes: number }
  /** The server forwarded a signaling message between peers. */
  | { readonly kind: "relayed"; readonly type: string }
  | {
    readonly kind: "refused";
    readonly by: "connection" | "http" | "socket";
    readonly code: string;
  }
  | { readonly kind: "registered"; readonly role: Role }
  /** A worker became the admin. `tookMs` is how long the room had none. */
  | { readonly kind: "elected"; readonly tookMs: number }
  | { readonly kind: "discovered"; readonly way: DiscoveryWay; readonly tookMs: number }
  /** A deprecated feature was used by the program named `client`. */
  | { readonly kind: "legacy_used"; readonly feature: string; readonly client: string }
  | {
    readonly kind: "request_answered";
    readonly route: string;
    readonly method: string;
    readonly status: number;
    readonly tookMs: number;
  }
  /** A message was sent to another server of the cluster. */
  | { readonly kind: "bridged" }
  | { readonly kind: "room_handed_over" }
  | { readonly kind: "lease_lost" }
  | { readonly kind: "room_created" }
  | { readonly kind: "room_deleted" }
  | { readonly kind: "rooms_expired"; readonly count: number }
  /** A worker reported its mesh's counters since its last report. */
  | {
    readonly kind: "mesh_reported";
    readonly dialsFailed: number;
    readonly conflicts: number;
    readonly conflictMs: number;
    readonly unknownMessages: number;
  };

/** Records events. */
export interface Meter {
  count(fact: MetricEvent): void;
}

/** Discards events. */
export const SILENT_METER: Meter = { count: () => {} };
