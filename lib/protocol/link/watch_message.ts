/**
 * What a client that watches a room and the worker it watches say to each other on their link. The
 * changes themselves, and proofs of lies, travel as between workers: `state_broadcast` and `equivocation`
 * of `mesh_message.ts`.
 */

import { z } from "zod";
import { KNOWN_WORKERS_MAX } from "../../base/limits.ts";
import { SECOND_MS } from "../../base/time.ts";
import { peerIdSchema } from "../name/name.ts";
import { workerListSchema, WORKERS_LISTED_MAX } from "../worker/query.ts";
import type { QueueFromClient, QueueFromWorker } from "../worker/queue_message.ts";
import { sharesSchema } from "../worker/shares.ts";
import { workerViewSchema } from "../worker/worker.ts";
import { headsSchema } from "./heartbeat.ts";
import type { MeshMessage } from "./mesh_message.ts";

/** Between two answers to one client about links. Higher: rates lag; lower: watching costs more. */
export const LINK_QUERY_MS = SECOND_MS;

/** What the watched worker holds of another's life. */
const lifeSchema = workerViewSchema.pick({ peer_id: true, alive: true, last_heard_ms: true });

/** Links that a report lists. Higher: longer answers; a full room and its clients fit. */
export const LINKS_REPORTED_MAX = KNOWN_WORKERS_MAX;

/** One link of the watched worker, as it measures it. Bytes count from the link's beginning. */
export const linkRowSchema = z.object({
  peer_id: peerIdSchema,
  role: z.enum(["worker", "client"]),
  rtc: z.enum(["native", "werift", "websocket", "worker", "tls"]),
  path: z.enum(["host", "srflx", "relay", "unknown"]),
  /** Round-trip time in milliseconds; null where the backend has measured none. */
  rtt_ms: z.number().min(0).nullable(),
  bytes_sent: z.int().min(0),
  bytes_received: z.int().min(0),
});
/** One link of the watched worker. */
export type LinkRow = z.infer<typeof linkRowSchema>;

/** From a client, about watching. */
export const watchFromClientSchema = z.discriminatedUnion("type", [
  /** I have these heads; send what I lack, and for a while everything that is new. */
  z.object({ type: z.literal("watch"), heads: headsSchema }),
  /** No more. */
  z.object({ type: z.literal("unwatch") }),
  /** How are your links? Answered at most once in `LINK_QUERY_MS`; else by nothing. */
  z.object({ type: z.literal("link_query") }),
]);

/** From a worker that is watched. */
export const watchFromWorkerSchema = z.discriminatedUnion("type", [
  /** With each heartbeat and at once when it changes: what I know besides the room state. */
  workerListSchema.omit({ workers: true, left_out: true, total_count: true, waiting: true }).extend(
    {
      type: z.literal("watch_report"),
      heads: headsSchema,
      lives: z.array(lifeSchema).max(WORKERS_LISTED_MAX),
    },
  ),
  /** These links I have now, and so they are. */
  z.object({
    type: z.literal("link_report"),
    links: z.array(linkRowSchema).max(LINKS_REPORTED_MAX),
  }),
  /** Order the queue by these from now on, as I do. */
  z.object({ type: z.literal("watch_shares"), shares: sharesSchema }),
  /** I cannot be watched now; try another. */
  z.object({ type: z.literal("watch_refused"), reason: z.string().max(512) }),
]);
/** From a worker that is watched. */
export type WatchFromWorker = z.infer<typeof watchFromWorkerSchema>;
/** What a worker knows of its room besides the room state. */
export type WatchReport = Extract<WatchFromWorker, { type: "watch_report" }>;
/** What a worker says to a client that watches it. */
export type SubscriberMessage =
  | QueueFromWorker
  | WatchFromWorker
  | Extract<MeshMessage, { type: "state_broadcast" | "equivocation" }>;
/** What a client that watches says to the worker. */
export type WatchRequest = z.infer<typeof watchFromClientSchema> | QueueFromClient;
