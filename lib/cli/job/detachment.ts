/** Tracks a job's state, so that a command that exits before the job can print the next steps. */

import { Failure, TrainerFailure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import type { SubmissionEvent } from "../../remote/run/event.ts";
import { jsonText } from "../../text/terminal_text.ts";
import type { JobMilestone, Writers } from "../terminal/io.ts";

/** A worker starts a job as soon as it has the inputs, even if the link fails at that moment. */
const UPLOAD_ADVICE = {
  partial: "The worker keeps the partial upload for one day. Run the same command to resume it.",
  complete:
    "The upload is complete, so the job may be running. Run the same command to continue with it.",
} as const;

/** One job's state, as seen by the command that follows it. */
export class Detachment {
  readonly #isSubmitter: boolean;
  #jobId: JobId | undefined;
  #state: "before" | "waiting" | "running" | "trained" = "before";
  /** How far the upload of a job is, until the job is known to have started or been handed over. */
  #upload: "none" | "partial" | "complete" = "none";
  /** Whether the job has lost its worker, and only this command can restart it. */
  #isStranded = false;

  /** @param jobId The ID of an existing job. It counts as running once its worker is connected. */
  constructor(jobId?: JobId) {
    this.#jobId = jobId;
    this.#isSubmitter = jobId === undefined;
  }

  /** The job, once it has an ID. */
  get jobId(): JobId | undefined {
    return this.#jobId;
  }

  /** The job's progress, or undefined until it is queued or started. */
  get milestone(): JobMilestone | undefined {
    if (this.#jobId === undefined || this.#state === "before") return undefined;
    return { jobId: this.#jobId, standing: this.#state === "waiting" ? "waiting" : "running" };
  }

  watch(event: SubmissionEvent): void {
    if (event.type === "moving") this.#isStranded = event.keeper === undefined;
    if (event.type === "started") this.#isStranded = false;
    if (event.type === "uploaded") {
      const begun = event.bytes < event.bytesMax ? "partial" : "complete";
      this.#upload = event.bytes > 0 ? begun : "none";
    }
    if (event.type === "started" || event.type === "handed_over") this.#upload = "none";
    if ((event.type === "waiting" || event.type === "handed_over") && this.#state === "before") {
      this.#jobId = event.jobId;
      this.#state = "waiting";
    } else if (event.type === "started") {
      this.#jobId = event.jobId;
      this.#state = "running";
    } else if (event.type === "linked" && this.#jobId !== undefined) {
      if (this.#state === "before") this.#state = "running";
    } else if (event.type === "trained") this.#state = "trained";
  }

  /** Prints the next steps for a job whose command is exiting with `error`. */
  printAdvice(error: unknown, isJson: boolean, io: Writers): void {
    const jobId = this.#jobId;
    // A silent worker may be dead, or only frozen by its disk while its trainer continues.
    const isSilent = error instanceof Failure && error.kind === "worker_lost";
    if (this.#isStranded && !isFinal(error) && !hasFailed(error)) {
      const advice = isSilent
        ? "The job may still be running. To reattach, or to restart it if it is lost"
        : "The job has no worker now. To restart it";
      return io.err(`${advice}: sleap-rtc follow ${jobId && jobOfRunId(jobId)}`);
    }
    if (this.#upload !== "none" && !isFinal(error)) return io.err(UPLOAD_ADVICE[this.#upload]);
    if (jobId === undefined || this.#state === "before") return;
    if (hasFailed(error)) return printFailed(jobId, error, isJson, io);
    if (isFinal(error)) return;
    const standing = this.#state;
    if (standing === "waiting" && this.#isSubmitter) return printLeftQueue(jobId, isJson, io);
    if (isJson) io.out(jsonText({ event: "detached", job_id: jobId, standing }));
    for (const line of this.#lines(jobOfRunId(jobId), standing, isSilent)) io.err(line);
  }

  #lines(
    jobId: JobId,
    standing: "waiting" | "running" | "trained",
    isSilent: boolean,
  ): readonly string[] {
    if (standing === "trained") {
      return [
        "The job has finished. " +
        "Its results are still on the worker, and the partial download is saved.",
        `To resume the download: sleap-rtc results ${jobId}`,
      ];
    }
    const verb = isSilent ? "may still be" : "is still";
    const state = standing === "waiting" ? "queued" : "running";
    return [
      `The job ${verb} ${state}. To reattach: sleap-rtc follow ${jobId}`,
      `To cancel it: sleap-rtc cancel ${jobId}`,
    ];
  }
}

/** Interrupting the command that submits a job withdraws it, unless it has started. */
function printLeftQueue(jobId: JobId, isJson: boolean, io: Writers): void {
  if (isJson) io.out(jsonText({ event: "left_queue", job_id: jobId }));
  io.err(
    "The job was removed from the queue. To queue it and leave, run the same command with --detach.",
  );
}

/** The model may be complete even though a later stage failed, which saves training it again. */
function printFailed(jobId: JobId, error: unknown, isJson: boolean, io: Writers): void {
  if (isJson) io.out(jsonText({ event: "failed", job_id: jobId }));
  if (error instanceof Failure && error.hasNoResult) return;
  // Such an error already says where its files are.
  if (error instanceof TrainerFailure && error.hasFrames) return;
  io.err(`To download any files that the job wrote: sleap-rtc results ${jobOfRunId(jobId)}`);
}

function hasFailed(error: unknown): boolean {
  return error instanceof Failure && error.kind === "job_failed";
}

/** Whether `error` means that the job has ended, was never found, or is permanently unreachable. */
function isFinal(error: unknown): boolean {
  if (!(error instanceof Failure)) return false;
  return ["job_cancelled", "job_refused", "no_worker", "room_refused"].includes(error.kind);
}
