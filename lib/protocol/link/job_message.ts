/**
 * Job messages between a client and a worker. The worker is authoritative. It numbers the events of
 * a running job, so that a client that reconnects can request the ones it missed.
 */

import { z } from "zod";
import { codedFailure, codedRefusal } from "../compat/sentences.ts";
import { jobSpecSchema } from "../job/job_spec.ts";
import { LIVE_MODELS_MAX, liveModelSchema, previewIdSchema } from "../job/live_folder.ts";
import { FILES_MAX, manifestSchema, relativePathSchema } from "../job/manifest.ts";
import { missingFileSchema } from "../job/mount.ts";
import { phaseProgressSchema } from "../job/progress.ts";
import { resumptionSchema, trainerVersionSchema } from "../job/run.ts";
import { stageCodeSchema, stageOutcomesSchema } from "../job/stage_outcome.ts";
import { jobIdSchema, requestIdSchema } from "../name/name.ts";
import { suspectSchema } from "../worker/queue_message.ts";

/** Maximum missing files listed in one refusal. */
export const MISSING_MAX = 50;
/** Bytes of a file in one `job_peeked`. Higher: a slow link misses the deadline for an answer. */
export const PEEK_BYTES_MAX = 96 * 1024;

/** Why a worker refuses a job. */
export const jobRefusalSchema = z.enum([
  /** Another job holds the slot. */
  "busy",
  /** The worker is draining or in maintenance. */
  "closed",
  /** This worker has no runner for the job. */
  "no_runner",
  /** The specification or the files cannot be run here. */
  "unsuitable",
  /** The inputs exceed the worker's size limit. */
  "too_large",
  /** The worker knows no such job or lease of this client. */
  "unknown_job",
  /** The job has ended. Follow it to learn the outcome. */
  "over",
]);
export type JobRefusal = z.infer<typeof jobRefusalSchema>;

/**
 * One row of the trainer's log. A loss is null if the trainer wrote none, or if it is not finite
 * (see `is_diverged`).
 */
export const epochSchema = z.object({
  epoch: z.int().min(0),
  train_loss: z.number().nullable(),
  val_loss: z.number().nullable(),
  /** Set if a loss is not finite. */
  is_diverged: z.literal(true).exactOptional(),
  /** Set if the epoch has finished but the trainer has not written its training loss yet. */
  is_over: z.literal(true).exactOptional(),
});
export type Epoch = z.infer<typeof epochSchema>;

/** Whether this row ends an epoch. Otherwise it is the validation pass before training. */
export function isOver({ train_loss, is_diverged, is_over }: Epoch): boolean {
  return train_loss !== null || is_diverged === true || is_over === true;
}

const job = { job_id: jobIdSchema };
/** A job, and optionally the `mandateProof` by which a keeper has access to it. */
const provenJob = { ...job, proof: z.string().length(43).optional() };
/** Fields common to all job events. */
const stamp = {
  ...job,
  /** The attempt number, from 1. */
  attempt: z.int().min(1),
  /** The event's number within the attempt, from 1 and without gaps. */
  sequence: z.int().min(1),
};

