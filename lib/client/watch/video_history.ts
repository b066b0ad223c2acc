/**
 * Finds what a watched video needs. Its study says whether it is tracked, and this computer's journal
 * whether it was submitted.
 *
 * A task is in the journal before any worker hears of it. A video without one there has therefore
 * never run, and a video with one is not submitted again, whether or not the room can be asked.
 *
 * Results are never replaced: another recording under the same name gets a name with its time.
 */

import { dirname, extname } from "node:path";
import type { JobId } from "../../base/id.ts";
import { MINUTE_MS } from "../../base/time.ts";
import { failureReason, type Task } from "../../keeper/core/task_record.ts";
import { infoIfPresent } from "../../os/folder_content.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { fingerprintFile } from "../../sleap/labels/fingerprint.ts";
import type { RoomOptions } from "../connection/job_context.ts";
import { LocalStore } from "../local/local_store.ts";
import type { LocalTasks } from "../local/local_tasks.ts";
import { VideoPlace } from "../local/video_place.ts";
import type { SubmittedTask } from "../../results/submission_record.ts";
import { inputOf } from "../study/core/job_record.ts";
import { isNamedAfter } from "../study/core/trackings.ts";
import { ifPresent } from "../study/study_disk.ts";
import { StudyState } from "../study/study_state.ts";
import { findTrackings } from "../study/tracking/video_trackings.ts";
import { exportCommand } from "../view/export_command.ts";

/** A task that never ran, because the workers lacked its model. */
export interface ModelLoss {
  readonly taskId: JobId;
  readonly reason: string;
}

/** What a video needs. A `note` says why it has no predictions, or why they have another name. */
export type VideoNeed =
  | {
    readonly type: "submit";
    readonly place: VideoPlace;
    readonly bytes: number;
    readonly note?: string;
    readonly modelLoss?: ModelLoss;
  }
  | { readonly type: "follow"; readonly place: VideoPlace; readonly taskId: JobId }
  | { readonly type: "nothing"; readonly note?: string };

/** The watch that asks. */
export interface HistoryOptions {
  /** Its `--output`. */
  readonly output: string | undefined;
  /** Returns the usual prefix of a video's results. */
  stemOf(file: string): string;
  isWatched(file: string): boolean;
  /** Returns whether the watch has just reported why the video's task has failed. */
  hasReportedFailure(file: string): boolean;
  /** Receives a note about each unreadable record. */
  tell(note: string): void;
}

/** The last task under one name of results. */
interface Attempt {
  readonly place: VideoPlace;
  readonly task: Task;
  /** The results of one that is `done` may have left the study since. */
  readonly state: "pending" | "done" | "failed" | "cancelled";
}

/** Where this computer keeps its records, and the room that they are about. */
export type RecordsPlace = Pick<RoomOptions, "jobsFolder"> & {
  readonly room: Pick<RoomOptions["room"], "roomId">;
};

/** This computer's records and the studies of its videos, at one moment. */
export class VideoHistory implements AsyncDisposable {
  /** The last task for each stem of results. */
  readonly #entries: ReadonlyMap<string | undefined, SubmittedTask>;
  readonly #byFile: ReadonlyMap<string, readonly SubmittedTask[]>;
  readonly #byContent: ReadonlyMap<string | undefined, readonly SubmittedTask[]>;
  readonly #tasks: LocalTasks;
  readonly #study: StudyState;
  readonly #options: HistoryOptions;

  private constructor(
    entries: readonly SubmittedTask[],
    store: LocalStore,
    options: HistoryOptions,
  ) {
    this.#entries = new Map(entries.map((entry) => [entry.stem, entry]));
    this.#byFile = Map.groupBy(this.#entries.values(), (entry) => entry.package);
    this.#byContent = Map.groupBy(this.#entries.values(), contentOf);
    this.#tasks = store.tasks;
    this.#study = new StudyState(store.predictions, { findsVideos: true });
    this.#options = options;
  }

  static async read(records: RecordsPlace, options: HistoryOptions): Promise<VideoHistory> {
    const store = new LocalStore(records.jobsFolder);
    const submissions = await store.submissions(options.tell);
    const entries = submissions.toReversed()
      .filter(({ room_id }) => room_id === records.room.roomId)
      .flatMap(({ tasks }) => tasks.filter(({ error }) => error === undefined));
    return new VideoHistory(entries, store, options);
  }

