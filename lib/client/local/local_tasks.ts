/**
 * Reads a task's journal, its job's record, the provenance of its predictions and its staging folder. It
 * never contacts a worker.
 */

import { join } from "node:path";
import type { JobId } from "../../base/id.ts";
import { type Log, SILENT_LOG } from "../../base/log.ts";
import { outcomeOf, recordedOutcome } from "../../remote/core/job_state.ts";
import type { RecordedStatus } from "../../protocol/job/saved_progress.ts";
import type { TrainingOutcome } from "../../protocol/job/training_outcome.ts";
import type { FinishedRun } from "../../remote/run/following.ts";
import { trackingRecord } from "../../results/provenance.ts";
import { ResultFolder, type SavedResults } from "../../results/result_folder.ts";
import { placeOfResult, type ResultLayout } from "../../results/result_layout.ts";
import {
  acceptedOrigins,
  mergeRecords,
  resultRuns,
  type Task,
} from "../../keeper/core/task_record.ts";
import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import { TaskStore } from "../../keeper/task_store.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { JobRecords } from "../../results/job_records.ts";
import { downloadPlace, type RunNotes } from "../../results/task_notes.ts";
import { isPredictionsFile } from "../../sleap/runner/result_files.ts";
import { ExportPlace } from "./export_place.ts";
import { VideoPlace } from "./video_place.ts";
import {
  type LocalState,
  localState,
  type PredictionsOrigin,
  type TaskFiles,
} from "./core/local_state.ts";
import { findRelocation } from "./moved_folders.ts";

/** The destination of a job's results. */
export interface ResultTarget {
  readonly outputFolder: string;
  readonly layout?: ResultLayout | undefined;
}

/** What a reading includes besides the files in the data folder. */
export interface ReadOptions {
  /** The destination of the results, which may have a staging folder or predictions. */
  readonly place?: ResultTarget | VideoPlace | undefined;
  /** A keeper that has subscribed to the task. Its record is at least as recent as the journal. */
  readonly keeper?: Pick<LocalKeeper, "scheduler" | "store"> | undefined;
}

/** A run's notes without the fields that only {@linkcode localState} may interpret. */
export interface SavedRun extends Omit<RunNotes, "standing" | "home" | "fetched_to"> {
  /** How this run ended, if its last event has arrived. */
  readonly outcome: TrainingOutcome | undefined;
  /** Its last download. `isFetchedOnly` is set if that command did not show the run. */
  readonly saved:
    | NonNullable<RunNotes["fetched_to"]> & NonNullable<RunNotes["home"]> & {
      readonly isFetchedOnly: boolean;
    }
    | undefined;
}

/** One task, as this computer knows it. */
export interface LocalTask extends LocalState {
  readonly id: JobId;
  readonly task: Task | undefined;
  readonly run: SavedRun | undefined;
}

/** A task of which a run was followed here. */
export interface FollowedLocalTask extends LocalTask {
  readonly run: SavedRun;
}

const NO_PLACE: Omit<TaskFiles, "task" | "record"> = {
  isStaged: false,
  predictions: "unread",
  isUnassessed: false,
};

/** The tasks of one installation. */
export class LocalTasks {
  readonly #records: JobRecords;
  readonly #journals: TaskStore;
  /** The store returns each line of a journal only once. */
  readonly #journaled = new Map<JobId, Task>();

  constructor(records: JobRecords) {
    this.#records = records;
    // The keeper that writes the journals reports damaged lines.
    this.#journals = new TaskStore(records.folder, SILENT_LOG);
  }

