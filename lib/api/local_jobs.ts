/** Implements the operations on this computer's jobs, models and studies, which need no room. */

import type { JobId } from "../base/id.ts";
import type { NoteListener } from "../base/note.ts";
import type { ExportContext, ExportReport } from "../client/tables/export_contract.ts";
import { videoTitle } from "../client/view/job_names.ts";
import type { writeDefaultConfigs } from "../planning/config_export.ts";
import type { BatchPlan } from "../planning/job_plan.ts";
import type { RecordedStatus } from "../protocol/job/saved_progress.ts";
import type { SavedResults } from "../results/result_folder.ts";
import { pathKind } from "../os/folder_content.ts";
import { kindTraits } from "../protocol/job/job_kind.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { parentJobId } from "../protocol/job/task.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";
import { recordedStatus } from "../client/local/core/local_state.ts";
import type { SavedRun } from "../client/local/local_tasks.ts";
import { LocalStore } from "../client/local/local_store.ts";
import { savedFlags, type TaskFlags } from "../client/local/saved_flags.ts";
import type { LocalModels } from "../client/models/local_models.ts";
import type { Review, ReviewOptions } from "../client/review/review_types.ts";
import type { StudyOfFolder } from "../client/study/jobs_in_study.ts";
import type { ResultState } from "../client/study/single_result.ts";
import { isWorkPlace } from "../client/study/core/file_names.ts";
import type { TableOrigin } from "../client/tables/table_origin.ts";
import {
  findJob,
  localJobs,
  matchJobs,
  namedJob,
  type OwnJob,
} from "../client/tasks/job_lookup.ts";
import type { JobView } from "../client/view/task_view.ts";
import type { ExportOptions, PublicModel, StudyExport } from "./contract.ts";

export class LocalJobs {
  readonly #folder: string;
  readonly #warn: (note: string) => void;
  readonly #store: LocalStore;
  #models: LocalModels | undefined;

  /**
   * @param warn Receives the reason for each record that cannot be read.
   * @param store The records in `folder`, if a room has opened them already.
   */
  constructor(folder: string, warn: (note: string) => void, store = new LocalStore(folder)) {
    this.#folder = folder;
    this.#warn = warn;
    this.#store = store;
  }

  /** Returns the jobs that were submitted or followed here, newest first. */
  list(): Promise<OwnJob[]> {
    return localJobs(this.#store, this.#warn);
  }

  /** Returns the models that were downloaded here, or lie in a project. */
  async models(): Promise<LocalModels> {
    const { LocalModels } = await import("../client/models/local_models.ts");
    return this.#models ??= new LocalModels(this.#store, this.#warn);
  }

  /** Returns the models of the project around a folder, or else of all projects. */
  async modelRows(project: string | undefined): Promise<PublicModel[]> {
    const { localRow } = await import("./model_rows.ts");
    const local = await this.models();
    return (await local.list(project && await local.projectOf(project))).map(localRow);
  }

  /** Saves the default configurations for a set of labels in `folder`, and returns their paths. */
  async writeConfig(...args: Parameters<typeof writeDefaultConfigs>): Promise<string[]> {
    return await (await import("../planning/config_export.ts")).writeDefaultConfigs(...args);
  }

  /**
   * Gives each recording of a study one current table.
   *
   * @param explain Shows the outcome, and returns whether that included its problems.
   * @throws {UsageError | Failure} If a recording has no current table.
   */
  async export(
    options: ExportOptions,
    context: Omit<ExportContext, "jobsFolder" | "store">,
    explain?: (report: ExportReport) => boolean,
  ): Promise<StudyExport> {
    const { exportStudy, requireTables } = await import("../client/tables/study_export.ts");
    const records = { jobsFolder: this.#folder, store: this.#store };
    const report = await exportStudy(options, { ...context, ...records });
    return requireTables(report, explain?.(report));
  }

  /** Adds the model and the options of its study to a prediction, if that has any. */
  async withUsualMethod(
    typed: BatchPlan["description"],
    tell: NoteListener,
  ): Promise<BatchPlan["description"] | undefined> {
    const { withUsualMethod } = await import("../client/study/tracking/usual_method.ts");
    return await withUsualMethod(typed, this.#store.predictions, tell);
  }

  /** Returns the description of the job that a run or task belongs to, if it was submitted here. */
  async description(id: JobId): Promise<unknown> {
    return (await this.#store.submission(parentJobId(jobOfRunId(id))))?.description;
  }

  /** Returns the state of the predictions among downloaded results. */
  async resultState(results: ResultFiles): Promise<ResultState> {
    const { resultState } = await import("../client/study/single_result.ts");
    return await resultState(results, this.#store.predictions);
  }

  /** Returns whether `text` names a folder, and no job of this computer. */
  async meansFolder(text: string): Promise<boolean> {
    return await pathKind(text) === "folder" &&
      matchJobs(text, await this.list()).length === 0;
  }

  /** @throws {UsageError} If the folder has no results to review. */
  async reviewFolder(folder: string, options: ReviewOptions): Promise<Review> {
    const { reviewFolder } = await import("../client/review/reviews.ts");
    return await reviewFolder(folder, options, this.#store);
  }

  /** Returns the video that a run predicts on, or else the run's name, if it is known here. */
  async title(id: JobId): Promise<string | undefined> {
    const submission = await this.#store.submission(parentJobId(id));
    const task = submission?.tasks.find((task) => task.id === jobOfRunId(id));
    if (!task || !kindTraits(task.request_facts?.options["kind"]).predicts) return this.runName(id);
    return videoTitle(submission?.is_batch ? task.name : task.package);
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
  runs(): readonly (SavedRun & { readonly standing: RecordedStatus })[] {
    const followed = this.#store.tasks.followed(this.#warn, () => true);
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
    roomJobs: () => Promise<readonly JobView[] | undefined>,
  ): Promise<JobId> {
    return findJob(
      text,
      async () =>
        (await this.list()).filter(({ submission }) =>
          text !== undefined || !submission?.folders.some(isWorkPlace)
        ),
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
  ): Promise<Partial<StudyOfFolder>> {
    const { lastJobOfStudy } = await import("../client/study/jobs_in_study.ts");
    const jobs = (await this.list()).filter(({ submission }) => {
      // A job that was only followed here may be of any kind.
      const { folders = [], singleFolder } = submission ?? {};
      const isWanted = kind === "any" || singleFolder !== null || folders.length > 0;
      return isWanted && !folders.some(isWorkPlace);
    }).map(({ jobId }) => jobId);
    return await lastJobOfStudy(folder, jobs, this.#store) ?? { job: jobs[0] };
  }

  /** @throws {UsageError} If the file is not a current table of a study. */
  async tableOrigin(table: string): Promise<TableOrigin> {
    const { tableOrigin } = await import("../client/tables/table_origin.ts");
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
