/** Defines what the job service needs from the other parts of a worker. */

import type { JobId, PeerId } from "../../base/id.ts";
import type { Instant } from "../../base/time.ts";
import type { KeptTasks } from "../../keeper/retention_pass.ts";
import type { StoredInputs } from "../../keeper/stored_inputs.ts";
import type { CurrentJob, SlotWork } from "../../protocol/worker/worker.ts";
import type { JobEffect } from "../core/jobs/job_effect.ts";
import type { JobConditions, JobInquiry } from "../core/jobs/pending_request.ts";
import type { Verdict } from "../core/slot/slot_input.ts";
import type { EndedRun, ExecutedTrainer } from "./job_executor.ts";
import type { JobGpu } from "./job_gpu.ts";

export interface JobCollaborators {
  readonly slots: Slots;
  readonly trainer: Trainer;
  readonly books: Books;
  /** A function, because the failover is built on the job service's cache and uploads. */
  readonly failover?: () => Failover;
}

/** Has the GPUs, and reports what runs on them to the room. */
interface Slots {
  /** The GPU of each slot. Empty if no driver is queried. */
  readonly gpus: readonly JobGpu[];
  /** How many runs may continue without a GPU. */
  readonly cpuSlotCount: number;
  setWork(work: readonly SlotWork[]): void;
  setCpuJobs(jobs: readonly CurrentJob[]): void;
  expect(freeAt: readonly (Instant | undefined)[]): void;
  positionsOf(jobId: JobId): readonly number[];
}

/** Knows whether the trainer works, and whether a failure was the machine's. */
interface Trainer extends ExecutedTrainer {
  faultsOf(runner: string, version: string | undefined): TrainerFaults;
  review(run: EndedRun): Promise<Verdict>;
  diskFailed(slots: readonly number[]): void;
}

/** Why a trainer must get no jobs: it has failed its self-test, or was replaced. */
export type TrainerFaults = Pick<JobConditions, "trainerFault" | "trainerChange">;

/** Meters the jobs, and knows for whom a hold or the queue reserves a free slot. */
interface Books {
  observe(effect: JobEffect): void;
  refusalOf(client: PeerId, job: JobInquiry, slot: number): string | undefined;
}

/** Tracks the runs for the worker's keeper, whose tasks decide which files are still needed. */
interface Failover {
  readonly keeper: KeptTasks & { readonly storedInputs: StoredInputs };
  observe(effect: JobEffect): void;
  delivered(runId: JobId): void;
  undelivered(runId: JobId): void;
}
