/** Follows the parts of a split job, and reports them in order. Subclasses say what a failed part means. */

import { Failure, isCancellation } from "../../../base/failure.ts";
import type { JobId } from "../../../base/id.ts";
import type { SubmissionEvent } from "../../../remote/run/event.ts";
import type { FinishedRun } from "../../../remote/run/following.ts";
import type { RequestInfo } from "../../../results/provenance.ts";
import { wasStopped } from "../../../keeper/core/job_summary.ts";
import type { KeptTask } from "../../../keeper/core/task_decision.ts";
import { isFinished, type Task, taskState } from "../../../keeper/core/task_record.ts";
import { kindTraits } from "../../../protocol/job/job_kind.ts";
import type { TaskInfo } from "../../../protocol/job/task.ts";
import { PREDICTION_TITLE, trainingTitle } from "../../../sleap/runner/stage_title.ts";
import type { ResultTarget } from "../../local/local_tasks.ts";
import { awaitParts, isStored } from "../../tasks/hand_over.ts";
import { knownTasks } from "../../tasks/job_tasks.ts";
import { isShard, taskIds } from "../../tasks/task_traits.ts";
import type { FollowResult } from "../../view/follow_result.ts";
import type { JobModel, MissingModels } from "../../view/job_models.ts";
import { PartEvents, type PartTitle } from "../../view/part_events.ts";
import type { SubmittedTask } from "../../../results/submission_record.ts";
import { partTarget } from "../part_results.ts";
import type { TaskDriver, TaskOutcome } from "../task_driver.ts";
import { withIncomplete } from "./incomplete_job.ts";
import type { JoinedJob, ShapeDelivery } from "./job_shape.ts";
import { type NamedOutcome, TaskOutcomes } from "./task_outcomes.ts";
import { taskFailure } from "../core/task_failure.ts";

/** The outcomes of a job of which at least one part has results. */
export interface EndedParts {
  readonly results: readonly FinishedRun[];
  /** The parts without results. Real failures come before cancellations. */
  readonly failed: readonly NamedOutcome[];
  readonly missing: MissingModels | undefined;
}

export abstract class SplitDelivery implements ShapeDelivery {
  protected readonly job: JoinedJob;
  /** Shards are omitted, because they have no results to deliver. */
  protected readonly outcomes: TaskOutcomes;
  protected readonly events: PartEvents;
  readonly #listening: Disposable;
  /** Whether this command has just submitted the parts. */
  #hasNewParts = false;

