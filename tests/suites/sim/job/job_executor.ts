/**
 * Runs one job on a simulated worker: starts or adopts its trainer, and reports its output and
 * exit. It is the counterpart of `lib/worker/jobs/job_executor.ts`.
 */

import type { JobId } from "../../../../lib/base/id.ts";
import { below, type Random } from "../../../../lib/base/random.ts";
import type { ReportedOutput } from "../../../../lib/files/core/job_record.ts";
import { sha256Of } from "../../../../lib/files/transfer/file_digest.ts";
import type { Manifest } from "../../../../lib/protocol/job/manifest.ts";
import type { EndRequest } from "../../../../lib/protocol/job/run.ts";
import type { JobInput } from "../../../../lib/worker/core/jobs/job_input.ts";
import {
  TERMINATED,
  type TrainerEnd,
  verdictByEnd,
  verdictByResults,
} from "../../../../lib/worker/core/jobs/verdict.ts";
import type { Verdict } from "../../../../lib/worker/core/slot/slot_input.ts";
import type { Timeline } from "../base/timeline.ts";
import type { JobFolder } from "./job_disk.ts";
import { FAILURE_CODE, JobTrainer } from "./job_trainer.ts";

/**
 * The longest time to prepare the inputs, and the longest delay in noticing the trainer's output.
 */
const PREPARE_MS_MAX = 300;
const LOOK_MS_MAX = 50;

export interface JobExecutorOptions {
  readonly timeline: Timeline;
  readonly random: Random;
  /** Schedules an action in the worker's process. */
  readonly later: (delayMs: number, action: () => void) => void;
  /** Called just before a trainer starts. */
  readonly begins: (folder: JobFolder) => void;
  readonly happened: (input: JobInput) => void;
}

/** Builds a job's results. The file is named after the job, so that a mix-up is detected. */
export function resultsOf(jobId: JobId): Manifest {
  return { files: [{ path: `${jobId}.ckpt`, bytes: 7, sha256: sha256Of("b".repeat(64)) }] };
}

/** The runner of one job in one incarnation of a worker. */
export class JobExecutor {
  readonly #options: JobExecutorOptions;
  #folder: JobFolder | undefined;
  #stopRequest: EndRequest | undefined;
  #told: ReportedOutput = { outputBytes: 0, rows: 0 };

  constructor(options: JobExecutorOptions) {
    this.#options = options;
  }

  /** Starts a job, or resumes one whose output an earlier incarnation reported up to `told`. */
  begin(folder: JobFolder, told: ReportedOutput | undefined): void {
    const { begins, later, random, timeline } = this.#options;
    this.#folder = folder;
    this.#stopRequest = undefined;
    this.#told = told ?? { outputBytes: 0, rows: 0 };
    if (told !== undefined && folder.trainer !== undefined) return this.#watch(folder.trainer);
    later(below(PREPARE_MS_MAX, random), () => {
      if (this.#folder !== folder) return;
      // The owner ended the job before its trainer started.
      if (this.#stopRequest !== undefined) return this.#conclude({ type: "cancelled" });
      begins(folder);
      folder.trainer = new JobTrainer(folder.jobId, timeline, random);
      this.#watch(folder.trainer);
    });
  }

  /** Stops or cancels the job. */
  end(how: EndRequest): void {
    this.#stopRequest = how;
    this.#folder?.trainer?.end(how);
  }

  /** Stops following the trainer, which keeps running. */
  leave(): void {
    this.#folder = undefined;
  }

  #watch(trainer: JobTrainer): void {
    const { later, random } = this.#options;
    trainer.follow(() => later(below(LOOK_MS_MAX, random), () => this.#look(trainer)));
    later(0, () => this.#look(trainer));
  }

  /** Reports the trainer's new output, and its exit if it has ended. */
  #look(trainer: JobTrainer): void {
    if (this.#folder?.trainer !== trainer) return;
    const { happened } = this.#options;
    const { jobId } = trainer;
    // Each line counts as one byte.
    for (const word of trainer.words.slice(this.#told.outputBytes + this.#told.rows)) {
      const { outputBytes, rows } = this.#told;
      if (word.type === "line") {
        this.#told = { outputBytes: outputBytes + 1, rows };
        happened({
          type: "printed",
          jobId,
          stream: "stdout",
          text: word.text,
          reported: this.#told,
        });
      } else {
        this.#told = { outputBytes, rows: rows + 1 };
        const epoch = { epoch: word.epoch, train_loss: 1, val_loss: null };
        happened({ type: "epoch_ended", jobId, epoch, reported: this.#told });
      }
    }
    if (trainer.state === "runs") return;
    const judged = verdictByEnd(endOf(trainer), trainer.stopRequest);
    const verdict = judged.type === "finished"
      ? verdictByResults(judged, resultsOf(jobId), undefined)
      : judged;
    this.#conclude(verdict);
  }

  #conclude(verdict: Verdict): void {
    const jobId = this.#folder?.jobId;
    this.#folder = undefined;
    if (jobId !== undefined) this.#options.happened({ type: "ended", jobId, verdict });
  }
}

/** Returns the exit record that the trainer's supervisor would write. */
function endOf({ state }: JobTrainer): TrainerEnd {
  if (state === "lost") return { type: "lost", reason: "Its supervisor was killed" };
  const exited = { type: "exited", signal: null, complaint: "" } as const;
  if (state === "terminated") return { ...exited, exit_code: TERMINATED };
  return { ...exited, exit_code: state === "ended_well" ? 0 : FAILURE_CODE };
}
