/** The inputs of a slot's state machine. */

import type { JobId, PeerId, RequestId } from "../../../base/id.ts";
import type { Instant } from "../../../base/time.ts";
import type { JobSpec } from "../../../protocol/job/job_spec.ts";
import type { Manifest } from "../../../protocol/job/manifest.ts";
import type { PhaseProgress } from "../../../protocol/job/progress.ts";
import type { EndRequest } from "../../../protocol/job/run.ts";
import type { StageOutcome } from "../../../protocol/job/stage_outcome.ts";
import type { Epoch } from "../../../protocol/link/job_message.ts";

/** Identifies a client's request. */
export interface Request {
  readonly client: PeerId;
  readonly requestId: RequestId;
  readonly jobId: JobId;
}

/** How a job ended. */
export type Verdict =
  | {
    readonly type: "done";
    readonly results: Manifest;
    readonly isStoppedEarly: boolean;
    /** As in `job_done`. */
    readonly device?: string;
    readonly exportRevision?: number;
    readonly outcomes?: StageOutcome[];
  }
  /** `reason` describes any problem that the cancellation left behind. */
  | { readonly type: "cancelled"; readonly reason?: string }
  | {
    readonly type: "failed";
    readonly exitCode: number | null;
    readonly reason: string;
    /** Set if an input could not be read. It may be intact. */
    readonly isUnreadable?: true;
    /** Set if the worker's own reader of labels has crashed. */
    readonly isReaderCrash?: true;
    /** Set if the trainer died of SIGKILL, which the system also sends when memory runs out. */
    readonly isKilled?: true;
    /** Set if `stop` came before it had any result. */
    readonly hasNoResult?: true;
    /** Set if its files are a partial result, from which a later prediction can continue. */
    readonly hasFrames?: true;
    /** Set if its batch size had been reduced to 1. */
    readonly isAtSmallestBatch?: true;
  }
  /** The system ended it, its exit was not observed, or the GPU or worker `suspect` seems at fault. */
  | { readonly type: "lost"; readonly reason: string; readonly suspect?: string };

/** What can block a slot: a job's leftovers, maintenance, a trainer self-test, or being a pool. */
export type RefusalSource = JobId | "maintenance" | "trial" | "pool";

export type SlotInput =
  | ({ readonly type: "reserve"; readonly spec: JobSpec; readonly inputs: Manifest } & Request)
  | ({ readonly type: "start" } & Request)
  | { readonly type: "release"; readonly client: PeerId; readonly jobId: JobId }
  /** An authorized client asks to end the running job. `notice` goes into the job's log. */
  | (
    & { readonly type: "end"; readonly how: EndRequest; readonly notice?: string | undefined }
    & Request
  )
  /** Evicts the job: its lease is released, or its run is cancelled. */
  | {
    readonly type: "put_out";
    readonly reason: string;
    /** A newer run has replaced it, so it ends as lost and its task goes on. */
    readonly isReplaced?: true;
  }
  /** All inputs have arrived and their digests match. */
  | { readonly type: "inputs_complete"; readonly jobId: JobId }
  | { readonly type: "alive"; readonly client: PeerId }
  /** A job that started before a restart and has logged `sequence` events. */
  | {
    readonly type: "adopted";
    readonly client: PeerId;
    readonly jobId: JobId;
    readonly spec: JobSpec;
    readonly sequence: number;
    readonly startedAt: Instant;
  }
  | { readonly type: "epoch_ended"; readonly epoch: Epoch }
  | { readonly type: "printed"; readonly stream: "stdout" | "stderr"; readonly text: string }
  /** A notice from the worker for the job's log. */
  | { readonly type: "remarked"; readonly text: string }
  | { readonly type: "progressed"; readonly progress: PhaseProgress }
  /** The running prediction would lose its frames if it were stopped, because of `obstacle`. */
  | { readonly type: "unstoppable"; readonly obstacle: string }
  | { readonly type: "ended"; readonly verdict: Verdict }
  /** The running job continues in the slot's successor. */
  | { readonly type: "moved" }
  /** Blocks new leases for now, for example while a stray process holds the GPU. */
  | { readonly type: "obstructed"; readonly by: RefusalSource; readonly reason: string }
  /** Removes a refusal. */
  | { readonly type: "cleared"; readonly by: RefusalSource }
  /** The worker accepts no more jobs. `notice` goes into the running job's log. */
  | { readonly type: "closed"; readonly notice?: string }
  | { readonly type: "woke" };
