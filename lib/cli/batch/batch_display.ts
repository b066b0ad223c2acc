/** Formats a batch's progress as live lines for a terminal or plain lines for a file. */

import type { VideoEvent } from "../../client/view/job_event.ts";
import { batchLeftMs } from "../../client/view/joint_progress.ts";
import { StoppedVideo } from "../../client/view/partial_results.ts";
import { leftText, phaseText } from "../../client/view/phase_text.ts";
import { isCancellation } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { bar, count, formatFrameRate } from "../../text/amount.ts";
import type { Instant } from "../../base/time.ts";
import { isFinished } from "../../keeper/core/task_record.ts";
import type { TaskState } from "../../protocol/job/task.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { cleanText, fitText, paint, widthOf } from "../../text/terminal_text.ts";
import type { LiveScreen } from "../terminal/io.ts";
import type { PathStyle } from "../terminal/output_style.ts";
import { isRunning, type JobProgress } from "../view/job_progress.ts";
import { phaseLine } from "../view/phase_line.ts";
import { NOTHING_FETCHED, NOTHING_SENT, runningText, transferText } from "../view/progress_text.ts";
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
  return [[TOTAL_LABEL, totalText(view)] as const, ...rows].map(([name, text]) => {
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
      if (event.error instanceof StoppedVideo) return [`${name} was stopped early`];
      return [`${name} ${isCancellation(event.error) ? "was cancelled" : "has failed"}`];
    default:
      return [];
  }
}

/** Returns the lines by which a log shows how far the running videos are. */
export function batchHeartbeatLines(
  view: BatchProgress,
  showPath: PathStyle,
  now: Instant,
): string[] {
  const { videos } = view;
  const finished = videos.filter(({ state }) => state === "succeeded").length;
  const running = videos.filter(({ job }) => isRunning(job)).map(({ name, job }) => {
    const text = job.phase ? phaseText(job.phase.progress) : runningText(job, now);
    return `${cleanText(showPath(name))}: ${text}`;
  });
  const total = [`${finished} of ${count(videos.length, "video")} done`, etaText(view)];
  return running.length === 0 ? [] : [...running, total.filter(Boolean).join(", ")];
}

function etaText({ videos }: BatchProgress): string {
  const open = videos.filter(({ state }) => !isFinished(state));
  const reports = open.flatMap(({ job }) => job.phase?.progress ?? []);
  const waiting = open.filter(({ job }) =>
    !job.hasPredicted && job.phase?.progress.done === undefined
  );
  return leftText({ left_ms: batchLeftMs(reports, waiting.length) ?? 0 });
}

function totalText(view: BatchProgress): string {
  const { videos } = view;
  const of = (state: TaskState) => videos.filter((video) => video.state === state).length;
  // A stopped video has the state `cancelled`, but keeps its frames so far.
  const stopped = videos.filter(({ error }) => error instanceof StoppedVideo).length;
  const unfinished = {
    failed: of("failed"),
    cancelled: of("cancelled") - stopped,
    "stopped early": stopped,
  };
  const done = shareDone(videos);
  const rate = videos.reduce((sum, { job }) => sum + frameRate(job), 0);
  return [
    `${bar(done, 1, BAR_COLUMNS)} ${of("succeeded")} of ${count(videos.length, "video")}`,
    ...Object.entries(unfinished).map(([how, amount]) => amount === 0 ? "" : `${amount} ${how}`),
    rate === 0 ? "" : formatFrameRate(rate),
    etaText(view),
  ].filter((part) => part !== "").join("  ");
}

/** Returns frames per second. */
function frameRate({ phase }: JobProgress): number {
  return phase?.progress.phase === "predicting" ? phase.progress.per_second ?? 0 : 0;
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
  if (job.phase !== undefined) return phaseLine(job.phase, BAR_COLUMNS, now);
  if (job.training !== undefined) return runningText(job, now);
  if (job.waiting !== undefined) return waitingText(job.waiting);
  if (job.upload !== undefined) return transferText(job.upload, BAR_COLUMNS, NOTHING_SENT);
  return worker === undefined ? "looking for a worker" : "connecting";
}
