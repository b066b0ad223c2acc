/** Compares the work that a batch's inputs already have with the work that the batch asks for. */

import { basename, dirname } from "node:path";
import { pathExistsSync } from "../../os/disk/existence.ts";
import type { PreparedJob, SentJob } from "../../planning/input_option.ts";
import { type BatchPlan, buildRequest, prepareInput } from "../../planning/job_plan.ts";
import { isVideoInput } from "../../planning/named_files.ts";
import type { LinkedOptions } from "../../remote/room/linked_session.ts";
import type { PredictionCount } from "../../sleap/labels/prediction_summary.ts";
import { nameOf } from "../../sleap/runner/foreign_path.ts";
import { ExportPlace } from "../local/export_place.ts";
import { VideoPlace } from "../local/video_place.ts";
import { inputOf, isTrackerOnly } from "../study/core/job_record.ts";
import { isNamedAfter, stemOf, type Tracking } from "../study/core/trackings.ts";
import { hasCurrentExports } from "../study/current_exports.ts";
import { StudyState } from "../study/study_state.ts";
import { EarlierPredictions, OutdatedPredictions } from "../study/tracking/earlier_predictions.ts";
import { findTrackings } from "../study/tracking/video_trackings.ts";
import { askWorkerVideoDigest, isWorkerVideo } from "./worker_video_digest.ts";

/** What a batch has to do about one input. */
export interface Standing {
  /** Where its results are, or will be. */
  readonly place: VideoPlace;
  /** Set if it has the results that the batch asks for. */
  readonly found?: PredictionCount | undefined;
  /** Set if it has those of another model or other options, which only `--replace` tracks again. */
  readonly outdated?: OutdatedPredictions;
  /** The file that has its poses, if they count as done but are no batch's results. */
  readonly elsewhere?: string | undefined;
  /** Its trackings in the study. */
  readonly trackings?: readonly Tracking[];
}

export class FinishedVideos implements AsyncDisposable {
  /** The results that were changed since their download, and are kept. */
  readonly edited: string[] = [];
  readonly #plan: BatchPlan;
  readonly #study: StudyState;
  readonly #options: LinkedOptions;
  readonly #earlier: EarlierPredictions;
  /** The jobs of two videos differ only in their input and name, so one stands for all. */
  #job: PreparedJob | undefined;
  /** The recorded models and options that have proved to be those of that job. */
  readonly #sameMethods = new Set<string>();

  constructor(plan: BatchPlan, study: StudyState, options: LinkedOptions) {
    this.#plan = plan;
    this.#study = study;
    this.#options = options;
    this.#earlier = new EarlierPredictions(study.disk.known);
  }

  /**
   * @param usual The place that the input's name gives its results.
   * @throws {UsageError} If that has predictions which are unreadable, or may be of another input.
   */
  async standingOf(file: string, usual: VideoPlace, isVideo: boolean): Promise<Standing> {
    if (usual instanceof ExportPlace) {
      const isCurrent = pathExistsSync(usual.record) &&
        await hasCurrentExports(usual, this.#study, this.#plan.tracking);
      return isCurrent ? await this.#doneAt(usual) : { place: usual };
    }
    // A study records videos, and not labels or folders of images.
    if (!isVideo) return await this.#verified(file, usual);
    const { output } = this.#plan.description;
    const { all, done } = await findTrackings(this.#study, file, { stem: usual.stem, output });
    return { ...await this.#ofVideo(file, usual, done), trackings: all };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#job?.[Symbol.asyncDispose]();
    await this.#earlier[Symbol.asyncDispose]();
  }

  async #ofVideo(file: string, usual: VideoPlace, done: readonly Tracking[]): Promise<Standing> {
    const { resume, replace } = this.#plan.description;
    const predicted = done.filter(({ job }) => job !== undefined && !isTrackerOnly(job))
      .sort((one, other) => submittedAt(one) < submittedAt(other) ? 1 : -1);
    const placed = predicted.filter(placeOf);
    const own = placed.find((one) => isNamedAfter(usual.stem, one));
    const isTakenOver = done.some(({ isTakenOver }) => isTakenOver);
    // A script reads results by their name, so those of another video must not keep this one's.
    const hasOwnName = own || isTakenOver && done.some(({ file }) => file === usual.predictions);
    if (!hasOwnName && usual.hasPredictionsSync()) {
      return await this.#verified(file, usual);
    }
    // A renamed video has its results under its old name.
    const last = own ?? placed.find((one) =>
      dirname(one.predictions) === dirname(usual.stem) &&
      nameOf(inputOf(one.job)?.path ?? "") !== basename(file)
    );
    const outdated = last && await this.#changeOf(last, file);
    if (outdated) return { place: (own && placeOf(own)) ?? usual, outdated };
    if (last) return await this.#doneBy(last, usual);
    const mayReuse = resume && (!replace || done.length === 1);
    for (const tracking of mayReuse ? predicted : []) {
      if (!await this.#changeOf(tracking, file)) return await this.#doneBy(tracking, usual);
    }
    return { place: usual, elsewhere: isTakenOver && !replace ? done[0]?.file : undefined };
  }

  async #changeOf(
    { job, predictions }: Tracking,
    file: string,
  ): Promise<OutdatedPredictions | undefined> {
    if (job === undefined) return undefined;
    const { request } = job;
    const method = JSON.stringify([request.models, request.model_job, request.options]);
    if (this.#sameMethods.has(method)) return undefined;
    this.#job ??= await prepareInput(this.#plan, file);
    const wanted = { ...this.#job, packagePath: file };
    const change = await this.#earlier.changeOf(predictions, request, wanted);
    if (change === undefined) this.#sameMethods.add(method);
    return change;
  }

  async #doneBy(tracking: Tracking, usual: VideoPlace): Promise<Standing> {
    const place = placeOf(tracking);
    if (place === undefined) return { place: usual, elsewhere: tracking.file };
    if (tracking.isEdited) this.edited.push(place.predictions);
    return await this.#doneAt(place);
  }

  async #doneAt(place: VideoPlace): Promise<Standing> {
    return { place, found: await this.#earlier.count(place.predictions) };
  }

  /** Predictions that no study accounts for are kept only if their own record proves them right. */
  async #verified(file: string, place: VideoPlace): Promise<Standing> {
    if (!place.hasPredictionsSync()) return { place };
    const { description, context: { mounts } } = this.#plan;
    const done = await this.#doneAt(place);
    await using job = await prepareInput(this.#plan, file);
    const requestOf = (sent?: SentJob) =>
      buildRequest(description, job, { mounts, outputFolder: place.folder }, sent);
    const askWorkers = job.videos?.some(isWorkerVideo)
      ? () => askWorkerVideoDigest(job, requestOf, this.#options)
      : undefined;
    try {
      const { isEdited } = await this.#earlier.verify(place.predictions, requestOf(), askWorkers);
      if (isEdited) this.edited.push(place.predictions);
      return done;
    } catch (error) {
      if (!(error instanceof OutdatedPredictions) || !isVideoInput(file)) throw error;
      return { place, outdated: error };
    }
  }
}

function submittedAt({ job }: Tracking): string {
  return job?.request.submitted_at ?? "";
}

/** Returns the place of predictions that lie where their record says, under a name that a batch gives. */
function placeOf({ predictions, file }: Tracking): VideoPlace | undefined {
  const stem = file === predictions ? stemOf(predictions) : undefined;
  return stem === undefined ? undefined : new VideoPlace(stem);
}
