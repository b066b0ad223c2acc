/**
 * Finds what a watched video needs, from the records that every job leaves: its submission, its task
 * journal, and the provenance of its predictions.
 *
 * A task is in the journal before any worker hears of it. A video without one there has therefore
 * never run, and a video with one is not submitted again, whether or not the room can be asked.
 *
 * A recording is identified by its content. Its results are never replaced: another recording under
 * the same name gets a name with its time, and a renamed one keeps the results of its old name.
 */

import { dirname, extname, join, win32 } from "node:path";
import type { JobId } from "../../base/id.ts";
import { MINUTE_MS } from "../../base/time.ts";
import { failureReason, type Task } from "../../keeper/core/task_record.ts";
import { infoIfPresent, modifiedMs, pathKind } from "../../os/folder_content.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { fingerprintFile } from "../../sleap/labels/fingerprint.ts";
import type { RoomOptions } from "../connection/job_context.ts";
import { LocalStore } from "../local/local_store.ts";
import type { LocalTasks } from "../local/local_tasks.ts";
import { VideoPlace } from "../local/video_place.ts";
import type { SubmittedTask } from "../../results/submission_record.ts";
import {
  type NamedRecording,
  type Recording,
  recordingBehind,
  type SavedRecordings,
} from "./saved_recordings.ts";

/** What follows the usual stem in the results of a later recording under the same name. */
const TIME_TAG = /\.\d{6}_\d{6}(-\d+)?$/;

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
  readonly saved: SavedRecordings;
  /** Returns the usual prefix of a video's results. */
  stemOf(file: string): string;
  isWatched(file: string): boolean;
  /** Returns whether the watch has just reported why the video's task has failed. */
  hasReportedFailure(file: string): boolean;
  /** Receives a note about each unreadable record. */
  tell(note: string): void;
}

/** What was done under one name of results. */
interface Attempt {
  readonly place: VideoPlace;
  /** Absent if there is no record, as for predictions that another program has made. */
  readonly recording: Recording | undefined;
  readonly task: Task | undefined;
  /** `tracked` includes predictions that were moved away. */
  readonly state: "none" | "pending" | "tracked" | "failed" | "cancelled";
}

/** The results of all recordings that have one size. */
interface SizeGroup {
  readonly byTime: ReadonlyMap<string | null | undefined, readonly NamedRecording[]>;
  readonly byUsualStem: ReadonlyMap<string | undefined, readonly NamedRecording[]>;
}

/** Where this computer keeps its records, and the room that they are about. */
export type RecordsPlace = Pick<RoomOptions, "jobsFolder"> & {
  readonly room: Pick<RoomOptions["room"], "roomId">;
};

/** This computer's records at one moment. */
export class VideoHistory {
  /** The last task for each stem of results. */
  readonly #entries: ReadonlyMap<string | undefined, SubmittedTask>;
  readonly #byFile: ReadonlyMap<string, readonly SubmittedTask[]>;
  readonly #bySize: ReadonlyMap<number | undefined, readonly SubmittedTask[]>;
  readonly #savedIn = new Map<string, ReadonlyMap<number | undefined, readonly string[]>>();
  readonly #sizeGroups = new Map<string, SizeGroup>();
  readonly #tasks: LocalTasks;
  readonly #options: HistoryOptions;

  private constructor(
    entries: readonly SubmittedTask[],
    tasks: LocalTasks,
    options: HistoryOptions,
  ) {
    this.#entries = new Map(entries.map((entry) => [entry.stem, entry]));
    this.#byFile = Map.groupBy(this.#entries.values(), (entry) => entry.package);
    this.#bySize = Map.groupBy(this.#entries.values(), (entry) => recordingOf(entry)?.bytes);
    this.#tasks = tasks;
    this.#options = options;
  }

  static async read(records: RecordsPlace, options: HistoryOptions): Promise<VideoHistory> {
    const store = new LocalStore(records.jobsFolder);
    const submissions = await store.submissions(options.tell);
    const entries = submissions.toReversed()
      .filter(({ room_id }) => room_id === records.room.roomId)
      .flatMap(({ tasks }) => tasks.filter(({ error }) => error === undefined));
    return new VideoHistory(entries, store.tasks, options);
  }

