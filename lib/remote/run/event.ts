/** Defines the progress events of a job, from hashing its inputs to saving its results. */

import type { JobId, PeerId } from "../../base/id.ts";
import type { BackendName, LinkPath } from "../../net/link/lifecycle/link.ts";
import type { FileEntry } from "../../protocol/job/manifest.ts";
import type { TaskState } from "../../protocol/job/task.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import type { JobProgressEvent } from "../core/client_effect.ts";
import type { QueueStatus } from "./queue_status.ts";
import type { SweepRow } from "../../results/sweep_row.ts";

/** The link to the worker is open. */
export interface LinkedEvent {
  readonly type: "linked";
  readonly backend: BackendName;
  /** The network path. `machine` means that the worker reports being on this computer. */
  readonly path: LinkPath | "machine";
  readonly tookMs: number;
}

/** The progress of one model of a pair or sweep. */
export interface ModelProgress {
  /** Identifies it among the job's models, from 0. */
  readonly index: number;
  readonly name: string;
  readonly taskId: JobId;
  readonly state: TaskState;
  readonly worker?: PeerId | undefined;
  /** Finished epochs. The count goes back if a run restarts from a checkpoint. */
  readonly epochs: number;
  readonly epochsMax: number | undefined;
  /** The losses of the last finished epoch. */
  readonly trainLoss?: number | undefined;
  readonly valLoss?: number | undefined;
}

/** A progress event. The variants are listed roughly in the order in which they occur. */
export type SubmissionEvent =
  /** Progress of hashing the inputs. Sent only if that is slow. */
  | { readonly type: "reading"; readonly bytes: number; readonly bytesMax: number }
  /** The job is queued. Sent again whenever its queue status changes. */
  | { readonly type: "waiting"; readonly jobId: JobId; readonly queueStatus: QueueStatus }
  /** The chosen worker, and how many were available. */
  | { readonly type: "worker_chosen"; readonly worker: WorkerView; readonly available: number }
  /** Connecting to the worker is slow, and still in progress. */
  | { readonly type: "linking"; readonly worker: PeerId }
  | LinkedEvent
  /** The worker has stopped answering on an open link, or answers again. */
  | { readonly type: "stalled" | "answering"; readonly worker: PeerId }
  /** Events of the job on its worker. */
  | JobProgressEvent
  /** How many shards of a video are finished, and how many GPUs work on the others. */
  | {
    readonly type: "shards";
    readonly done: number;
    readonly running: number;
    readonly total: number;
  }
  /** A model of a pair or sweep has changed. `isReplayed`: an earlier command has shown this. */
  | { readonly type: "model"; readonly model: ModelProgress; readonly isReplayed: boolean }
  /** The runs of a sweep, best first. */
  | { readonly type: "ranked"; readonly rows: readonly SweepRow[] }
  /** A worker has the task on its disk, and finishes it without this computer. */
  | { readonly type: "handed_over"; readonly jobId: JobId; readonly keeper: PeerId }
  /** The job's worker is gone. `keeper` restarts the job, or this command if there is no keeper. */
  | { readonly type: "moving"; readonly from: PeerId; readonly keeper: PeerId | undefined }
  /** Progress of the worker's download of inputs from another worker. */
  | {
    readonly type: "gathered";
    readonly from: PeerId;
    readonly bytes: number;
    readonly bytesMax: number;
  }
  /** Upload progress, as written by the worker. `bytesMax` excludes the `bytesHad` that it had. */
  | {
    readonly type: "uploaded";
    readonly bytes: number;
    readonly bytesMax: number;
    readonly bytesHad?: number;
  }
  /** Download progress, as written to the local disk. */
  | { readonly type: "downloaded"; readonly bytes: number; readonly bytesMax: number }
  /** The results are in their folder, with the digests that the worker stated. */
  | { readonly type: "saved"; readonly folder: string; readonly files: readonly FileEntry[] };

/** Receives progress events. */
export type ProgressWatcher = (event: SubmissionEvent) => void;
