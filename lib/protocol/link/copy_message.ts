/**
 * Messages for copying a job's files from a worker, either to the job's keeper or to another worker
 * that is about to run it. The copier connects as a client, and the bytes travel in a transfer with
 * the purpose `copy`.
 */

import { z } from "zod";
import { CHECKPOINT_NAME, CHECKPOINTS_MAX } from "../job/checkpoint.ts";
import { jobSpecSchema } from "../job/job_spec.ts";
import { fileEntrySchema, FILES_MAX, manifestSchema, relativePathSchema } from "../job/manifest.ts";
import { epochCountSchema } from "../job/run.ts";
import { taskRecordSchema } from "../job/task.ts";
import { jobIdSchema, peerIdSchema, sha256Schema } from "../name/name.ts";

/**
 * Maximum files per job that may come from other workers. Higher: one query costs more disk reads.
 */
export const GRANTS_MAX = 64;

const job = { job_id: jobIdSchema };
/** A keeper proves that it holds the job's mandate. */
const provenJob = { ...job, proof: z.string().length(43).optional() };

const fileGrantSchema = fileEntrySchema.pick({ bytes: true, sha256: true })
  .extend({ proof: sha256Schema });
/** A client's permission for one worker to fetch one file for one job. */
export type FileGrant = z.infer<typeof fileGrantSchema>;
const grants = z.array(fileGrantSchema).min(1).max(GRANTS_MAX);

/** Copy requests from a client. */
export const copyFromClientSchema = z.discriminatedUnion("type", [
  /**
   * From the owner or a keeper: requests the run's specification and subscribes to its progress.
   */
  z.object({ type: z.literal("copy_watch"), ...provenJob }),
  /**
   * From the owner or a keeper: requests the run's inputs or checkpoints. Any member may request the
   * inputs of a publication.
   */
  z.object({
    type: z.literal("copy_fetch"),
    ...provenJob,
    files: z.enum(["inputs", "checkpoints"]),
  }),
  /** Hands a task over to a keeper, which answers `task_wanted`, `task_held` or `task_refused`. */
  z.object({
    type: z.literal("task_offer"),
    ...job,
    spec: jobSpecSchema,
    inputs: manifestSchema,
    record: taskRecordSchema,
    /** False for a task that has finished: the keeper then copies only its results. */
    has_inputs: z.boolean(),
    checkpoints: z.array(fileEntrySchema).max(CHECKPOINTS_MAX).refine(
      (files) => files.every(({ path }) => CHECKPOINT_NAME.test(path)),
      "Must be checkpoints",
    ),
    epochs: epochCountSchema,
    /** Set to bypass caches and mounts. */
    is_fresh: z.literal(true).exactOptional(),
  }),
  /** Asks a keeper for the note that the owner has attached to a task. */
  z.object({ type: z.literal("task_note"), ...job }),
  /** Tells a keeper to withdraw a published model. */
  z.object({ type: z.literal("copy_wish"), ...job, wish: z.literal("cancel") }),
  /**
   * Asks the worker that granted the lease to fetch these files from other workers that are closer
   * than the client.
   */
  z.object({
    type: z.literal("files_gather"),
    ...job,
    grants,
    round_trip_ms: z.number().min(0),
    /** The worker that most likely has them. */
    hint: peerIdSchema.exactOptional(),
  }),
  /** From that worker to another: asks which of these files it has. */
  z.object({ type: z.literal("files_query"), ...job, grants }),
  /** From that worker to another: requests these files. */
  z.object({ type: z.literal("files_fetch"), ...job, grants }),
]);
export type CopyFromClient = z.infer<typeof copyFromClientSchema>;

/** A worker's answers to copy requests. */
export const copyFromWorkerSchema = z.discriminatedUnion("type", [
  /** The run's specification and inputs. */
  z.object({ type: z.literal("copy_order"), ...job, spec: jobSpecSchema, inputs: manifestSchema }),
  /** The run's progress. */
  z.object({
    type: z.literal("copy_progress"),
    ...job,
    epochs: epochCountSchema,
    checkpoints: z.array(z.string().regex(CHECKPOINT_NAME)).max(CHECKPOINTS_MAX),
    /** Whether a worker on another machine has a copy. */
    is_kept: z.boolean(),
    /** True once no further checkpoint will be written. */
    is_over: z.boolean(),
  }),
  /** The answer to `files_query`. */
  z.object({ type: z.literal("files_had"), ...job, files: z.array(sha256Schema).max(GRANTS_MAX) }),
  /** Reports the bytes received from another worker. */
  z.object({
    type: z.literal("files_progress"),
    ...job,
    from: peerIdSchema,
    bytes: z.int().min(0),
    bytes_max: z.int().min(0),
  }),
  /** The files of an offered task that the keeper lacks. A transfer of exactly these follows. */
  z.object({
    type: z.literal("task_wanted"),
    ...job,
    paths: z.array(relativePathSchema).max(FILES_MAX),
  }),
  /** The task and its files are on the keeper's disk. */
  z.object({ type: z.literal("task_held"), ...job, record: taskRecordSchema }),
  /** The keeper refuses the task. An immediate retry would not help. */
  z.object({ type: z.literal("task_refused"), ...job, reason: z.string().max(1_000) }),
  /** The answer to `task_note`. */
  z.object({ type: z.literal("task_noted"), ...job, note: z.string().nullable() }),
  /** The answer to `copy_wish` and `files_gather`. */
  z.object({ type: z.literal("copy_done"), ...job }),
  /** Refuses any of these requests. */
  z.object({ type: z.literal("copy_refused"), ...job, reason: z.string().max(1_000) }),
]);
export type CopyFromWorker = z.infer<typeof copyFromWorkerSchema>;
