/** Follows the tasks whose results a job delivers, reports their models, and collects their outcomes. */

import { Failure } from "../../../base/failure.ts";
import type { JobId } from "../../../base/id.ts";
import type { ProgressWatcher } from "../../../remote/run/event.ts";
import type { FinishedRun } from "../../../remote/run/following.ts";
import type { RequestInfo } from "../../../results/provenance.ts";
import { taskState } from "../../../keeper/core/task_record.ts";
import type { TaskState } from "../../../protocol/job/task.ts";
import { knownTasks } from "../../tasks/job_tasks.ts";
import { findMissingModels } from "../../tasks/missing_models.ts";
import { type JobModel, jobModels, type MissingModels } from "../../view/job_models.ts";
import { ModelTracker } from "../../view/model_tracker.ts";
import type { WatchedTask } from "../job_follower.ts";
import type { TaskDriver, TaskOutcome } from "../task_driver.ts";
import type { JoinedJob } from "./job_shape.ts";

/** A task's results or its error. It has neither until it has ended. */
export interface NamedOutcome {
  readonly id: JobId;
  readonly result: FinishedRun | undefined;
  readonly error: unknown;
}

export class TaskOutcomes {
  readonly models: readonly JobModel[];
  /** In task order. */
  readonly ids: readonly JobId[];
  readonly #job: JoinedJob;
  readonly #details: RequestInfo | undefined;
  readonly #outcomes = new Map<JobId, TaskOutcome>();
  #tracker: ModelTracker | undefined;
  #isReplayed = false;

  constructor(job: JoinedJob, ids: readonly JobId[], details: RequestInfo | undefined) {
    this.#job = job;
    this.#details = details;
    this.ids = ids;
    this.models = jobModels(job.id, knownTasks(job.id, job.context.keeper), details);
  }

  get all(): NamedOutcome[] {
    return this.ids.map((id) => {
      const outcome = this.#outcomes.get(id);
      return { id, result: outcome?.result, error: outcome?.error };
    });
  }

  /** Starts to report the progress of each model, if the job has several. Call it before `follow`. */
  reportModels(): void {
    const { emit, settings } = this.#job;
    if (this.models.length < 2 || settings.isFetchOnly) return;
    this.#tracker = new ModelTracker(
      this.models,
      (model) => emit({ type: "model", model, isReplayed: this.#isReplayed }),
    );
  }

  /** Follows a task. `report` gets the events that no earlier command has shown. */
  follow(
    task: Pick<WatchedTask, "id" | "entry" | "target" | "ended">,
    report: ProgressWatcher,
  ): TaskDriver {
    return this.#job.follower.add({
      ...task,
      wantsReplay: this.#tracker !== undefined,
      watch: (event, { worker, isReplayed }) => {
        if (!isReplayed) report(event);
        this.#isReplayed = isReplayed;
        this.#tracker?.watch(task.id, event, worker);
        this.#isReplayed = false;
      },
    });
  }

  /**
   * Records a task's outcome, and returns the task's state.
   *
   * @throws The outcome's error, if the task is still running or its results cannot be saved. Later
   *   parts could otherwise wait forever.
   */
  record(id: JobId, outcome: TaskOutcome): TaskState {
    const { result, error } = outcome;
    const state = this.stateOf(id) ?? "failed";
    const hasEnded = error instanceof Failure && (state === "failed" || state === "cancelled");
    if (result === undefined && !hasEnded && !this.#job.settings.isFetchOnly) throw error;
    this.#outcomes.set(id, outcome);
    const info = result && { worker: result.worker, epochs: result.epochs };
    this.#tracker?.finish(id, result ? "succeeded" : state, info);
    return state;
  }

  stateOf(id: JobId): TaskState | undefined {
    const task = this.#job.context.keeper.scheduler.get(id);
    return task && taskState(task);
  }

  /** Returns the models that a finished pair lacks. */
  findMissing(): Promise<MissingModels | undefined> {
    return findMissingModels(this.#job.id, this.#job.context, this.#details);
  }
}
