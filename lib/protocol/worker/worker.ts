/** What a worker says of itself. Knows the words and their limits, not who believes them. */

import { z } from "zod";
import { METADATA_BYTES_MAX, SLOTS_MAX } from "../../base/limits.ts";
import { utf8Length } from "../../base/utf8.ts";
import { shownPassSchema } from "../member/pass.ts";
import { jobIdSchema, peerIdSchema } from "../name/name.ts";

/** What a worker is doing; `left` is one that said goodbye. */
export const workerStatusSchema = z.enum([
  "available",
  "reserved",
  "busy",
  "draining",
  "maintenance",
  "left",
]);
/** What a worker is doing. */
export type WorkerStatus = z.infer<typeof workerStatusSchema>;

/** One fact about a peer. */
export const propertySchema = z.union([
  z.string().max(512),
  z.number(),
  z.boolean(),
  z.null(),
  z.array(z.string().max(512)).max(64),
]);
/** One fact about a peer. */
export type Property = z.infer<typeof propertySchema>;

const propertiesSchema = z.record(z.string().min(1).max(64), propertySchema);
/** Facts about a peer or a GPU, by name. */
export type Properties = z.infer<typeof propertiesSchema>;

/** Tags and properties: what a peer can be found by. */
export const metadataSchema = z.object({
  tags: z.array(z.string().min(1).max(64)).max(32).default([]),
  properties: propertiesSchema.default({}),
}).refine(
  (metadata) => utf8Length(JSON.stringify(metadata)) <= METADATA_BYTES_MAX,
  `Metadata must be at most ${METADATA_BYTES_MAX} bytes`,
);
/** Tags and properties: what a peer can be found by. */
export type Metadata = z.infer<typeof metadataSchema>;

/** The job that a worker is held by. */
export const currentJobSchema = z.object({
  job_id: jobIdSchema,
  client_id: peerIdSchema,
  /** By which the client has proven to be in the room; absent where it has the room's own invite. */
  pass: shownPassSchema.optional(),
});
/** The job that a worker is held by. */
export type CurrentJob = z.infer<typeof currentJobSchema>;

/** The properties of one slot, as JSON. Higher: lists of workers grow; lower: a GPU's fault does not fit. */
const SLOT_BYTES_MAX = 2 * 1024;

/** One GPU of a worker that has several. A job on several GPUs appears in each of its slots. */
export const slotEntrySchema = z.object({
  status: workerStatusSchema,
  current_job: currentJobSchema.nullable(),
  /** `gpu_index`, `gpu_memory_mb`, `free_at_ms` and so on, named as a worker with one GPU names them. */
  properties: propertiesSchema.refine(
    (properties) => utf8Length(JSON.stringify(properties)) <= SLOT_BYTES_MAX,
    `Slot properties must be at most ${SLOT_BYTES_MAX} bytes`,
  ),
});
/** One GPU of a worker that has several. */
export type SlotEntry = z.infer<typeof slotEntrySchema>;
/** What one slot is doing. */
export type SlotWork = Pick<SlotEntry, "status" | "current_job">;

/** A worker's row in the room state. */
export const workerEntrySchema = z.object({
  peer_id: peerIdSchema,
  incarnation: z.int().min(0),
  status: workerStatusSchema,
  current_job: currentJobSchema.nullable(),
  metadata: metadataSchema,
  /**
   * Only where it has several GPUs; `status` and `current_job` are then those of one slot, a free one if
   * possible. Read it with `slotsOf`, which handles both cases.
   */
  slots: z.array(slotEntrySchema).min(1).max(SLOTS_MAX).exactOptional(),
});
/** A worker's row in the room state. */
export type WorkerEntry = z.infer<typeof workerEntrySchema>;

/** A worker as a query shows it: its entry, and what the answering peer knows of its life. */
export const workerViewSchema = workerEntrySchema.extend({
  is_admin: z.boolean(),
  /** Whether the answering peer holds it for living. */
  alive: z.boolean(),
  /** Milliseconds since the answering peer heard of it; null where it never did. */
  last_heard_ms: z.number().min(0).nullable(),
});
/** A worker as a query shows it. */
export type WorkerView = z.infer<typeof workerViewSchema>;

/**
 * The memory of a worker's largest GPU, in MB; 0 where it states none. Elections and filters read it here.
 */
export function gpuMemoryMb(metadata: Pick<Metadata, "properties">): number {
  const stated = metadata.properties["gpu_memory_mb"];
  return typeof stated === "number" && Number.isFinite(stated) ? stated : 0;
}
