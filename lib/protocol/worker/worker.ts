/** Schemas of the entry that a worker publishes about itself. */

import { z } from "zod";
import { METADATA_BYTES_MAX, SLOTS_MAX } from "../../base/limits.ts";
import { utf8Length } from "../../base/utf8.ts";
import { shownPassSchema } from "../member/pass.ts";
import { jobIdSchema, peerIdSchema } from "../name/name.ts";
import { propertyOf } from "./property.ts";

/** A worker's status. `left` means that it shut down gracefully. */
export const workerStatusSchema = z.enum([
  "available",
  "reserved",
  "busy",
  "draining",
  "maintenance",
  "left",
]);
export type WorkerStatus = z.infer<typeof workerStatusSchema>;

/** The value of a metadata property. */
export const propertySchema = z.union([
  z.string().max(512),
  z.number(),
  z.boolean(),
  z.null(),
  z.array(z.string().max(512)).max(64),
]);
export type Property = z.infer<typeof propertySchema>;

const propertiesSchema = z.record(z.string().min(1).max(64), propertySchema);
/** Named properties of a peer or a GPU. `property.ts` declares a worker's. */
export type Properties = z.infer<typeof propertiesSchema>;

/** The tags and properties that queries can filter on. */
export const metadataSchema = z.object({
  tags: z.array(z.string().min(1).max(64)).max(32).default([]),
  properties: propertiesSchema.default({}),
}).refine(
  (metadata) => utf8Length(JSON.stringify(metadata)) <= METADATA_BYTES_MAX,
  `Metadata must be at most ${METADATA_BYTES_MAX} bytes`,
);
export type Metadata = z.infer<typeof metadataSchema>;

/** The job that occupies a worker or slot. */
export const currentJobSchema = z.object({
  job_id: jobIdSchema,
  client_id: peerIdSchema,
  /** The pass that the client proved in its handshake. Absent for the owner's invite. */
  pass: shownPassSchema.optional(),
});
export type CurrentJob = z.infer<typeof currentJobSchema>;

/**
 * Maximum size of one slot's properties as JSON. Higher: larger worker lists; lower: a GPU's fault
 * text does not fit.
 */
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
   * Present only with several GPUs. `status` and `current_job` then repeat one slot, a free one if
   * possible. Read it with `slotsOf`, which handles both cases.
   */
  slots: z.array(slotEntrySchema).min(1).max(SLOTS_MAX).exactOptional(),
});
export type WorkerEntry = z.infer<typeof workerEntrySchema>;

/** A worker as a query reports it: its entry, and the answering peer's view of its liveness. */
export const workerViewSchema = workerEntrySchema.extend({
  is_admin: z.boolean(),
  /** Whether the answering peer considers it alive. */
  alive: z.boolean(),
  /** Milliseconds since the answering peer last heard of it. Null if it never has. */
  last_heard_ms: z.number().min(0).nullable(),
});
export type WorkerView = z.infer<typeof workerViewSchema>;

/**
 * Returns the memory of a worker's largest GPU in MB, or 0 if it reports none. Elections and
 * filters use this value.
 */
export function gpuMemoryMb(metadata: Pick<Metadata, "properties">): number {
  return propertyOf(metadata, "gpu_memory_mb") ?? 0;
}
