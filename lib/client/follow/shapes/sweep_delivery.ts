/** Delivers and ranks the runs of a sweep. They are alternatives, so a failed one ends no other. */

import { errorMessage } from "../../../base/error_message.ts";
import { Failure } from "../../../base/failure.ts";
import type { JobId } from "../../../base/id.ts";
import type { FinishedRun } from "../../../remote/run/following.ts";
import { type Task, taskState } from "../../../keeper/core/task_record.ts";
import { unfinished } from "../../tasks/task_traits.ts";
import { joinResults, saveSweep } from "../part_results.ts";
import type { TaskOutcome } from "../task_driver.ts";
import { type EndedParts, SplitDelivery } from "./split_delivery.ts";

export class SweepDelivery extends SplitDelivery {
  protected override isOver(): boolean {
    return unfinished(this.tasks).length === 0;
  }

  protected override hasFiles(task: Task): boolean {
    return taskState(task) === "succeeded";
  }

  protected override partEnded(id: JobId, outcome: TaskOutcome): void {
    this.outcomes.record(id, outcome);
    this.events.end(id);
  }

  protected override async join({ results, failed }: EndedParts): Promise<FinishedRun> {
    const joined = await this.#rank(results);
    this.events.finish(joined);
    if (failed.length === 0 || this.job.settings.isFetchOnly) return joined;
    throw new Failure(
      "job_failed",
      `${failed.length} of ${this.outcomes.ids.length} runs have no model. ` +
        `The others are in ${joined.folder}.`,
    );
  }

  async #rank(results: readonly FinishedRun[]): Promise<FinishedRun> {
    const { id: jobId, context, target, emit } = this.job;
    const runs = this.outcomes.all.map(({ id, result, error }) => ({
      setting: this.outcomes.models.find(({ taskId }) => taskId === id)?.name ?? id,
      job_id: id,
      results: result,
      failure: result === undefined ? errorMessage(error) : null,
    }));
    const { rows, table } = await saveSweep(jobId, runs, target, context.options.log);
    emit({ type: "ranked", rows });
    // The job reports the losses of its last model, so put the best one last.
    const isBest = ({ folder }: FinishedRun) => Number(folder === rows[0]?.folder);
    return joinResults(jobId, results.toSorted((one, other) => isBest(one) - isBest(other)), table);
  }
}