  /** @throws {Error} If the video or its results cannot be read. */
  async needOf(file: string): Promise<VideoNeed> {
    const usual = await this.#placeOf(file);
    const isOwn = (place: { readonly predictions: string }) => isNamedAfter(usual.stem, place);
    // An earlier recording under this name is delivered first, even if it is overwritten or gone.
    const named = [this.#entries.get(usual.stem), ...this.#byFile.get(file) ?? []];
    for (const entry of new Set(named)) {
      const attempt = await this.#attemptOf(entry);
      if (attempt?.state === "pending" && isOwn(attempt.place)) return followed(attempt);
    }
    const video = await infoIfPresent(file);
    if (video === undefined) return { type: "nothing" };
    const { size: bytes, mtime } = video;
    if (bytes === 0) return { type: "nothing", note: `Skipping ${file} while it is empty.` };
    const destination = { stem: usual.stem, output: this.#options.output };
    const { done } = await findTrackings(this.#study, file, destination);
    const attempt = done.some(isOwn) ? undefined : await this.#attemptOn(file, isOwn);
    if (attempt?.state === "pending") return followed(attempt);
    const [tracking] = done;
    if (done.some(isOwn) || tracking?.isTakenOver) return { type: "nothing" };
    const saved = tracking?.file ?? (attempt?.state === "done" && attempt.place.predictions);
    if (saved) {
      const note = `Skipping ${file}. Its predictions were saved as ${saved}.`;
      return isOwn({ predictions: saved }) ? { type: "nothing" } : { type: "nothing", note };
    }
    if (attempt !== undefined) return this.#needAfterFailure(attempt, file, bytes);
    return await this.#newRecording(file, usual, { bytes, time: mtime ?? new Date() });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#study[Symbol.asyncDispose]();
  }

  async #newRecording(
    file: string,
    usual: VideoPlace,
    { bytes, time }: { readonly bytes: number; readonly time: Date },
  ): Promise<VideoNeed> {
    const isFilled = await usual.isFilled();
    const last = await this.#attemptOf(this.#entries.get(usual.stem));
    if (!isFilled && last?.state !== "done") return { type: "submit", place: usual, bytes };
    if (isFilled && last?.state !== "done" && await usual.maker() === undefined) {
      const note =
        `Skipping ${file}, because no record shows which video ${usual.predictions} is ` +
        `of. Take it over with \`${
          exportCommand(dirname(file))
        }\`, or move it away and restart the watch.`;
      return { type: "nothing", note };
    }
    const place = await this.#freePlace(`${usual.stem}.${timeTag(time)}`);
    const note = `${file} has changed since it was tracked. Its new predictions will be ` +
      `${place.predictions}, and the earlier ones are kept. If the recording had only paused, those ` +
      "lack its end: raise --settle.";
    return { type: "submit", place, bytes, note };
  }

  #needAfterFailure({ place, task, state }: Attempt, file: string, bytes: number): VideoNeed {
    const taskId = task.info.id;
    const reason = failureReason(task);
    if (state === "failed" && task.record.lacks_dependency) {
      return { type: "submit", place, bytes, modelLoss: { taskId, reason } };
    }
    const cause = this.#options.hasReportedFailure(file) ? "" : ` (${reason})`;
    const what = state === "failed" ? `has failed${cause}` : "was cancelled";
    // A rerun knows only the usual name of the results.
    const retry = place.stem === this.#options.stemOf(file)
      ? `run \`sleap-rtc rerun ${parentJobId(taskId)} --failed\``
      : "copy it to another name";
    return { type: "nothing", note: `Skipping ${file}, which ${what}. To try again, ${retry}.` };
  }

  /**
   * Returns the task that was submitted for a video's content. Under another name, it counts unless it
   * has failed, its video is still there, or its results belong to another folder or `--output`.
   */
  async #attemptOn(
    file: string,
    isOwn: (place: VideoPlace) => boolean,
  ): Promise<Attempt | undefined> {
    const { isWatched, stemOf } = this.#options;
    const content = await fingerprintFile(file);
    let renamed: Attempt | undefined;
    for (const entry of this.#byContent.get(content) ?? []) {
      const { package: path, stem = "" } = entry;
      if (isOwn(new VideoPlace(stem))) {
        const attempt = await this.#attemptOf(entry);
        if (attempt !== undefined) return attempt;
      }
      const isHere = dirname(stem) === dirname(stemOf(file)) ||
        isWatched(path) && dirname(stem) === dirname(stemOf(path));
      if (!isHere || await ifPresent(this.#study.disk.fingerprint(path)) === content) continue;
      const attempt = await this.#attemptOf(entry);
      if (attempt?.state !== "failed") renamed ??= attempt;
    }
    return renamed;
  }

  async #attemptOf(entry: SubmittedTask | undefined): Promise<Attempt | undefined> {
    if (entry?.stem === undefined) return undefined;
    const place = new VideoPlace(entry.stem);
    const { task, state, isOwed } = await this.#tasks.read(entry.id, { place });
    const ending = state === "failed" || state === "cancelled" ? state : "done";
    return task && { place, task, state: isOwed ? "pending" : ending };
  }

  /** Keeps `a.avi` from the results of `a.mp4`. Unlike in a batch, the first keeps its short name. */
  async #placeOf(file: string): Promise<VideoPlace> {
    const stem = this.#options.stemOf(file);
    const short = new VideoPlace(stem);
    const long = new VideoPlace(stem + extname(file));
    if (this.#entries.has(long.stem) || await long.isFilled()) return long;
    const owner = this.#entries.get(stem)?.package ??
      inputOf(await ifPresent(this.#study.disk.provenance(short.record)))?.path;
    const isOther = owner !== undefined && extname(owner) !== extname(file);
    return isOther ? long : short;
  }

  /** Two recordings have one time if they were copied with their times, or on a coarse clock. */
  async #freePlace(stem: string): Promise<VideoPlace> {
    for (let number = 1;; number++) {
      const place = new VideoPlace(number === 1 ? stem : `${stem}-${number}`);
      if (!this.#entries.has(place.stem) && !await place.isFilled()) return place;
    }
  }
}

function followed({ place, task }: Attempt): VideoNeed {
  return { type: "follow", place, taskId: task.info.id };
}

function contentOf({ request_facts }: SubmittedTask): string | undefined {
  return request_facts?.inputs.files[0]?.fingerprint;
}

/** Returns a local time in the form of SLEAP's run names: `261228_235120`. */
function timeTag(time: Date): string {
  const local = new Date(time.getTime() - time.getTimezoneOffset() * MINUTE_MS);
  return local.toISOString().slice(2, 19).replace(/[-:]/g, "").replace("T", "_");
}
