/** Summarizes a finished batch: the results for each video, the failures, and the next steps. */

import { basename, dirname, resolve } from "node:path";
import type { BatchVideoView } from "../../client/view/job_event.ts";
import type { BatchQuality, BatchResult } from "../../client/view/follow_result.ts";
import { StoppedVideo } from "../../client/view/partial_results.ts";
import { Failure, type FailureKind } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { count } from "../../text/amount.ts";
import { badInput, UsageError } from "../../base/usage_error.ts";
import { cleanText, jsonText } from "../../text/terminal_text.ts";
import {
  foundJson,
  foundText,
  foundWarnings,
  joinCounts,
  sharedWarnings,
} from "../../sleap/labels/prediction_summary.ts";
import { isAnyMeasured, qualityJson } from "../../sleap/quality/quality_table.ts";
import { flagKinds } from "../../sleap/quality/video_quality.ts";
import { missingExports } from "../../sleap/runner/warning_outcome.ts";
import type { Io, Writers } from "../terminal/io.ts";
import { fullPath, type PathStyle, pathStyle } from "../terminal/output_style.ts";
import { accuracyLines } from "../view/metrics_text.ts";
import { flaggedLines, qualityLines } from "../view/quality_text.ts";
import { type Column, tableLines } from "../view/table.ts";
import { failureLines, namesOf } from "../view/video_list.ts";
import type { VideoProgress } from "./batch_progress.ts";

/** Maximum number of warnings of one kind to list. */
const WARNINGS_MAX = 10;

const COLUMNS: readonly Column<BatchVideoView>[] = [
  { head: "VIDEO", droppedAt: 0, cell: ({ name }) => name },
  {
    head: "USUAL ANIMALS",
    droppedAt: 0,
    align: "right",
    cell: ({ found }) => `${found?.perFrame ?? "-"}`,
  },
  {
    head: "FRAMES WITH ANY",
    droppedAt: 0,
    align: "right",
    cell: ({ found }) => `${found?.frames ?? "-"}`,
  },
  { head: "TRACKS", droppedAt: 0, align: "right", cell: ({ found }) => `${found?.tracks ?? "-"}` },
];

const EXPORT_COLUMNS: readonly Column<BatchVideoView>[] = [
  { head: "FILE", droppedAt: 0, cell: ({ name }) => name },
];

/** Returns whether a batch exports existing files, and predicts nothing. */
function isExport([first]: readonly BatchVideoView[]): boolean {
  return first?.exports !== undefined;
}

/** Returns the column that names each video's flags, if any video has one. */
function flagColumns(rows: BatchQuality["rows"]): Column<BatchVideoView>[] {
  if (!flagKinds(rows)?.length) return [];
  const byFile = Map.groupBy(rows, ({ predictions }) => predictions && resolve(predictions));
  const cell = ({ predictions }: BatchVideoView) =>
    flagKinds(byFile.get(resolve(predictions)) ?? [])?.join(" ") || "-";
  return [{ head: "FLAGS", droppedAt: 0, cell }];
}

/** Prints the results table, then advice for videos that failed or have no animals. */
export function printBatchSummary(
  videos: readonly BatchVideoView[],
  io: Io,
  rows: BatchQuality["rows"] = [],
): void {
  const showPath = pathStyle(io);
  const table: Column<BatchVideoView>[] = [
    ...isExport(videos) ? EXPORT_COLUMNS : COLUMNS,
    ...flagColumns(rows),
    {
      head: isExport(videos) ? "EXPORTS" : "PREDICTIONS",
      droppedAt: 1,
      cell: (video) => predictionsText(video, showPath),
    },
  ];
  // Paths are only truncated on a terminal.
  const columns = io.isTerminal ? io.columns : Infinity;
  const shown = videos.map((video) => ({ ...video, name: showPath(video.name) }));
  for (const line of tableLines(shown, table, { columns, isColored: io.isColored })) {
    io.out(line);
  }
  for (const { accuracy } of videos) {
    for (const line of accuracy ? accuracyLines(accuracy, showPath) : []) io.err(cleanText(line));
  }
  const empty = shown.filter(({ found }) => found?.animals === 0);
  if (empty.length > 0 && !isExport(videos)) {
    io.err(
      `No animals were found in ${namesOf(empty)}. ` +
        "Try a lower --peak-threshold, more epochs, or more labels with `sleap-rtc review`.",
    );
  }
  for (const warning of [...studyWarnings(shown), ...groupedWarnings(shown)]) io.err(warning);
  for (const line of failureLines(shown)) io.err(line);
}

