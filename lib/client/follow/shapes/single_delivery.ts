/** Delivers a job that is not split, or one task of a larger job. */

import type { SubmissionEvent } from "../../../remote/run/event.ts";
import type { RequestInfo } from "../../../results/provenance.ts";
import type { FollowResult } from "../../view/follow_result.ts";
import type { SubmittedTask } from "../../../results/submission_record.ts";
import type { TaskDriver, TaskOutcome } from "../task_driver.ts";
import { withIncomplete } from "./incomplete_job.ts";
import type { JoinedJob, ShapeDelivery } from "./job_shape.ts";
import { TaskOutcomes } from "./task_outcomes.ts";

export class SingleDelivery implements ShapeDelivery {
  readonly #job: JoinedJob;
  readonly #outcomes: TaskOutcomes;

  constructor(job: JoinedJob, details: RequestInfo | undefined) {
    this.#job = job;
    this.#outcomes = new TaskOutcomes(job, [job.id], details);
  }

  add(entries: readonly SubmittedTask[]): TaskDriver {
    const { id, target, emit } = this.#job;
    const entry = entries.find((one) => one.id === id);
    const ended = (outcome: TaskOutcome) => void this.#outcomes.record(id, outcome);
    this.#outcomes.reportModels();
    return this.#outcomes.follow({ id, entry, target, ended }, emit);
  }

  load(entries: readonly SubmittedTask[]): void {
    this.add(entries);
  }

  report(event: SubmissionEvent): void {
    this.#job.emit(event);
  }

  async conclude(): Promise<FollowResult> {
    const { result, error } = this.#outcomes.all[0] ?? {};
    const missing = await this.#outcomes.findMissing();
    if (result === undefined) throw withIncomplete(error, [], missing);
    return { type: "results", result, missing };
  }
}
