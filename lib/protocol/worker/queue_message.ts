/**
 * Schemas of queued requests: the messages that join and leave the queue, and its rows in the room
 * state.
 */

import { z } from "zod";
import { SLOTS_MAX, WORKERS_MAX } from "../../base/limits.ts";
import { shownPassSchema } from "../member/pass.ts";
import { haveOneKey } from "../name/identity.ts";
import { jobIdSchema, peerIdSchema } from "../name/name.ts";
import type { JobClient } from "../name/peer_name.ts";
import { prioritySchema } from "./shares.ts";

/**
 * Maximum requests per answer. Higher: longer answers; lower: a busy lab sees only part of its
 * queue.
 */
export const WAITING_LISTED_MAX = 64;
/** The highest queue number, which rows call `ticket`. Later requests get this one too, and are ordered by job ID. */
export const QUEUE_NUMBER_MAX = 2 ** 40;

/** Maximum eligible workers that a request can list. */
export const NAMED_WORKERS_MAX = 8;

/** The largest backlog that a request states. More would not start more workers. */
export const BACKLOG_MAX = WORKERS_MAX * SLOTS_MAX;

/** GPUs and workers that a request avoids. More would not fit into its row. */
export const SUSPECTS_MAX = 3;

/** The UUID of a GPU, or the ID of a worker, that seems to have made a run fail. */
export const suspectSchema = z.string().min(1).max(128);

/** A job's requirements of its worker. */
export const needsSchema = z.object({
  runner: z.string().min(1).max(32),
  /** Minimum GPU memory in MB. */
  min_gpu_memory_mb: z.int().min(0).max(2 ** 31 - 1),
  /** Minimum free GPU memory in MB, if other programs use the GPU. */
  free_gpu_memory_mb: z.int().min(0).max(2 ** 31 - 1).optional(),
  /** Number of GPUs on one worker. Defaults to 1. */
  gpus: z.int().min(1).max(SLOTS_MAX).optional(),
  /** Set if it runs in a CPU slot, whatever the state of the GPUs. */
  cpu_only: z.literal(true).optional(),
  /** Time in ms that the worker must have left; absent if unknown, or if the job can resume elsewhere. */
  duration_ms: z.int().min(0).max(2 ** 31 - 1).optional(),
  /** The only worker that may run it. Null for any. */
  worker: peerIdSchema.nullable(),
  /** The eligible workers, if others have refused it, for example because they lack its videos. */
  workers: z.array(peerIdSchema).min(1).max(NAMED_WORKERS_MAX).optional(),
  /** GPUs and workers that must not run it. */
  suspects: z.array(suspectSchema).min(1).max(SUSPECTS_MAX).optional(),
  /** The requested priority. Defaults to normal. */
  priority: prioritySchema.optional(),
  /** Further tasks with the same needs that queue as soon as this one starts. */
  backlog: z.int().min(0).max(BACKLOG_MAX).optional(),
  /** The job's owner. The queue accepts it only from a worker of the room, which may be a keeper. */
  owner: z.object({
    client_id: peerIdSchema,
    pass: shownPassSchema.pick({ name: true }).optional(),
  }).optional(),
});
export type Needs = z.infer<typeof needsSchema>;

/** One worker's record of a request. Each author has at most one row per job. */
export const queueRowSchema = z.object({
  client_id: peerIdSchema,
  /** As in a worker's `current_job`. */
  pass: shownPassSchema.optional(),
  needs: needsSchema,
  /** Arrival order: lower is earlier, and ties go by job ID. */
  ticket: z.int().min(1).max(QUEUE_NUMBER_MAX),
  /** When it was queued, on the clock of the first worker to record it. */
  queued_at_ms: z.int().min(0),
  /**
   * `waits`: its client is connected to the author. `away`: the client has disconnected. `over`: a
   * tombstone, which ends the request for other authors too.
   */
  standing: z.enum(["waits", "away", "over"]),
});
export type QueueRow = z.infer<typeof queueRowSchema>;

/** Returns the job's owner, whose share, priority hours and holds apply. */
export function ownerOf(request: JobClient & { readonly needs: Needs }): JobClient {
  return request.needs.owner ?? request;
}

/**
 * Whether a job on a slot is that of a request. Members choose job IDs, so the machine must match too.
 * A turn is held for the machine that queued the job, and a lease is in the name of the job's owner.
 */
export function isJobOfRequest(
  job: Pick<Waiting, "job_id" | "client_id">,
  request: Pick<Waiting, "job_id" | "client_id" | "needs">,
): boolean {
  return job.job_id === request.job_id &&
    [request, ownerOf(request)].some(({ client_id }) => haveOneKey(client_id, job.client_id));
}

/** Returns the owner of the job on a slot, which names a keeper instead while it only holds a turn. */
export function slotOwner(
  job: JobClient & Pick<Waiting, "job_id">,
  waiting: readonly Waiting[] = [],
): JobClient {
  const request = waiting.find(({ job_id, client_id }) =>
    job_id === job.job_id && client_id === job.client_id
  );
  return request?.needs.owner ?? job;
}

/**
 * Maximum length of a row as JSON. Workers reject a change with a longer row, and every change that
 * depends on it.
 */
export const ROW_LENGTH_MAX = 1_024;

/** Whether a request fits into a row with any ticket, time and `standing`. */
export function fitsRow(
  { client_id, pass, needs }: Pick<QueueRow, "client_id" | "pass" | "needs">,
): boolean {
  const longest = {
    ticket: QUEUE_NUMBER_MAX,
    queued_at_ms: Number.MAX_SAFE_INTEGER,
    standing: "waits",
  };
  return JSON.stringify({ client_id, pass, needs, ...longest }).length <= ROW_LENGTH_MAX;
}

/** A queued request, as a query reports it. */
export const waitingSchema = queueRowSchema.omit({ standing: true }).extend({
  job_id: jobIdSchema,
  /** Whether its client is connected. If not, it keeps its position but is skipped. */
  is_present: z.boolean(),
  /** The effective priority. It is not high if the person has used up their high-priority hours. */
  priority: prioritySchema.optional(),
  /** Whether it has waited so long that it goes first. */
  is_overdue: z.boolean().optional(),
});
export type Waiting = z.infer<typeof waitingSchema>;

/** A client's request to queue a job. */
export const queueJoinSchema = z.object({
  type: z.literal("queue_join"),
  job_id: jobIdSchema,
  needs: needsSchema,
});

/** Queue messages from a watching client. */
export const queueFromClientSchema = z.discriminatedUnion("type", [
  /** Idempotent, and repeated with each `watch`. */
  queueJoinSchema,
  /** Withdraws the request. */
  z.object({ type: z.literal("queue_leave"), job_id: jobIdSchema }),
]);

/** From the watched worker: the request cannot be queued here, or has left the queue. */
export const queueFromWorkerSchema = z.object({
  type: z.literal("queue_refused"),
  job_id: jobIdSchema,
  reason: z.string().max(512),
  /** Set if another process with the client's key withdrew the request. */
  is_withdrawn: z.boolean().optional(),
});
export type QueueFromWorker = z.infer<typeof queueFromWorkerSchema>;