/** Names the flagged videos, or prints the `quality` event if any video was measured. */
export function printBatchQuality(
  quality: BatchQuality & {
    readonly jobId?: JobId | undefined;
    readonly videos?: readonly BatchVideoView[];
  },
  isJson: boolean,
  io: Writers,
): void {
  const { rows, file, studyFile, advice, jobId, videos = [] } = quality;
  if (!isJson) {
    const showPath = pathStyle(io);
    const found = videos.flatMap(({ found }) => found ?? []);
    const options = { file: studyFile ?? file, jobId, isExport: isExport(videos), found, showPath };
    [
      ...qualityLines(rows.map((row) => ({ ...row, video: showPath(row.video) })), options),
      ...advice ? [advice] : [],
    ]
      .forEach((line) => io.err(line));
  } else if (isAnyMeasured(rows)) {
    const files = { file: file ?? null, study_file: studyFile };
    io.out(jsonText({ event: "quality", ...files, videos: rows.map(qualityJson) }));
  }
}

/** Returns the last line of a successful batch. */
export function batchReport(
  videos: readonly BatchVideoView[],
  isJson: boolean,
  { exports = [], earlierJobId, showPath = fullPath }:
    & Pick<BatchResult, "exports" | "earlierJobId">
    & { readonly showPath?: PathStyle } = {},
): string {
  const found = joinCounts(videos.flatMap(({ found }) => found ?? []));
  if (isJson) {
    const warnings = jsonWarnings(videos);
    const counts = { videos: videos.length, ...foundJson(found) };
    return jsonText({
      event: "done",
      ok: true,
      ...counts,
      ...warnings.length > 0 && { warnings },
      ...exports.length > 0 && { exports },
      earlier_job_id: earlierJobId,
    });
  }
  const folders = new Set(
    videos.flatMap(({ predictions, exports = [predictions] }) => exports).map((path) =>
      showPath(dirname(path))
    ),
  );
  const place = folders.size === 1 ? [...folders][0] : `${folders.size} folders`;
  const lacking = videos.filter(({ warnings = [], outcomes }) =>
    missingExports(warnings, outcomes).length > 0
  );
  const lacks = lacking.length === 0 ? "" : `. Some files are missing for ${namesOf(lacking)}.`;
  if (isExport(videos)) return `Done: ${count(videos.length, "file")}, exports in ${place}${lacks}`;
  return `Done: ${count(videos.length, "video")}, ${
    foundText(found)
  }, predictions in ${place}${lacks}`;
}

/** Returns the last line together with the warnings about predictions, for a notification. */
export function batchNotice(
  videos: readonly BatchVideoView[],
  rows: BatchQuality["rows"] = [],
): string {
  const warnings = [...flaggedLines(rows), ...predictionWarnings(videos)].join(" ");
  return batchReport(videos, false).replace(/\.?$/, (end) => warnings ? `. ${warnings}` : end);
}

/** Returns one line for all videos whose files or exports are out of date. One command renews them. */
function studyWarnings(videos: readonly BatchVideoView[]): string[] {
  const [first, ...others] = videos.filter(({ studyWarning }) => studyWarning);
  if (first === undefined) return [];
  // The others may have another cause.
  const more = others.length === 0 ? "" : ` (one of ${others.length + 1} videos to export again)`;
  return [`${cleanText(first.name)}${more}: ${first.studyWarning}`];
}

/** Returns one line for each warning but `studyWarning`, with the videos that it applies to. */
function groupedWarnings(videos: readonly BatchVideoView[]): string[] {
  const saved = videos.flatMap((video) =>
    (video.warnings ?? []).filter((text) => text !== video.studyWarning).map((text) => ({
      text,
      video,
    }))
  );
  const lines = [...Map.groupBy(saved, ({ text }) => text)]
    .map(([text, same]) => `${namesOf(same.map(({ video }) => video))}: ${text}`);
  return [...lines, ...predictionWarnings(videos)];
}

function predictionWarnings(videos: readonly BatchVideoView[]): string[] {
  return sharedWarnings(videos).map(({ videos, text }) => `${namesOf(videos)}: ${cleanText(text)}`);
}

