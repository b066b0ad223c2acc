/** Task IDs, and the description and record of a task that keepers and clients exchange. */

import { z } from "zod";
import { codedEnd, codedRecord, codedTrouble } from "../compat/sentences.ts";
import { isJobId, type JobId } from "../../base/id.ts";
import { shownPassSchema } from "../member/pass.ts";
import { jobIdSchema, peerIdSchema, sha256Schema } from "../name/name.ts";
import { suspectSchema } from "../worker/queue_message.ts";
import { publicationSchema } from "./publication.ts";
import { DEPENDENCIES_MAX, jobOfRunId, mandateSchema, RUNS_MAX, taskTermsSchema } from "./run.ts";

/** Tasks in one job. A task's number must fit into its ID. */
export const TASKS_MAX = 10_000;
/** Workers that one record names as holders. Higher: larger records; lower: backups end sooner. */
export const HOLDERS_MAX = 32;
/** Runs in one record. Both sides of a partition may use the same run number. */
export const RECORDED_RUNS_MAX = 2 * RUNS_MAX;
/** Characters of a reason in a record. */
export const RECORDED_REASON_MAX = 1_000;

/**
 * Returns the ID of a batch's task, counted from 1. The only task of other jobs has the job's ID.
 *
 * @throws {Error} If the job's ID is too long to add a number.
 */
export function taskIdIn(jobId: JobId, number: number): JobId {
  const id = `${jobId}t${number}`;
  if (isJobId(id)) return id;
  throw new Error(`The job ID ${jobId} is too long to add a task number`);
}

/** Returns the job that a task or run belongs to. */
export function parentJobId(id: JobId): JobId {
  const jobId = jobOfRunId(id).replace(/(?<=^job-.{12})t\d+$/, "");
  return isJobId(jobId) ? jobId : id;
}

/** The inverse of {@linkcode taskIdIn}. A job's only task has number 1. */
export function taskNumber(id: JobId): number {
  return Number(id.slice(parentJobId(id).length + 1) || 1);
}

/** Orders the tasks of one job by their numbers. */
export function compareTaskIds(one: JobId, other: JobId): number {
  return one.length - other.length || (one < other ? -1 : Number(one > other));
}

/** The state of a task or a job. */
export type TaskState = "queued" | "running" | "succeeded" | "failed" | "cancelled";

const timeSchema = z.number().min(0).max(8e15);
const reasonSchema = z.string().max(RECORDED_REASON_MAX);

/** The facts about a task that never change. They contain no secret. */
export const taskInfoSchema = taskTermsSchema.extend({
  id: jobIdSchema,
  owner: z.object({ client_id: peerIdSchema, pass: shownPassSchema.optional() }),
  kind: z.string().max(32),
  run_name: z.string().max(64),
  grace_ms: mandateSchema.shape.grace_ms,
  /** The tasks whose results are among its inputs. */
  after: z.array(jobIdSchema).max(DEPENDENCIES_MAX),
  /** Set if the task is a publication. */
  model: publicationSchema.exactOptional(),
});
export type TaskInfo = z.infer<typeof taskInfoSchema>;

const runEndSchema = z.object({
  state: z.enum(["lost", "cancelled", "failed", "succeeded"]),
  at_ms: timeSchema,
  reason: reasonSchema.exactOptional(),
  /** Set if it was lost to an error that points to its machine. */
  suspect: suspectSchema.exactOptional(),
  /** The digest of the results' manifest, if it succeeded. */
  digest: sha256Schema.exactOptional(),
  stopped_early: z.literal(true).exactOptional(),
  /** Set if a keeper has only presumed it lost. The worker's return or report removes such an end. */
  is_presumed: z.literal(true).exactOptional(),
  /** Set if it failed only because `stop` came before it had any result. */
  has_no_result: z.literal(true).exactOptional(),
}).overwrite(codedEnd);
/** How a run ended. */
export type RunOutcome = z.infer<typeof runEndSchema>;

