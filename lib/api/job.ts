/** Implements all operations on a job or task, for programs and for every front end. */

import { join } from "node:path";
import { UsageError } from "../base/usage_error.ts";
import type { UsualNames } from "../client/local/usual_names.ts";
import { withPolledProgress } from "../client/view/active_runs.ts";
import { Failure, stillQueued } from "../base/failure.ts";
import type { JobId } from "../base/id.ts";
import { SECOND_MS } from "../base/time.ts";
import { requireExports } from "../client/view/export_failure.ts";
import { partialPredictionsIn, StoppedVideo } from "../client/view/partial_results.ts";
import { summarizeJob } from "../keeper/core/job_summary.ts";
import { isFinished } from "../keeper/core/task_record.ts";
import { requireNewFolder } from "../os/folder_occupant.ts";
import { type EndRequest, jobOfRunId } from "../protocol/job/run.ts";
import { parentJobId, type TaskState } from "../protocol/job/task.ts";
import { type JobDescription, parseJobOptions } from "../planning/job_description.ts";
import { recordedOutcomes } from "../results/provenance.ts";
import { readWarnings } from "../sleap/labels/result_warnings.ts";
import type { VideoQuality } from "../sleap/quality/video_quality.ts";
import {
  type JobContext,
  type Observer,
  operationSignal,
  type RoomConnection,
} from "../client/connection/job_context.ts";
import { taskFailure } from "../client/follow/core/task_failure.ts";
import { followJob, type FollowOptions } from "../client/follow/following.ts";
import { noteRefusal } from "../client/local/refused_downloads.ts";
import type {
  DownloadOptions,
  JobStatus,
  PublicJob,
  PublicJobEvent,
  PublicLogLine,
  PublicLogOptions,
  Results,
  Review,
  ReviewOptions,
  StopOptions,
  TaskStatus,
} from "./contract.ts";
import {
  publicEvents,
  publicLines,
  publicResults,
  publicStatus,
  streamEvents,
  taskStatus,
} from "./public_form.ts";
import { resultState } from "../client/study/single_result.ts";
import { rerunDescription, type RerunOptions } from "../client/submit/job_rerun.ts";
import type { PreparedPlan } from "../client/submit/prepared_plan.ts";
import { type DetachedJob, submitAndDetach, submitAndFollow } from "../client/submit/submission.ts";
import { JobSubmitter } from "../client/submit/submitter.ts";
import { awaitHandOver } from "../client/tasks/hand_over.ts";
import { endJob, type EndOptions, type EndReport } from "../client/follow/end_request.ts";
import { explainJob, type Explanation } from "../client/tasks/job_explanation.ts";
import { findView, isJobOf, subscribedJobs, viewWithId } from "../client/tasks/job_listing.ts";
import { jobLog, type LogLine, type LogOptions } from "../client/tasks/job_log.ts";
import type { JobQuality } from "../client/tasks/job_quality.ts";
import { findTasks, knownTasks, subscribeToJobs } from "../client/tasks/job_tasks.ts";
import { taskIds } from "../client/tasks/task_traits.ts";
import { type LastDownload, lastDownload } from "../client/tasks/last_download.ts";
import type { ListedFlags } from "../client/tasks/listed_flags.ts";
import { findMissingModels, missingFromDownload } from "../client/tasks/missing_models.ts";
import { RunPeek } from "../client/tasks/run_peek.ts";
import { type FollowResult, type JobResults, resultOf } from "../client/view/follow_result.ts";
import type { ObservedEvent } from "../client/view/job_event.ts";
import type { Submission } from "../results/submission_record.ts";
import type { JobView } from "../client/view/task_view.ts";

const REATTACH_MS = parseJobOptions({}).reattach * SECOND_MS;

/** A job in a room. It connects only for operations that local data cannot answer. */
export class Job implements PublicJob {
  /** The ID of the job, or of one task. */
  readonly id: JobId;
  readonly #room: RoomConnection;
  readonly #flags: ListedFlags;
  #submitter: JobSubmitter | undefined;
  #quality: JobQuality | undefined;

