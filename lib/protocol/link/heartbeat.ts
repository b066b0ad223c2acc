/**
 * Heartbeats between workers. Each carries a delta-encoded room report: the first heartbeat on a
 * link is complete, and later ones have only the fields that changed.
 */

import { z } from "zod";
import { KNOWN_WORKERS_MAX } from "../../base/limits.ts";
import { peerIdSchema } from "../name/name.ts";

/**
 * Maximum heads per message. A room has one head per author; beyond this limit, those of the most
 * recent writers are sent. Higher: longer heartbeats.
 */
export const HEADS_MAX = 64;
/** A room state version: the first 16 hexadecimal digits of each Automerge head. */
export const headsSchema = z.array(z.string().regex(/^[0-9a-f]{16}$/)).max(HEADS_MAX);

/** Maximum workers in each list of a report. */
const NAMED_MAX = KNOWN_WORKERS_MAX;
const peerIds = z.array(peerIdSchema).max(NAMED_MAX);

/** A worker that the sender has evidence of being alive. */
export const heardWorkerSchema = z.object({
  peer_id: peerIdSchema,
  incarnation: z.int().min(0),
  /** Whether the sender heard it on a direct link. */
  direct: z.boolean(),
});
export type HeardWorker = z.infer<typeof heardWorkerSchema>;

/** A worker's view of its room. */
export const roomReportSchema = z.object({
  heads: headsSchema,
  /** Workers that the sender knows to be alive, directly or through gossip. */
  heard: z.array(heardWorkerSchema).max(NAMED_MAX),
  /** Workers that the sender suspects, so that they can refute the suspicion. */
  suspects: peerIds,
  /** The admin that the sender follows. */
  admin_peer_id: peerIdSchema.nullable(),
  term: z.int().min(0),
  /** The term in which the sender last saw a majority of the room. */
  agreed_term: z.int().min(0),
  /** Whether the sender is cut off from the majority, even if the server is its witness. */
  partitioned: z.boolean(),
  /** Whether the sender, although partitioned, would claim the admin role at the server. */
  seeks_witness: z.boolean(),
  /** Workers that have reported themselves as partitioned. */
  cut_off: peerIds,
  /** The sender's voter set. New and partitioned workers adopt it. */
  agreed: peerIds,
  /** Members that the sender knows of but that do not vote yet. */
  joining: peerIds,
});
export type RoomReport = Readonly<z.infer<typeof roomReportSchema>>;

/** The baseline for the first heartbeat on a link. */
export const NO_REPORT: RoomReport = {
  heads: [],
  heard: [],
  suspects: [],
  admin_peer_id: null,
  term: 0,
  agreed_term: 0,
  partitioned: false,
  seeks_witness: false,
  cut_off: [],
  agreed: [],
  joining: [],
};

/**
 * A liveness signal and a report delta. Omitted fields are unchanged since the last heartbeat on
 * this link.
 */
export const heartbeatSchema = roomReportSchema.exactPartial().extend({
  type: z.literal("heartbeat"),
  /** For each worker in `heard`, the age of the evidence in milliseconds, on the sender's clock. */
  ages: z.array(z.int().min(0)).max(NAMED_MAX),
});
export type Heartbeat = z.infer<typeof heartbeatSchema>;
