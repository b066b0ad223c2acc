/** The effects of a slot's state machine. */

import type { JobId, PeerId } from "../../../base/id.ts";
import type { Instant } from "../../../base/time.ts";
import type { JobSpec } from "../../../protocol/job/job_spec.ts";
import type { Manifest } from "../../../protocol/job/manifest.ts";
import type { EndRequest } from "../../../protocol/job/run.ts";
import type { JobEvent, JobMessage } from "../../../protocol/link/job_message.ts";
import type { CurrentJob, WorkerStatus } from "../../../protocol/worker/worker.ts";

export type SlotEffect =
  /** Send a message to a client, if it is connected. */
  | { readonly type: "tell"; readonly client: PeerId; readonly message: JobMessage }
  /** Subscribe a client to the job's events. */
  | { readonly type: "subscribe"; readonly client: PeerId; readonly jobId: JobId }
  /** Append an event to the log and send it to the job's subscribers. */
  | { readonly type: "report"; readonly event: JobEvent }
  /** Create the folder for the inputs. */
  | {
    readonly type: "prepare";
    readonly client: PeerId;
    readonly jobId: JobId;
    readonly spec: JobSpec;
    readonly inputs: Manifest;
  }
  /** Start the process. `ended` must follow. */
  | { readonly type: "run"; readonly jobId: JobId; readonly spec: JobSpec }
  /** Stop or cancel the process. One `ended` must follow, even if this is repeated. */
  | { readonly type: "end"; readonly jobId: JobId; readonly how: EndRequest }
  /** The job will not run: remove what was prepared. */
  | { readonly type: "discard"; readonly jobId: JobId }
  /** Publish the slot's status to the room. */
  | {
    readonly type: "status";
    readonly status: WorkerStatus;
    readonly currentJob: CurrentJob | null;
  }
  /** Set a timer that delivers `woke`. */
  | { readonly type: "wake"; readonly at: Instant };
