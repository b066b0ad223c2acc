/**
 * Mesh messages between workers, one JSON object each. The sender is always the link's
 * authenticated peer, never a field of the message.
 */

import { z } from "zod";
import { KNOWN_WORKERS_MAX } from "../../base/limits.ts";
import { linkIdSchema, peerIdSchema, requestIdSchema } from "../name/name.ts";
import { answerSchema, candidateSchema, offerSchema } from "../signal/link_signal.ts";
import { metadataSchema } from "../worker/worker.ts";
import { headsSchema, heartbeatSchema } from "./heartbeat.ts";
import { unknownRequestSchema } from "./unknown_request.ts";

/**
 * Maximum actors in a state request. Higher: longer requests; lower: old rooms need more rounds to
 * sync.
 */
export const HELD_ACTORS_MAX = 4_096;
/**
 * A version vector: the number of changes held per Automerge actor. Changes are numbered from 1,
 * without gaps.
 */
export const heldSchema: z.ZodType<Record<string, number>, Record<string, number>> = z.record(
  z.string().regex(/^[0-9a-f]{2,64}$/),
  z.int().min(1),
).refine(
  (held) => Object.keys(held).length <= HELD_ACTORS_MAX,
  `Must have at most ${HELD_ACTORS_MAX} actors`,
);

/** One change to the room state, signed by the worker that made it (docs/dev/mesh.md#room-state). */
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
export type SignedChange = z.infer<typeof signedChangeSchema>;

/**
 * Proof of equivocation: two different changes that one worker signed with the same sequence
 * number.
 */
export const equivocationSchema = z.tuple([signedChangeSchema, signedChangeSchema]);
export type Equivocation = z.infer<typeof equivocationSchema>;

/** A worker's identity and metadata, as sent in introductions. */
export const peerInfoSchema = z.object({
  peer_id: peerIdSchema,
  incarnation: z.int().min(0),
  metadata: metadataSchema,
});
export type PeerInfo = z.infer<typeof peerInfoSchema>;

const route = { from_peer_id: peerIdSchema, to_peer_id: peerIdSchema, link_id: linkIdSchema };
const peerInfos = z.array(peerInfoSchema).max(KNOWN_WORKERS_MAX);

/** Carries changes to the room state, to other workers and to watching clients. */
export const stateBroadcastSchema = z.object({
  type: z.literal("state_broadcast"),
  changes: z.array(signedChangeSchema).max(64),
  /** Set if the size limit cut the answer short, so the receiver should ask again. */
  more: z.boolean().optional(),
});
/** Spreads proof that a worker has equivocated. */
export const equivocationMessageSchema = z.object({
  type: z.literal("equivocation"),
  proof: equivocationSchema,
});

/**
 * An operator's statement that these workers are permanently gone. A client sends it to one worker,
 * which forwards it to the others.
 */
export const forgetWorkersSchema = z.object({
  type: z.literal("forget_workers"),
  peer_ids: z.array(peerIdSchema).min(1).max(KNOWN_WORKERS_MAX),
});

/** Any mesh message. */
export const meshMessageSchema = z.discriminatedUnion("type", [
  /** From the admin to a newcomer: the other workers to dial. */
  z.object({
    type: z.literal("mesh_peer_list"),
    peer_ids: z.array(peerIdSchema).max(KNOWN_WORKERS_MAX),
    peer_metadata: z.record(z.string(), metadataSchema),
    peers: peerInfos,
  }),
  /** From the admin to the other workers: announces a newcomer. */
  z.object({ type: z.literal("mesh_peer_joined"), peer: peerInfoSchema }),
  /** WebRTC signaling, which an intermediate worker forwards to `to_peer_id`. */
  z.object({ type: z.literal("mesh_offer"), ...route, offer: offerSchema }),
  z.object({ type: z.literal("mesh_answer"), ...route, answer: answerSchema }),
  z.object({ type: z.literal("mesh_ice_candidate"), ...route, candidate: candidateSchema }),
  /** The intermediate worker has no link to the target. */
  z.object({
    type: z.literal("mesh_undeliverable"),
    to_peer_id: peerIdSchema,
    link_id: linkIdSchema,
  }),
  heartbeatSchema,
  /** A direct probe, as in SWIM. */
  z.object({ type: z.literal("probe"), request_id: requestIdSchema }),
  z.object({ type: z.literal("probe_ack"), request_id: requestIdSchema }),
  /** An indirect probe: asks the receiver to probe a suspect on the sender's behalf. */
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
  /** Checks that the winner of an election responds, before following it. */
  z.object({ type: z.literal("admin_verify"), request_id: requestIdSchema }),
  z.object({
    type: z.literal("admin_verify_ack"),
    request_id: requestIdSchema,
    term: z.int().min(0),
  }),
  stateBroadcastSchema,
  /**
   * Requests missing changes. Heads alone are not enough: a peer that does not know them would
   * resend its oldest changes forever. So `held` adds a version vector. Changes named in `wants`
   * are sent regardless of `held`, because an equivocating author may have signed another change
   * with the same number.
   */
  z.object({
    type: z.literal("state_request"),
    heads: headsSchema,
    held: heldSchema.default({}),
    wants: headsSchema.default([]),
  }),
  equivocationMessageSchema,
  /** A graceful leave, which spares the others the failure detection timeout. */
  z.object({ type: z.literal("leave"), incarnation: z.int().min(0) }),
  forgetWorkersSchema,
  unknownRequestSchema,
]);
export type MeshMessage = z.infer<typeof meshMessageSchema>;
