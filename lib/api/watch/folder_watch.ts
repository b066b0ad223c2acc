/**
 * Tracks the videos that appear in folders. Complete videos are submitted as ordinary batches, each
 * followed on a connection of its own, so a watch that runs for months accumulates nothing.
 *
 * Invariants:
 * 1. Only `VideoHistory` decides whether a video is submitted. What is in memory only saves asking.
 * 2. It is asked while the folder of the video's results is locked, and the lock is held until the
 *    batch has ended. A second watch waits, and then finds the predictions or the task.
 */

import { dirname, join, relative, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { infoIfPresent } from "../../os/folder_content.ts";
import { HangGuard } from "../../os/hang_guard.ts";
import { pause } from "../../os/pause.ts";
import { tryLockFile } from "../../os/platform/file_lock.ts";
import { commonFolder, withSlashes } from "../../os/platform/paths.ts";
import { parentJobId, TASKS_MAX } from "../../protocol/job/task.ts";
import { RoomConnection, type RoomOptions } from "../connection/job_context.ts";
import type { BatchVideo } from "../follow/batch_delivery.ts";
import { followJob, type FollowOptions } from "../follow/following.ts";
import { readFolderContents } from "../requests/folder_contents.ts";
import type { BatchPlan } from "../requests/job_plan.ts";
import { resultStems } from "../requests/result_stems.ts";
import { prepareBatch } from "../submit/prepared_plan.ts";
import { submitAndFollow } from "../submit/submission.ts";
import { FATAL_FOR_BATCH, JobSubmitter } from "../submit/submitter.ts";
import { attendJobs } from "../tasks/job_tasks.ts";
import { advanceVideo, type BatchEvent, type BatchVideoView } from "../view/batch_event.ts";
import type { BatchQuality, JobEnd } from "../view/job_end.ts";
import { VideoArrivals } from "./core/video_arrivals.ts";
import { VideoHistory } from "./video_history.ts";

/** Batches at one time. Further videos wait and form a larger one. Higher: more connections. */
const BATCHES_MAX = 4;
/** Results folders that are locked at one time. Each takes an open file. */
const LOCKS_MAX = 100;
const LOCK_NAME = ".sleap-rtc-watch.lock";
const SCAN_MS_MAX = 10 * SECOND_MS;
/** How long a share may take to answer before it counts as away. */
const SHARE_MS = 30 * SECOND_MS;
/** Messages that are remembered, so that retries do not repeat them. */
const SAID_MAX = 10_000;

type PlacedVideo = Pick<BatchVideo, "file" | "place">;

/** One step of a watch. */
export type FolderWatchEvent =
  | { readonly type: "submitted"; readonly jobId: JobId; readonly videos: readonly string[] }
  | { readonly type: "predicted" | "failed"; readonly video: BatchVideoView }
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
  readonly #plan: BatchPlan;
  readonly #room: RoomOptions;
  readonly #options: FolderWatchOptions;
  readonly #ended = new AbortController();
  readonly #arrivals: VideoArrivals;
  readonly #guard = new HangGuard(SHARE_MS);
  readonly #batches = new Map<Promise<void>, readonly string[]>();
  readonly #locks = new Map<string, Disposable>();
  readonly #away = new Set<string>();
  /** The last message about each subject. */
  readonly #said = new Map<string, string>();

  constructor(plan: BatchPlan, room: RoomOptions, options: FolderWatchOptions) {
    this.#plan = plan;
    this.#room = { ...room, signal: AbortSignal.any([room.signal, this.#ended.signal]) };
    this.#options = options;
    this.#arrivals = new VideoArrivals(options.settleMs);
  }

  /**
   * @throws {Failure} If the room no longer admits this member.
   * @throws The signal's reason, when it is aborted. Submitted videos keep running.
   */
  async run(): Promise<never> {
    const { signal } = this.#room;
    try {
      for (;;) {
        const startedAt = systemClock.now();
        this.#arrivals.see(await this.#scan(), systemClock.now());
        const scanMs = systemClock.now() - startedAt;
        await this.#startBatches().catch((error: unknown) => this.#retryAfter(error));
        this.#unlockIdleFolders();
        // A large tree is scanned for at most a tenth of the time.
        await pause(
          Math.max(Math.min(this.#options.settleMs / 2, SCAN_MS_MAX), 9 * scanMs),
          signal,
        );
        signal.throwIfAborted();
      }
    } finally {
      this.#ended.abort(new Error("The watch has ended"));
      await Promise.all(this.#batches.keys());
      this.#unlockIdleFolders();
    }
  }

  /** Returns the version of each video that is visible and not empty. */
  async #scan(): Promise<Map<string, string>> {
    const { files: folders, description: { recursive } } = this.#plan;
    const versions = new Map<string, string>();
    for (const folder of folders) {
      try {
        // Listing is synchronous, so a share that hangs must be noticed first.
        await this.#guard.run(folder, () => Deno.stat(folder));
        const { top, below, unreadable, isComplete } = readFolderContents(folder, recursive);
        for (const file of [top, ...recursive ? below : []].flatMap(({ videos }) => videos)) {
          const info = await this.#guard.run(folder, () => infoIfPresent(file))
            .catch((error: unknown) => this.#skip(file, error));
          if (info?.size) versions.set(resolve(file), `${info.size} ${info.mtime?.getTime()}`);
        }
        if (this.#away.delete(folder)) this.#note(folder, `${folder} can be read again.`);
        if (!recursive) continue;
        for (const path of unreadable) {
          this.#note(path, `Cannot read ${path}, and will keep trying.`);
        }
        if (!isComplete) this.#note("size", `${folder} has too many subfolders to watch them all.`);
      } catch (error) {
        this.#away.add(folder);
        this.#note(folder, `Waiting for ${folder}: ${errorMessage(error)}`);
      }
    }
    return versions;
  }

  async #startBatches(): Promise<void> {
    if (this.#batches.size >= BATCHES_MAX) return;
    const busy = this.#busyFiles();
    const busyStems = new Set([...busy].map((file) => this.#stemOf(file).toLowerCase()));
    const files: string[] = [];
    for (const file of this.#arrivals.due(systemClock.now())) {
      // `a.avi` waits for `a.mp4`, whose record then shows that the short name is taken.
      const stem = this.#stemOf(file).toLowerCase();
      if (files.length === TASKS_MAX || busyStems.has(stem) || !await this.#lock(file)) continue;
      busyStems.add(stem);
      files.push(file);
    }
    if (files.length === 0) return;
    const history = await VideoHistory.read(this.#room, (note) => this.#note(note, note));
    const fresh: BatchVideo[] = [];
    const earlier: (PlacedVideo & { readonly taskId: JobId })[] = [];
    for (const file of files) {
      this.#room.signal.throwIfAborted();
      try {
        const need = await history.needOf(file, this.#stemOf(file));
        if (need.type === "follow") earlier.push({ file, ...need });
        else if (need.type === "submit") {
          const { size: bytes } = await Deno.stat(file);
          const video = { file, subfolder: this.#subfolderOf(file), bytes, place: need.place };
          fresh.push({ ...video, found: undefined, earlier: undefined });
        } else {
          this.#arrivals.finish(file);
          if (need.note !== undefined) this.#note(`need ${file}`, need.note);
        }
      } catch (error) {
        this.#skip(file, error);
      }
    }
    const [first] = earlier;
    if (first !== undefined) {
      this.#start(earlier, async (connection, following) => {
        const [context, taskIds] = [await connection.open(), earlier.map(({ taskId }) => taskId)];
        await attendJobs(taskIds, context, { drives: true });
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
      // The size and the model of each batch would fill the log.
      const plan = { ...this.#plan, context: { ...this.#plan.context, tell() {} } };
      await using prepared = await prepareBatch(plan, fresh, connection);
      return await submitAndFollow(new JobSubmitter(prepared), connection, following);
    });
  }

  /** However a batch ends, its videos are looked up again later. */
  #start(
    videos: readonly PlacedVideo[],
    work: (connection: RoomConnection, following: FollowOptions) => Promise<JobEnd>,
  ): void {
    const files = videos.map(({ file }) => file);
    const batch = (async () => {
      await using connection = new RoomConnection(this.#room);
      const end = await work(connection, {
        appendsQuality: true,
        watch() {},
        watchBatch: this.#batchReporter(new Set(videos.map(({ place }) => place.predictions))),
        persistsUntilMs: Infinity,
        onNote: (note) => this.#note("room", note),
      });
      const quality = end.type === "videos" ? end.quality : undefined;
      if (quality !== undefined) this.#options.report({ type: "quality", quality });
    })().catch((error: unknown) => this.#retryAfter(error)).finally(() => {
      this.#batches.delete(batch);
      for (const file of files) this.#arrivals.postpone(file, systemClock.now());
    });
    this.#batches.set(batch, files);
  }

  /** @param wanted The predictions to report on. An earlier job also lists what it has rejected. */
  #batchReporter(wanted: ReadonlySet<string>): (event: BatchEvent) => void {
    const { report } = this.#options;
    const videos: BatchVideoView[] = [];
    return (event) => {
      if (event.type === "videos") return void videos.splice(event.from, Infinity, ...event.videos);
      if (event.type === "note") return this.#note(event.note, event.note);
      if (event.type === "submitted") {
        this.#said.delete("room");
        const names = videos.flatMap(({ name, state }) => state === "failed" ? [] : name);
        return report({ ...event, videos: names });
      }
      const before = videos[event.video];
      if (before === undefined || !wanted.has(before.predictions)) return;
      const video = videos[event.video] = advanceVideo(before, event);
      if (event.type === "paused") this.#note("room", `${event.reason}. Waiting for one.`);
      if (event.type === "predicted") report({ type: "predicted", video });
      if (event.type !== "failed") return;
      if (isRoomFault(event.error)) this.#retryAfter(event.error);
      else if (this.#isNews(video.name, errorMessage(event.error))) {
        report({ type: "failed", video });
      }
    };
  }

  /** Returns whether this watch has the lock of the folder for the file's results. */
  async #lock(file: string): Promise<boolean> {
    const folder = dirname(this.#stemOf(file));
    if (this.#locks.has(folder)) return true;
    if (this.#locks.size >= LOCKS_MAX) return false;
    try {
      await this.#guard.run(folder, () => Deno.mkdir(folder, { recursive: true }));
      const lock = await tryLockFile(join(folder, LOCK_NAME), {
        // Colleagues who may write to the folder may watch it too.
        open: (path, options) => Deno.open(path, { ...options, mode: 0o666 }),
      });
      if (lock !== undefined) this.#locks.set(folder, lock);
      else {this.#note(
          `lock ${folder}`,
          `Another watch is saving to ${folder}. Taking turns with it.`,
        );}
      return lock !== undefined;
    } catch (error) {
      this.#note(`lock ${folder}`, `Cannot save to ${folder} yet: ${errorMessage(error)}`);
      this.#arrivals.postpone(file, systemClock.now());
      return false;
    }
  }

  #unlockIdleFolders(): void {
    const busy = new Set([...this.#busyFiles()].map((file) => dirname(this.#stemOf(file))));
    for (const [folder, lock] of this.#locks) {
      if (!busy.has(folder) && this.#locks.delete(folder)) lock[Symbol.dispose]();
    }
  }

  #busyFiles(): Set<string> {
    return new Set([...this.#batches.values()].flat());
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

  #skip(file: string, error: unknown): undefined {
    this.#note(file, `Cannot read ${file} yet: ${errorMessage(error)}`);
    this.#arrivals.postpone(file, systemClock.now());
  }

  #retryAfter(error: unknown): void {
    if (this.#room.signal.aborted) return;
    if (error instanceof Failure && error.kind === "room_refused") this.#ended.abort(error);
    else this.#note("room", `Will keep trying: ${errorMessage(error)}`);
  }

  #note(subject: string, note: string): void {
    if (this.#isNews(subject, note)) this.#options.report({ type: "note", note });
  }

  #isNews(subject: string, message: string): boolean {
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
