/** Reduces batch events to the state that a display needs. The caller supplies the time. */

import {
  type BatchVideoView,
  isProgress,
  type ObservedEvent,
  type VideoEvent,
} from "../../client/view/job_event.ts";
import { phaseShare } from "../../client/view/phase_text.ts";
import { isFinished } from "../../keeper/core/task_record.ts";
import { share } from "../../text/amount.ts";
import type { Instant } from "../../base/time.ts";
import { advance, EMPTY_JOB_PROGRESS, type JobProgress } from "../view/job_progress.ts";

/** One video, with the progress of its run. */
export interface VideoProgress extends BatchVideoView {
  /** Blank before and after the run. */
  readonly job: JobProgress;
}

/** The progress of a batch so far. */
export interface BatchProgress {
  readonly videos: readonly VideoProgress[];
}

/** Returns a batch whose videos from index `from` on are replaced. */
export function withVideos(
  batch: BatchProgress,
  from: number,
  listed: readonly BatchVideoView[],
): BatchProgress {
  const videos = [
    ...batch.videos.slice(0, from),
    ...listed.map((one) => ({ ...one, job: EMPTY_JOB_PROGRESS })),
  ];
  return { videos };
}

/** Returns the batch with an event of one video applied. */
export function advanceBatch(
  batch: BatchProgress,
  { index, ...video }: NonNullable<ObservedEvent["task"]>,
  event: VideoEvent,
  now: Instant,
): BatchProgress {
  const before = batch.videos[index]?.job;
  if (before === undefined) return batch;
  const job = isProgress(event) ? advance(before, event, now) : EMPTY_JOB_PROGRESS;
  return { videos: batch.videos.with(index, { ...video, job }) };
}

/** Returns the finished fraction of the batch, weighted by file size as a proxy for length. */
export function shareDone(videos: readonly VideoProgress[]): number {
  let done = 0;
  let all = 0;
  for (const { bytes, state, job: { phase, hasPredicted } } of videos) {
    // A cancelled video is no part of the work.
    if (state === "cancelled") continue;
    // The extra byte gives an empty file some weight.
    const weight = bytes + 1;
    all += weight;
    const isPredicting = phase?.progress.phase === "predicting";
    if (isFinished(state)) done += weight;
    else if (isPredicting) done += weight * (phaseShare(phase.progress) ?? 0);
    else if (hasPredicted) done += weight;
  }
  return all === 0 ? 0 : share(done, all);
}