  /** @throws {Error} If the video or its results cannot be read. */
  async needOf(file: string): Promise<VideoNeed> {
    const usual = await this.#attemptAt(await this.#placeOf(file));
    const isOwn = (stem: string) => usualStemOf(stem) === usual.place.stem;
    // An earlier recording under this name is delivered first, even if it is overwritten or gone.
    const own = (this.#byFile.get(file) ?? []).flatMap(({ stem = "" }) => isOwn(stem) ? stem : []);
    for (const stem of [usual.place.stem, ...own]) {
      const { place, task, state } = await this.#attemptAt(new VideoPlace(stem));
      if (state === "pending" && task) return { type: "follow", place, taskId: task.info.id };
    }
    const video = await infoIfPresent(file);
    if (video === undefined) return { type: "nothing" };
    const { size: bytes, mtime } = video;
    if (bytes === 0) return { type: "nothing", note: `Skipping ${file} while it is empty.` };
    if (usual.state === "tracked" && usual.recording === undefined) {
      return await unrecordedNeed(file, mtime, usual.place);
    }
    if (usual.state !== "none" && !await hasChanged(file, usual.recording)) {
      return this.#needAfter(usual, file, bytes);
    }
    for (const stem of await this.#candidates(file, video, usual.place)) {
      const attempt = await this.#attemptAt(new VideoPlace(stem));
      const { place, recording, state } = attempt;
      if (recording === undefined || state === "none") continue;
      if (isOwn(stem)) {
        if (!await hasChanged(file, recording)) return this.#needAfter(attempt, file, bytes);
      } else if (state !== "failed" && await this.#isRenamed(recording, stem, file, mtime)) {
        if (state === "pending") return this.#needAfter(attempt, file, bytes);
        const outcome = state === "tracked"
          ? `Its predictions were saved as ${place.predictions}.`
          : "Its task was cancelled.";
        const note = `Skipping ${file}, which was submitted as ${recording.path}. ${outcome}`;
        return { type: "nothing", note };
      }
    }
    if (usual.state !== "tracked") return { type: "submit", place: usual.place, bytes };
    const place = await this.#freePlace(`${usual.place.stem}.${timeTag(mtime ?? new Date())}`);
    const note = `${file} has changed since it was tracked. Its new predictions will be ` +
      `${place.predictions}, and the earlier ones are kept. If the recording had only paused, those ` +
      "lack its end: raise --settle.";
    return { type: "submit", place, bytes, note };
  }

  /** Returns what is left to do after an attempt on this recording. */
  #needAfter({ place, task, state }: Attempt, file: string, bytes: number): VideoNeed {
    if (task === undefined || state === "tracked") return { type: "nothing" };
    const taskId = task.info.id;
    if (state === "pending") return { type: "follow", place, taskId };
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

  async #attemptAt(place: VideoPlace): Promise<Attempt> {
    const entry = this.#entries.get(place.stem);
    const local = entry && await this.#tasks.read(entry.id, { place });
    const submitted = { place, task: local?.task, recording: entry && recordingOf(entry) };
    if (local?.isOwed && local.task) return { ...submitted, state: "pending" };
    if (await place.isFilled()) {
      const recording = await recordingBehind(place) ?? submitted.recording;
      return { ...submitted, recording, state: "tracked" };
    }
    if (local?.task === undefined) return { ...submitted, state: "none" };
    const { state } = local;
    return { ...submitted, state: state === "failed" || state === "cancelled" ? state : "tracked" };
  }