  /** @param source An earlier job's ID, or a plan that {@linkcode follow} or {@linkcode detach} submits. */
  constructor(source: JobId | PreparedPlan, room: RoomConnection, flags: ListedFlags) {
    this.#room = room;
    this.#flags = flags;
    if (typeof source === "string") this.id = source;
    else this.id = (this.#submitter = new JobSubmitter(source)).jobId;
  }

  readonly status = async (): Promise<JobStatus> => publicStatus(await this.#flaggedView());

  readonly tasks = async (): Promise<TaskStatus[]> =>
    (await this.#flaggedView()).tasks.map(taskStatus);

  readonly events = (options: DownloadOptions = {}): AsyncIterable<PublicJobEvent> =>
    streamEvents((emit, signal) => this.#download({ ...options, signal }, emit), options.signal);

  readonly logs = (options: PublicLogOptions = {}): AsyncIterable<PublicLogLine> =>
    publicLines(this.log(options));

  readonly stop = async (options: StopOptions = {}): Promise<void> => {
    await this.end("stop", { model: options.model });
  };

  readonly cancel = async (): Promise<void> => void await this.end("cancel");

  readonly download = (options: DownloadOptions = {}): Promise<Results> => this.#download(options);

  readonly quality = async (options: DownloadOptions = {}): Promise<VideoQuality[]> => {
    const { JobQuality } = await import("../client/tasks/job_quality.ts");
    this.#quality ??= new JobQuality(
      this.id,
      this.#room.store,
      (others) => this.#subscribe(others),
    );
    return await this.#quality.rows(options);
  };

  /** @param options.isLastJob Set if the user has named no job. An export then stands for its study. */
  readonly review = async (
    options: ReviewOptions & { readonly isLastJob?: boolean },
  ): Promise<Review> => {
    const { studyOfExport, writeReview } = await import("../client/review/reviews.ts");
    const { output, signal, isLastJob } = options;
    const { store } = this.#room;
    const given = signal && { signal };
    return await writeReview(this.id, options, async () => {
      const rows = await this.#downloadedQuality(given);
      if (!(await this.submission())?.tasks[0]?.is_export) return rows;
      const qualityOf = (id: JobId) => new Job(id, this.#room, this.#flags).quality(given);
      return await studyOfExport(rows, { output, isNamed: !isLastJob }, { store, qualityOf });
    }, store);
  };

  async #downloadedQuality(
    given: { readonly signal: AbortSignal } | undefined,
  ): Promise<VideoQuality[]> {
    const isSaved = async () => (await this.quality(given)).every((row) => row.predictions);
    const rows = await this.quality(given);
    if (rows.every((row) => row.predictions)) return rows;
    try {
      await this.follow({ ...given, watch() {}, isFetchOnly: true });
    } catch (error) {
      // Another command may have filled the results folder meanwhile.
      if (!(error instanceof Failure && error.kind === "no_place" && await isSaved())) throw error;
    }
    return await this.quality(given);
  }

  /**
   * Returns the state of the job and of each task.
   *
   * @throws {Failure} If the room is unreachable, or the job is unknown.
   */
  async view(): Promise<JobView> {
    const context = await this.#subscribe();
    const view = viewWithId(await subscribedJobs(context, isJobOf(this.id)), this.id);
    if (view.missing !== undefined) return view;
    return { ...view, missing: await findMissingModels(jobOfRunId(this.id), context) };
  }

  async #flaggedView(): Promise<JobView> {
    const view = await this.view();
    const [flagged = view] = await this.#flags.addTo(
      await withPolledProgress([view], this.#room.progress),
    );
    return flagged;
  }

  /** Returns the job's view from cached records, for a room whose jobs are being watched. */
  async watchedView(): Promise<JobView | undefined> {
    return findView(await subscribedJobs(await this.#room.open(), isJobOf(this.id)), this.id);
  }

  /** Returns the last recorded state without a request, or `undefined` if the job has no task. */
  async recordedState(): Promise<TaskState | undefined> {
    if (!this.#room.isOpen) return undefined;
    const { keeper } = await this.#room.open();
    const tasks = knownTasks(this.id, keeper);
    return tasks.length === 0 ? undefined : summarizeJob(tasks).state;
  }

  /** Returns the job's submission, if it was submitted from this computer. */
  submission(): Promise<Submission | undefined> {
    return this.#room.store.submission(parentJobId(this.id));
  }

  /**
   * Explains why the job waits or has failed.
   *
   * @throws {Failure} If the room is unreachable, or the job is unknown.
   */
  async explain(): Promise<Explanation> {
    return await explainJob(await this.#room.open(), this.id);
  }

  /**
   * Submits the job if it is new, follows it to its end, and downloads its results.
   *
   * @throws {Failure} If it has no usable results. A batch reports that for each video instead.
   * @throws The signal's reason, if it is aborted. A new job that has not started is then withdrawn.
   */
  async follow(options: FollowOptions): Promise<FollowResult> {
    const submitter = this.#takeSubmitter();
    try {
      if (submitter !== undefined) return await submitAndFollow(submitter, this.#room, options);
      const context = await this.#subscribe(options.taskIds);
      return await followJob(this.id, context, { reattachMs: REATTACH_MS, ...options });
    } catch (error) {
      throw await this.withJobState(error);
    }
  }

  /**
   * Like {@linkcode follow}, but gives the results the names that a local trainer would.
   *
   * @param tell Receives a note for each earlier file that was moved aside.
   * @throws {Failure} Also if the predictions are partial, or an export has failed.
   */
  async followAs(
    names: UsualNames,
    observer: Observer,
    tell: (note: string) => void,
  ): Promise<void> {
    const { takeUsualNames } = await import("../client/local/usual_names.ts");
    const result = resultOf(await this.follow(observer));
    // A script would go on with its usual file, which is missing or old.
    const partial = partialPredictionsIn(result);
    if (partial !== undefined) throw new StoppedVideo(partial);
    const warnings = await readWarnings(result);
    const outcomes = await recordedOutcomes(result);
    for (const [name, aside] of await takeUsualNames(result, names)) {
      tell(
        `Kept the earlier ${join(result.folder, name)} as ${aside}, ` +
          "because it was edited or has no provenance record.",
      );
    }
    requireExports(result.folder, warnings, outcomes);
  }

  /** Adds to a failure whether the job exists and is still in the room. Returns the same error. */
  async withJobState(error: unknown): Promise<unknown> {
    const state = await this.recordedState();
    if (error instanceof Failure && state !== undefined) {
      error.job = { id: this.id, isQueued: !isFinished(state) };
    }
    return error;
  }

  /**
   * Submits the job if it is new, and waits until workers hold it, so that this computer can be
   * switched off.
   *
   * @throws {Failure} If no worker would run it, or it is unknown.
   * @throws The signal's reason, if it is aborted. A new job that has not started is then
   *   withdrawn.
   */
  async detach(observer: Observer): Promise<DetachedJob> {
    const submitter = this.#takeSubmitter();
    if (submitter !== undefined) return await submitAndDetach(submitter, this.#room, observer);
    const context = await this.#subscribe();
    const tasks = await findTasks(this.id, context);
    if (tasks.length === 0) throw stillQueued(this.id);
    using _watching = context.keeper.watch(this.id, (event) => observer.watch({ event }));
    const signal = operationSignal(context, observer);
    return {
      jobId: this.id,
      handOver: await awaitHandOver(taskIds(tasks), context.keeper, signal),
    };
  }

  /**
   * Acts as the job's keeper of last resort: starts and hands over its tasks if no worker does.
   * Downloading is left to another command.
   *
   * @param others Tasks of earlier jobs that a resumed batch continues.
   * @throws {Failure} If the room is unreachable.
   */
  async keep(others?: readonly JobId[]): Promise<void> {
    await this.#subscribe(others);
  }

  /**
   * Returns the results of a single-task job if they are downloaded and unchanged. Contacts no
   * worker.
   *
   * @param hasSucceeded Set to ignore the files of a failed job.
   */
  async downloaded(
    output: string | undefined,
    hasSucceeded: boolean,
  ): Promise<JobResults | undefined> {
    const { store } = this.#room;
    const result = await store.tasks.results(this.id, await store.target(this.id, output), {
      hasSucceeded,
    });
    if (result === undefined) return undefined;
    const isFetchedOnly = (await store.tasks.read(this.id)).run?.saved?.isFetchedOnly === true;
    return {
      type: "results",
      result,
      missing: await missingFromDownload(this.id, store),
      isFetchedOnly,
    };
  }

  /**
   * Returns the last download of a task's results, if any.
   *
   * @throws {Failure} If the room is unreachable.
   */
  async lastDownload(): Promise<LastDownload | undefined> {
    return await lastDownload(this.id, await this.#room.open());
  }

  /**
   * Checks that the job's results folder is free, after a warning about any stale exports. A refusal
   * is recorded for the list of jobs.
   *
   * @throws {UsageError} If the folder is not empty, even if the room is also unreachable.
   * @throws {Failure} If the room is unreachable, or the folder has the files of this job's failure.
   */
  async requireFreeFolder(output: string | undefined, warn: (note: string) => void): Promise<void> {
    const { store, options: { log } } = this.#room;
    const { state, task } = await store.tasks.read(this.id);
    const saved = state === "failed" && await this.downloaded(output, false);
    if (saved && task !== undefined) {
      throw taskFailure(task, `The job's files are in ${saved.result.folder}, but it has failed`);
    }
    const edited = await store.tasks.editedResults(this.id);
    for (const note of edited ? (await resultState(edited, store.predictions)).warnings : []) {
      warn(note);
    }
    try {
      await this.keep();
    } finally {
      const folder = await this.#ownFolder(output);
      if (folder !== undefined) {
        await requireNewFolder(folder).catch((error: unknown) => {
          if (error instanceof UsageError) noteRefusal(store.records, this.id, error.message, log);
          throw error;
        });
      }
    }
  }

  /** Returns `undefined` if the results share a folder, or an interrupted download may have moved them there. */
  async #ownFolder(output: string | undefined): Promise<string | undefined> {
    const target = await this.#room.store.target(this.id, output);
    const keeper = this.#room.isOpen ? (await this.#room.open()).keeper : undefined;
    const { download } = await this.#room.store.tasks.read(this.id, { place: target, keeper });
    if (download === "partial") return undefined;
    const ids = (await this.#room.store.submission(this.id))?.tasks.map(({ id }) => id) ??
      taskIds(keeper?.tasksOf(this.id) ?? []);
    const isOwn = target.layout === undefined && ids.every((id) => id === this.id);
    return isOwn ? target.outputFolder : undefined;
  }

  /**
   * Stops or cancels the job.
   *
   * @throws {UsageError} If `options.model` names no model of the job.
   * @throws {Failure} If it has already ended or has no results to keep, or no worker is reachable.
   */
  async end(how: EndRequest, options: EndOptions = {}): Promise<EndReport> {
    return await endJob(jobOfRunId(this.id), how, await this.#subscribe(), options);
  }

  /**
   * Yields the trainer's output. Does not throw if the job has failed.
   *
   * @throws {Failure} If a log cannot be read. In a job of several tasks, the others are read
   *   first.
   */
  async *log(options: LogOptions = {}): AsyncGenerator<LogLine, void> {
    this.#room.options.signal.throwIfAborted();
    yield* jobLog(await this.#room.open(), jobOfRunId(this.id), options);
  }

  /**
   * Returns a reader for a task's live data and single result files. It does not mark them as
   * downloaded.
   */
  async peek(): Promise<RunPeek> {
    return new RunPeek(jobOfRunId(this.id), await this.#room.open());
  }

  /**
   * Returns a description that reruns the job on the current version of its inputs.
   *
   * @throws {UsageError} If this computer has no description of it, or there is nothing to repeat.
   * @throws {Failure} If the room is unreachable.
   */
  rerunDescription(options: RerunOptions): Promise<JobDescription> {
    return rerunDescription(this.#room, this.id, options);
  }

  async #download(
    { output, signal }: DownloadOptions,
    emit?: (event: PublicJobEvent) => void,
  ): Promise<Results> {
    this.#room.options.signal.throwIfAborted();
    const watch = (event: ObservedEvent) => emit && publicEvents(event).forEach(emit);
    const end = await this.downloaded(output, true) ??
      await this.follow({ watch, output, signal, isFromStart: emit !== undefined });
    const results = await publicResults(end, emit, this.#room.options.log);
    if (end.type !== "results") return results;
    const { warnings } = await resultState(end.result, this.#room.store.predictions);
    return { ...results, warnings: [...results.warnings, ...warnings] };
  }

  async #subscribe(others: readonly JobId[] = []): Promise<JobContext> {
    this.#room.options.signal.throwIfAborted();
    const context = await this.#room.open();
    await subscribeToJobs([this.id, ...others], context, { drives: true });
    return context;
  }

  #takeSubmitter(): JobSubmitter | undefined {
    const submitter = this.#submitter;
    this.#submitter = undefined;
    return submitter;
  }
}
