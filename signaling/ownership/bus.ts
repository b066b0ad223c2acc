/**
 * What the servers of a cluster ask of the bus between them, and what it tells them. The bus applies commands
 * one at a time and tells each server its events in that order. It loses none without ending the session.
 */

import { z } from "zod";
import type { RoomId } from "../../lib/base/id.ts";
import type { Instant } from "../../lib/base/time.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";

/** One session of a server. A server that has lost its lease joins again under a new id. */
export type ServerId = string;

/** A room, and the epoch in which it was granted. The bus ignores a command of any other epoch. */
export interface Grant {
  readonly room: RoomId;
  readonly epoch: number;
}

/** A server's request. Bodies are JSON that the bus does not read. */
export type BusCommand =
  /** Begins the session, or extends its lease. `at` comes back in `renewed`. */
  | { readonly kind: "join" | "renew"; readonly at: Instant }
  /** Asks to be granted no more rooms while another server can take them. */
  | { readonly kind: "drain" }
  /** Ends a session of this server: the present one, or one that has lost its lease. */
  | { readonly kind: "leave"; readonly server: ServerId }
  /** For the room's owner. A room without one is granted first, to the sender unless it drains. */
  | { readonly kind: "input"; readonly room: RoomId; readonly body: unknown }
  /** From the room's owner. */
  | Grant & { readonly kind: "output"; readonly server: ServerId; readonly body: unknown }
  /** Has the bus hold the room's inputs back. `frozen` follows the last one that got through. */
  | Grant & { readonly kind: "freeze" }
  /** Grants a frozen room to `server` with its snapshot; one with null and no held input, to nobody. */
  | Grant & { readonly kind: "hand_over"; readonly server: ServerId; readonly body: unknown }
  /** From one server to another, about no room. */
  | { readonly kind: "mail"; readonly server: ServerId; readonly body: unknown };

const serverSchema = z.object({
  id: z.string(),
  /** `host:port` at which other servers reach its relay. */
  address: z.string(),
  isDraining: z.boolean(),
});
/** A server that holds a lease. */
export type ClusterServer = z.infer<typeof serverSchema>;

const room = roomIdSchema;
const body = z.unknown();

/** What the bus tells a server. */
export const busEventSchema = z.discriminatedUnion("kind", [
  /** The bus is new, and leases that it has forgotten may still run: join again later. */
  z.object({ kind: z.literal("wait") }),
  z.object({ kind: z.literal("renewed"), at: z.number() }),
  /** The session is over, and its commands are ignored. */
  z.object({ kind: z.literal("expired") }),
  z.object({ kind: z.literal("servers"), servers: z.array(serverSchema) }),
  /** The owner of these is gone, with all that it knew of them. */
  z.object({ kind: z.literal("lost"), rooms: z.array(room) }),
  z.object({ kind: z.literal("granted"), room, epoch: z.int(), body }),
  z.object({ kind: z.literal("frozen"), room }),
  z.object({ kind: z.literal("input"), room, from: z.string(), body }),
  /** The body of an `output` or a `mail`. */
  z.object({ kind: z.literal("mail"), from: z.string(), body }),
]);
/** What the bus tells a server. */
export type BusEvent = z.infer<typeof busEventSchema>;