  /** Returns the stems of the results that may be this video's: with a time tag, or before a rename. */
  async #candidates(
    file: string,
    { size, mtime }: Deno.FileInfo,
    usual: VideoPlace,
  ): Promise<Set<string>> {
    const { byTime, byUsualStem } = await this.#sizeGroup(size, dirname(usual.stem));
    const ofTime = byTime.get(mtime?.toISOString()) ?? [];
    const fingerprint = ofTime.length > 0 && await fingerprintFile(file);
    const alike = ofTime.filter(({ recording }) => recording?.fingerprint === fingerprint);
    return new Set([...byUsualStem.get(usual.stem) ?? [], ...alike].map(({ stem }) => stem));
  }

  /** Returns the results that were submitted, or saved in `folder`, for that size. */
  async #sizeGroup(bytes: number, folder: string): Promise<SizeGroup> {
    const key = `${bytes} ${folder}`;
    const known = this.#sizeGroups.get(key);
    if (known !== undefined) return known;
    const { saved } = this.#options;
    const stems = this.#savedIn.get(folder) ?? await saved.stemsBySize(folder);
    this.#savedIn.set(folder, stems);
    const submitted = (this.#bySize.get(bytes) ?? []).flatMap((entry) =>
      entry.stem === undefined ? [] : { stem: entry.stem, recording: recordingOf(entry) }
    );
    const all = [...submitted, ...await saved.recordings(stems.get(bytes) ?? [])];
    const group = {
      byTime: Map.groupBy(all, ({ recording }) => recording?.modified),
      byUsualStem: Map.groupBy(all, ({ stem }) => usualStemOf(stem)),
    };
    this.#sizeGroups.set(key, group);
    return group;
  }

  /**
   * A rename keeps the file's time, and leaves no original. A copy is a video of its own, and so is
   * one whose results belong to another folder or `--output`.
   */
  async #isRenamed(
    old: Recording,
    stem: string,
    file: string,
    time: Date | null,
  ): Promise<boolean> {
    const { isWatched, stemOf } = this.#options;
    const { path, modified, fingerprint } = old;
    if (time?.toISOString() !== modified) return false;
    const isHere = dirname(stem) === dirname(stemOf(file)) ||
      isWatched(path) && dirname(stem) === dirname(stemOf(path));
    if (!isHere || await fingerprintFile(file) !== fingerprint) return false;
    // The folder may have moved, or have another path on the computer that made the record.
    const originals = isWatched(path) ? [path] : [path, join(dirname(file), win32.basename(path))];
    for (const original of originals.filter((original) => original !== file)) {
      if (await pathKind(original) === "file" && !await hasChanged(original, old)) return false;
    }
    return true;
  }

  /** Keeps `a.avi` from the results of `a.mp4`. Unlike in a batch, the first keeps its short name. */
  async #placeOf(file: string): Promise<VideoPlace> {
    const stem = this.#options.stemOf(file);
    const short = new VideoPlace(stem);
    const long = new VideoPlace(stem + extname(file));
    if (this.#entries.has(long.stem) || await long.isFilled()) return long;
    const owner = this.#entries.get(stem)?.package ?? (await recordingBehind(short))?.path;
    const isOther = owner !== undefined && extname(owner) !== extname(file);
    return isOther ? long : short;
  }

  /** Two recordings have one time if they were copied with their times, or on a coarse clock. */
  async #freePlace(stem: string): Promise<VideoPlace> {
    for (let number = 1;; number++) {
      const place = new VideoPlace(number === 1 ? stem : `${stem}-${number}`);
      if ((await this.#attemptAt(place)).state === "none") return place;
    }
  }
}

/** Returns a stem without its time tag, or `undefined` if it has none. */
function usualStemOf(stem: string): string | undefined {
  return TIME_TAG.test(stem) ? stem.replace(TIME_TAG, "") : undefined;
}

/** Returns a local time in the form of SLEAP's run names: `261228_235120`. */
function timeTag(time: Date): string {
  const local = new Date(time.getTime() - time.getTimezoneOffset() * MINUTE_MS);
  return local.toISOString().slice(2, 19).replace(/[-:]/g, "").replace("T", "_");
}

/** Predictions without a record are kept and trusted, but those older than the video are doubtful. */
async function unrecordedNeed(
  file: string,
  time: Date | null,
  place: VideoPlace,
): Promise<VideoNeed> {
  const { predictions } = place;
  if (Number(time) <= (await modifiedMs(predictions) ?? Infinity)) return { type: "nothing" };
  const note = `Skipping ${file}, although it is newer than ${predictions}. To track it, move ` +
    "those predictions away and restart the watch.";
  return { type: "nothing", note };
}

function recordingOf({ request_facts }: SubmittedTask): Recording | undefined {
  return request_facts?.inputs.files[0];
}

/** Reads a video only if its time differs, so that a restart does not sample a whole archive. */
async function hasChanged(file: string, recorded: Recording | undefined): Promise<boolean> {
  if (recorded === undefined) return false;
  const { size, mtime } = await Deno.stat(file);
  if (size !== recorded.bytes) return true;
  return mtime?.toISOString() !== recorded.modified &&
    await fingerprintFile(file) !== recorded.fingerprint;
}
