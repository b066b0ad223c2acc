/**
 * Messages between a client that watches a room and the worker that serves it. Changes and
 * equivocation proofs use the mesh's `state_broadcast` and `equivocation` (`mesh_message.ts`).
 */

import { z } from "zod";
import { KNOWN_WORKERS_MAX } from "../../base/limits.ts";
import { SECOND_MS } from "../../base/time.ts";
import { peerIdSchema } from "../name/name.ts";
import { workerListSchema, WORKERS_LISTED_MAX } from "../worker/query.ts";
import type { QueueFromWorker } from "../worker/queue_message.ts";
import { sharesSchema } from "../worker/shares.ts";
import { workerViewSchema } from "../worker/worker.ts";
import { headsSchema } from "./heartbeat.ts";
import type { MeshMessage } from "./mesh_message.ts";

/**
 * Minimum interval between link reports to one client. Higher: rates lag; lower: watching costs
 * more.
 */
export const LINK_QUERY_MS = SECOND_MS;

/** The watched worker's view of another worker's liveness. */
const lifeSchema = workerViewSchema.pick({ peer_id: true, alive: true, last_heard_ms: true });

/** Maximum links per report: enough for a full room and its clients. */
export const LINKS_REPORTED_MAX = KNOWN_WORKERS_MAX;

/**
 * Statistics of one of the watched worker's links. Byte counts are totals since the link opened.
 */
export const linkRowSchema = z.object({
  peer_id: peerIdSchema,
  role: z.enum(["worker", "client"]),
  rtc: z.enum(["native", "werift", "websocket", "worker", "tls"]),
  path: z.enum(["host", "srflx", "relay", "unknown"]),
  /** Round-trip time. Null if none has been measured. */
  rtt_ms: z.number().min(0).nullable(),
  bytes_sent: z.int().min(0),
  bytes_received: z.int().min(0),
});
export type LinkRow = z.infer<typeof linkRowSchema>;

/** Watch requests from a client. */
export const watchFromClientSchema = z.discriminatedUnion("type", [
  /**
   * Starts or renews a subscription: requests the changes missing from `heads`, and new ones until
   * it expires.
   */
  z.object({ type: z.literal("watch"), heads: headsSchema }),
  /** Requests a `link_report`. Ignored if the last one was sent less than `LINK_QUERY_MS` ago. */
  z.object({ type: z.literal("link_query") }),
]);

/** Messages from the watched worker. */
export const watchFromWorkerSchema = z.discriminatedUnion("type", [
  /**
   * The worker's view beyond the room state. Sent with each heartbeat, and immediately when it
   * changes.
   */
  workerListSchema.omit({ workers: true, left_out: true, total_count: true, waiting: true }).extend(
    {
      type: z.literal("watch_report"),
      heads: headsSchema,
      lives: z.array(lifeSchema).max(WORKERS_LISTED_MAX),
    },
  ),
  /** The worker's current links. */
  z.object({
    type: z.literal("link_report"),
    links: z.array(linkRowSchema).max(LINKS_REPORTED_MAX),
  }),
  /**
   * The shares by which the worker orders the queue, so that the client computes the same order.
   */
  z.object({ type: z.literal("watch_shares"), shares: sharesSchema }),
  /** Refuses the subscription. The client should try another worker. */
  z.object({ type: z.literal("watch_refused"), reason: z.string().max(512) }),
]);
export type WatchFromWorker = z.infer<typeof watchFromWorkerSchema>;
/** A worker's view beyond the room state: liveness, admin and term. */
export type WatchReport = Extract<WatchFromWorker, { type: "watch_report" }>;
/** Any message from a worker to a watching client. */
export type SubscriberMessage =
  | QueueFromWorker
  | WatchFromWorker
  | Extract<MeshMessage, { type: "state_broadcast" | "equivocation" }>;
