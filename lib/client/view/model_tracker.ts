/** Tracks each model of a training from the events of the job's tasks. */

import type { JobId, PeerId } from "../../base/id.ts";
import type { ModelProgress, SubmissionEvent } from "../../remote/run/event.ts";
import { isFinished } from "../../keeper/core/task_record.ts";
import type { StageLine } from "../../protocol/job/stage_outcome.ts";
import type { TaskState } from "../../protocol/job/task.ts";
import { type Epoch, isOver } from "../../protocol/link/job_message.ts";
import { stageOf, titledModel } from "../../sleap/runner/stage_title.ts";
import type { JobModel } from "./job_models.ts";

/** The models of a pair or sweep, whether they train on one worker or on several. */
export class ModelTracker {
  readonly #models: ModelProgress[];
  readonly #report: (model: ModelProgress) => void;
  /** For each task, the model that its last title announced and the one that had its last epoch. */
  readonly #cursors = new Map<JobId, { titled: number; logged: number; repeats: number }>();

  /** Reports each model as queued, and then again whenever it changes. */
  constructor(models: readonly JobModel[], report: (model: ModelProgress) => void) {
    this.#report = report;
    this.#models = models.map((model, index) => ({ ...model, index, state: "queued", epochs: 0 }));
    for (const model of this.#models) report(model);
  }

  /** Handles the next event of a task whose run is on `worker`. */
  watch(taskId: JobId, event: SubmissionEvent, worker: PeerId | undefined): void {
    const models = this.#of(taskId);
    if (event.type === "started") {
      this.#cursors.set(taskId, { titled: 0, logged: -1, repeats: event.resumed?.epochs ?? 0 });
      const model = models.find(({ state }) => state !== "succeeded");
      this.#update(model, {
        state: "running",
        worker,
        epochsMax: event.epochsMax ?? model?.epochsMax,
      });
    } else if (event.type === "output" && models.length > 1) {
      this.#title(taskId, event, worker);
    } else if (event.type === "epoch" && isOver(event.epoch)) this.#epoch(taskId, event.epoch);
    else if (event.type === "trained") this.finish(taskId, "succeeded");
    else if (event.type === "moving") {
      const model = models.find(({ state }) => state === "running");
      this.#update(model, { state: "queued", worker: undefined });
    }
  }

  /** A task has ended. Its current model ends in that state, and those after it never start. */
  finish(taskId: JobId, state: TaskState, info: Partial<ModelProgress> = {}): void {
    const [current, ...later] = this.#of(taskId).filter((model) => !isFinished(model.state));
    this.#update(current, { ...info, state });
    for (const model of later) this.#update(model, { state: "cancelled" });
  }

  #title(taskId: JobId, line: StageLine, worker: PeerId | undefined): void {
    const models = this.#of(taskId);
    const cursor = this.#cursors.get(taskId);
    const code = stageOf(line)?.code;
    const index = code === "prediction" ? models.length : titledModel(line);
    // The model's next epoch has a lower number, but does not belong to the next model.
    if (cursor && code === "retry") this.#update(models[cursor.titled], { epochs: 0 });
    if (index === undefined || cursor === undefined) return;
    cursor.titled = index;
    for (const model of models.slice(0, index)) this.#update(model, { state: "succeeded" });
    this.#update(models[index], { state: "running", worker });
  }

  /**
   * Epochs and titles come from different files, so a model's last epochs may follow the next title.
   * An epoch number that goes back belongs to the next model.
   */
  #epoch(taskId: JobId, { epoch, train_loss, val_loss }: Epoch): void {
    const models = this.#of(taskId);
    const cursor = this.#cursors.get(taskId);
    if (cursor === undefined) return;
    if (epoch < (models[cursor.logged]?.epochs ?? Infinity)) {
      // A restarted run first repeats the epochs of all models in its checkpoint.
      const next = cursor.repeats > 0
        ? cursor.logged + 1
        : Math.max(cursor.logged + 1, cursor.titled);
      cursor.logged = Math.min(next, models.length - 1);
    }
    cursor.repeats--;
    this.#update(models[cursor.logged], {
      epochs: epoch + 1,
      trainLoss: train_loss ?? undefined,
      valLoss: val_loss ?? undefined,
    });
  }

  #of(taskId: JobId): ModelProgress[] {
    return this.#models.filter((model) => model.taskId === taskId);
  }

  #update(model: ModelProgress | undefined, change: Partial<ModelProgress>): void {
    if (model === undefined) return;
    const changed = { ...model, ...change };
    if (JSON.stringify(changed) === JSON.stringify(model)) return;
    this.#models[model.index] = changed;
    this.#report(changed);
  }
}