const correctionSchema = z.object({
  worker: peerIdSchema,
  /** Incremented with each change. */
  version: z.int().min(1).max(2 ** 31),
  state: z.enum(["stored", "lost", "removed"]),
});
/** What has become of one worker's files of a run. */
export type Correction = z.infer<typeof correctionSchema>;
/** `removed` files were deleted on purpose. `lost` ones are gone for any other reason. */
export type CopyState = Correction["state"];

const runSchema = z.object({
  number: z.int().min(1).max(RUNS_MAX),
  worker: peerIdSchema,
  at_ms: timeSchema,
  /** The result digest of each task in `after` that this run read. */
  origins: z.array(sha256Schema).max(DEPENDENCIES_MAX).exactOptional(),
  end: runEndSchema.exactOptional(),
  /** How often its presumed loss was withdrawn. A presumption from a record with a lower count is void. */
  returns: z.int().min(1).max(2 ** 31).exactOptional(),
  /** The holders that have ever stored its log and results. */
  copies: z.array(peerIdSchema).max(HOLDERS_MAX),
  /** Overrides what `worker` and `copies` imply. */
  corrections: z.array(correctionSchema).max(HOLDERS_MAX).exactOptional(),
  is_fetched: z.literal(true).exactOptional(),
});
/** One attempt to run a task on one worker. */
export type Run = z.infer<typeof runSchema>;

const holderSchema = z.object({
  worker: peerIdSchema,
  /** Incremented with each change. */
  version: z.int().min(0).max(2 ** 31),
  /** The holder with the lowest rank starts the runs. */
  rank: z.int().min(0).max(2 ** 31),
  has: z.enum(["nothing", "record", "inputs"]),
});
/** A worker that keeps a task. */
export type Holder = z.infer<typeof holderSchema>;

/** The history of a task. Replicas of a record merge in any order. */
export const taskRecordSchema = z.object({
  holders: z.array(holderSchema).max(HOLDERS_MAX),
  runs: z.array(runSchema).max(RECORDED_RUNS_MAX),
  request: z.enum(["stop", "cancel"]).exactOptional(),
  /** Why it can never start. */
  failure: reasonSchema.exactOptional(),
  /** Set if `failure` is that the model or results that it depends on are out of reach. */
  lacks_dependency: z.literal(true).exactOptional(),
  /** Why the last attempt to start it failed. */
  trouble: z.object({
    at_ms: timeSchema,
    reason: reasonSchema,
    /** Set if no worker could store it. That trouble ends when one does. */
    is_unkept: z.literal(true).exactOptional(),
  }).overwrite(codedTrouble).exactOptional(),
  /** The workers that were sent the inputs and are no holders. Their answer may have been lost. */
  offered_to: z.array(peerIdSchema).max(HOLDERS_MAX).exactOptional(),
  /** Set once the submitting computer has deleted its copy of the order, and so cannot start a run. */
  is_acknowledged: z.literal(true).exactOptional(),
  /** Set once a keeper has evicted inputs that the submitting computer can send again. */
  was_evicted: z.literal(true).exactOptional(),
  /** Set if its whole job was ended by a computer that did not know all the job's tasks. */
  job_request: z.enum(["stop", "cancel"]).exactOptional(),
  /** How many tasks of its job were submitted, once it is certain that no more follow. */
  job_size: z.int().min(1).max(TASKS_MAX).exactOptional(),
  /** How many inputs of its job were unusable. Any others without a task were cancelled. */
  job_rejected: z.int().min(1).max(TASKS_MAX).exactOptional(),
  /** How many tasks of its job were cancelled before any worker had them. */
  job_withdrawn: z.int().min(1).max(TASKS_MAX).exactOptional(),
}).overwrite(codedRecord);
/** All that has happened to a task. */
export type TaskRecord = z.infer<typeof taskRecordSchema>;
