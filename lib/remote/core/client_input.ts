/** Defines the inputs of the `ClientJob` state machine. */

import type { Failure } from "../../base/failure.ts";
import type { Instant } from "../../base/time.ts";
import type { WorkerJobMessage } from "./job_requests.ts";

/** An event that the driver reports. */
export type ClientJobInput =
  /** Starts the operation. Sent once, before any other input. */
  | { readonly type: "started" }
  /** The requested link is open. */
  | { readonly type: "linked" }
  /** The requested link has closed, or could not be opened. */
  | { readonly type: "lost"; readonly failure: Failure }
  /** A message arrived from the worker. */
  | { readonly type: "heard"; readonly message: WorkerJobMessage }
  /** The worker has every input. */
  | { readonly type: "inputs_sent" }
  /** This client holds the lock on the results folder. */
  | { readonly type: "folder_held" }
  /** The results are in their final folder. */
  | { readonly type: "results_home" }
  /** The user has aborted, or a local error is fatal. */
  | { readonly type: "given_up"; readonly reason: unknown }
  /** The timer of a `wake` effect has fired. */
  | { readonly type: "woke"; readonly at: Instant };
