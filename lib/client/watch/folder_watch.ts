/**
 * Tracks the videos that appear in folders. Complete videos are submitted as ordinary batches, each
 * followed on a connection of its own, so a watch that runs for months accumulates nothing.
 *
 * Invariants:
 * 1. Only `VideoHistory` decides whether a video is submitted. What is in memory only saves asking.
 * 2. It is asked while the folder of the video's results is locked, and the lock is held until the
 *    batch has ended. A second watch waits, and then finds the predictions or the task.
 * 3. Every batch has the model that the watch began with. If it changes or is gone, the watch ends.
 * 4. Every call that a scan makes to a share has a deadline, and so has a decision's first to a folder.
 * 5. A submitted video is looked after until its results are saved, even if the video is moved away
 *    or the watch is restarted. The journal lists those videos, and not the folder.
 */

import type { PhaseProgress } from "../../protocol/job/progress.ts";
import { dirname, join, relative, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { type Instant, SECOND_MS } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { unlessAborted, withinOr } from "../../os/deadline.ts";
import { HangGuard } from "../../os/disk/hang_guard.ts";
import { type FolderMark, markFolder, requireMounted } from "../../os/mount_point.ts";
import { pause } from "../../os/pause.ts";
import { tryLockFile } from "../../os/platform/file_lock.ts";
import { commonFolder, isWithin, withSlashes } from "../../os/platform/paths.ts";
import { parentJobId, TASKS_MAX } from "../../protocol/job/task.ts";
import { resultStems } from "../../planning/result_stems.ts";
import { RoomConnection, type RoomOptions } from "../connection/job_context.ts";
import type { BatchVideo } from "../follow/batch_delivery.ts";
import { followJob, type FollowOptions } from "../follow/following.ts";
import { LocalStore } from "../local/local_store.ts";
import { prepareBatch } from "../submit/prepared_plan.ts";
import { submitAndFollow } from "../submit/submission.ts";
import { FATAL_FOR_BATCH, JobSubmitter } from "../submit/submitter.ts";
import { subscribeToJobs } from "../tasks/job_tasks.ts";
import type { BatchQuality, FollowResult } from "../view/follow_result.ts";
import { type BatchVideoView, isProgress, type ObservedEvent } from "../view/job_event.ts";
import { VideoArrivals } from "./core/video_arrivals.ts";
import { FolderScanner } from "./folder_scanner.ts";
import { unsavedVideos } from "./unsaved_jobs.ts";
import { type ModelLoss, VideoHistory } from "./video_history.ts";
import { LostModel, nextBatchPlan, SHARE_MS, type WatchPlan } from "./watch_plan.ts";

/** Batches at one time. Further videos wait and form a larger one. Higher: more connections. */
const BATCHES_MAX = 4;
/** Results folders that are locked at one time. Each takes an open file. */
const LOCKS_MAX = 100;
const LOCK_NAME = ".sleap-rtc-watch.lock";
/** The version of a submitted video that is no longer in its folder. */
const UNSEEN = "";
const SCAN_MS_MAX = 10 * SECOND_MS;
/** How long the end waits for batches, which a hung share may hold up. */
const END_MS = 10 * SECOND_MS;
/** Messages that are remembered, so that retries do not repeat them. */
const SAID_MAX = 10_000;

type PlacedVideo = Pick<BatchVideo, "file" | "place">;

/** One step of a watch. */
export type FolderWatchEvent =
  | { readonly type: "submitted"; readonly jobId: JobId; readonly videos: readonly string[] }
  | { readonly type: "predicted" | "failed"; readonly video: BatchVideoView }
  /** How far a video's run is. There is no `progress` once the run has ended. */
  | { readonly type: "progress"; readonly video: BatchVideoView; readonly progress?: PhaseProgress }
  | { readonly type: "quality"; readonly quality: BatchQuality }
  | { readonly type: "note"; readonly note: string };

/** How folders are watched. */
export interface FolderWatchOptions {
  /** For how long a video must not change. */
  readonly settleMs: number;
  report(event: FolderWatchEvent): void;
}

/** Watches the folders that are the `files` of a plan. */
export class FolderWatch {
  #plan: WatchPlan;
  readonly #room: RoomOptions;
  readonly #options: FolderWatchOptions;
  readonly #ended = new AbortController();
  readonly #arrivals: VideoArrivals;
  readonly #guard = new HangGuard(SHARE_MS);
  readonly #batches = new Map<Promise<void>, readonly PlacedVideo[]>();
  readonly #locks = new Map<string, Disposable>();
  readonly #scanners: readonly FolderScanner[];
  /** Submitted videos whose results may be unsaved (invariant 5). */
  readonly #unsaved = new Set<string>();
  /** The folders that earlier commands have saved to. One that vanishes may be on a share that is away. */
  readonly #usedFolders = new Set<string>();
  /** What is known about the output folders. An unmounted one may look like any empty folder. */
  readonly #marks = new Map<string, FolderMark>();
  /** For each video, the first task that has failed because the workers lacked the model. */
  readonly #repeated = new Map<string, JobId>();
  /** The videos whose last batch has reported their failure, until they have been looked up again. */
  readonly #reportedFailures = new Set<string>();
  /** The last message about each subject. */
  readonly #said = new Map<string, string>();

  constructor(plan: WatchPlan, room: RoomOptions, options: FolderWatchOptions) {
    this.#plan = plan;
    this.#room = { ...room, signal: AbortSignal.any([room.signal, this.#ended.signal]) };
    this.#options = options;
    this.#arrivals = new VideoArrivals(options.settleMs);
    this.#scanners = plan.files.map((folder) =>
      new FolderScanner(folder, {
        recursive: plan.description.recursive,
        guard: this.#guard,
        tell: (subject, note) => this.#note(subject, note),
      })
    );
  }

  /**
   * @throws {Failure} If the room no longer admits this member.
   * @throws {UsageError} If the model's files change, or the model is gone.
   * @throws The signal's reason, when it is aborted. Submitted videos keep running.
   */
  async run(): Promise<never> {
    try {
      return await unlessAborted(this.#loop(), this.#room.signal);
    } finally {
      this.#ended.abort(new Error("The watch has ended"));
      await withinOr(Promise.all(this.#batches.keys()), END_MS, []);
      this.#unlockIdleFolders();
    }
  }

  async #loop(): Promise<never> {
    const { signal } = this.#room;
    await this.#recall();
    for (;;) {
      signal.throwIfAborted();
      const startedAt = systemClock.now();
      const found = await Promise.all(this.#scanners.map((scanner) => scanner.scan()));
      const unseen = this.#unsaved.values().map((file) => [file, UNSEEN] as const);
      this.#arrivals.see(new Map([...unseen, ...found.flat()]), systemClock.now());
      await this.#startBatches(startedAt).catch((error: unknown) => this.#retryAfter(error));
      this.#unlockIdleFolders();
      // A large tree is scanned for at most a tenth of the time.
      const restMs = 9 * Math.max(...this.#scanners.map(({ workMs }) => workMs));
      await pause(Math.max(Math.min(this.#options.settleMs / 2, SCAN_MS_MAX), restMs), signal);
    }
  }

  /** Takes up the work of earlier watches. Results with another `--output` belong to another command. */
  async #recall(): Promise<void> {
    for (const { package: file, stem = "" } of await unsavedVideos(this.#plan.files, this.#room)) {
      if (dirname(stem) === dirname(this.#stemOf(file))) this.#unsaved.add(file);
    }
    const store = new LocalStore(this.#room.jobsFolder);
    const summaries = await store.summaries((note) => this.#note(note, note));
    for (const { folders, mountPoint: path } of summaries.values()) {
      for (const folder of folders) this.#usedFolders.add(folder);
      if (path !== null) this.#marks.set(path, { path, mount_point: path });
    }
  }

  /** @param seenAt When the last scan began. Nothing is known about the files since then. */
  async #startBatches(seenAt: Instant): Promise<void> {
    if (this.#batches.size >= BATCHES_MAX) return;
    const busy = this.#busyFiles();
    const busyStems = new Set([...busy].map((file) => this.#stemOf(file).toLowerCase()));
    const files: string[] = [];
    for (const file of this.#arrivals.due(seenAt)) {
      // `a.avi` waits for `a.mp4`, whose record then shows that the short name is taken.
      const stem = this.#stemOf(file).toLowerCase();
      if (files.length === TASKS_MAX || busyStems.has(stem) || !await this.#lock(file)) continue;
      busyStems.add(stem);
      files.push(file);
    }
    if (files.length === 0) return;
    await using history = await VideoHistory.read(this.#room, {
      output: this.#plan.description.output,
      stemOf: (file) => this.#stemOf(file),
      isWatched: (file) => this.#plan.files.some((folder) => isWithin(resolve(folder), file)),
      hasReportedFailure: (file) => this.#reportedFailures.has(file),
      tell: (note) => this.#note(note, note),
    });
    const fresh: BatchVideo[] = [];
    const earlier: (PlacedVideo & { readonly taskId: JobId })[] = [];
    for (const file of files) {
      this.#room.signal.throwIfAborted();
      try {
        const need = await this.#guard.run(
          `The share of ${dirname(file)}`,
          () => history.needOf(file),
        );
        this.#reportedFailures.delete(file);
        if (need.type === "follow") {
          // A renamed video may still be in the batch of its old name.
          const stems = [...earlier, ...[...this.#batches.values()].flat()].map(({ place }) =>
            place.stem
          );
          if (!stems.includes(need.place.stem)) earlier.push({ file, ...need });
          continue;
        }
        if (need.note !== undefined) this.#note(`need ${file}`, need.note);
        if (need.type === "nothing") {
          this.#arrivals.finish(file);
          this.#unsaved.delete(file);
          continue;
        }
        const { place, bytes, modelLoss } = need;
        if (modelLoss !== undefined) this.#allowRepeat(file, modelLoss);
        const subfolder = this.#subfolderOf(file);
        fresh.push({ file, subfolder, bytes, place, found: undefined, earlier: undefined });
      } catch (error) {
        if (error instanceof LostModel) throw error;
        this.#note(file, `Cannot read ${file} yet: ${errorMessage(error)}`);
        this.#arrivals.postpone(file, systemClock.now());
      }
    }
    this.#room.signal.throwIfAborted();
    const [first] = earlier;
    if (first !== undefined) {
      this.#start(earlier, async (connection, following) => {
        const context = await connection.open();
        const taskIds = earlier.map(({ taskId }) => taskId);
        await subscribeToJobs(taskIds, context, { drives: true });
        const reattachMs = this.#plan.description.reattach * SECOND_MS;
        return await followJob(parentJobId(first.taskId), context, {
          ...following,
          taskIds,
          reattachMs,
        });
      });
    }
    if (fresh.length === 0) return;
    this.#start(fresh, async (connection, following) => {
      const plan = this.#plan = await nextBatchPlan(this.#plan, connection, this.#guard);
      await using prepared = await prepareBatch(plan, fresh, connection);
      const submitter = new JobSubmitter(prepared, { isWatched: true });
      return await submitAndFollow(submitter, connection, following);
    });
  }

  /** A video gets one more task after the workers lacked the model. A second such failure ends the watch. */
  #allowRepeat(file: string, { taskId, reason }: ModelLoss): void {
    const first = this.#repeated.get(file) ?? taskId;
    if (first !== taskId) throw new LostModel(`The workers cannot track ${file}. ${reason}`);
    this.#repeated.set(file, taskId);
  }

  /** However a batch ends, its videos are looked up again later. */
  #start(
    videos: readonly PlacedVideo[],
    work: (connection: RoomConnection, following: FollowOptions) => Promise<FollowResult>,
  ): void {
    for (const { file } of videos) this.#unsaved.add(file);
    const files = new Map(videos.map(({ place, file }) => [place.predictions, file]));
    const batch = (async () => {
      await using connection = new RoomConnection(this.#room);
      const end = await work(connection, {
        appendsQuality: true,
        watch: (event) => this.#report(event, files),
        persistsUntilMs: Infinity,
      });
      if (end.type !== "videos") return;
      for (const { state, predictions } of end.videos) {
        if (state === "succeeded") this.#unsaved.delete(files.get(predictions) ?? "");
      }
      if (end.quality) this.#options.report({ type: "quality", quality: end.quality });
    })().catch((error: unknown) => this.#retryAfter(error)).finally(() => {
      this.#batches.delete(batch);
      for (const { file } of videos) this.#arrivals.postpone(file, systemClock.now());
    });
    this.#batches.set(batch, videos);
  }

  /** @param wanted The videos to report on, by their predictions. An earlier job also lists what it has rejected. */
  #report({ task: video, event }: ObservedEvent, wanted: ReadonlyMap<string, string>): void {
    const { report } = this.#options;
    if (event.type === "note") return this.#note(video ? event.note : "room", event.note);
    if (event.type === "submitted") {
      this.#said.delete("room");
      return report(event);
    }
    const file = video && wanted.get(video.predictions);
    if (video === undefined || file === undefined) return;
    if (event.type === "progress") report({ type: "progress", video, progress: event.progress });
    else if (!isProgress(event) || event.type === "trained") report({ type: "progress", video });
    if (event.type === "paused") this.#note("room", `${event.reason}. Waiting for one.`);
    if (event.type === "predicted") report({ type: "predicted", video });
    if (event.type !== "failed") return;
    if (isRoomFault(event.error)) return this.#retryAfter(event.error);
    if (!this.#isNew(video.name, errorMessage(event.error))) return;
    this.#reportedFailures.add(file);
    report({ type: "failed", video });
  }

  /** Returns whether this watch has the lock of the folder for the file's results. */
  async #lock(file: string): Promise<boolean> {
    const folder = dirname(this.#stemOf(file));
    if (!this.#locks.has(folder) && this.#locks.size >= LOCKS_MAX) return false;
    const root = resolve(this.#plan.description.output ?? folder);
    try {
      // A lock that comes after the deadline is kept too, so that it is released like any other.
      await this.#guard.run(folder, async () => {
        await this.#requireMounted(root);
        if (this.#locks.has(folder)) return;
        await Deno.mkdir(folder, { recursive: true });
        this.#marks.set(root, await markFolder(root));
        const lock = await tryLockFile(join(folder, LOCK_NAME), {
          // Colleagues who may write to the folder may watch it too.
          open: (path, options) => Deno.open(path, { ...options, mode: 0o666 }),
        });
        if (lock !== undefined) this.#locks.set(folder, lock);
      });
      if (this.#locks.has(folder)) return true;
      this.#note(`lock ${folder}`, `Another watch is saving to ${folder}. Taking turns with it.`);
      return false;
    } catch (error) {
      this.#note(`lock ${folder}`, `Cannot save to ${folder} yet: ${errorMessage(error)}`);
      this.#arrivals.postpone(file, systemClock.now());
      return false;
    }
  }

  async #requireMounted(root: string): Promise<void> {
    const isUsed = () => this.#usedFolders.values().some((used) => isWithin(root, used));
    const mark = this.#marks.get(root) ?? (isUsed() ? { path: root } : undefined);
    if (mark !== undefined) await requireMounted(mark);
  }

  #unlockIdleFolders(): void {
    const busy = new Set([...this.#busyFiles()].map((file) => dirname(this.#stemOf(file))));
    for (const [folder, lock] of this.#locks) {
      if (!busy.has(folder) && this.#locks.delete(folder)) lock[Symbol.dispose]();
    }
  }

  #busyFiles(): Set<string> {
    return new Set([...this.#batches.values()].flat().map(({ file }) => file));
  }

  /** Depends on no other video, so that it stays the same as they come and go. */
  #stemOf(file: string): string {
    const subfolder = this.#subfolderOf(file);
    const subfolders = subfolder === undefined ? undefined : [subfolder];
    return resultStems([file], this.#plan.description.output, subfolders)[0] ?? file;
  }

  #subfolderOf(file: string): string | undefined {
    const { files: folders, description: { recursive } } = this.#plan;
    if (!recursive && folders.length === 1) return undefined;
    const root = commonFolder(folders.map((folder) => resolve(folder)));
    return withSlashes(root === undefined ? dirname(file) : relative(root, dirname(file)));
  }

  #retryAfter(error: unknown): void {
    if (this.#room.signal.aborted) return;
    const isRefused = error instanceof Failure && error.kind === "room_refused";
    if (isRefused || error instanceof LostModel) this.#ended.abort(error);
    else this.#note("room", `Will keep trying: ${errorMessage(error)}`);
  }

  #note(subject: string, note: string): void {
    if (this.#isNew(subject, note)) this.#options.report({ type: "note", note });
  }

  #isNew(subject: string, message: string): boolean {
    if (this.#said.get(subject) === message) return false;
    if (this.#said.size >= SAID_MAX) this.#said.clear();
    this.#said.set(subject, message);
    return true;
  }
}

/** Whether a video was not submitted because of the room, and not because of itself. */
function isRoomFault(error: unknown): boolean {
  return error instanceof Failure && FATAL_FOR_BATCH.includes(error.kind);
}
