/** Delivers a job that needs all its parts, such as the two models of a pair and their prediction. */

import type { JobId } from "../../../base/id.ts";
import type { FinishedRun } from "../../../remote/run/following.ts";
import { wasStopped } from "../../../keeper/core/job_summary.ts";
import { newestRun, type Task, taskState } from "../../../keeper/core/task_record.ts";
import { withdrawTasks } from "../../tasks/job_ending.ts";
import { taskIds, unfinished } from "../../tasks/task_traits.ts";
import { joinResults } from "../part_results.ts";
import type { TaskOutcome } from "../task_driver.ts";
import { withIncomplete } from "./incomplete_job.ts";
import { type EndedParts, SplitDelivery } from "./split_delivery.ts";

export class StageDelivery extends SplitDelivery {
  protected override isOver(): boolean {
    return unfinished(this.tasks).length === 0 || this.#hasFailedPart;
  }

  protected override hasFiles(task: Task): boolean {
    return taskState(task) === "succeeded" || newestRun(task.record)?.end?.state === "failed";
  }

  protected override async partEnded(id: JobId, outcome: TaskOutcome): Promise<void> {
    const state = this.outcomes.record(id, outcome);
    // As on a single worker, no later part is reported after a failed or cancelled model.
    if (outcome.result !== undefined || wasStopped(this.tasks)) this.events.end(id);
    if (state !== "failed" || this.job.settings.isFetchOnly) return;
    // Let running trainings finish, because the failed model can be retrained by itself.
    const queued = this.tasks.filter((task) => taskState(task) === "queued");
    await withdrawTasks(taskIds(queued), this.job.context);
  }

  protected override join({ results, failed: [failed], missing }: EndedParts): FinishedRun {
    // `results` also downloads a failed job's files, but half of a cancelled job is an error.
    const isHalfCancelled = missing !== undefined && !this.#hasFailedPart;
    if (failed !== undefined && (!this.job.settings.isFetchOnly || isHalfCancelled)) {
      throw withIncomplete(failed.error, results, missing);
    }
    const joined = joinResults(this.job.id, results);
    this.events.finish(joined);
    return joined;
  }

  get #hasFailedPart(): boolean {
    return this.tasks.some((task) => taskState(task) === "failed");
  }
}
