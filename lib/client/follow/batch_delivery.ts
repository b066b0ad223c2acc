/** Delivers the results of a batch. Each video has its own destination, and fails independently. */

import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { isVisibleSync, mayExistSync } from "../../os/disk/existence.ts";
import { count } from "../../text/amount.ts";
import { FAR_PAST, type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import { eligibleWorkers } from "../../remote/run/queue_status.ts";
import { expectedTasks, wasStopped } from "../../keeper/core/job_summary.ts";
import { isFinished, taskState } from "../../keeper/core/task_record.ts";
import { systemClock } from "../../os/clock.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { parentJobId, taskNumber } from "../../protocol/job/task.ts";
import { studyOf } from "../../planning/study.ts";
import { joinCounts, type PredictionCount } from "../../sleap/labels/prediction_summary.ts";
import { borrowResultReader } from "../../sleap/labels/result_reader.ts";
import type { JobContext, Observer } from "../connection/job_context.ts";
import type { Tracking } from "../study/core/trackings.ts";
import { EarlierPredictions } from "../study/tracking/earlier_predictions.ts";
import { ExportPlace, submittedPlace } from "../local/export_place.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import type { VideoPlace } from "../local/video_place.ts";
import { batchVideos, type VideoEntry } from "../tasks/batch_videos.ts";
import { batchRole, localJobOf } from "../study/study_videos.ts";
import type { FollowResult } from "../view/follow_result.ts";
import { advanceVideo, type BatchVideoView, type VideoEvent } from "../view/job_event.ts";
import { partialPredictionsIn, StoppedVideo } from "../view/partial_results.ts";
import { readFindings } from "../../results/prediction_accuracy.ts";
import type { SubmittedTask } from "../../results/submission_record.ts";
import { exportsAmong, makersOf, readPlacedVideos } from "./batch_quality.ts";
import { reportBatch } from "./batch_report.ts";
import type { Delivery } from "./delivery.ts";
import type { JobFollower } from "./job_follower.ts";
import { awaitsReplacement } from "../study/tracking/replacement.ts";
import { otherVideos, withWholeStudy } from "./study_results.ts";
import type { TaskDriver } from "./task_driver.ts";

/** Interval between reports that the room has no worker for the batch. */
const PAUSE_MS = 30 * SECOND_MS;
/** Interval between reads of a submission that another command is still writing. */
const REREAD_MS = SECOND_MS;
const FOREIGN_PREDICTIONS = "is from another job. Move it away, or choose another --output.";

/** A video that is about to be submitted, and any earlier work on it. */
export interface BatchVideo {
  readonly file: string;
  /** Its folder within any output folder, if the batch is recursive. */
  readonly subfolder?: string | undefined;
  readonly bytes: number;
  readonly place: VideoPlace;
  /** A summary of its predictions, if they exist. */
  readonly found: PredictionCount | undefined;
  /** An earlier task for it that is unfinished, or whose results the room still has. */
  readonly earlier: SubmittedTask | undefined;
  /** The provenance records of its partial results, which a resumed batch completes. */
  readonly stopped?: readonly string[] | undefined;
  /** The predictions that it has in the study, if it is tracked again with `--replace`. */
  readonly trackings?: readonly Tracking[] | undefined;
}

/** Selects the videos of an earlier batch. */
export interface BatchSelection {
  /** Overrides the destinations chosen at submission. */
  readonly output?: string | undefined;
  /** Only these tasks, which may belong to earlier jobs, and the job's rejected inputs. */
  readonly taskIds?: readonly JobId[] | undefined;
  /** Whether to leave out videos that have not finished. */
  readonly isFetchOnly?: boolean | undefined;
  /** Whether to leave out videos that another computer has downloaded. */
  readonly skipsDownloaded?: boolean | undefined;
}

/** Who follows a batch. */
export interface BatchObserver extends Observer {
  /** Whether its videos are added to the quality table of earlier jobs. */
  readonly appendsQuality?: boolean | undefined;
}

export class BatchDelivery implements Delivery {
  readonly #id: JobId;
  readonly #context: JobContext;
  readonly #follower: JobFollower;
  readonly #observer: BatchObserver;
  readonly #videos: BatchVideoView[] = [];
  readonly #places: VideoPlace[] = [];
  /** The tasks that a watch takes up again if it ends before they are in its quality table. */
  readonly #unassessed: JobId[] = [];
  /** Keeps the reader's thread alive between two downloads. */
  readonly #reader = borrowResultReader();
  readonly #known: KnownPredictions;
  /** Set while another command on this computer still submits the batch. */
  #growing: { selection: BatchSelection; listed: number; readAt: Instant } | undefined;
  /** Set while the batch is submitted. A resumed one may have no submission of its own. */
  #description: unknown;
  /** Whether other jobs may have videos that belong in its quality table. */
  #joinsStudy = false;
  #hasTasks = false;
  /** Whether it has brought new predictions of a video that had some. */
  #hasReplaced = false;
  #pausedAt: Instant = FAR_PAST;

  constructor(id: JobId, context: JobContext, follower: JobFollower, observer: BatchObserver) {
    this.#id = id;
    this.#context = context;
    this.#follower = follower;
    this.#observer = observer;
    this.#known = context.store.predictions;
  }

  /** The current state of each video. */
  get videos(): readonly BatchVideoView[] {
    return this.#videos;
  }

  /** Lists the videos of a batch that is about to be submitted. */
  plan(videos: readonly BatchVideo[], description: unknown): void {
    this.#description = description;
    this.#joinsStudy = !this.#observer.appendsQuality && batchRole({ description }) === "part";
    this.#places.push(...videos.map(({ place }) => place));
    this.#list(0, videos.map(plannedView));
  }

  /** Lists the videos of an earlier batch, and follows those whose predictions are not here. */
  async load(selection: BatchSelection): Promise<void> {
    const { keeper, store, options: { log } } = this.#context;
    const { output, taskIds, isFetchOnly, skipsDownloaded } = selection;
    const from = this.#growing?.listed ?? 0;
    const tasks = keeper.tasksOf(this.#id);
    const all = taskIds === undefined
      ? await batchVideos(this.#id, this.#context, output)
      : await this.#chosen(taskIds);
    const mayGrow = !isFetchOnly && (output ?? taskIds) === undefined &&
      all[0]?.entry !== undefined &&
      tasks.length < expectedTasks(tasks);
    const pending = all.findIndex(({ id, entry }) => !entry?.error && !keeper.scheduler.get(id));
    const listed = all.slice(from, mayGrow && pending >= 0 ? pending : undefined);
    await using earlier = new EarlierPredictions(this.#known);
    const videos: { video: VideoEntry; view: BatchVideoView; error: string | undefined }[] = [];
    for (const video of listed) {
      const { id, name, place, entry } = video;
      const local = await store.tasks.readAfterCleanup(id, { place, keeper }, log);
      const { task, state, download } = local;
      const isReplaced = local.predictions === "foreign" && await awaitsReplacement(place, entry);
      const predictions = isReplaced ? "absent" : local.predictions;
      // A later job has exported the file again or completed it, and its results stand for this one's.
      const isStopped = task !== undefined && wasStopped([task]);
      const isRenewed = (place instanceof ExportPlace || isStopped) && predictions === "foreign";
      const found = download === "here" || isRenewed
        ? await countAt(place, (path) => earlier.count(path))
        : undefined;
      // A video that was downloaded by itself lies in a folder of its own, and is moved into place.
      const isElsewhere = state === "succeeded" && download === "elsewhere" &&
        predictions === "absent" && !mayExistSync(place.folder);
      if (skipsDownloaded && isElsewhere) continue;
      const error = predictions === "foreign" && download !== "partial"
        ? `${place.predictions} ${FOREIGN_PREDICTIONS}`
        : task && entry?.error === undefined
        ? undefined
        : entry?.error ?? "The task is no longer known";
      videos.push({ video, view: plannedView({ file: name, bytes: 0, place, found }), error });
    }
    const skipped = listed.length - videos.length;
    if (skipped > 0 && videos.length > 0) {
      const note = `Skipping ${count(skipped, "video")} downloaded elsewhere.`;
      this.#observer.watch({ event: { type: "note", note } });
    }
    this.#joinsStudy = output === undefined && !this.#observer.appendsQuality;
    if (this.#joinsStudy && this.#places.length === 0 && videos.length > 0) {
      await this.#loadOthers(all, !isFetchOnly && taskIds === undefined, earlier);
    }
    // Add placeholders for unknown videos, so that a partial batch does not look complete.
    const size = taskIds === undefined ? tasks[0]?.info.count ?? 0 : 0;
    const start = this.#places.length;
    const absent = placeholderViews(all.slice(0, from + listed.length).map(({ id }) => id), size);
    this.#hasTasks = true;
    this.#growing = mayGrow
      ? { selection, listed: from + listed.length, readAt: systemClock.now() }
      : undefined;
    this.#places.push(...videos.map(({ video }) => video.place));
    this.#list(start, [...videos.map(({ view }) => view), ...absent]);
    for (const [at, { video: { id, entry, place }, view, error }] of videos.entries()) {
      const task = keeper.scheduler.get(id);
      this.#markUnassessed(id);
      if (view.state === "succeeded") continue;
      const { partial } = place;
      if (error !== undefined) this.reject(start + at, new Failure("job_failed", error));
      else if (
        task && wasStopped([task]) && await partial.maker() === id && await partial.isFilled()
      ) {
        this.reject(start + at, new StoppedVideo(partial.predictions));
      } else if (!isFetchOnly || task && isFinished(taskState(task))) {
        this.#follow(start + at, id, entry);
      }
    }
    const reason = tasks.length < expectedTasks(tasks)
      ? "It has not been submitted, or the workers that keep it are offline"
      : "It has not been submitted";
    for (const at of mayGrow ? [] : absent.keys()) {
      this.reject(start + videos.length + at, new Failure("job_failed", reason));
    }
  }

  watch(index: number, event: VideoEvent): void {
    const before = this.#videos[index];
    if (before === undefined) return;
    const video = this.#videos[index] = advanceVideo(before, event);
    this.#observer.watch({ task: { ...video, index }, event });
  }

  add(video: number, [entry]: readonly SubmittedTask[]): TaskDriver | undefined {
    if (entry === undefined) return undefined;
    if (!this.#hasTasks && parentJobId(entry.id) === this.#id) {
      this.#hasTasks = true;
      const videos = this.#videos.flatMap(({ name, state }) => state === "failed" ? [] : name);
      this.#observer.watch({ event: { type: "submitted", jobId: this.#id, videos } });
    }
    this.#markUnassessed(entry.id);
    return this.#follow(video, entry.id, entry);
  }

  reject(video: number, error: unknown): void {
    this.watch(video, { type: "failed", error });
  }

  async step(): Promise<boolean> {
    const now = systemClock.now();
    if (this.#growing && msBetween(this.#growing.readAt, now) >= REREAD_MS) {
      await this.load(this.#growing.selection);
    }
    const { stalled } = this.#follower;
    const isPaused = stalled !== undefined && !isFinished(taskState(stalled)) &&
      msBetween(this.#pausedAt, now) >= PAUSE_MS &&
      eligibleWorkers(this.#context.keeper.list, stalled.info.needs).length === 0;
    if (isPaused) {
      this.#pausedAt = now;
      const video = this.#videos.findIndex(({ state }) => !isFinished(state));
      const reason = "No suitable worker is available";
      this.watch(video, { type: "paused", reason, forMs: PAUSE_MS });
    }
    return this.#growing === undefined;
  }

  async conclude(): Promise<FollowResult> {
    if (this.#videos.length === 0) {
      const isStoppedEarly = wasStopped(this.#context.keeper.tasksOf(this.#id));
      return { type: "downloaded", folder: undefined, isStoppedEarly };
    }
    const placed = await readPlacedVideos(this.#videos, this.#places);
    const warned = await mapInGroups([...this.#videos.entries()], async ([index, video]) => {
      const results = placed[index]?.results;
      const { warnings = [], accuracy } = results ? await readFindings(results) : {};
      const outcomes = results?.record?.stage_outcomes;
      const warned = warnings.length > 0 && { warnings, ...outcomes && { outcomes } };
      return { ...video, ...warned, ...accuracy && { accuracy } };
    });
    const { options: { log }, store } = this.#context;
    const isKnown = this.#description !== undefined && !this.#joinsStudy;
    const batch = isKnown ? undefined : await store.submission(this.#id);
    const study = studyOf(this.#description ?? batch?.description);
    const all = batch && this.#joinsStudy
      ? await withWholeStudy(batch, placed, this.#context)
      : placed;
    const table = {
      log,
      study,
      known: this.#known,
      isAppended: this.#observer.appendsQuality,
      hasReplaced: this.#hasReplaced,
    };
    const { videos, quality } = await reportBatch(this.#id, { videos: warned, placed, all }, table);
    store.tasks.markUnassessed(this.#unassessed, false);
    const jobId = this.#hasTasks ? this.#id : undefined;
    const makers = makersOf(all);
    const order = new Map(all.map(({ place }, at) => [place.predictions, at]));
    const position = ({ predictions }: BatchVideoView) => order.get(predictions) ?? all.length;
    return {
      type: "videos",
      jobId,
      ...jobId === undefined && { earlierJobId: localJobOf(makers.values(), store) },
      // The quality table reports the failures of other jobs.
      videos: videos.filter(({ isOfOtherJob, state }) => !isOfOtherJob || state === "succeeded")
        .sort((one, other) => position(one) - position(other)),
      quality,
      makers,
      exports: exportsAmong(placed),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#reader[Symbol.asyncDispose]();
  }

  /** Lists the videos of the study's other jobs, before the batch's own. */
  async #loadOthers(
    own: readonly VideoEntry[],
    waits: boolean,
    earlier: EarlierPredictions,
  ): Promise<void> {
    const listed = new Set(own.map(({ place }) => place.stem));
    const tell = (note: string) => this.#context.options.log.write("warning", note);
    const others = await otherVideos(this.#id, this.#context, { listed, waits, earlier, tell });
    if (others.length === 0) return;
    for (const { place } of others) this.#places.push(place);
    this.#list(
      0,
      others.map(({ name: file, place, found }) => ({
        ...plannedView({ file, bytes: 0, place, found }),
        isOfOtherJob: true,
      })),
    );
    others.forEach(({ entry }, at) => entry && this.#follow(at, entry.id, entry));
  }

  #markUnassessed(id: JobId): void {
    if (!this.#observer.appendsQuality) return;
    this.#context.store.tasks.markUnassessed([id], true);
    this.#unassessed.push(id);
  }

  #follow(video: number, id: JobId, entry: SubmittedTask | undefined): TaskDriver | undefined {
    const place = this.#places[video];
    return place && this.#follower.add({
      id,
      entry,
      target: place,
      watch: (event) => this.watch(video, event),
      lost: (reason) => this.watch(video, { type: "again", reason }),
      ended: async ({ result, error }) => {
        if (result === undefined) return this.#rejectFollowed(video, id, place, error);
        const partial = partialPredictionsIn(result);
        if (partial !== undefined) return this.reject(video, new StoppedVideo(partial));
        try {
          if (!(place instanceof ExportPlace)) place.requirePredictions(result);
          this.#hasReplaced ||= entry?.replaces !== undefined && entry.stem === place.stem;
          const countFile = (path: string) => this.#reader.labels.countPredictions(path);
          const found = await countAt(
            place,
            (path) => this.#known.countDownload(path, result, countFile),
          );
          this.watch(video, {
            type: "predicted",
            result,
            found,
            ...await readFindings(result),
          });
        } catch (error) {
          this.reject(video, error);
        }
      },
    });
  }

  #rejectFollowed(video: number, id: JobId, place: VideoPlace, error: unknown): void {
    const { predictions, record } = place;
    const task = this.#context.keeper.scheduler.get(id);
    const isTracked = task !== undefined && taskState(task) === "succeeded";
    const isResult = isTracked && !(place instanceof ExportPlace);
    if (isResult && isVisibleSync(predictions) && !mayExistSync(record)) {
      const note = `Keeping ${predictions}. It has no provenance record to show which job made it.`;
      this.watch(video, { type: "note", note });
    }
    this.watch(video, { type: "failed", error, isTracked });
  }

  async #chosen(taskIds: readonly JobId[]): Promise<VideoEntry[]> {
    const { store } = this.#context;
    const wanted = new Set(taskIds);
    const videos: VideoEntry[] = [];
    for (const jobId of new Set([this.#id, ...taskIds.map(parentJobId)])) {
      for (const entry of (await store.submission(jobId))?.tasks ?? []) {
        const { id, name, stem = id, error } = entry;
        const isWanted = wanted.has(id) || (jobId === this.#id && error !== undefined);
        if (isWanted) videos.push({ id, name, entry, place: submittedPlace(entry, stem) });
      }
    }
    return videos;
  }

  #list(from: number, videos: readonly BatchVideoView[]): void {
    this.#videos.splice(from, Infinity, ...videos);
    this.#observer.watch({ event: { type: "videos", from, videos } });
  }
}

/** The file of an export may have been moved, or be on another computer. */
async function countAt(
  place: VideoPlace,
  countFile: (path: string) => Promise<PredictionCount>,
): Promise<PredictionCount> {
  const isAway = place instanceof ExportPlace && !mayExistSync(place.predictions);
  return isAway ? joinCounts([]) : await countFile(place.predictions);
}

/** Returns the initial view of a video. */
export function plannedView(
  { file: name, bytes, place, found }: Omit<BatchVideo, "earlier">,
): BatchVideoView {
  const view = {
    name,
    bytes,
    predictions: place.predictions,
    ...place instanceof ExportPlace && { exports: [] },
  };
  return found === undefined
    ? { ...view, state: "queued" }
    : { ...view, state: "succeeded", found };
}

/** Returns a view for each video of a batch of `size` whose task is not among `known`. */
export function placeholderViews(known: readonly JobId[], size: number): BatchVideoView[] {
  const numbers = new Set(known.map(taskNumber));
  return Array.from({ length: size }, (_, at) => at + 1)
    .filter((number) => !numbers.has(number))
    .map((number) => (
      { name: `video ${number} of ${size}`, bytes: 0, predictions: "", state: "queued" }
    ));
}
