/**
 * What workers say to each other on their links, one JSON object a message. The sender is the link's
 * peer; a name inside a message says whom it is about, never who speaks.
 */

import { z } from "zod";
import { KNOWN_WORKERS_MAX } from "../../base/limits.ts";
import { linkIdSchema, peerIdSchema, requestIdSchema } from "../name/name.ts";
import { answerSchema, candidateSchema, offerSchema } from "../signal/link_signal.ts";
import { metadataSchema } from "../worker/worker.ts";
import { headsSchema, heartbeatSchema } from "./heartbeat.ts";
import { unknownRequestSchema } from "./unknown_request.ts";

/** Lives whose changes a request counts. Higher: longer requests; lower: old rooms sync in more steps. */
export const HELD_ACTORS_MAX = 4_096;
/** How many changes of each Automerge actor are held: they are numbered from 1, without gaps. */
export const heldSchema: z.ZodType<Record<string, number>, Record<string, number>> = z.record(
  z.string().regex(/^[0-9a-f]{2,64}$/),
  z.int().min(1),
).refine(
  (held) => Object.keys(held).length <= HELD_ACTORS_MAX,
  `Must have at most ${HELD_ACTORS_MAX} actors`,
);

/** One change to the room state, signed by the worker that made it (docs/design/mesh.md#room-state). */
export const signedChangeSchema = z.object({
  author: peerIdSchema,
  incarnation: z.int().min(0),
  /** The author's Ed25519 public key, to which its peer id is bound. */
  public_key: z.string().max(64),
  /** An uncompressed Automerge change chunk, base64. */
  change: z.base64().max(48 * 1024),
  /** Ed25519 over `sleap-rtc/change/1`, the room id and the chunk; base64url. */
  signature: z.string().max(128),
});
/** One change to the room state, signed by the worker that made it. */
export type SignedChange = z.infer<typeof signedChangeSchema>;

/** Two changes that one worker signed under one number: the proof that it lied. */
export const equivocationSchema = z.tuple([signedChangeSchema, signedChangeSchema]);
/** Two changes that one worker signed under one number: the proof that it lied. */
export type Equivocation = z.infer<typeof equivocationSchema>;

/** A worker as another worker knows it. */
export const peerInfoSchema = z.object({
  peer_id: peerIdSchema,
  incarnation: z.int().min(0),
  metadata: metadataSchema,
});
/** A worker as another worker knows it. */
export type PeerInfo = z.infer<typeof peerInfoSchema>;

const route = { from_peer_id: peerIdSchema, to_peer_id: peerIdSchema, link_id: linkIdSchema };
const peerInfos = z.array(peerInfoSchema).max(KNOWN_WORKERS_MAX);

/** Changes to the room state; a late joiner gets those that it lacks, and so does a client that watches. */
export const stateBroadcastSchema = z.object({
  type: z.literal("state_broadcast"),
  changes: z.array(signedChangeSchema).max(64),
  /** Whether the sender has more that was asked for: one message holds only so many bytes. */
  more: z.boolean().optional(),
});
/** That worker lied, and this proves it. */
export const liarProofSchema = z.object({
  type: z.literal("equivocation"),
  proof: equivocationSchema,
});

/** Somebody who knows says that they are gone for good. A client says it to one worker, and that one to the others. */
export const forgetWorkersSchema = z.object({
  type: z.literal("forget_workers"),
  peer_ids: z.array(peerIdSchema).min(1).max(KNOWN_WORKERS_MAX),
});
/** That workers are gone for good. */
export type ForgetWorkers = z.infer<typeof forgetWorkersSchema>;

/** From one worker to another. */
export const meshMessageSchema = z.discriminatedUnion("type", [
  /** Admin to a newcomer: who else there is, so that it can dial them. */
  z.object({
    type: z.literal("mesh_peer_list"),
    peer_ids: z.array(peerIdSchema).max(KNOWN_WORKERS_MAX),
    peer_metadata: z.record(z.string(), metadataSchema),
    peers: peerInfos,
  }),
  /** Admin to the others: a newcomer. */
  z.object({ type: z.literal("mesh_peer_joined"), peer: peerInfoSchema }),
  /** A description or candidate on its way; the admin passes it to `to_peer_id`. */
  z.object({ type: z.literal("mesh_offer"), ...route, offer: offerSchema }),
  z.object({ type: z.literal("mesh_answer"), ...route, answer: answerSchema }),
  z.object({ type: z.literal("mesh_ice_candidate"), ...route, candidate: candidateSchema }),
  /** The admin has no link to the peer that was meant. */
  z.object({
    type: z.literal("mesh_undeliverable"),
    to_peer_id: peerIdSchema,
    link_id: linkIdSchema,
  }),
  heartbeatSchema,
  /** Are you there? */
  z.object({ type: z.literal("probe"), request_id: requestIdSchema }),
  z.object({ type: z.literal("probe_ack"), request_id: requestIdSchema }),
  /** Is that one there? I can't hear it. */
  z.object({
    type: z.literal("probe_request"),
    request_id: requestIdSchema,
    target_peer_id: peerIdSchema,
  }),
  z.object({
    type: z.literal("probe_result"),
    request_id: requestIdSchema,
    target_peer_id: peerIdSchema,
    incarnation: z.int().min(0),
  }),
  /** Will you be the admin? Asked of the winner of an election before it is followed. */
  z.object({ type: z.literal("admin_verify"), request_id: requestIdSchema }),
  z.object({
    type: z.literal("admin_verify_ack"),
    request_id: requestIdSchema,
    term: z.int().min(0),
  }),
  stateBroadcastSchema,
  /**
   * Send me what I lack. By heads alone, one that has not got them could not tell, and would send the
   * oldest changes for ever: so the request also says how many changes of each actor are there. What it
   * names is sent whatever it holds: a liar's may be another under the same number.
   */
  z.object({
    type: z.literal("state_request"),
    heads: headsSchema,
    held: heldSchema.default({}),
    wants: headsSchema.default([]),
  }),
  liarProofSchema,
  /** I go. Said aloud, so that nobody has to find out. */
  z.object({ type: z.literal("leave"), incarnation: z.int().min(0) }),
  forgetWorkersSchema,
  unknownRequestSchema,
]);
/** From one worker to another. */
export type MeshMessage = z.infer<typeof meshMessageSchema>;
