/**
 * Formats a job's progress as live lines for a terminal or plain lines for a file. `job_screen.ts`
 * prints them.
 */

import type { JobId } from "../../base/id.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { bar, count, formatBytes, formatLoss, formatMemory } from "../../text/amount.ts";
import { formatDuration, type Instant } from "../../base/time.ts";
import type { SubmissionEvent } from "../../remote/run/event.ts";
import { resumptionText } from "../../keeper/core/resumption_text.ts";
import { shownPath } from "../../os/shown_path.ts";
import { isOver } from "../../protocol/link/job_message.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { cleanText, fitText, paint } from "../../text/terminal_text.ts";
import { propertyOf } from "../../protocol/worker/property.ts";
import { gpuMemoryMb } from "../../protocol/worker/worker.ts";
import { isNotice, stageOf } from "../../sleap/runner/stage_title.ts";
import type { LiveScreen } from "../terminal/io.ts";
import type { PathStyle } from "../terminal/output_style.ts";
import { evaluatingSince, hasLosses, isRunning, type JobProgress } from "./job_progress.ts";
import { isSlowLink, linkingText, linkText, stallText } from "./link_text.ts";
import { liveModelLines, plainModelLines } from "./model_lines.ts";
import { phaseLine } from "./phase_line.ts";
import { plotLines } from "./plot.ts";
import {
  joined,
  NOTHING_FETCHED,
  NOTHING_SENT,
  runningText,
  stepLines,
  trainingText,
  transferText,
} from "./progress_text.ts";
import { waitingText } from "./queue_text.ts";
import { sweepLines } from "./sweep_text.ts";

/** The level of detail of plain output. */
export interface PlainStyle {
  /** Whether to print the trainer's output too. It mostly repeats sleap-rtc's own lines. */
  readonly isVerbose: boolean;
  /** Whether to print the steps that need no action, such as choosing a worker and connecting. */
  readonly showsSteps: boolean;
  /** Print every Nth epoch, plus the first and the last. */
  readonly epochStep: number;
  readonly showPath: PathStyle;
}

/** Fraction of the terminal's width that a bar takes, within the limits below. */
const BAR_SHARE = 0.25;
const BAR_COLUMNS_MIN = 4;
const BAR_COLUMNS_MAX = 24;
const LABEL_COLUMNS = 9;
const PLOT_ROWS = 8;
/** Rows reserved for everything but the plot, including the cursor's row. */
const OTHER_ROWS = 10;
/** Rows reserved below the models, including the cursor's row. */
const LATER_ROWS = 4;
/** A smaller transfer takes seconds, so its progress counts as a routine step. */
const LARGE_TRANSFER_BYTES = 10e6;
const ROUTINE_EVENTS: ReadonlySet<SubmissionEvent["type"]> = new Set([
  "worker_chosen",
  "leased",
  "handed_over",
  "trained",
  "saved",
]);

