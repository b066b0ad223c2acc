/** Reads this computer's job records, for commands that have no room or have not joined it. */

import type { JobId } from "../base/id.ts";
import type { RecordedStatus } from "../protocol/job/saved_progress.ts";
import type { SavedResults } from "../results/result_folder.ts";
import { pathKind } from "../os/folder_content.ts";
import { kindTraits } from "../protocol/job/job_kind.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { parentJobId } from "../protocol/job/task.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";
import { recordedStatus } from "./local/core/local_state.ts";
import type { SavedRun } from "./local/local_tasks.ts";
import { LocalStore } from "./local/local_store.ts";
import { savedFlags, type TaskFlags } from "./local/saved_flags.ts";
import type { LocalModels } from "./models/local_models.ts";
import type { Review, ReviewOptions } from "./review/review_types.ts";
import type { StudyOfFolder } from "./study/jobs_in_study.ts";
import type { ResultState } from "./study/single_result.ts";
import { isWorkPlace } from "./study/core/file_names.ts";
import type { TableOrigin } from "./tables/table_origin.ts";
import { findJob, localJobs, matchJobs, type NamedJob, namedJob } from "./tasks/job_lookup.ts";
import type { JobView } from "./view/task_view.ts";

export class LocalJobs {
  readonly #store: LocalStore;

  constructor(folder: string) {
    this.#store = new LocalStore(folder);
  }

  /** Returns the jobs that were submitted or followed here, newest first. */
  list(onUnreadable: (reason: string) => void): Promise<NamedJob[]> {
    return localJobs(this.#store, onUnreadable);
  }

  /** Returns the models that were downloaded here, or lie in a project. */
  async models(onUnreadable: (reason: string) => void): Promise<LocalModels> {
    const { LocalModels } = await import("./models/local_models.ts");
    return new LocalModels(this.#store, onUnreadable);
  }

  /** Returns the description of the job that a run or task belongs to, if it was submitted here. */
  async description(id: JobId): Promise<unknown> {
    return (await this.#store.submission(parentJobId(jobOfRunId(id))))?.description;
  }

  /** Returns the state of the predictions among downloaded results. */
  async resultState(results: ResultFiles): Promise<ResultState> {
    const { resultState } = await import("./study/single_result.ts");
    return await resultState(results, this.#store.predictions);
  }

  /** Names the missing and stale exports in the last download of a single prediction. */
  async exportWarnings(id: JobId): Promise<readonly string[]> {
    const results = await this.#store.tasks.editedResults(id);
    return results === undefined ? [] : (await this.resultState(results)).warnings;
  }

  /** Returns whether `text` names a folder, and no job of this computer. */
  async meansFolder(text: string, onUnreadable: (reason: string) => void): Promise<boolean> {
    return await pathKind(text) === "folder" &&
      matchJobs(text, await this.list(onUnreadable)).length === 0;
  }

  /** @throws {UsageError} If the folder has no results to review. */
  async reviewFolder(folder: string, options: ReviewOptions): Promise<Review> {
    const { reviewFolder } = await import("./review/reviews.ts");
    return await reviewFolder(folder, options, this.#store);
  }

  /** Returns the video that a run predicts on, if it was submitted here. */
  async video(id: JobId): Promise<string | undefined> {
    const submission = await this.#store.submission(parentJobId(id));
    const task = submission?.tasks.find((task) => task.id === jobOfRunId(id));
    if (!task || !kindTraits(task.request_facts?.options["kind"]).predicts) return undefined;
    return submission?.is_batch ? task.name : task.package;
  }

  /** Returns the name of a run, if it was submitted or followed here. */
  async runName(id: JobId): Promise<string | undefined> {
    const followed = await this.run(id);
    if (followed !== undefined) return followed.run_name;
    const submission = await this.#store.submission(parentJobId(id));
    const task = submission?.tasks.find((task) => task.id === jobOfRunId(id));
    const own = task?.request_facts?.options["run_name"];
    return typeof own === "string" ? own : submission?.run_name;
  }

  /** Returns the quality flags of a job's tasks, as far as a download or a list has read them. */
  flags(id: JobId): TaskFlags {
    return savedFlags(this.#store.records, id);
  }

  /** Returns the local record of a job's run. */
  async run(id: JobId): Promise<SavedRun | undefined> {
    return (await this.#store.tasks.read(id)).run;
  }

  /** Returns the runs that were followed here, newest first. */
  runs(
    onUnreadable: (reason: string) => void,
  ): readonly (SavedRun & { readonly standing: RecordedStatus })[] {
    const followed = this.#store.tasks.followed(onUnreadable, () => true);
    return followed.map((local) => ({ ...local.run, standing: recordedStatus(local) }));
  }

  /**
   * Resolves an ID, an ID prefix or a run name to a job. Defaults to this computer's last job, apart
   * from those of `export`, whose results are no use on their own.
   *
   * @param roomJobs Called only if local records are inconclusive. Returns `undefined` if there is
   *   no room.
   * @throws {UsageError} If no job matches, or several do.
   */
  find(
    text: string | undefined,
    onUnreadable: (reason: string) => void,
    roomJobs: () => Promise<readonly JobView[] | undefined>,
  ): Promise<JobId> {
    return findJob(
      text,
      async () => {
        const jobs = await this.list(onUnreadable);
        if (text !== undefined) return jobs;
        const summaries = await this.#store.summaries(() => {});
        return jobs.filter(({ jobId }) =>
          !summaries.get(parentJobId(jobId))?.folders.some(isWorkPlace)
        );
      },
      async () => (await roomJobs())?.map(namedJob),
    );
  }

  /**
   * Returns the study around `folder` with its last job, or outside a study the last job of all.
   *
   * @param kind `prediction` passes over trainings.
   */
  async lastJob(
    folder: string,
    kind: "prediction" | "any",
    onUnreadable: (reason: string) => void,
  ): Promise<Partial<StudyOfFolder>> {
    const { lastJobOfStudy } = await import("./study/jobs_in_study.ts");
    const summaries = await this.#store.summaries(() => {});
    const jobs = (await this.list(onUnreadable)).map(({ jobId }) => jobId).filter((id) => {
      // A job that was only followed here may be of any kind.
      const { folders = [], singleFolder } = summaries.get(parentJobId(id)) ?? {};
      const isWanted = kind === "any" || singleFolder !== null || folders.length > 0;
      return isWanted && !folders.some(isWorkPlace);
    });
    return await lastJobOfStudy(folder, jobs, this.#store) ?? { job: jobs[0] };
  }

  /** @throws {UsageError} If the file is not a current table of a study. */
  async tableOrigin(table: string): Promise<TableOrigin> {
    const { tableOrigin } = await import("./tables/table_origin.ts");
    return await tableOrigin(table, this.#store.predictions);
  }

  /** Returns a job's results folder, and the results if they are downloaded. */
  async results(
    id: JobId,
    output: string | undefined,
  ): Promise<{ folder: string; files?: SavedResults }> {
    const target = await this.#store.target(id, output);
    const files = await this.#store.tasks.results(id, target);
    return { folder: target.outputFolder, ...(files && { files }) };
  }
}
