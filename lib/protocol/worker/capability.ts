/**
 * Optional features that a worker advertises in its hello and in its entry, so that versions can
 * mix.
 */

import { declaredProperties, propertyOf } from "./property.ts";
import type { Metadata, Properties } from "./worker.ts";

/**
 * - `queue`: serves the queue in the room state.
 * - `gpus`: understands that a queued job may need several GPUs.
 * - `progress`: reports its jobs' progress to any member.
 * - `records`: keeps the ledger and a timeline.
 * - `copies`: runs movable jobs, keeps copies of others' jobs, and fetches files from other
 *   workers.
 * - `dial_back`: connects to a port that a client announces.
 * - `room_queries`: answers `query_room`, and understands the server's `standalone_changed`.
 * - `snapshots`: drops a worker's history when that worker compacts it.
 * - `video_sources`: verifies the videos on its mounts by content or shape.
 * - `tasks`: keeps tasks from their submission, and lets keepers collect its runs.
 * - `models`: keeps published models, and passes them to the tasks that depend on them.
 * - `model_downloads`: answers `copy_fetch` for a published model, to any member.
 * - `early_uploads`: accepts the start of a file before its digest is known.
 * - `stop_model`: stops one of the models that a run trains in order.
 * - `trainer_table`: refuses jobs that its sleap-nn rejects or gets wrong, and obeys `trainer_version`.
 * - `rendering`: exports predictions as `mp4`, or refuses a job if it cannot.
 * - `smaller_batches`: halves the batch size if the GPU runs out of memory, and obeys `auto_batch_size`.
 * - `filters`: applies filters to existing predictions, or refuses a job if it cannot.
 * - `copy_checks`: compares a task's record with its disk, and copies a lost result again.
 * - `exports`: obeys `export_only`, and runs such a job in a CPU slot.
 */
export type Capability =
  | "queue"
  | "gpus"
  | "progress"
  | "records"
  | "dial_back"
  | "room_queries"
  | "copies"
  | "video_sources"
  | "tasks"
  | "models"
  | "model_downloads"
  | "early_uploads"
  | "stop_model"
  | "trainer_table"
  | "rendering"
  | "smaller_batches"
  | "filters"
  | "copy_checks"
  | "exports"
  | "snapshots";

/** The capabilities of this version. */
const KNOWN: readonly Capability[] = [
  "queue",
  "gpus",
  "progress",
  "records",
  "dial_back",
  "room_queries",
  "copies",
  "snapshots",
  "video_sources",
  "tasks",
  "models",
  "model_downloads",
  "early_uploads",
  "stop_model",
  "trainer_table",
  "rendering",
  "smaller_batches",
  "filters",
  "copy_checks",
  "exports",
];

/** Returns the property that advertises this version's capabilities. */
export function capabilityProperties(): Properties {
  return declaredProperties({ capabilities: [...KNOWN] });
}

/** Whether a worker advertises `capability`. */
export function isCapable(metadata: Metadata, capability: Capability): boolean {
  return propertyOf(metadata, "capabilities")?.includes(capability) ?? false;
}
