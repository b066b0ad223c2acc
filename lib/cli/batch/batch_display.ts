/** Formats a batch's progress as live lines for a terminal or plain lines for a file. */

import type { VideoEvent } from "../../client/view/job_event.ts";
import type { PeerId } from "../../base/id.ts";
import { bar, count, formatEta, formatFrameRate } from "../../text/amount.ts";
import { type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import type { TaskState } from "../../protocol/job/task.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { cleanText, fitText, paint, widthOf } from "../../text/terminal_text.ts";
import type { LiveScreen } from "../view/job_display.ts";
import type { JobProgress } from "../view/job_progress.ts";
import { framesText, NOTHING_FETCHED, NOTHING_SENT, transferText } from "../view/progress_text.ts";
import { waitingText } from "../view/queue_text.ts";
import { fitName } from "../view/table.ts";
import { type BatchProgress, shareDone, type VideoProgress } from "./batch_progress.ts";

const BAR_COLUMNS = 16;
/** Worker and video names are truncated to this width, to leave room for their progress. */
const NAME_COLUMNS_MAX = 24;
/** Label of the overall progress line. */
const TOTAL_LABEL = "videos";

/** Returns the overall progress line, then one line per running video. */
export function liveBatchLines(view: BatchProgress, screen: LiveScreen, now: Instant): string[] {
  const busy = view.videos.filter(({ state }) => state === "running");
  const rows = busy.map((video) => [workerOf(video), stateText(video, now)] as const);
  const width = Math.max(...[TOTAL_LABEL, ...rows.map(([name]) => name)].map(widthOf)) + 2;
  return [[TOTAL_LABEL, totalText(view, now)] as const, ...rows].map(([name, text]) => {
    const label = paint(name + " ".repeat(width - widthOf(name)), "dim", screen.isColored);
    return `${label}${fitText(text, screen.columns - width - 1)}`;
  });
}

/** Returns the log lines for `event`. `after` is the progress with the event applied. */
export function plainBatchLines(event: VideoEvent, video: string, after: BatchProgress): string[] {
  const name = cleanText(video);
  switch (event.type) {
    case "waiting": {
      // Waiting is only worth reporting while no video is running.
      const isIdle = after.videos.every(({ job }) => job.training === undefined);
      if (!isIdle || event.queueStatus.turnAt !== undefined) return [];
      return [`Waiting for a free worker: ${waitingText(event.queueStatus)}`];
    }
    case "predicted": {
      const finished = after.videos.filter(({ state }) => state === "succeeded").length;
      const worker = cleanText(workerName(event.result.worker));
      return [`${name}: finished on ${worker} (${finished} of ${after.videos.length})`];
    }
    case "again":
      return [`Resubmitting ${name}: ${cleanText(event.reason)}`];
    case "paused":
      return [`No worker is available for ${name}, retrying: ${cleanText(event.reason)}`];
    case "failed":
      return [`${name} has failed`];
    default:
      return [];
  }
}

function totalText(view: BatchProgress, now: Instant): string {
  const { videos, startedAt, startedShare } = view;
  const of = (state: TaskState) => videos.filter((video) => video.state === state).length;
  const done = shareDone(videos);
  const rate = videos.reduce((sum, { job }) => sum + frameRate(job), 0);
  return [
    `${bar(done, 1, BAR_COLUMNS)} ${of("succeeded")} of ${count(videos.length, "video")}`,
    of("failed") === 0 ? "" : `${of("failed")} failed`,
    rate === 0 ? "" : formatFrameRate(rate),
    formatEta(done - startedShare, 1 - startedShare, msBetween(startedAt, now)),
  ].filter((part) => part !== "").join("  ");
}

/** Returns frames per second. */
function frameRate({ tracking }: JobProgress): number {
  if (tracking === undefined || tracking.now <= tracking.since) return 0;
  return (tracking.done - tracking.from) / msBetween(tracking.since, tracking.now) * SECOND_MS;
}

function workerOf({ worker, job }: VideoProgress): string {
  if (job.waiting !== undefined || worker === undefined) return "next";
  return fitText(cleanText(workerName(worker)), NAME_COLUMNS_MAX);
}

function stateText({ name, worker, job }: VideoProgress, now: Instant): string {
  return `${fitName(name, NAME_COLUMNS_MAX)}  ${progressText(job, worker, now)}`;
}

function progressText(job: JobProgress, worker: PeerId | undefined, now: Instant): string {
  if (job.lostForMs !== undefined) return "connection lost, reconnecting";
  if (job.download !== undefined) return transferText(job.download, BAR_COLUMNS, NOTHING_FETCHED);
  if (job.tracking !== undefined) return framesText(job, job.tracking, BAR_COLUMNS, now);
  // A job of one step does not announce it, and that step may be an export.
  if (job.training !== undefined) return job.resultStage?.name ?? "running";
  if (job.waiting !== undefined) return waitingText(job.waiting);
  if (job.upload !== undefined) return transferText(job.upload, BAR_COLUMNS, NOTHING_SENT);
  return worker === undefined ? "looking for a worker" : "connecting";
}
