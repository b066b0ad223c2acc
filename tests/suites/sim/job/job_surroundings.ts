/** Defines the dependencies of a simulated worker's job service. */

import type { JobId, LinkId, PeerId } from "../../../../lib/base/id.ts";
import type { Random } from "../../../../lib/base/random.ts";
import type { Instant } from "../../../../lib/base/time.ts";
import type { JobMessage } from "../../../../lib/protocol/link/job_message.ts";
import type { TransferMessage } from "../../../../lib/protocol/link/transfer_message.ts";
import type { Properties } from "../../../../lib/protocol/worker/worker.ts";
import type {
  WorkerJobs,
  WorkerJobsOptions,
} from "../../../../lib/worker/core/jobs/worker_jobs.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";
import type { JobDisk } from "./job_disk.ts";
import type { JobWatcher, Shown } from "./job_watcher.ts";

/** The part of `WorkerJobs` that a simulation uses. */
export type SimulatedJobs = Pick<WorkerJobs, "step">;
/** Creates a worker's job state machine: the real one, or one with a planted fault. */
export type JobsFactory = (options: WorkerJobsOptions) => SimulatedJobs;

export interface JobSurroundings {
  readonly name: string;
  readonly disk: JobDisk;
  readonly timeline: Timeline;
  readonly random: Random;
  readonly watcher: JobWatcher;
  readonly createJobs: JobsFactory;
  /** The worker's own clock. */
  readonly now: () => Instant;
  /** Schedules an action in this incarnation's process, by the worker's own clock. */
  readonly later: (delayMs: number, action: () => void) => void;
  /** Sends a message on a link, if it is open. */
  readonly tell: (linkId: LinkId, message: JobMessage | TransferMessage) => void;
  /** Closes a link. */
  readonly drop: (linkId: LinkId, reason: string) => void;
  /** Publishes the status of the worker's slots. */
  readonly status: (slots: Shown) => void;
  readonly shown: () => Shown;
  /** The worker's slots according to the room state. Absent if the simulation has no room. */
  readonly known?: () => Shown | undefined;
  readonly settledAt: () => SimTime;
  /** Returns why the queue denies a free slot to the client's job, if it does. */
  readonly refusalOf: (client: PeerId, jobId: JobId, slot: number) => string | undefined;
  /** The current properties of each GPU. */
  readonly gpus: () => readonly Properties[];
  /** Whether the machine lacks a file that the job needs. */
  readonly lacksFileOf: (jobId: JobId) => boolean;
  /** Called when the worker has drained and exits. */
  readonly drained: () => void;
}
