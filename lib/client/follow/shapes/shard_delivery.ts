/** Delivers the merge of a video's shards. The shards only report their progress, or fail the job. */

import { type Failure, TrainerFailure } from "../../../base/failure.ts";
import { newestRun, type Task, taskState } from "../../../keeper/core/task_record.ts";
import type { TaskState } from "../../../protocol/job/task.ts";
import { withdrawTasks } from "../../tasks/job_ending.ts";
import { releaseShards } from "../../tasks/task_reports.ts";
import { isShard, taskIds, unfinished } from "../../tasks/task_traits.ts";
import { queueEventOf } from "../task_driver.ts";
import { StageDelivery } from "./stage_delivery.ts";

export class ShardDelivery extends StageDelivery {
  #reportedProgress = "";
  #failing: Promise<void> | undefined;

  override async step(): Promise<void> {
    await super.step();
    if (this.job.settings.isFetchOnly) return;
    const [ended] = [...this.#shardsIn("failed"), ...this.#shardsIn("cancelled")];
    if (ended === undefined) this.#reportProgress();
    else await (this.#failing ??= this.#failJob(ended));
  }

  override close(): void {
    super.close();
    releaseShards(this.tasks, this.job.context.keeper);
  }

  /** A failed shard is the cause of the other parts' ends. */
  protected override failureOf(task: Task): Failure {
    return super.failureOf(this.#shardsIn("failed")[0] ?? task);
  }

  #shardsIn(state: TaskState): Task[] {
    return this.tasks.filter((task) => isShard(task) && taskState(task) === state);
  }

  #reportProgress(): void {
    const { id, context } = this.job;
    const shards = this.tasks.filter(isShard);
    const done = this.#shardsIn("succeeded").length;
    const running = this.#shardsIn("running").length;
    const [waiting] = running > 0
      ? []
      : shards.flatMap((one) => queueEventOf(one, context.keeper) ?? []);
    const event = waiting ?? { type: "shards", done, running, total: shards.length };
    const hasStarted = done + running > 0;
    if (hasStarted) this.report({ type: "started", jobId: id, epochsMax: undefined });
    const hasChanged = JSON.stringify(event) !== this.#reportedProgress;
    if (hasChanged && (waiting || hasStarted)) this.report(event);
    this.#reportedProgress = JSON.stringify(event);
  }

  /** Replays a failed shard, so that its output and exit code are reported as for an unsplit job. */
  async #failJob(shard: Task): Promise<void> {
    const { context, follower } = this.job;
    const fail = async (error: Failure) => {
      await withdrawTasks(taskIds(unfinished(this.tasks)), context);
      throw error;
    };
    if (newestRun(shard.record)?.end?.state !== "failed") return await fail(this.failureOf(shard));
    for (const id of this.outcomes.ids) follower.remove(id);
    follower.add({
      id: shard.info.id,
      entry: undefined,
      target: { outputFolder: context.options.jobsFolder, layout: [{ from: "", to: "" }] },
      watch: (event) => this.report(event),
      ended: ({ error }) => fail(error instanceof TrainerFailure ? error : this.failureOf(shard)),
    });
  }
}