/** Returns the `warnings` of the `done` event, which lists each video's own. */
function jsonWarnings(videos: readonly BatchVideoView[]): string[] {
  const saved = videos.flatMap(({ name, warnings = [] }) =>
    warnings.map((warning) => `${cleanText(name)}: ${warning}`)
  );
  const all = videos.flatMap((video) =>
    (video.found ? foundWarnings(video.found, video.accuracy) : []).map((text) => ({ text, video }))
  );
  const lines = [...Map.groupBy(all, ({ text }) => text)]
    .toSorted(([, one], [, other]) => other.length - one.length)
    .map(([text, same]) => `${namesOf(same.map(({ video }) => video))}: ${cleanText(text)}`);
  if (lines.length <= WARNINGS_MAX) return [...saved, ...lines];
  const more = count(lines.length - WARNINGS_MAX, "more warning");
  return [
    ...saved,
    ...lines.slice(0, WARNINGS_MAX),
    `${more}. To see them, run \`sleap-rtc results JOB --json\`.`,
  ];
}

/**
 * Returns the error that kept the whole batch from starting, if any. No summary is printed then.
 */
export function batchStartError(videos: readonly BatchVideoView[]): unknown {
  const [tried, ...others] = videos.filter(({ state, isOfOtherJob }) =>
    state !== "queued" && !isOfOtherJob
  );
  return others.length === 0 && tried?.jobId === undefined ? tried?.error : undefined;
}

/**
 * Returns the error for a batch with failed or unstarted videos. Its exit code is the one that all
 * failures share, or otherwise that of a failed job.
 */
export function batchFailure(videos: readonly BatchVideoView[], jobId: JobId | undefined): Error {
  const failed = videos.filter(({ state }) => state === "failed");
  const left = videos.filter(({ state }) => state === "queued").length;
  const cancelled = videos.filter(({ state }) => state === "cancelled");
  if (failed.length === 0 && left === 0) {
    const how = cancelled.some(({ error }) => error instanceof StoppedVideo)
      ? "stopped"
      : "cancelled";
    const rest = isExport(videos)
      ? "To export the rest, run the same command again."
      : "To track the rest, run the same command with --resume.";
    return new Failure(
      "job_cancelled",
      `The batch was ${how} before ${namesOf(cancelled)} had finished. ${rest}`,
    );
  }
  if (failed.length === 0) {
    const next = `To wait for the rest: sleap-rtc follow ${jobId}`;
    return new Failure(
      "no_worker",
      `${left} of ${count(videos.length, "video")} have not finished. ${next}`,
    );
  }
  const rest = left === 0 ? "" : `, and ${count(left, "video")} did not start`;
  const isTracked = failed.every(({ isTracked }) => isTracked);
  const [work, option] = isExport(videos) ? ["Exporting", "again"] : ["Tracking", "with --resume"];
  const problem = isTracked ? `${work} succeeded, but the download failed` : `${work} failed`;
  const message = `${problem} for ${
    namesOf(failed)
  }${rest}. To retry, run the same \`track\` command ${option}${
    jobId === undefined || isTracked ? "" : `, or \`sleap-rtc rerun ${jobId} --failed\``
  }.`;
  if (failed.every(({ error }) => error instanceof UsageError)) {
    return badInput(message);
  }
  const kinds = new Set<FailureKind>(
    failed.map(({ error }) => error instanceof Failure ? error.kind : "job_failed"),
  );
  const [kind = "job_failed"] = kinds;
  return new Failure(kinds.size === 1 ? kind : "job_failed", message);
}

/** Tells a user who detaches from a batch what keeps running and how to resume. */
export function printBatchDetached(
  videos: readonly VideoProgress[],
  jobId: JobId | undefined,
  isJson: boolean,
  io: Io,
): void {
  const running = videos.filter(({ state, job }) =>
    state === "running" && job.training !== undefined
  );
  if (isJson) {
    for (const { name: video, jobId: job_id } of running) {
      io.out(jsonText({ event: "detached", video, job_id, standing: "running" }));
    }
  }
  const done = videos.filter(({ state }) => state === "succeeded").length;
  const others = videos.length - done - running.length;
  io.err(
    `${done} of ${count(videos.length, "video")} ${isExport(videos) ? "exported" : "tracked"}; ` +
      `${
        running.length === 0 ? "" : `${running.length} still running on workers, and `
      }${others} ` +
      "not yet started",
  );
  if (jobId !== undefined) {
    io.err(`The submitted videos stay in the queue. To cancel them: sleap-rtc cancel ${jobId}`);
  }
  io.err(
    isExport(videos)
      ? "To export the rest, run the same command again"
      : "To track the rest, run the same command with --resume",
  );
}

function predictionsText(
  { state, predictions, exports, error }: BatchVideoView,
  showPath: PathStyle,
): string {
  if (state === "succeeded") {
    return exports?.map((path) => basename(path)).join(" ") ?? showPath(predictions);
  }
  if (error instanceof StoppedVideo) return `partial: ${showPath(error.file)}`;
  return state === "failed" || state === "cancelled" ? state : "not started";
}
