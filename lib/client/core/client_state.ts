/** Defines the states of `ClientJob`. */

import type { Instant } from "../../base/time.ts";
import type { ClientJobEnd } from "./client_effect.ts";
import type { ClientRequest } from "./job_requests.ts";

/** The job's stage on its worker, as far as the client knows. It survives reconnects. */
export type JobStage =
  /** The worker has not accepted a request yet. */
  | "new"
  /** The worker has reserved a slot, although the reservation may have expired since. */
  | "reserved"
  /** `job_start` was sent, and its outcome is unknown. */
  | "starting"
  /** The job has started, and its final event has not arrived. */
  | "running"
  /** The job has succeeded. */
  | "done";

/** The client's current activity. Each `until` is a deadline with a pending timer. */
export type ClientActivity =
  /** Connecting to the worker. */
  | { readonly name: "linking" }
  /** Waiting for the reply to a request. */
  | { readonly name: "asking"; readonly request: ClientRequest; readonly until: Instant }
  | { readonly name: "sending" }
  /** Waiting to ask again about a job that somebody else is about to start. */
  | { readonly name: "early"; readonly until: Instant }
  /** Receiving the job's events, with no deadline. */
  | { readonly name: "following" }
  /** Waiting for the lock on the results folder, which another client may hold. */
  | { readonly name: "queueing" }
  /** Waiting for the worker to offer the results. */
  | { readonly name: "fetching"; readonly until: Instant }
  | { readonly name: "receiving" }
  /** Waiting to reconnect after a lost link. */
  | { readonly name: "away"; readonly until: Instant }
  /** Aborted while `job_start` was outstanding, and waiting to learn whether the job started. */
  | {
    readonly name: "leaving";
    readonly request: ClientRequest;
    readonly until: Instant;
    readonly end: ClientJobEnd;
  }
  | { readonly name: "over" };