/** Returns the live display at `now`, fitted to the screen. */
export function liveLines(view: JobProgress, screen: LiveScreen, now: Instant): string[] {
  const { columns, rows, isColored } = screen;
  const label = (name: string, text: string) => {
    const line = fitText(text, columns - LABEL_COLUMNS - 1);
    return `${paint(name.padEnd(LABEL_COLUMNS), "dim", isColored)}${line}`;
  };
  const barColumns = Math.min(
    BAR_COLUMNS_MAX,
    Math.max(BAR_COLUMNS_MIN, Math.floor(columns * BAR_SHARE)),
  );
  const lines: string[] = [];
  if (view.reading !== undefined) {
    lines.push(label("reading", transferText(view.reading, barColumns, "")));
  }
  if (view.jobId !== undefined) lines.push(label("job", jobOfRunId(view.jobId)));
  if (view.waiting !== undefined) lines.push(label("waiting", waitingText(view.waiting)));
  // In a pair or sweep, each model's row names its own worker.
  const models = view.models?.some(({ state }) => state !== "queued") ? view.models : undefined;
  if (view.worker !== undefined && !models) lines.push(label("worker", workerText(view)));
  if (view.isLinking === true && view.worker !== undefined) {
    lines.push(label("link", linkingText(view.worker.peer_id)));
  } else if (view.stalled !== undefined) lines.push(label("link", stallText(view.stalled)));
  else if (view.link !== undefined) lines.push(label("link", linkText(view.link)));
  if (view.lostForMs !== undefined) {
    lines.push(label("lost", `the connection to the worker; ${lostText(view, view.lostForMs)}`));
  }
  if (view.gathering !== undefined) {
    const text = transferText(view.gathering, barColumns, "");
    lines.push(label("copy", joined([text, "from another worker"])));
  }
  if (view.upload !== undefined) {
    const text = transferText(view.upload, barColumns, NOTHING_SENT);
    lines.push(label("upload", joined([text, cachedText(view)])));
  }
  // A job that only predicts has no epochs.
  const hasEpochs = view.training?.done !== 0 || view.training.max > 0;
  if (models !== undefined) {
    const shown = models.map((model) => ({ ...model, phase: view.partPhases?.[model.taskId] }));
    const left = rows - lines.length - LATER_ROWS;
    lines.push(...liveModelLines(shown, { ...screen, rows: left }, now));
  } else if (view.training && hasEpochs) {
    lines.push(label("training", trainingText(view, view.training, barColumns, now)));
  }
  if (hasLosses(view) && !models) lines.push(label("loss", lossText(view)));
  if (view.shards !== undefined) {
    const { done, total } = view.shards;
    lines.push(label("shards", joined([bar(done, total, barColumns), shardsText(view.shards)])));
  }
  const isInModelRow = models?.some(({ state, taskId }) =>
    state === "running" && view.partPhases?.[taskId]
  );
  if (isRunning(view) && !isInModelRow && (view.phase || evaluatingSince(view) === undefined)) {
    const text = view.phase ? phaseLine(view.phase, barColumns, now) : runningText(view, now);
    lines.push(label("now", text));
  } else if (view.trainedMs !== undefined && !hasEpochs) {
    lines.push(label("time", formatDuration(view.trainedMs)));
  }
  const height = Math.min(PLOT_ROWS, rows - OTHER_ROWS - 3);
  if (height >= 3 && !models) {
    const size = { epoch: view.training?.done ?? 0, columns: columns - 1, height, isColored };
    lines.push(...plotLines([view.trainLosses, view.valLosses], size));
  }
  if (view.output !== undefined && view.saved === undefined && view.download === undefined) {
    lines.push(label("output", cleanText(view.output)));
  }
  if (view.download !== undefined) {
    lines.push(label("results", transferText(view.download, barColumns, NOTHING_FETCHED)));
  }
  if (view.saved !== undefined) lines.push(label("saved", savedText(view.saved, shownPath)));
  return lines;
}