/** The events of a running job. The worker stores them for clients that reconnect. */
export const jobEventSchema = z.discriminatedUnion("type", [
  /** The job has started. */
  z.object({
    type: z.literal("job_accepted"),
    ...stamp,
    epochs_max: z.int().min(1).nullable(),
    /** Set if this run resumes an earlier one. */
    resumed: resumptionSchema.exactOptional(),
  }),
  /** An epoch has ended. */
  z.object({ type: z.literal("job_metric"), ...stamp, epoch: epochSchema }),
  /** A line of the trainer's output. */
  z.object({
    type: z.literal("job_log"),
    ...stamp,
    stream: z.enum(["stdout", "stderr"]),
    text: z.string().max(8_192),
    /** Set for the worker's own notices, which clients show at any verbosity. */
    by_worker: z.literal(true).optional(),
    /** Set if the line announces a stage. Earlier releases omit it. */
    stage: stageCodeSchema.optional(),
  }),
  /** The job succeeded. */
  z.object({
    type: z.literal("job_done"),
    ...stamp,
    duration_ms: z.number().min(0),
    results: manifestSchema,
    /** Whether a stop has cut it short. A prediction then lacks frames or exports. */
    stopped_early: z.boolean(),
    /** The version of the trainer that ran it, if known. Earlier releases omit it. */
    trainer_version: trainerVersionSchema.exactOptional(),
    /** The device that the trainer named, such as `cuda`, or several joined by `+`. */
    device: z.string().max(64).exactOptional(),
    /** The revision of the writers of its exports, if it has any. Earlier releases omit it. */
    export_revision: z.int().min(1).exactOptional(),
    /** The codes of the warnings among its results, if any have one. Earlier releases omit it. */
    stage_outcomes: stageOutcomesSchema.optional(),
  }),
  /** The job failed. */
  z.object({
    type: z.literal("job_failed"),
    ...stamp,
    duration_ms: z.number().min(0),
    exit_code: z.int().nullable(),
    reason: z.string().max(1_000),
    /** Set if it failed only because `stop` came before it had any result. */
    has_no_result: z.literal(true).exactOptional(),
    /** Set if its files are a partial result, from which a later prediction can continue. */
    has_frames: z.literal(true).exactOptional(),
  }).overwrite(codedFailure),
  /** The job was cancelled on request. */
  z.object({
    type: z.literal("job_cancelled"),
    ...stamp,
    duration_ms: z.number().min(0),
    /** A cleanup problem, such as a process that still holds the GPU. */
    reason: z.string().max(1_000).optional(),
  }),
  /** The job ended with an unknown outcome, for example because the machine restarted. */
  z.object({
    type: z.literal("job_lost"),
    ...stamp,
    duration_ms: z.number().min(0),
    reason: z.string().max(1_000),
    /** Set if the trainer failed with an error that points to the machine. */
    suspect: suspectSchema.exactOptional(),
  }),
]);
export type JobEvent = z.infer<typeof jobEventSchema>;

/** A periodic keepalive, sent by both sides. */
export const jobAliveSchema = z.object({ type: z.literal("job_alive") });

/** Job requests from a client. */
export const jobFromClientSchema = z.discriminatedUnion("type", [
  /** Requests a lease on a slot. */
  z.object({
    type: z.literal("job_reserve"),
    request_id: requestIdSchema,
    ...job,
    spec: jobSpecSchema,
    inputs: manifestSchema,
    /** Memory in MB that each of the job's GPUs must have. A worker's GPUs may differ. */
    min_gpu_memory_mb: z.int().min(0).optional(),
  }),
  /** Asks whether the worker could run the job, without reserving anything. */
  z.object({
    type: z.literal("job_inquire"),
    request_id: requestIdSchema,
    ...job,
    spec: jobSpecSchema,
    inputs: manifestSchema,
  }),
  /** Releases the lease. */
  z.object({ type: z.literal("job_release"), ...job }),
  /** Starts the job once its inputs are uploaded. */
  z.object({ type: z.literal("job_start"), request_id: requestIdSchema, ...job }),
  /**
   * Replays the events after `after_sequence` (0 for all), then streams new ones. Requires access
   * to the job (`jobAccess`).
   */
  z.object({
    type: z.literal("job_follow"),
    request_id: requestIdSchema,
    ...provenJob,
    after_sequence: z.int().min(0),
  }),
  /** Ends the job and discards its results. Also follows it. */
  z.object({
    type: z.literal("job_cancel"),
    request_id: requestIdSchema,
    ...provenJob,
    /** Set if another run of the task continues. This run then ends as lost. */
    is_replaced: z.literal(true).optional(),
  }),
  /** Ends the job early and keeps the model or the frames so far. Also follows it. */
  z.object({ type: z.literal("job_stop"), request_id: requestIdSchema, ...provenJob }),
  /** Ends the training of one model early. The job continues with its next stage. */
  z.object({
    type: z.literal("job_stop_model"),
    request_id: requestIdSchema,
    ...provenJob,
    /** The index in `model_types`. */
    model: z.int().min(0),
  }),
  /** Requests the results. */
  z.object({ type: z.literal("job_fetch"), ...provenJob }),
  /** Asks for the job's live data or, with `file`, for a part of a preview or of one result. */
  z.object({
    type: z.literal("job_peek"),
    request_id: requestIdSchema,
    ...provenJob,
    file: z.union([previewIdSchema, relativePathSchema]).exactOptional(),
    offset: z.int().min(0).exactOptional(),
  }),
]);
export type JobFromClient =
  | z.infer<typeof jobFromClientSchema>
  | z.infer<typeof jobAliveSchema>;

