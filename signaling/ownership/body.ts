/** What servers say to each other in the bodies that the bus carries. */

import { z } from "zod";
import { passSchema, publicKeySchema } from "../../lib/protocol/member/pass.ts";
import { removalsSchema } from "../../lib/protocol/member/removal.ts";
import { peerIdSchema, roomIdSchema } from "../../lib/protocol/name/name.ts";
import { linkHelpSchema } from "../../lib/protocol/signal/ice_server.ts";
import { registrationSchema } from "../../lib/protocol/signal/registration.ts";
import { toServerSchema } from "../../lib/protocol/signal/signal_message.ts";
import { filtersSchema } from "../../lib/protocol/worker/query.ts";
import { liveRoomSnapshotSchema } from "../rooms/snapshot.ts";

const socket = z.int();
const room_id = roomIdSchema;
const reason = z.string();
const removals = removalsSchema.readonly();
/** Names a question, and comes back with its answer. */
const id = z.int();

const probeSchema = z.object({ kind: z.literal("probe"), id });
/** Asks whichever server reads it for an `ack`. */
export type Probe = z.infer<typeof probeSchema>;

/** For a room's owner. Sockets have the numbers that the sender gave them. */
export const ownerInputSchema = z.discriminatedUnion("kind", [
  z.object({
    kind: z.literal("admitted"),
    socket,
    /** The peer's network address. */
    address: z.string(),
    connectedAt: z.int(),
    room: z.object({
      room_id,
      name: z.string(),
      expires_at: z.int().nullable(),
      max_workers: z.int(),
      pass: passSchema.exactOptional(),
      roomKey: publicKeySchema.exactOptional(),
      removals: removals.exactOptional(),
      linkHelp: linkHelpSchema.optional(),
    }),
    registration: registrationSchema,
  }),
  z.object({ kind: z.literal("received"), socket, message: toServerSchema }),
  z.object({ kind: z.literal("closed"), socket }),
  z.object({ kind: z.literal("peer_removed"), room_id, peer_id: peerIdSchema, reason }),
  z.object({
    kind: z.literal("members_removed"),
    room_id,
    peer_ids: z.array(peerIdSchema).readonly(),
    removals,
  }),
  z.object({ kind: z.literal("room_removed"), room_id, reason }),
  z.object({
    kind: z.literal("dated"),
    room_id,
    expires_at: z.int().nullable(),
    restMs: z.number().nullable(),
  }),
  z.object({ kind: z.literal("list_workers"), room_id, id, filters: filtersSchema }),
  z.object({ kind: z.literal("list_members"), room_id, id }),
  probeSchema,
]);
/** For a room's owner. */
export type OwnerInput = Exclude<z.infer<typeof ownerInputSchema>, Probe>;
/** A registration whose credentials are good. */
export type Admitted = Extract<OwnerInput, { kind: "admitted" }>;

const outputSchema = z.discriminatedUnion("kind", [
  /** A message as JSON: the socket's server need not know its type, and so may be older. */
  z.object({
    kind: z.literal("frame"),
    type: z.string(),
    text: z.string(),
    code: z.string().optional(),
  }),
  z.object({ kind: z.literal("close"), code: z.int(), reason }),
]);
/** What is to be done on a socket. */
export type SocketOutput = z.infer<typeof outputSchema>;

/** For any server. */
export const mailSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("output"), socket, output: outputSchema }),
  /** Which room is this peer in, if its socket is yours? */
  z.object({ kind: z.literal("find_peer"), id, peer_id: peerIdSchema }),
  z.object({ kind: z.literal("answer"), id, answer: z.unknown() }),
  /** From a new owner to itself: all that it sent to the room before has arrived. */
  z.object({ kind: z.literal("caught_up"), room_id }),
  probeSchema,
  z.object({ kind: z.literal("ack"), id }),
]);
/** For any server. */
export type Mail = z.infer<typeof mailSchema>;
/** What a room's owner sends. */
export type OwnerMail = Extract<Mail, { kind: "output" | "answer" }>;

const placeSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("socket"), server: z.string(), socket }),
  /** The peer moves to another server. What is sent to it waits. */
  z.object({ kind: z.literal("moving"), backlog: z.array(outputSchema), bytes: z.int() }),
]);

const seatSchema = z.object({
  /** What the room takes for the peer's socket. It stays the same when the peer moves. */
  id: z.int(),
  peer_id: peerIdSchema,
  incarnation: z.int(),
  address: z.string(),
  place: placeSchema,
});
/** A peer's registration in a room, and where its socket is. */
export type SeatRecord = z.infer<typeof seatSchema>;

/** All that the next owner of a room must know; null for an empty room. */
export const handOverSchema = z.object({
  room: liveRoomSnapshotSchema.optional(),
  seats: z.array(seatSchema),
}).nullable();
/** All that the next owner of a room must know. */
export type HandOver = z.infer<typeof handOverSchema>;
