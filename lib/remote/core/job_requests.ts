/** Defines the types of a client's job requests and of the worker's replies. */

import type { JobFromClient, JobFromWorker } from "../../protocol/link/job_message.ts";
import type { TransferMessage } from "../../protocol/link/transfer_message.ts";
import type { UnknownRequest } from "../../protocol/link/unknown_request.ts";

/** A request that expects a reply. */
export type ClientRequest = Extract<
  JobFromClient,
  { type: "job_reserve" | "job_start" | "job_follow" | "job_cancel" | "job_stop" }
>;
/**
 * A reply. A successful `job_start` has none: the job's first event, `job_accepted`, confirms it.
 */
export type Answer =
  | Extract<JobFromWorker, { type: "job_lease" | "job_refused" | "job_following" }>
  | UnknownRequest;
/** A worker's refusal, with its reason. */
export type JobRefusedAnswer = Extract<JobFromWorker, { type: "job_refused" }>;
/** A worker's confirmation that it would run a job. */
export type JobSuitableAnswer = Extract<JobFromWorker, { type: "job_suitable" }>;

/** A request before its request ID and job ID are filled in. */
export type WithoutIds<Asked> = Asked extends ClientRequest ? Omit<Asked, "request_id" | "job_id">
  : never;

/** Any message that a worker may send to the client of a job. */
export type WorkerJobMessage = JobFromWorker | TransferMessage | UnknownRequest;
