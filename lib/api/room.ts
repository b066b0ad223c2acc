/**
 * Implements the operations on a room's jobs, for programs and for every front end. See also
 * {@linkcode Job}.
 */

import { withPolledProgress } from "../client/view/active_runs.ts";
import { resolve } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import type { JobId } from "../base/id.ts";
import { UsageError } from "../base/usage_error.ts";
import type { ProgressSummary } from "../protocol/link/progress_message.ts";
import type { RoomMonitor, WantedRun } from "../remote/monitor/room_monitor.ts";
import type { LinkedSession } from "../remote/room/linked_session.ts";
import type { DryRun } from "../remote/run/dry_run.ts";
import type { ProgressWatcher } from "../remote/run/event.ts";
import type { FinishedRun } from "../remote/run/following.ts";
import type { JobRequest } from "../remote/run/job_request.ts";
import type { LiveEvent } from "../remote/run/live_event.ts";
import type { Session } from "../remote/room/session.ts";
import { MountTable } from "../files/mounts/mount_table.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import type { JobDescription } from "../planning/job_description.ts";
import type { JobPlan } from "../planning/job_plan.ts";
import type { TrainingModels } from "../planning/training_models.ts";
import type { VideoQuality } from "../sleap/quality/video_quality.ts";
import {
  type JobContext,
  type Observer,
  operationSignal,
  RoomConnection,
  type RoomOptions,
} from "../client/connection/job_context.ts";
import { Job } from "./job.ts";
import {
  listPublished,
  type PublishedModel,
  requirePublished,
} from "../client/models/published_models.ts";
import type {
  ExportOptions,
  GetModelOptions,
  JobStatus,
  PublicJobFilter,
  PublicModel,
  PublicModelFilter,
  PublicRoom,
  PublishOptions,
  StudyExport,
  SubmittedJob,
  TrackOptions,
  TrainOptions,
  WriteConfigOptions,
} from "./contract.ts";
import { LocalJobs } from "./local_jobs.ts";
import { localRow, publishedRow, publishedRows } from "./model_rows.ts";
import type { PlanSettings } from "./plan_settings.ts";
import { Planner } from "./planner.ts";
import { publicStatus } from "./public_form.ts";
import { describeJob } from "./public_options.ts";
import { type StudyStep, studySteps } from "../client/study/study_jobs.ts";
import { findTrainingFault, findTrainingModels } from "../client/submit/awaited_training.ts";
import {
  planOfRequest,
  type PreparedPlan,
  type PrepareOptions,
  preparePlan,
  requestOfInput,
  tellKeeping,
} from "../client/submit/prepared_plan.ts";
import {
  type RepetitionRules,
  type SubmissionTurn,
  takeSubmissionTurn,
} from "../client/submit/repeated_command.ts";
import type { TableJob, TableOutcome } from "../client/tables/export_contract.ts";
import { type JobQuery, listJobs } from "../client/tasks/job_listing.ts";
import { listJobRows, type RowQuery } from "../client/tasks/cached_listing.ts";
import { watchedJobs } from "../client/tasks/job_watch.ts";
import { ListedFlags } from "../client/tasks/listed_flags.ts";
import { LiveTraining } from "../client/tasks/live_training.ts";
import { resultOf } from "../client/view/follow_result.ts";
import { type ObservedEvent, onlyProgress } from "../client/view/job_event.ts";
import type { WholeStudy } from "../client/study/whole_study.ts";
import type { JobRow } from "../client/view/job_row.ts";
import type { JobView } from "../client/view/task_view.ts";
import type { FolderWatchOptions } from "../client/watch/folder_watch.ts";
import type { WatchPlan } from "../client/watch/watch_plan.ts";

/** A room. It connects on first use. */
export class Room implements PublicRoom {
  readonly id: string;
  /** The operations that need no connection. */
  readonly local: LocalJobs;
  readonly #connection: RoomConnection;
  readonly #closed = new AbortController();
  readonly #planner: Planner;
  readonly #flags: ListedFlags;
  #closing: Promise<void> | undefined;