/** Returns the log lines for `event`, given the progress before and after it. */
export function plainLines(
  before: JobProgress,
  event: SubmissionEvent,
  after: JobProgress,
  style: PlainStyle,
): string[] {
  if (!style.showsSteps && isRoutineStep(before, event)) return [];
  const { isVerbose, epochStep, showPath } = style;
  switch (event.type) {
    case "reading":
      return before.reading === undefined
        ? [`Reading the files, ${formatBytes(event.bytesMax)}`]
        : stepLines("Read", before.reading, after.reading, "");
    case "waiting":
      return [
        // A video in shards has already started when its later parts wait.
        ...((before.waiting ?? before.shards) === undefined
          ? [`${jobOfRunId(event.jobId)} is queued. Press Ctrl-C to leave the queue.`]
          : []),
        `Waiting for a free worker: ${waitingText(event.queueStatus)}`,
      ];
    case "worker_chosen":
      return [`Chose ${workerText(after)}`];
    case "linking":
      return [linkingText(event.worker)];
    case "stalled":
      return [stallText(event.worker)];
    case "answering":
      return ["The worker is responding again"];
    case "linked": {
      // Do not announce a better link if it would be described as the same path.
      const isKnown = before.link?.path === event.path && before.lostForMs === undefined;
      return isKnown ? [] : [`Linked: ${linkText(event)}`];
    }
    case "leased":
      return [`Reserved for ${jobOfRunId(event.jobId)}`];
    case "uploaded":
      return stepLines("Uploaded", before.upload, after.upload, NOTHING_SENT)
        .map((line) => event.bytes < event.bytesMax ? line : joined([line, cachedText(after)]));
    case "gathered":
      return stepLines("Copied", before.gathering, after.gathering, "")
        .map((line) => joined([line, `from ${workerName(event.from)}`]));
    case "shards":
      return before.shards?.done === event.done ? [] : [`Shards: ${shardsText(event)}`];
    case "model":
      return event.isReplayed
        ? []
        : plainModelLines(before.models?.[event.model.index], event.model);
    case "ranked":
      return sweepLines(event.rows);
    case "handed_over":
      return [`The job is stored on ${workerName(event.keeper)}`];
    case "moving":
      return failoverLines(event);
    case "started":
      if (event.resumed !== undefined) return failoverLines(event);
      return [
        event.epochsMax === undefined || after.models !== undefined
          ? `Started: ${jobText(event.jobId, after)}`
          : `Training started, at most ${count(event.epochsMax, "epoch")}: ${
            jobText(event.jobId, after)
          }`,
      ];
    case "epoch":
      return [
        ...after.models === undefined ? epochLines(event, after, epochStep) : [],
        ...divergenceLines(before, after),
      ];
    case "progress":
      return [];
    case "output":
      return outputLines(event, isVerbose);
    case "worker_lost":
      if (before.lostForMs !== undefined) return [];
      return [`Lost the connection to the worker; ${lostText(after, event.leftMs)}`];
    case "trained":
      return [`${workText(after)} ${formatDuration(event.durationMs)}`];
    case "downloaded":
      return stepLines("Downloaded", before.download, after.download, NOTHING_FETCHED);
    case "saved":
      return [`Saved ${savedText(event, showPath)}`];
    default:
      return event satisfies never;
  }
}

/** Returns whether an event only says that a step went as expected. */
function isRoutineStep(before: JobProgress, event: SubmissionEvent): boolean {
  if (event.type === "linked") {
    const endsOutage = before.isLinking === true ||
      (before.lostForMs ?? before.stalled) !== undefined;
    return !endsOutage && !isSlowLink(event);
  }
  // The other shards of a video wait while one of them runs.
  if (event.type === "waiting") return (before.shards?.running ?? 0) > 0;
  if ("bytesMax" in event) return event.bytesMax < LARGE_TRANSFER_BYTES;
  return ROUTINE_EVENTS.has(event.type);
}

/** The parts of a split job have their own workers. */
function jobText(runId: JobId, { worker, models, shards }: JobProgress): string {
  const jobId = jobOfRunId(runId);
  const isOnOne = worker !== undefined && (models ?? shards) === undefined;
  return isOnOne ? `${jobId} on ${cleanText(workerName(worker))}` : jobId;
}

/**
 * Names the job's work, judging by its progress. A custom command may neither train nor predict.
 */
function workText(view: JobProgress): string {
  if (hasLosses(view)) return "Trained in";
  if (view.shards !== undefined) return "Merged in";
  return view.hasPredicted ? "Predicted in" : "Ran for";
}

function shardsText({ done, running, total }: NonNullable<JobProgress["shards"]>): string {
  return `${done} of ${total} done${running > 0 ? `, ${running} running` : ""}`;
}

/** Describes the retries after a lost connection, and the job's state meanwhile. */
function lostText({ training }: JobProgress, leftMs: number): string {
  const meanwhile = training === undefined
    ? "the worker keeps the partial upload"
    : "the job keeps running";
  return `retrying for ${formatDuration(leftMs)}; ${meanwhile}`;
}

/**
 * Returns the lines to print permanently above the live display, which would omit or overwrite
 * them.
 */
export function permanentLines(
  before: JobProgress,
  event: SubmissionEvent,
  after: JobProgress,
  isVerbose: boolean,
): string[] {
  if (event.type === "epoch") return divergenceLines(before, after);
  if (event.type === "ranked") return sweepLines(event.rows);
  return event.type === "output" ? outputLines(event, isVerbose) : failoverLines(event);
}

