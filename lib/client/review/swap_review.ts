/** Copies a study's predictions for proofreading in SLEAP, with the likeliest swaps as suggestions. */

import { statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { count } from "../../text/amount.ts";
import { badInput, UsageError } from "../../base/usage_error.ts";
import { shownPath } from "../../os/shown_path.ts";
import { LabelsRefused } from "../../sleap/labels/slp/refusal.ts";
import { type SuggestedSwap, suggestedSwaps } from "../../sleap/quality/suggested_swaps.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import { TAKEN_OVER } from "../study/folder_quality.ts";
import type { Review, ReviewCopy, ReviewOptions } from "./review_types.ts";
import { exportCommand, useFlag } from "../view/export_command.ts";
import {
  counts,
  currentOf,
  isStaleCopy,
  type RecordingState,
} from "../study/core/recording_state.ts";
import { predictionsOf } from "../study/core/runs.ts";
import type { Version } from "../study/core/verdict.ts";
import { StudyState } from "../study/study_state.ts";
import { updateRecords } from "../study/study_upkeep.ts";
import { versionProblem } from "../study/study_warnings.ts";
import { assignCopies } from "./copy_names.ts";
import { type CopyOutcome, CopyWriter } from "./copy_writer.ts";
import {
  newProjectPath,
  reviewWriteError,
  unavailableVideoWarnings,
  unpredictedWarnings,
} from "./review_output.ts";
import { reviewSize } from "./core/review_size.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";

const SEARCH_ADVICE =
  "Run `sleap-rtc track PREDICTIONS --export csv` on an up-to-date worker, and review again.";

/** A new copy, and the first file of each of its videos. */
interface WrittenCopy {
  readonly base: Version;
  readonly rows: readonly VideoQuality[];
  readonly places: readonly SuggestedSwap[];
  readonly videos: readonly string[];
}

/**
 * Writes the copies that do not exist yet.
 *
 * @param quality Returns the study's quality table, once its predictions are on this computer.
 * @throws {UsageError} If an option is invalid, or no video was searched for swaps.
 * @throws {Failure} If a copy cannot be written.
 */
export async function reviewSwaps(
  jobId: string,
  { output, frames, signal }: ReviewOptions,
  quality: () => Promise<readonly VideoQuality[]>,
  known: KnownPredictions,
): Promise<Review> {
  const isOneFile = /\.slp$/i.test(output);
  const path = isOneFile ? newProjectPath(output) : folderPath(output);
  const placesMax = reviewSize(frames);
  const all = await quality();
  requireSearched(jobId, all);
  const folder = isOneFile ? dirname(path) : path;
  await using study = new StudyState(known, { copyFolders: [folder], findsVideos: true });
  const warnings = unpredictedWarnings(all);
  const byFile = await rowsByPredictions(all, folder, study, warnings);
  const sources = [...byFile.keys()];
  if (isOneFile && sources.length > 1) {
    throw new UsageError(
      `${jobId} has ${sources.length} predictions files, and each gets its own copy. Name a folder with --output.`,
    );
  }
  const targets = isOneFile
    ? new Map(sources.map((source) => [source, path]))
    : await assignCopies(sources, path, study);
  const copies: ReviewCopy[] = [];
  const written: WrittenCopy[] = [];
  try {
    await using writer = new CopyWriter(folder, study, (warning) => warnings.push(warning));
    for (const [predictions, file] of targets) {
      signal?.throwIfAborted();
      const rows = byFile.get(predictions) ?? [];
      const places = rows.flatMap((row) => suggestedSwaps(row, placesMax));
      const wanted = { predictions, reviewed: rows[0]?.predictions, file, isNew: isOneFile, rows };
      const outcome = await writer.copy(wanted, places).catch(leftOut);
      if (outcome.type === "left_out") {
        warnings.push(`Left out ${shownPath(predictions)}: ${outcome.reason}`);
        continue;
      }
      const kept = outcome.type === "kept";
      if (!kept) written.push({ ...outcome, rows, places });
      const figures = { suggested: kept ? 0 : places.length, places: placeCount(rows) };
      copies.push({ file: kept ? outcome.file : file, predictions, kept, ...figures });
    }
  } catch (error) {
    signal?.throwIfAborted();
    throw reviewWriteError(output, error);
  }
  if (copies.length === 0) throw nothingToReview(jobId, warnings.slice(0, 3).join(" "));
  await using after = new StudyState(known, { copyFolders: [folder] });
  warnings.push(...copyWarnings(written), ...await stateWarnings(copies, after));
  const [animals, ...others] = new Set(
    all.flatMap(({ figures }) => figures ? [figures.statedAnimals] : []),
  );
  return {
    file: path,
    frames: written.flatMap(({ places, videos }) =>
      places.map((place) => ({ ...place, video: videos[place.video] ?? "" }))
    ),
    warnings,
    copies,
    ...await needsConfirmation(copies, after) && { unconfirmed: true },
    ...animals !== undefined && others.length === 0 && { animals },
  };
}

/**
 * Returns the rows of each recording, by the predictions that its copy belongs to. Rows may name any
 * version of it, or its predictions on the disk that the study was copied from.
 */
async function rowsByPredictions(
  all: readonly VideoQuality[],
  folder: string,
  study: StudyState,
  warnings: string[],
): Promise<Map<string, readonly VideoQuality[]>> {
  const recordings = new Map<string, [file: string, rows: VideoQuality[]][]>();
  for (const [file, rows] of Map.groupBy(all, ({ predictions }) => predictions)) {
    if (file === undefined) continue;
    const key = await study.recordingKey(file);
    recordings.set(key, [...recordings.get(key) ?? [], [file, rows]]);
  }
  const byFile = new Map<string, readonly VideoQuality[]>();
  const unsettled: string[] = [];
  for (const named of recordings.values()) {
    const states = await Promise.all(named.map(([file]) => study.recording(file)));
    // The places of one tracking say nothing about another.
    const counting = states.findIndex((state) =>
      currentOf(state)?.run.results.length === 0 ||
      state.run.files.some(({ sha256 }) => counts(state, sha256))
    );
    const [file = "", rows = []] = named[counting] ?? named[0] ?? [];
    const video = states[counting] ?? states[0];
    const copied = video && [video.run, ...video.runs]
      .find(({ copies }) => copies.some((one) => one.folder === folder));
    const own = copied?.copies.find((copy) => copy.folder === folder);
    const isUndecided = counting < 0 &&
      (video?.file !== null || new Set(states.map(({ run }) => run.key)).size > 1);
    const isRenewed = video && own && isStaleCopy(video, own.path);
    if ((own === undefined || isRenewed) && isUndecided) {
      unsettled.push(file);
      continue;
    }
    const isOfOtherRun = copied !== undefined && copied !== video?.run && !isRenewed;
    const source = (isOfOtherRun ? predictionsOf(copied) : undefined) ?? video?.predictions ??
      own?.path ?? file;
    if (isOfOtherRun && video?.file === null && video.files.every((one) => !one.isCorrected)) {
      unsettled.push(file);
    }
    if (!byFile.has(source)) byFile.set(source, rows);
  }
  for (const first of unsettled.slice(0, 1)) {
    warnings.push(
      `No new copy was made of ${
        count(unsettled.length, "file")
      } whose video was also tracked elsewhere, ` +
        `such as ${shownPath(first)}. To make these results count, run: ` +
        `${exportCommand(dirname(first))} ${useFlag(dirname(first))}`,
    );
  }
  return byFile;
}

async function needsConfirmation(
  copies: readonly ReviewCopy[],
  study: StudyState,
): Promise<boolean> {
  for (const { file } of copies) {
    const { run } = await study.recording(file);
    if (run.video === undefined) return true;
  }
  return false;
}

function placeCount(rows: readonly VideoQuality[]): number {
  return rows.reduce(
    (sum, row) => sum + (row.figures?.possibleSwaps ?? row.possibleSwaps?.length ?? 0),
    0,
  );
}

function leftOut(error: unknown): CopyOutcome {
  if (error instanceof LabelsRefused) return { type: "left_out", reason: error.message };
  throw error;
}

function folderPath(output: string): string {
  if (!pathExistsSync(output) || statSync(output).isDirectory()) return resolve(output);
  throw new UsageError(`${output} is a file. Name a folder with --output.`);
}

function requireSearched(jobId: string, all: readonly VideoQuality[]): void {
  const rows = all.filter(({ predictions }) => predictions !== undefined);
  // Poses that were taken over can be proofread without a worker, although it alone finds swaps.
  if (rows.some((row) => row.possibleSwaps !== undefined || row.unmeasured === TAKEN_OVER)) return;
  if (rows.length === 0) throw nothingToReview(jobId, unpredictedWarnings(all).join(" "));
  const unmeasured = rows.find((row) => row.unmeasured !== undefined)?.unmeasured;
  throw nothingToReview(
    jobId,
    rows.every(({ figures }) => figures?.tracks === 0)
      ? "Its predictions have no tracks. Track them with --tracking, or remove --swaps to correct poses."
      : `Its videos were not searched for them${
        unmeasured ? ` (${unmeasured})` : ""
      }. ${SEARCH_ADVICE}`,
  );
}

function nothingToReview(jobId: string, why: string): UsageError {
  return badInput(`${jobId} has no possible swaps to review. ${why}`);
}

function copyWarnings(written: readonly WrittenCopy[]): string[] {
  const edited = written.flatMap(({ base }) => base.isCorrected ? base.path : []);
  const unsearched = written.flatMap(({ rows }) => rows.filter((row) => !row.possibleSwaps));
  return [
    ...edited.slice(0, 1).map((first) =>
      `Copied ${count(edited.length, "edited file")} with the edits, such as ${
        shownPath(first)
      }. ` +
      "The places were found before that, so some may be fixed already."
    ),
    ...unsearched.slice(0, 1).map(({ video }) =>
      `Nothing is suggested in ${
        count(unsearched.length, "video")
      } without tracks or measurements, such as ${video}. ${SEARCH_ADVICE}`
    ),
    ...unavailableVideoWarnings(written.flatMap(({ videos }) => videos), "."),
  ];
}

/** Updates the study's records, and warns of the copies that do not count. */
async function stateWarnings(copies: readonly ReviewCopy[], study: StudyState): Promise<string[]> {
  const videos: RecordingState[] = [];
  const behind: { file: string; current: string }[] = [];
  for (const { file, predictions } of copies) {
    const video = await study.video(predictions);
    videos.push(video);
    // If another file counts, this one has no corrections of its own: they would be a conflict.
    const isBehind = video.files.some(({ path }) => path === file) &&
      !video.files.some((one) => dirname(one.path) === dirname(file) && counts(video, one.sha256));
    if (isBehind && video.file !== null) behind.push({ file, current: video.file });
  }
  const problems = videos.flatMap((video) => versionProblem(video) ?? []);
  return [
    ...problems.slice(0, 1).map((first) =>
      first +
      (problems.length > 1 ? ` (and likewise ${count(problems.length - 1, "more video")})` : "")
    ),
    ...behind.slice(0, 1).map(({ file, current }) =>
      `${shownPath(current)} has changed since ${
        shownPath(file)
      } was made, and counts instead. To ` +
      `copy it again, choose a new --output, or move ${
        shownPath(file)
      } away and repeat this command.` +
      (behind.length > 1 ? ` The same applies to ${count(behind.length - 1, "more file")}.` : "")
    ),
    ...await updateRecords(study.disk.known, videos),
  ];
}