  /**
   * Returns the task that `id` names, or whose run it names.
   *
   * @throws {Error} If its job's record is damaged, or its destination cannot be read.
   */
  async read(id: JobId, { place, keeper }: ReadOptions = {}): Promise<LocalTask> {
    const taskId = jobOfRunId(id);
    const task = this.#taskOf(taskId, keeper);
    const isVideo = place instanceof VideoPlace;
    const folders = task && place ? this.#foldersOf(task, place, keeper) : [];
    // A video that was downloaded by itself has a record, but is not at its place in the batch.
    const { run, is_unassessed: isUnassessed = false } = this.#records.notesOn(taskId);
    const record = isVideo ? undefined : run;
    const state = localState({
      task,
      record,
      isStaged: (await Promise.all(folders.map(isStaged))).includes(true),
      predictions: isVideo ? await originOf(place, taskId, task) : "unread",
      isUnassessed,
    });
    return { ...state, id: taskId, task, run: record && await this.#relocated(savedRun(record)) };
  }

  /**
   * Reads a video's task like {@linkcode read}, after it has finished a download that was killed at its
   * last step. The workers may have deleted the results by then.
   */
  async readAfterCleanup(
    id: JobId,
    options: ReadOptions & { readonly place: VideoPlace },
    log: Log,
  ): Promise<LocalTask> {
    const local = await this.read(id, options);
    if (!local.needsOnlyCleanup || local.task === undefined) return local;
    for (const folder of this.#foldersOf(local.task, options.place, options.keeper)) {
      await using lock = await folder.tryLock(log);
      if (lock !== undefined) await folder.finish(log);
    }
    return await this.read(id, options);
  }

  /**
   * Returns the wanted jobs' tasks that were followed here, newest first.
   *
   * @param onUnreadable Called for each unreadable record.
   */
  followed(
    onUnreadable: (reason: string) => void,
    isWanted: (jobId: JobId) => boolean,
    keeper?: ReadOptions["keeper"],
  ): FollowedLocalTask[] {
    const runs = this.#records.readAll(onUnreadable, isWanted).flatMap(([, { runs }]) => runs);
    return runs.map((record) => {
      const id = jobOfRunId(record.job_id);
      const task = this.#taskOf(id, keeper);
      return { ...localState({ ...NO_PLACE, task, record }), id, task, run: savedRun(record) };
    }).toArray().sort((one, other) => other.run.started_at_ms - one.run.started_at_ms);
  }

  /** Returns the runs of trainings, newest first. */
  async trainingRuns(onUnreadable: (reason: string) => void): Promise<SavedRun[]> {
    return (await this.#records.runOutlines(onUnreadable)).filter(({ isTraining }) => isTraining)
      .flatMap(({ job_id }) => this.#records.notesOn(job_id).run ?? []).map(savedRun);
  }

  /**
   * Returns a task's results if they were downloaded and are unchanged.
   *
   * @param target Defaults to the destination of the last download.
   * @param hasSucceeded Set to ignore the files of a failed run.
   */
  async results(
    id: JobId,
    target?: ResultTarget,
    { hasSucceeded = false } = {},
  ): Promise<FinishedRun | undefined> {
    const { run, download } = await this.read(id);
    if (run?.saved === undefined || download === "due") return undefined;
    const { job_id: jobId, worker, heard, saved, outcome } = run;
    if (hasSucceeded && outcome !== "completed" && outcome !== "stopped_early") return undefined;
    const { outputFolder, layout } = target ?? { outputFolder: saved.folder, layout: saved.layout };
    const folder = new ResultFolder(outputFolder, jobId, layout);
    const found = await isStaged(folder) ? undefined : await folder.find(saved);
    return found && { jobId, worker, ...found, ...outcomeOf(heard) };
  }

  /** Returns whether a run's download is recorded, but still has its staging folder. */
  async isBeingSaved({ job_id: runId, saved }: SavedRun): Promise<boolean> {
    return saved !== undefined &&
      await isStaged(new ResultFolder(saved.folder, runId, saved.layout));
  }

  /** Returns a task's last download, if its predictions are still there. They may have been edited. */
  async editedResults(id: JobId): Promise<SavedResults | undefined> {
    const { run, download, state } = await this.read(id);
    if (run?.saved === undefined || download !== "here" || state !== "succeeded") return undefined;
    const { job_id: jobId, saved } = run;
    const found = new ResultFolder(saved.folder, jobId, saved.layout).locate(saved);
    const predictions = found.files.find(({ path }) => isPredictionsFile(path));
    if (predictions === undefined) return undefined;
    const record = await trackingRecord(join(found.folder, predictions.path));
    // A later job may have taken the name.
    const isOwn = record?.results.some(({ sha256 }) => sha256 === predictions.sha256) ?? true;
    return isOwn ? found : undefined;
  }

  /**
   * Records an end that a worker has confirmed to `stop` or `cancel`. It matters for a task without a
   * journal.
   *
   * @param runId The run that has ended, unless the whole task has.
   */
  recordEnd(id: JobId, standing: RecordedStatus, runId?: JobId): void {
    const { run } = this.#records.notesOn(id);
    if (run === undefined) return;
    const progress = { job_id: runId ?? run.job_id, heard: run.heard, standing };
    this.#records.add([{ id: jobOfRunId(id), progress }]);
  }

  /** Records whether a watch has yet to add tasks to its quality table. */
  markUnassessed(ids: readonly JobId[], is_unassessed: boolean): void {
    this.#records.add(ids.map((id) => ({ id, is_unassessed })));
  }

  /** Gives a run the folders that its results have now. */
  async #relocated(run: SavedRun): Promise<SavedRun> {
    const { saved, job_id: runId, output_folder: output } = run;
    const predictions = saved?.files.find(({ path }) => isPredictionsFile(path));
    const expected = saved && predictions
      ? [{
        task: jobOfRunId(runId),
        predictions: join(saved.folder, placeOfResult(predictions.path, saved.layout ?? [])),
      }]
      : [];
    const relocate = await findRelocation(this.#records, parentJobId(runId), expected);
    if (relocate === undefined) return run;
    const moved = saved && { ...saved, folder: relocate(saved.folder) };
    return { ...run, output_folder: relocate(output), saved: moved };
  }

  #taskOf(id: JobId, keeper: ReadOptions["keeper"]): Task | undefined {
    if (keeper !== undefined) return keeper.scheduler.get(id);
    this.#readJournal(parentJobId(id));
    const task = this.#journaled.get(id);
    if (task === undefined || task.info.after.length === 0) return task;
    for (const jobId of new Set(task.info.after.map(parentJobId))) this.#readJournal(jobId);
    const dependencies = task.info.after.map((one) => this.#journaled.get(one));
    return { ...task, accepted: acceptedOrigins(dependencies) };
  }

  #readJournal(jobId: JobId): void {
    for (const { info, record } of this.#journals.read(jobId)) {
      // Several processes append to a journal, so a later line may lack what an earlier one has.
      const known = this.#journaled.get(info.id)?.record;
      this.#journaled.set(info.id, { info, record: known ? mergeRecords(known, record) : record });
    }
  }

  /** Returns the destination of each run that may have been downloaded to `place`. */
  #foldersOf(
    { info, record }: Task,
    place: ResultTarget | VideoPlace,
    keeper: ReadOptions["keeper"],
  ): ResultFolder[] {
    const { outputFolder, layout }: ResultTarget = place instanceof VideoPlace
      ? { outputFolder: place.folder }
      : place;
    const runs = [...resultRuns(record), ...record.runs.slice(-1)];
    const store = keeper?.store ?? this.#journals;
    const runIds = new Set(runs.map((run) => store.runId(info.id, run)));
    return [...runIds].map((runId) => new ResultFolder(outputFolder, runId, layout));
  }
}

function savedRun(record: RunNotes): SavedRun {
  const { standing: _standing, home, fetched_to, ...rest } = record;
  const place = downloadPlace(record);
  return {
    ...rest,
    outcome: recordedOutcome(record),
    saved: home && { ...place, ...home, isFetchedOnly: fetched_to !== undefined },
  };
}

async function isStaged({ stagingFolder }: ResultFolder): Promise<boolean> {
  // A destination that cannot be read has no download to finish, and fails the next one.
  return await Deno.stat(stagingFolder).then(() => true, () => false);
}

async function originOf(
  place: VideoPlace,
  id: JobId,
  task: Task | undefined,
): Promise<PredictionsOrigin> {
  // An export replaces earlier ones, but not later ones.
  if (place instanceof ExportPlace && await place.maker() !== id) {
    return await place.isNewerThan(task?.info.submitted_at_ms ?? 0) ? "foreign" : "absent";
  }
  if (!await place.isFilled()) return "absent";
  const maker = await place.maker();
  if (maker === undefined) return "unrecorded";
  return maker === id ? "own" : "foreign";
}