/** A worker's answers and events. */
export const jobFromWorkerSchema = z.discriminatedUnion("type", [
  /** Grants the slot until the lease expires. */
  z.object({
    type: z.literal("job_lease"),
    request_id: requestIdSchema,
    ...job,
    /** The lease expires after the client has been silent for this long. */
    lease_ms: z.int().min(1),
  }),
  /** Refuses a request. */
  z.object({
    type: z.literal("job_refused"),
    request_id: requestIdSchema,
    ...job,
    code: jobRefusalSchema,
    reason: z.string().max(1_000),
    /** When to retry, if the worker can estimate it. */
    retry_after_ms: z.number().min(0).optional(),
    /** Set if the cause may pass although `code` names a lasting one, such as a full disk. */
    is_temporary: z.literal(true).exactOptional(),
    /** Set if the job is reserved, and has not started yet. */
    is_early: z.literal(true).exactOptional(),
    /** Videos that the worker cannot find. */
    missing: z.array(missingFileSchema).max(MISSING_MAX).exactOptional(),
  }).overwrite(codedRefusal),
  /** The positive answer to `job_inquire`. The negative one is `job_refused`. */
  z.object({
    type: z.literal("job_suitable"),
    request_id: requestIdSchema,
    ...job,
    /** Bytes of the inputs that the worker already has, if it could tell. */
    had_bytes: z.int().min(0).exactOptional(),
    /** For a prediction, identifies the content of the mounted videos that the client lacks. */
    video_digest: z.string().max(64).exactOptional(),
  }),
  /** Confirms a subscription. The next event is number `after_sequence + 1`. */
  z.object({
    type: z.literal("job_following"),
    request_id: requestIdSchema,
    ...job,
    after_sequence: z.int().min(0),
    /** The last event so far, in answer to `job_follow`. */
    last_sequence: z.int().min(0).exactOptional(),
  }),
  /** The worker has stored a `job_stop_model` request. */
  z.object({ type: z.literal("job_model_stopping"), request_id: requestIdSchema, ...job }),
  /** The answer to `job_peek`. */
  z.object({
    type: z.literal("job_peeked"),
    request_id: requestIdSchema,
    ...job,
    models: z.array(liveModelSchema).max(LIVE_MODELS_MAX).exactOptional(),
    /** The paths of the results, once the job has succeeded. */
    results: z.array(relativePathSchema).max(FILES_MAX).exactOptional(),
    /** The file's size, and its bytes from `offset` on. Absent if there is no such file. */
    part: z.object({ size: z.int().min(0), data: z.base64().max(PEEK_BYTES_MAX * 4 / 3) })
      .exactOptional(),
  }),
  /** How far a followed job is. It is not numbered, stored or replayed, and the next one replaces it. */
  z.object({ type: z.literal("job_progress"), ...job, progress: phaseProgressSchema }),
  ...jobEventSchema.options,
]);
export type JobFromWorker =
  | z.infer<typeof jobFromWorkerSchema>
  | z.infer<typeof jobAliveSchema>;

export type JobProgressMessage = Extract<JobFromWorker, { type: "job_progress" }>;
/** A request to stop one model. */
export type JobStopModel = Extract<JobFromClient, { type: "job_stop_model" }>;
/** A request for live data, or for a part of a file. */
export type JobPeek = Extract<JobFromClient, { type: "job_peek" }>;
/** The answer to a {@linkcode JobPeek}. */
export type JobPeeked = Extract<JobFromWorker, { type: "job_peeked" }>;

/** Any job message, in either direction. */
export type JobMessage = JobFromClient | JobFromWorker;