function outputLines(
  line: Extract<SubmissionEvent, { type: "output" }>,
  isVerbose: boolean,
): string[] {
  const { text, isOfWorker } = line;
  const code = stageOf(line)?.code;
  if (isOfWorker === true || code === "training" || code === "prediction" || isNotice(line)) {
    return [cleanText(text)];
  }
  return isVerbose && text.trim() !== "" ? [`  ${cleanText(text)}`] : [];
}

function workerText({ worker, available }: JobProgress): string {
  if (worker === undefined) return "";
  const model = propertyOf(worker.metadata, "gpu_model");
  const info = [
    formatMemory(gpuMemoryMb(worker.metadata)),
    // A worker without a GPU reports the model `none`.
    ...(model !== undefined ? [model === "none" ? "no GPU" : cleanText(model)] : []),
    ...(available === undefined ? [] : [`1 of ${available} available`]),
  ];
  return `${cleanText(workerName(worker))} (${info.filter((note) => note !== "-").join(", ")})`;
}

/** Explains a partial upload. Empty if nothing, or everything, was cached. */
function cachedText({ upload, bytesHad = 0 }: JobProgress): string {
  if (bytesHad === 0 || upload?.max === 0) return "";
  return `the worker already had the other ${formatBytes(bytesHad)}`;
}

function lossText(view: JobProgress): string {
  const best = view.best === undefined
    ? ""
    : `best ${formatLoss(view.best.loss)} after epoch ${view.best.epoch}`;
  return joined([
    `train ${formatLoss(view.isDiverged === true ? NaN : view.trainLosses.at(-1))}`,
    `validation ${formatLoss(view.isDiverged === true ? NaN : view.valLosses.at(-1))}`,
    best,
  ]);
}

function savedText(
  { folder, files }: NonNullable<JobProgress["saved"]>,
  showPath: PathStyle,
): string {
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  return `${count(files.length, "file")}, ${formatBytes(bytes)}, in ${showPath(folder)}`;
}

function epochLines(
  { epoch }: Extract<SubmissionEvent, { type: "epoch" }>,
  { training }: JobProgress,
  step: number,
): string[] {
  const { is_diverged: isDiverged = false } = epoch;
  if (epoch.train_loss === null && epoch.val_loss === null && !isDiverged) return [];
  const done = epoch.epoch + 1;
  const isShown = done % step === 0 || done === 1 || done === training?.max;
  if (!isShown) return [];
  const max = training === undefined || training.max === 0 ? "" : `/${training.max}`;
  const name = isOver(epoch) ? `Epoch ${done}${max}` : "Before training";
  const losses = [["train_loss", epoch.train_loss], ["val_loss", epoch.val_loss]] as const;
  const lossTexts = losses.map(([what, loss]) =>
    loss === null ? "" : `${what} ${formatLoss(loss)}`
  );
  return [
    `${name}: ${joined(isDiverged ? [...lossTexts, "the loss is not a number"] : lossTexts)}`,
  ];
}

/** Warns once, even for an epoch that is not printed: every further epoch wastes GPU time. */
function divergenceLines(before: JobProgress, after: JobProgress): string[] {
  if (after.isDiverged !== true || before.isDiverged === true) return [];
  const end = after.jobId === undefined
    ? "Stop the job,"
    : `Stop the job with \`sleap-rtc stop ${jobOfRunId(after.jobId)}\`,`;
  return [
    "The training has diverged, and more epochs will not fix it. " +
    `${end} then train again with a lower --learning-rate.`,
  ];
}

/** Returns the lines for a failover event, or none for any other event. */
function failoverLines(event: SubmissionEvent): string[] {
  if (event.type === "started" && event.resumed !== undefined) {
    return [resumptionText(event.resumed.run, event.resumed)];
  }
  if (event.type !== "moving") return [];
  const next = event.keeper === undefined
    ? "keep this command running to restart the job on the next free worker"
    : `${workerName(event.keeper)} has a backup and will restart the job on the next free worker`;
  return [`Lost the run on ${workerName(event.from)}; ${next}`];
}