  constructor(job: JoinedJob, details: RequestInfo | undefined) {
    this.job = job;
    const parts = this.tasks.filter((task) => !isShard(task));
    this.outcomes = new TaskOutcomes(job, taskIds(parts), details);
    const { models } = this.outcomes;
    const titled = parts.map(({ info }) => ({ id: info.id, title: titleOf(info, models) }));
    this.events = new PartEvents(job.id, titled, job.emit, () => this.#isStored);
    this.#listening = job.context.keeper.onChange(() => this.events.reportHandOver());
  }

  add(entries: readonly SubmittedTask[]): TaskDriver | undefined {
    this.#hasNewParts = true;
    this.outcomes.reportModels();
    const [first] = entries.map(({ id }) =>
      this.outcomes.ids.includes(id) ? this.#follow(id, entries) : undefined
    );
    return first;
  }

  async load(entries: readonly SubmittedTask[]): Promise<void> {
    const { context: { store }, settings: { isFetchOnly, isFromStart } } = this.job;
    this.#requireParts();
    this.outcomes.reportModels();
    for (const task of this.tasks.filter((task) => !isShard(task))) {
      const { id } = task.info;
      const result = isFetchOnly || !isFromStart
        ? await store.tasks.results(id, this.#targetOf(id), { hasSucceeded: !isFetchOnly })
        : undefined;
      if (result !== undefined) await this.partEnded(id, { result });
      else if (isFetchOnly && !this.hasFiles(task)) {
        await this.partEnded(id, { error: this.failureOf(task) });
      } else this.#follow(id, entries);
    }
  }

  report(event: SubmissionEvent): void {
    this.events.report(event);
  }

  /** People close their laptops once a job has started, so no part is followed before all are stored. */
  async step(): Promise<void> {
    if (!this.#hasNewParts) return;
    const { id, context: { keeper, options: { log } }, settings } = this.job;
    this.#hasNewParts = false;
    if (await awaitParts(taskIds(this.tasks), keeper, settings.signal)) return;
    const message = `Workers have stored only some parts of ${id}. ` +
      "Keep this command running, so that it can send them the others.";
    log.write("warning", message, { event: "job_partly_stored" });
  }

  async conclude(): Promise<FollowResult> {
    const { all } = this.outcomes;
    const results = all.flatMap(({ result }) => result ?? []);
    // `stop` cancels the parts that have not started. That is intended, and not a failure.
    const isLeftOut = (id: JobId) =>
      this.outcomes.stateOf(id) === "cancelled" && wasStopped(this.tasks);
    const failed = all.filter(({ id, result }) => result === undefined && !isLeftOut(id))
      .toSorted((one, other) =>
        Number(isCancellation(one.error)) - Number(isCancellation(other.error))
      );
    const missing = await this.outcomes.findMissing();
    if (results.length === 0) throw withIncomplete((failed[0] ?? all[0])?.error, [], missing);
    return { type: "results", result: await this.join({ results, failed, missing }), missing };
  }

  close(): void {
    this.#listening[Symbol.dispose]();
  }

  protected get tasks(): KeptTask[] {
    return knownTasks(this.job.id, this.job.context.keeper);
  }

  /** Returns why a part has no results. */
  protected failureOf(task: Task): Failure {
    const { name } = task.info;
    if (!isFinished(taskState(task))) return new Failure("job_refused", `${name} has not finished`);
    return taskState(task) === "failed"
      ? taskFailure(task, `The job failed in ${name}`)
      : new Failure("job_cancelled", "The job was cancelled with `sleap-rtc cancel`");
  }

  /** Returns whether the job has ended, so that `results` may download it. */
  protected abstract isOver(): boolean;

  /** Returns whether `results` has something to download of a part. */
  protected abstract hasFiles(task: Task): boolean;

  /** Records a part's outcome. If this throws, the job is no longer followed. */
  protected abstract partEnded(id: JobId, outcome: TaskOutcome): void | Promise<void>;

  /**
   * Returns the parts' results as one, and reports the job's end.
   *
   * @throws {Failure} If the failed parts fail the job.
   */
  protected abstract join(parts: EndedParts): FinishedRun | Promise<FinishedRun>;

  get #isStored(): boolean {
    const { tasks } = this;
    return tasks.length === tasks[0]?.info.count && tasks.every(isStored);
  }

  #requireParts(): void {
    const { tasks, job: { id, settings } } = this;
    const follow = `sleap-rtc follow ${id}`;
    if (tasks.length !== tasks[0]?.info.count) {
      throw new Failure(
        "no_worker",
        `Some parts of ${id} are on no worker that is online. ` +
          `Run \`${follow}\` on the computer that submitted it.`,
      );
    }
    if (!settings.isFetchOnly || this.isOver()) return;
    throw new Failure(
      "job_refused",
      `${id} has not finished yet. To wait for it, run \`${follow}\`.`,
    );
  }

  #follow(id: JobId, entries: readonly SubmittedTask[]): TaskDriver {
    return this.outcomes.follow({
      id,
      entry: entries.find((entry) => entry.id === id),
      target: this.#targetOf(id),
      ended: (outcome) => this.partEnded(id, outcome),
    }, (event) => this.events.watch(id, event));
  }

  #targetOf(id: JobId): ResultTarget {
    const { context, target } = this.job;
    const info = context.keeper.scheduler.get(id)?.info;
    return info ? partTarget(info, target, this.outcomes.ids.length) : target;
  }
}

/** Returns the line that a worker prints before a part's stage if the job is not split. */
function titleOf({ id, kind, name }: TaskInfo, models: readonly JobModel[]): PartTitle | undefined {
  if (kindTraits(kind).trains) {
    const index = models.findIndex(({ taskId }) => taskId === id);
    const text = trainingTitle(index, models.length, name);
    return { text, stage: { code: "training", model: index } };
  }
  return models.length > 0 ? { text: PREDICTION_TITLE, stage: { code: "prediction" } } : undefined;
}
