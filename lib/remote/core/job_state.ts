/** Reduces a job's events to a summary of its progress. */

import { Failure } from "../../base/failure.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { RecordedStatus, SavedProgress } from "../../protocol/job/saved_progress.ts";
import type { StageOutcome } from "../../protocol/job/stage_outcome.ts";
import type { TrainingOutcome } from "../../protocol/job/training_outcome.ts";
import { isOver, type JobEvent } from "../../protocol/link/job_message.ts";

/** The progress before the first event. */
export const NO_PROGRESS: SavedProgress = {
  sequence: 0,
  epochs: 0,
  first_loss: null,
  last_loss: null,
};

/** The epochs and losses of a finished run. */
export interface RunSummary {
  /** Finished epochs of the last model. */
  readonly epochs: number;
  /** Training loss of its first epoch that has one. */
  readonly firstLoss: number | undefined;
  /** NaN if the training diverged. */
  readonly lastLoss: number | undefined;
  /** Validation losses of its first and last epochs that have one. */
  readonly valLosses?: readonly [first: number, last: number];
  /** Set if a loss of its last epoch is not a number. */
  readonly isDiverged?: true;
  /** Whether the job was stopped on request, with the results that it had by then. */
  readonly isStoppedEarly: boolean;
}

/** Tracks the progress and status of one job. */
export class JobState {
  #heard: SavedProgress;
  #standing: RecordedStatus = "running";
  #results: Manifest | undefined;
  #trainerVersion: string | undefined;
  #device: string | undefined;
  #exportRevision: number | undefined;
  #stageOutcomes: StageOutcome[] | undefined;

  constructor(heard: SavedProgress = NO_PROGRESS) {
    this.#heard = heard;
  }

  /**
   * Restores the state from a saved record. A finished job sends no new events, so its state starts
   * empty and the worker replays all of them.
   */
  static after({ heard, standing }: Pick<JobState, "heard" | "standing">): JobState {
    return new JobState(standing === "running" ? heard : undefined);
  }

  get heard(): SavedProgress {
    return this.#heard;
  }

  /** The status after the last event. */
  get standing(): RecordedStatus {
    return this.#standing;
  }

  /** The results, if this instance has received `job_done`. */
  get results(): Manifest | undefined {
    return this.#results;
  }

  /** The version of the trainer that made the results, if `job_done` has named it. */
  get trainerVersion(): string | undefined {
    return this.#trainerVersion;
  }

  /** The device that made the results, if `job_done` has named it. */
  get device(): string | undefined {
    return this.#device;
  }

  /** The revision of the writers that made the exports, if `job_done` has named it. */
  get exportRevision(): number | undefined {
    return this.#exportRevision;
  }

  /** The codes of the warnings, if `job_done` has any. */
  get stageOutcomes(): StageOutcome[] | undefined {
    return this.#stageOutcomes;
  }

  get outcome(): RunSummary {
    return outcomeOf(this.#heard);
  }

  /**
   * Applies the next event.
   *
   * @throws {Failure} If an event was skipped or repeated.
   */
  apply(event: JobEvent): void {
    const sequence = this.#heard.sequence + 1;
    if (event.sequence !== sequence) {
      const message = `Received job event ${event.sequence} instead of event ${sequence}`;
      throw new Failure("protocol", message);
    }
    this.#heard = { ...this.#heard, sequence };
    this.#standing = statusAfter(event);
    if (event.type === "job_done") {
      this.#results = event.results;
      this.#trainerVersion = event.trainer_version;
      this.#device = event.device;
      this.#exportRevision = event.export_revision;
      this.#stageOutcomes = event.stage_outcomes;
      this.#heard = { ...this.#heard, done: event.stopped_early ? "stopped_early" : "whole" };
    }
    if (event.type !== "job_metric") return;
    if (!isOver(event.epoch)) return;
    const { epoch, train_loss, val_loss, is_diverged } = event.epoch;
    // A lower epoch number starts the next model, whose losses replace the previous model's.
    const before = epoch < this.#heard.epochs ? NO_PROGRESS : this.#heard;
    this.#heard = {
      sequence,
      epochs: epoch + 1,
      first_loss: before.first_loss ?? train_loss,
      last_loss: train_loss,
      ...valLossesAfter(before.val_losses, val_loss),
      ...(is_diverged === undefined ? {} : { is_diverged }),
    };
  }

  /** Skips the events up to `sequence`, which the worker will not send. */
  skipTo(sequence: number): void {
    this.#heard = { ...this.#heard, sequence };
  }
}

/** Summarizes a job after its last event. */
export function outcomeOf(
  { epochs, first_loss, last_loss, val_losses: valLosses, is_diverged, done }: SavedProgress,
): RunSummary {
  return {
    epochs,
    firstLoss: first_loss ?? undefined,
    lastLoss: last_loss ?? (is_diverged === true ? NaN : undefined),
    ...(valLosses === undefined ? {} : { valLosses }),
    ...(is_diverged === undefined ? {} : { isDiverged: is_diverged }),
    isStoppedEarly: done === "stopped_early",
  };
}

/** Returns how a run ended, or `undefined` if its last event has not arrived. */
export function recordedOutcome(
  { standing, heard }: Pick<JobState, "standing" | "heard">,
): TrainingOutcome | undefined {
  if (standing === "running") return undefined;
  if (standing !== "done") return standing === "cancelled" ? standing : "failed";
  return heard.done === "stopped_early" ? heard.done : "completed";
}

function valLossesAfter(
  before: SavedProgress["val_losses"],
  loss: number | null,
): Pick<SavedProgress, "val_losses"> {
  if (loss !== null) return { val_losses: [before?.[0] ?? loss, loss] };
  return before === undefined ? {} : { val_losses: before };
}

function statusAfter({ type }: JobEvent): RecordedStatus {
  switch (type) {
    case "job_done":
      return "done";
    case "job_failed":
      return "failed";
    case "job_cancelled":
      return "cancelled";
    case "job_lost":
      return "lost";
    case "job_accepted":
    case "job_metric":
    case "job_log":
      return "running";
    default:
      return type satisfies never;
  }
}
