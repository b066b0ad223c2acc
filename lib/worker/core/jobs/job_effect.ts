/** The effects that the job state machine asks its runtime to perform. */

import type { JobId, LinkId, PeerId } from "../../../base/id.ts";
import type { LogFields, LogLevel } from "../../../base/log.ts";
import type { Instant } from "../../../base/time.ts";
import type { JobOwner, ReportedOutput, VerdictEvent } from "../../../files/core/job_record.ts";
import type { JobSpec } from "../../../protocol/job/job_spec.ts";
import type { Manifest } from "../../../protocol/job/manifest.ts";
import type { EndRequest } from "../../../protocol/job/run.ts";
import type {
  JobEvent,
  JobMessage,
  JobPeek,
  JobStopModel,
} from "../../../protocol/link/job_message.ts";
import type { TransferMessage } from "../../../protocol/link/transfer_message.ts";
import type { CurrentJob, SlotWork } from "../../../protocol/worker/worker.ts";
import type { JobInquiry, PendingFetch, PendingLookup, PendingRequest } from "./pending_request.ts";

export type JobEffect =
  /** Send a message on a link. */
  | {
    readonly type: "tell";
    readonly linkId: LinkId;
    readonly message: JobMessage | TransferMessage;
  }
  /** Close a link and abort its transfers. */
  | { readonly type: "close_link"; readonly linkId: LinkId; readonly reason: string }
  /** Check that the machine has the job's files, trainer and disk space. `examined` must follow. */
  | { readonly type: "examine"; readonly asked: PendingRequest<JobInquiry> }
  /** Read the job's owner and verdict from disk. `looked_up` must follow. */
  | { readonly type: "look_up"; readonly asked: PendingLookup }
  /** List what the job has written. `results_listed` must follow. */
  | {
    readonly type: "list_results";
    readonly asked: PendingFetch;
    readonly verdict: VerdictEvent["type"];
  }
  /** Send the job's results on a link. */
  | {
    readonly type: "send_results";
    readonly linkId: LinkId;
    readonly jobId: JobId;
    readonly results: Manifest;
    /** Whether this marks them as fetched. A keeper's copy does not. */
    readonly isDelivery: boolean;
  }
  /** Answer an authorized request from the job's folder. */
  | {
    readonly type: "peek";
    readonly linkId: LinkId;
    readonly request: JobPeek;
    /** Set if the job has succeeded. */
    readonly results: Manifest | undefined;
  }
  /** Pass an authorized request to the running job, and answer it. */
  | { readonly type: "stop_model"; readonly linkId: LinkId; readonly request: JobStopModel }
  /** Create the folder for a job and its inputs. */
  | {
    readonly type: "prepare";
    readonly jobId: JobId;
    /** Indexes of the job's slots. */
    readonly slots: readonly number[];
    readonly owner: JobOwner;
    readonly spec: JobSpec;
    readonly inputs: Manifest;
  }
  /** Receive a prepared job's inputs on a link. `inputs_complete` follows if they all arrive. */
  | {
    readonly type: "receive";
    readonly linkId: LinkId;
    readonly jobId: JobId;
    readonly inputs: Manifest;
    /** Whether to upload them even if the worker has them cached. */
    readonly isFresh: boolean;
  }
  /** The job will not run: abort its upload and remove what was prepared. */
  | { readonly type: "discard"; readonly jobId: JobId }
  /** Reopen the event log of a job recovered after a restart. */
  | { readonly type: "take_up"; readonly jobId: JobId; readonly slots: readonly number[] }
  /** Append an event to the log, with the position reached in the trainer's output. */
  | {
    readonly type: "note";
    readonly event: JobEvent;
    readonly reported: ReportedOutput | undefined;
  }
  /** Replay the job's logged events after `afterSequence`. `caught_up` follows at the end. */
  | {
    readonly type: "replay";
    readonly client: PeerId;
    readonly linkId: LinkId;
    readonly jobId: JobId;
    readonly afterSequence: number;
  }
  /** Abort the replay on a link. */
  | { readonly type: "end_replay"; readonly linkId: LinkId }
  /**
   * Start the trainer, or reattach to a recovered one at `reported`. `ended` must follow.
   */
  | {
    readonly type: "run";
    readonly jobId: JobId;
    /** Indexes of the job's slots. Empty if it was recovered in a CPU slot. */
    readonly slots: readonly number[];
    readonly owner: JobOwner;
    readonly spec: JobSpec;
    readonly reported: ReportedOutput | undefined;
  }
  /** Stop or cancel the trainer. One `ended` must follow, even if this is repeated. */
  | { readonly type: "end"; readonly jobId: JobId; readonly how: EndRequest }
  /** The job has its verdict: release its inputs and keep its results. */
  | { readonly type: "release"; readonly jobId: JobId }
  /** Remove a job that had not started before the restart, but keep its complete uploads. */
  | { readonly type: "dismiss"; readonly jobId: JobId }
  /** The run continues in a CPU slot. Record that before its GPUs are offered again. */
  | { readonly type: "left_gpu"; readonly jobId: JobId }
  /** Publish the runs in CPU slots to the room. */
  | { readonly type: "cpu_jobs"; readonly jobs: readonly CurrentJob[] }
  /** Publish the status of each slot to the room. */
  | { readonly type: "status"; readonly slots: readonly SlotWork[] }
  /** The drain has finished: no job or client is left to wait for, or the deadline has passed. */
  | { readonly type: "drained" }
  /** Set a timer that delivers `woke` for the same slot. */
  | { readonly type: "wake"; readonly at: Instant; readonly slot: number | JobId | undefined }
  /** Write to the worker's log. */
  | {
    readonly type: "log";
    readonly level: LogLevel;
    readonly message: string;
    readonly fields: LogFields;
  };

/** Collects effects in order. */
export type JobOutbox = (effect: JobEffect) => void;