  /** @param settings By default, no path is mapped or mounted, and notes go to the log. */
  constructor(options: RoomOptions, settings?: PlanSettings) {
    const signal = AbortSignal.any([options.signal, this.#closed.signal]);
    this.id = options.room.roomId;
    this.#connection = new RoomConnection({ ...options, signal });
    this.#flags = new ListedFlags(this.#connection);
    const warn = (note: string) => options.log.write("warning", note);
    this.local = new LocalJobs(options.jobsFolder, warn, this.#connection.store);
    settings ??= {
      maps: [],
      mounts: MountTable.none,
      env: (name) => Deno.env.get(name),
      tell: (note) => options.log.write("info", note),
    };
    this.#planner = new Planner(settings, this.local, (query) => query(this));
  }

  get options(): RoomOptions {
    return this.#connection.options;
  }

  readonly train = async (options: TrainOptions): Promise<SubmittedJob> =>
    await this.submit(describeJob({ ...options, kind: "train" }));

  readonly track = async (options: TrackOptions): Promise<SubmittedJob> => {
    const after = options.after === undefined ? undefined : await this.#idOf(options.after);
    return await this.submit(describeJob({ ...options, after, kind: "track" }));
  };

  readonly job = async (text: string): Promise<Job> => {
    const job = this.jobWithId(jobOfRunId(await this.#idOf(text)));
    await job.keep();
    return job;
  };

  readonly jobs = async (filter: PublicJobFilter = {}): Promise<JobStatus[]> =>
    (await this.complete(await this.list(filter))).map(publicStatus);

  readonly models = async ({ project }: PublicModelFilter = {}): Promise<PublicModel[]> => {
    const published = publishedRows(await listPublished((await this.#open()).keeper));
    return [...await this.local.modelRows(project), ...published]
      .toSorted((one, other) => other.trainedAtMs - one.trainedAtMs);
  };

  readonly publishModel = async (
    model: string | readonly string[],
    { as: name, project = "." }: PublishOptions,
  ): Promise<PublicModel> => {
    const { publishModel, requireModelName } = await import("../client/models/publishing.ts");
    const { requireLocalModel } = await import("../client/models/model_choice.ts");
    const { tell } = this.#planner.context;
    requireModelName(name);
    const local = await requireLocalModel([model].flat(), project, await this.#planner.sources());
    return publishedRow(await publishModel(local, name, await this.#open(), tell));
  };

  readonly getModel = async (name: string, options: GetModelOptions = {}): Promise<PublicModel> => {
    const { downloadModel } = await import("../client/models/model_download.ts");
    return localRow(
      await downloadModel(name, options, await this.local.models(), await this.#open()),
    );
  };

  readonly withdrawModel = async (name: string): Promise<PublicModel> => {
    const { withdrawModel } = await import("../client/models/publishing.ts");
    return publishedRow(await withdrawModel(name, await this.#open()));
  };

  readonly writeConfig = async ({ folder, ...options }: WriteConfigOptions): Promise<string[]> => {
    // Checks the options as `train` does.
    describeJob({ ...options, kind: "train" });
    return await this.local.writeConfig(options, resolve(folder));
  };

  readonly export = async (options: ExportOptions = {}): Promise<StudyExport> => {
    const { tell, ignoreFlags = [] } = this.#planner.context;
    const signal = operationSignal(this, options);
    signal.throwIfAborted();
    const watch = ({ event }: ObservedEvent) => event.type === "note" && tell(event.note);
    return await this.local.export(options, {
      signal,
      tell,
      show() {},
      ignoredFlags: () => Promise.resolve(ignoreFlags),
      run: (job) => this.runTableJob(job, { watch, signal }),
    });
  };

  readonly close = (): Promise<void> => {
    this.#closed.abort(new Error("The room was closed"));
    return this.#closing ??= this.#connection[Symbol.asyncDispose]()
      .finally(() => this.#flags.settled());
  };

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Joins the room, and returns the session that finds its workers.
   *
   * @throws {Failure} If the room refuses or is unreachable.
   */
  async enter(): Promise<Session> {
    return (await this.#open()).keeper.session;
  }

  /** Returns the job or task with this ID, without asking whether it exists. */
  jobWithId(id: JobId): Job {
    return new Job(id, this.#connection, this.#flags);
  }

  /**
   * Returns the running jobs, then the queue, then the finished jobs, newest first. Other people's
   * jobs are listed while they are queued or running. The room's owner sees all.
   *
   * @throws {Failure} If the room is unreachable, or `query.job` is not in it.
   */
  async list(query: JobQuery = {}): Promise<JobView[]> {
    return await listJobs(await this.#open(), query);
  }

  /** Like {@linkcode list} followed by {@linkcode complete}, but much faster beside a long history. */
  async rows(query: RowQuery): Promise<JobRow[]> {
    return await listJobRows(await this.#open(), query, (jobs) => this.complete(jobs));
  }

  /** Names the body parts that downloaded predictions never found, by the predictions' path. */
  async missingPartWarnings(rows: readonly VideoQuality[]): Promise<Map<string, string>> {
    const { missingPartWarnings } = await import("../client/tasks/missing_parts.ts");
    return await missingPartWarnings(rows, this.#connection.store.predictions);
  }

  /**
   * Adds the quality flags of this person's finished predictions, downloaded or not. Those that take
   * longer than `waitMs` to read are added by a later call.
   */
  withFlags(jobs: readonly JobView[], waitMs?: number): Promise<JobView[]> {
    return this.#flags.addTo(jobs, waitMs);
  }

  /** Adds the quality flags, and how far the running jobs are if their workers answer in time. */
  async complete(jobs: readonly JobView[]): Promise<JobView[]> {
    return await this.withFlags(await withPolledProgress(jobs, this.#connection.progress));
  }

  /** Returns the progress of anyone's runs, as far as their workers answer in time. */
  runProgress(runs: readonly WantedRun[]): Promise<Map<JobId, ProgressSummary>> {
    return this.#connection.progress.read(runs);
  }

  /**
   * Returns a monitor of the workers, the ledger and the progress of the wanted runs.
   *
   * @param linked A session of its own, because a worker keeps one link for each session.
   */
  async monitor(
    linked: LinkedSession,
    signal: AbortSignal,
    wanted: () => WantedRun[],
  ): Promise<RoomMonitor> {
    const { RoomMonitor } = await import("../remote/monitor/room_monitor.ts");
    return new RoomMonitor(linked, { ...this.options, signal }, wanted);
  }

  /** Returns the rest of the exported study that a batch with these rows belongs to, if any. */
  async wholeStudy(id: JobId, rows: readonly VideoQuality[]): Promise<WholeStudy | undefined> {
    const { readWholeStudy } = await import("../client/study/whole_study.ts");
    return await readWholeStudy(id, rows, this.#connection.store);
  }

  /** Returns the part that each of this computer's batches plays in its study. */
  studySteps(): Promise<ReadonlyMap<JobId, StudyStep>> {
    return studySteps(this.#connection.store);
  }

  /**
   * Yields the same list once a second, until the room is closed.
   *
   * @param tell Receives a note when the list becomes stale, and when it is current again.
   * @throws {Failure} If the room is unreachable at first, or no longer admits this member.
   */
  async *watch(query: JobQuery, tell: (note: string) => void): AsyncGenerator<JobView[], void> {
    yield* watchedJobs(await this.#open(), query, tell);
  }

  /**
   * Returns the models of a training for a prediction: those on this computer, or those that it will make.
   *
   * @throws {UsageError} If the job is not one of this person's trainings, or its models are gone.
   * @throws {Failure} If it has failed or was cancelled, or no worker can hold a task that waits for it.
   */
  trainingModels(id: JobId, runner: string): Promise<TrainingModels> {
    return findTrainingModels(this.#connection, id, runner);
  }

  /**
   * Returns why a training will deliver no more models, or `undefined` if it still may.
   *
   * @throws {Failure} If the room is unreachable.
   */
  trainingFault(id: JobId): Promise<string | undefined> {
    return findTrainingFault(this.#connection, id);
  }

  /**
   * Returns the room's publications.
   *
   * @throws {Failure} If the room is unreachable, or no worker that would know them is online.
   */
  async publishedModels(): Promise<PublishedModel[]> {
    return await requirePublished((await this.#open()).keeper);
  }

  /**
   * Waits while the same command is being submitted, and finds its open job. Pass the turn to `prepare`.
   *
   * @throws {Failure} If the room is unreachable.
   */
  submissionTurn(plan: JobPlan, rules: RepetitionRules): Promise<SubmissionTurn> {
    return takeSubmissionTurn(plan, this.#connection, rules);
  }

  /**
   * Determines which videos a plan has to send, and which of its work is already done.
   *
   * @throws {UsageError} If an input cannot be used, or a batch would repeat work without `resume`.
   */
  prepare(plan: JobPlan, options?: PrepareOptions): Promise<PreparedPlan> {
    return preparePlan(plan, this.#connection, options);
  }

  /**
   * Returns a new job, which its `follow` or `detach` submits. Do not dispose of the plan before
   * that. A repeated command gets the job that it has submitted before.
   */
  newJob(plan: PreparedPlan): Job {
    return new Job(plan.continues ?? plan, this.#connection, this.#flags);
  }

  /**
   * Asks which workers would run a plan's first untracked input, without uploading. Returns
   * `undefined` if there is no such input.
   *
   * @throws {Failure} If the room is unreachable.
   */
  async dryRun(plan: PreparedPlan): Promise<DryRun | undefined> {
    const input = plan.videos?.findIndex(({ found }) => found === undefined) ?? 0;
    if (input < 0) return undefined;
    if (plan.videos && plan.unsubmitted) {
      const { keeper } = await this.#open();
      await keeper.look();
      await tellKeeping(plan, keeper, this.options.signal);
    }
    await using prepared = await requestOfInput(
      plan,
      input,
      this.options,
      this.#planner.context.tell,
    );
    const { dryRun } = await import("../remote/run/dry_run.ts");
    return await dryRun(prepared.request, this.options);
  }

  /**
   * Submits a ready-made request, follows it, and downloads its results.
   *
   * @throws {Failure} If it does not end with complete results.
   */
  async run(
    request: JobRequest,
    { watch, signal }: { watch: ProgressWatcher; readonly signal?: AbortSignal },
  ): Promise<FinishedRun> {
    const job = this.newJob(planOfRequest(request));
    return resultOf(await job.follow({ watch: onlyProgress(watch), signal }));
  }

  /**
   * Runs the job of an export, and returns the outcome of each file.
   *
   * @throws {Failure} If the room is unreachable, or no worker would run it.
   */
  async runTableJob(job: TableJob, observer: Observer): Promise<readonly TableOutcome[]> {
    const { runTableJob } = await import("../client/tables/table_job.ts");
    return await runTableJob(job, this, { ...observer, context: this.#planner.context });
  }

  /**
   * Tracks each video that appears in the plan's folders, until the room is closed.
   *
   * @throws {Failure} If the room refuses this member. Outages are waited out.
   */
  async watchFolders(plan: WatchPlan, options: FolderWatchOptions): Promise<never> {
    const { FolderWatch } = await import("../client/watch/folder_watch.ts");
    return await new FolderWatch(plan, this.options, options).run();
  }

  /** Adds to the error that has ended a watch the commands that save what it had submitted. */
  async withUnsavedJobs(error: UsageError, folders: readonly string[]): Promise<UsageError> {
    const { withUnsavedJobs } = await import("../client/watch/unsaved_jobs.ts");
    return await withUnsavedJobs(error, folders, this.options);
  }

  /** Returns an observer that adds batch losses and previews to the events of a training. */
  liveTraining(deliver: (event: LiveEvent) => void | Promise<void>): LiveTraining {
    return new LiveTraining(this.#connection, deliver);
  }

  /**
   * Submits the job that a description asks for, and resolves when workers hold it.
   *
   * @throws {UsageError} If an option or input cannot be used.
   * @throws {Failure} If no worker would run it.
   */
  async submit(description: JobDescription): Promise<Job & SubmittedJob> {
    this.options.signal.throwIfAborted();
    await using plan = await this.#planner.job(description);
    using turn = await this.submissionTurn(plan, { allowsSecond: true });
    await using prepared = await this.prepare(plan, { turn });
    const { jobId, handOver, batch } = await this.newJob(prepared).detach({
      watch: ({ event }) => event.type === "note" && this.#planner.context.tell(event.note),
    });
    const failed = batch?.videos.filter(({ state }) => state === "failed") ?? [];
    if (jobId === undefined || handOver === undefined) {
      throw failed[0]?.error ?? new UsageError("All videos already have predictions.");
    }
    const { tasks, safe, replicated, obstacle } = handOver;
    return Object.assign(this.jobWithId(jobId), {
      handOver: { tasks, safe, replicated, obstacle },
      rejected: failed.map(({ name, error }) => ({ input: name, reason: errorMessage(error) })),
    });
  }

  #idOf(text: string): Promise<JobId> {
    this.options.signal.throwIfAborted();
    return this.local.find(text, () => this.list());
  }

  async #open(): Promise<JobContext> {
    this.options.signal.throwIfAborted();
    return await this.#connection.open();
  }
}
