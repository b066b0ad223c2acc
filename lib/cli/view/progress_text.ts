/** Formats progress: bars and rates for a terminal, and one line per quarter for plain output. */

import { bar, count, formatBytes, formatEta, formatFrameRate, share } from "../../text/amount.ts";
import { formatDuration, type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import { finishingStatus, type JobProgress, type Progress } from "./job_progress.ts";

/** Plain output reports a transfer in this many steps. */
const PLAIN_STEPS = 4;
/** The work that follows the last frame or epoch. */
const FINISHING = {
  tracking: "finishing the tracks and writing the file",
  training: "evaluating the model",
} as const;

/** Replaces `0 B of 0 B` for an empty upload. */
export const NOTHING_SENT = "nothing to upload, the worker already has the files";
/** Replaces `0 B of 0 B` for an empty download. */
export const NOTHING_FETCHED = "nothing to download, the files are already here";

/** Returns a transfer's bar, rate and ETA, or the text `nothing` if it is empty. */
export function transferText(progress: Progress, barColumns: number, nothing: string): string {
  const { done, from, max, since, now } = progress;
  if (max === 0) return nothing;
  const elapsedMs = msBetween(since, now);
  const moved = done - from;
  const rate = elapsedMs > 0 && moved > 0 ? `${formatBytes(moved / elapsedMs * SECOND_MS)}/s` : "";
  return joined([
    `${bar(done, max, barColumns)} ${percent(progress)}`,
    `${formatBytes(done)} of ${formatBytes(max)}`,
    rate,
    formatEta(moved, max - from, elapsedMs),
  ]);
}

/**
 * Returns the epoch bar. After the last epoch, it shows the remaining work and its duration at
 * `drawnAt`.
 */
export function trainingText(
  view: JobProgress,
  progress: Progress,
  barColumns: number,
  drawnAt: Instant,
): string {
  const { trainedMs } = view;
  const { done, from, max, since, now } = progress;
  const elapsedMs = msBetween(since, now);
  const trained = done - from;
  if (trainedMs !== undefined) {
    const filled = bar(1, 1, barColumns);
    return joined([`${filled} ${count(done, "epoch")}`, `in ${formatDuration(trainedMs)}`]);
  }
  const pace = elapsedMs > 0 && trained > 0
    ? `${formatDuration(elapsedMs / trained)} per epoch`
    : done > 0
    ? ""
    : "starting";
  if (max === 0) return joined([count(done, "epoch"), pace]);
  return joined([
    `${bar(done, max, barColumns)} ${percent(progress)}`,
    `${done} of ${max} epochs`,
    ...(finishingStatus(view)?.what === "training"
      ? [finishingText(view, drawnAt)]
      : [pace, formatEta(trained, max - from, elapsedMs)]),
  ]);
}

/**
 * Returns the frame bar. After the last frame, it shows the remaining work and its duration at
 * `drawnAt`.
 */
export function framesText(
  view: JobProgress,
  progress: Progress,
  barColumns: number,
  drawnAt: Instant,
): string {
  const { done, from, max, since, now } = progress;
  const elapsedMs = msBetween(since, now);
  const rate = elapsedMs > 0 && done > from
    ? formatFrameRate((done - from) / elapsedMs * SECOND_MS)
    : "";
  return joined([
    `${bar(done, max, barColumns)} ${percent(progress)}`,
    `${done} of ${max} frames`,
    ...(finishingStatus(view)?.what === "tracking"
      ? [finishingText(view, drawnAt)]
      : [rate, formatEta(done - from, max - from, elapsedMs)]),
  ]);
}

/** Returns a line for each quarter of the frames. The last also names the remaining work. */
export function framesLines(before: Progress | undefined, after: Progress | undefined): string[] {
  if (after === undefined || !isStep(before, after)) return [];
  return [
    `Predicted on ${after.done} of ${after.max} frames (${percent(after)})`,
    ...(after.done < after.max
      ? []
      : [`Now ${FINISHING.tracking}; this can be slow for long videos`]),
  ];
}

/** Returns a line when a stage begins that works on the saved results, unless it repeats the last. */
export function resultStageLines(before: JobProgress, after: JobProgress): string[] {
  const { resultStage } = after;
  if (resultStage === undefined || resultStage.name === before.resultStage?.name) return [];
  return [`Now ${resultStage.name}`];
}

/** Returns a line for each quarter of a transfer, or the text `nothing` if it is empty. */
export function stepLines(
  verb: string,
  before: Progress | undefined,
  after: Progress | undefined,
  nothing: string,
): string[] {
  if (after === undefined || !isStep(before, after)) return [];
  if (after.max === 0) return [`${verb}: ${nothing}`];
  const done = formatBytes(after.done);
  const max = formatBytes(after.max);
  // Skip a nearly complete step that would print the same amount as the final one.
  if (done === max && after.done < after.max) return [];
  return [`${verb} ${done} of ${max} (${percent(after)})`];
}

/** Returns a plain line that shows that a silent job is still working. */
export function stillWorkingLines(view: JobProgress, now: Instant): string[] {
  return finishingStatus(view) === undefined ? [] : [`Still ${finishingText(view, now)}`];
}

function finishingText(view: JobProgress, now: Instant): string {
  const finishing = finishingStatus(view);
  if (finishing === undefined) return "";
  const { name, since } = view.resultStage ?? { ...finishing, name: FINISHING[finishing.what] };
  return `${name}, for ${formatDuration(Math.max(0, msBetween(since, now)))}`;
}

/** Whether a new quarter was reached. */
function isStep(before: Progress | undefined, after: Progress): boolean {
  const step = (progress: Progress) => Math.floor(share(progress.done, progress.max) * PLAIN_STEPS);
  return step(after) !== (before === undefined ? 0 : step(before));
}

function percent({ done, max }: Progress): string {
  return `${Math.floor(share(done, max) * 100)} %`;
}

/** Joins the non-empty parts with two spaces. */
export function joined(parts: readonly string[]): string {
  return parts.filter((part) => part !== "").join("  ");
}
