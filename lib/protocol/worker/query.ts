/** Schemas of worker queries and their answers. `match.ts` evaluates the filters. */

import { z } from "zod";
import { KNOWN_WORKERS_MAX } from "../../base/limits.ts";
import { peerIdSchema } from "../name/name.ts";
import { WAITING_LISTED_MAX, waitingSchema } from "./queue_message.ts";
import { propertySchema, workerStatusSchema, workerViewSchema } from "./worker.ts";

const comparableSchema = z.union([z.number(), z.string().max(512)]);

/** Conditions on one property. All of them must hold. */
export const conditionSchema = z.strictObject({
  $eq: propertySchema.optional(),
  $ne: propertySchema.optional(),
  $gte: comparableSchema.optional(),
  $lte: comparableSchema.optional(),
  $gt: comparableSchema.optional(),
  $lt: comparableSchema.optional(),
  $in: z.array(propertySchema).max(64).optional(),
});
export type Condition = z.infer<typeof conditionSchema>;

/** The filters of a query. Empty filters match every worker that has not left. */
export const filtersSchema = z.object({
  role: z.enum(["worker", "client", "peer"]).optional(),
  status: workerStatusSchema.optional(),
  /** Minimum GPU memory in MB. */
  min_gpu_memory_mb: z.number().min(0).optional(),
  /** The worker must have all of these tags. */
  tags: z.array(z.string().min(1).max(64)).max(32).optional(),
  /** A bare value means `$eq`. */
  properties: z.record(z.string().min(1).max(64), z.union([conditionSchema, propertySchema]))
    .optional(),
});
export type Filters = z.infer<typeof filtersSchema>;

/** Maximum workers per answer, including those that left recently. */
export const WORKERS_LISTED_MAX = KNOWN_WORKERS_MAX;

/** The answer to a query, from a worker or the server. */
export const workerListSchema = z.object({
  /** Best first: GPU memory descending, then peer id. */
  workers: z.array(workerViewSchema).max(WORKERS_LISTED_MAX),
  /**
   * Workers omitted to fit the size limit, or because the answering worker has just started and does
   * not know them yet. Absent if there are none.
   */
  left_out: z.int().min(1).optional(),
  /** Workers that have not left, before the filters. */
  total_count: z.int().min(0),
  admin_peer_id: peerIdSchema.nullable(),
  term: z.int().min(0),
  /** True if the answering peer has neither a majority nor the server as its witness, so the list may be outdated. */
  stale: z.boolean(),
  /** How long it has been partitioned, or 0. */
  stale_ms: z.number().min(0),
  /** Queued requests, in order. Absent if there are none, or if the server answered. */
  waiting: z.array(waitingSchema).max(WAITING_LISTED_MAX).optional(),
});
export type WorkerList = z.infer<typeof workerListSchema>;
