/** Reads jobs, their logs and their downloaded results from the job API, for all of the dashboard. */

import type { Room } from "../api/room.ts";
import type { StudyStep } from "../client/study/study_jobs.ts";
import type { JobView } from "../client/view/task_view.ts";
import type { JobId } from "../base/id.ts";
import { kindTraits } from "../protocol/job/job_kind.ts";
import { parentJobId } from "../protocol/job/task.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";
import type { Proofreading } from "../sleap/quality/core/proofreading.ts";
import type { LogSource } from "./log_tails.ts";
import type { SubmittedFiles } from "./played_video.ts";
import { type ShownJob, shownJob } from "./shown_job.ts";

/** A job or task, with what this computer has stored about it. */
export interface FoundJob extends ShownJob {
  /** The description that it was submitted with, if that was on this computer. */
  readonly description: unknown;
  /** Whether the dashboard may show other people's logs. */
  readonly mayReadAllLogs: boolean;
}

/** The jobs of one room. */
export class JobSource {
  readonly #room: Room;
  /** Has every listed prediction, so that only a new one causes a read. */
  readonly #steps = new Map<JobId, StudyStep | undefined>();

  constructor(room: Room) {
    this.#room = room;
  }

  /**
   * Yields all jobs once a second, until the room's signal is aborted. Their flags may come later.
   *
   * @throws {Failure} If the room cannot be seen at first, or no longer admits this member.
   */
  async *watch(): AsyncGenerator<ShownJob[], void> {
    const { log } = this.#room.options;
    // The view of a finished job stays the same object until it changes.
    const shown = new WeakMap<JobView, ShownJob>();
    for await (const jobs of this.#room.watch({}, (note) => log.write("info", note))) {
      await this.#readBatches(jobs);
      yield (await this.#room.withFlags(jobs, 0)).map((job) => {
        return shown.getOrInsertComputed(job, () => this.#shown(job));
      });
    }
  }

  /** Returns a job, or one of its tasks as a job of its own. The room's jobs must be watched. */
  async find(id: JobId): Promise<FoundJob | undefined> {
    const job = this.#room.jobWithId(id);
    const watched = await job.watchedView();
    const [view] = await this.#room.withFlags(watched ? [watched] : [], 0);
    if (view === undefined) return undefined;
    await this.#readBatches([view]);
    const submission = await job.submission();
    return {
      ...this.#shown(view),
      description: submission?.description,
      mayReadAllLogs: !this.#room.options.listsAsMember &&
        (await this.#room.enter()).membership.pass === undefined,
    };
  }

  /** Returns the page of each of these tasks that is this person's. The room's jobs must be watched. */
  async pagesOf(tasks: readonly JobId[]): Promise<Map<JobId, JobId>> {
    const pages = new Map<JobId, JobId>();
    for (const [id, own] of Map.groupBy(tasks, parentJobId)) {
      const view = await this.#room.jobWithId(id).watchedView();
      if (!view?.isOurs) continue;
      // The results of a split job are on the job's own page.
      const isSplit = view.tasks.some(({ role }) => role !== undefined);
      for (const task of own) pages.set(task, isSplit ? id : task);
    }
    return pages;
  }

  /** Follows the output of a job or task. */
  readonly log: LogSource = (id, options) => this.#lines(id, options);

  /** Returns a text that changes with each download of a task's results. Empty before the first. */
  async downloadMark(id: JobId): Promise<string> {
    return (await this.#room.jobWithId(id).lastDownload())?.key ?? "";
  }

  /** Returns a task's results on this computer. */
  async downloaded(id: JobId): Promise<ResultFiles | undefined> {
    return await (await this.#room.jobWithId(id).lastDownload())?.files();
  }

  /** Returns the state of a downloaded prediction's files. */
  async proofreading(id: JobId): Promise<Proofreading | undefined> {
    const job = this.#room.jobWithId(id);
    const view = await job.watchedView();
    if (!kindTraits(view?.kind).predicts) return undefined;
    return (await job.quality())[0]?.proofreading;
  }

  /** Returns the files that a task was submitted with, if that was on this computer. */
  async submitted(id: JobId): Promise<SubmittedFiles | undefined> {
    const submission = await this.#room.jobWithId(id).submission();
    return submission?.tasks.find((task) => task.id === id);
  }

  #shown(job: JobView): ShownJob {
    return { ...shownJob(job), step: this.#steps.get(job.jobId) };
  }

  async #readBatches(jobs: readonly JobView[]): Promise<void> {
    const unknown = jobs.filter(({ jobId, isOurs, kind }) =>
      isOurs && kindTraits(kind).predicts && !this.#steps.has(jobId)
    );
    if (unknown.length === 0) return;
    const steps = await this.#room.studySteps();
    for (const { jobId } of unknown) this.#steps.set(jobId, steps.get(parentJobId(jobId)));
  }

  async *#lines(...[id, options]: Parameters<LogSource>): AsyncGenerator<string, void> {
    const lines = this.#room.jobWithId(id).log({ ...options, follow: true });
    for await (const { video, text } of lines) {
      yield video === undefined ? text : `${video}: ${text}`;
    }
  }
}
