/**
 * Heartbeats between workers, and what a worker reports of its room by them. A link carries all of a
 * report once, and then what has changed since the last heartbeat on it.
 */

import { z } from "zod";
import { KNOWN_WORKERS_MAX } from "../../base/limits.ts";
import { peerIdSchema } from "../name/name.ts";

/**
 * Versions that a message names. A room has one for each worker that has written; of more, those of whoever
 * wrote last are told. Higher: longer heartbeats.
 */
export const HEADS_TOLD_MAX = 64;
/** Names of room-state versions: the first 16 hexadecimal digits of each Automerge head. */
export const headsSchema = z.array(z.string().regex(/^[0-9a-f]{16}$/)).max(HEADS_TOLD_MAX);

/** Workers that a report names in one place. */
const NAMED_MAX = KNOWN_WORKERS_MAX;
const peerIds = z.array(peerIdSchema).max(NAMED_MAX);

/** Another worker of whom there are signs of life. */
export const heardWorkerSchema = z.object({
  peer_id: peerIdSchema,
  incarnation: z.int().min(0),
  /** Whether it was heard on a link of the sender's own. */
  direct: z.boolean(),
});
/** Another worker of whom there are signs of life. */
export type HeardWorker = z.infer<typeof heardWorkerSchema>;

/** What a worker knows of its room. */
export const roomReportSchema = z.object({
  heads: headsSchema,
  /** Those of whom the sender has signs of life, its own and those it was told of. */
  heard: z.array(heardWorkerSchema).max(NAMED_MAX),
  /** Workers that the sender suspects, so that they can speak up. */
  suspects: peerIds,
  /** Whom the sender follows. */
  admin_peer_id: peerIdSchema.nullable(),
  term: z.int().min(0),
  /** The term in which the sender last saw a majority of the room. */
  agreed_term: z.int().min(0),
  /** Whether the sender is cut off from the majority. */
  partitioned: z.boolean(),
  /** Workers of which the sender knows that they believe themselves cut off. */
  cut_off: peerIds,
  /** The members that make majorities, as the sender counts: for those who are cut off or new. */
  agreed: peerIds,
  /** Members that the sender knows and that make no majority yet. */
  joining: peerIds,
});
/** What a worker knows of its room. */
export type RoomReport = Readonly<z.infer<typeof roomReportSchema>>;

/** What whoever has said nothing yet has reported. */
export const NO_REPORT: RoomReport = {
  heads: [],
  heard: [],
  suspects: [],
  admin_peer_id: null,
  term: 0,
  agreed_term: 0,
  partitioned: false,
  cut_off: [],
  agreed: [],
  joining: [],
};

/** I live, and this is new since my last heartbeat on this link: what is left out is as it was. */
export const heartbeatSchema = roomReportSchema.exactPartial().extend({
  type: z.literal("heartbeat"),
  /** Milliseconds since the last sign of life of each that is `heard`, on the sender's clock. */
  ages: z.array(z.int().min(0)).max(NAMED_MAX),
});
/** I live, and this is new. */
export type Heartbeat = z.infer<typeof heartbeatSchema>;
