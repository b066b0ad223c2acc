/** Copies a study's predictions for proofreading in SLEAP, with the likeliest swaps as suggestions. */

import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { count } from "../../base/text/amount.ts";
import { UsageError } from "../../base/usage_error.ts";
import { moveIfAbsent } from "../../client/job/safe_move.ts";
import { withStagingFile } from "../../client/job/staging_file.ts";
import { readParts, writeFully } from "../../os/file_bytes.ts";
import { ForeignLabels } from "../../sleap/labels/foreign_labels.ts";
import { seekNumbers } from "../../sleap/labels/review/seek_numbers.ts";
import { LabelsRefused } from "../../sleap/labels/training_package/refusal.ts";
import { readTimeline } from "../../sleap/labels/videos/frame_timeline.ts";
import { likeliestFirst, type VideoQuality } from "../../sleap/quality/video_quality.ts";
import type { Review, ReviewCopy, ReviewOptions } from "../public/contract.ts";
import { assignCopies } from "./copy_names.ts";
import { isEditedSinceDownload } from "./prediction_origin.ts";
import {
  absentVideoWarnings,
  newProjectPath,
  reviewWriteError,
  unpredictedWarnings,
} from "./review_output.ts";
import { reviewSize } from "./review_size.ts";

/** A place to suggest. `video` is a position in the file's list. */
interface SuggestedPlace {
  readonly video: number;
  readonly frame: number;
  readonly reason: string;
}

/** A new copy, and the first file of each of its videos. */
interface WrittenCopy {
  readonly source: string;
  readonly rows: readonly VideoQuality[];
  readonly places: readonly SuggestedPlace[];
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
): Promise<Review> {
  const isOneFile = /\.slp$/i.test(output);
  const [path, placesMax] = [
    isOneFile ? newProjectPath(output) : folderPath(output),
    reviewSize(frames),
  ];
  const all = await quality();
  requireSearched(jobId, all);
  const byFile = Map.groupBy(all, ({ predictions }) => predictions);
  const sources = [...byFile.keys()].filter((file) => file !== undefined);
  if (isOneFile && sources.length > 1) {
    throw new UsageError(
      `${jobId} has ${sources.length} predictions files, and each gets its own copy. Name a folder with --output.`,
    );
  }
  const fail = (cause: unknown) => Promise.reject(reviewWriteError(output, cause));
  const targets = isOneFile
    ? new Map(sources.map((source) => [source, path]))
    : await assignCopies(sources, path).catch(fail);
  const warnings = unpredictedWarnings(all);
  const copies: ReviewCopy[] = [];
  const written: WrittenCopy[] = [];
  await using labels = new ForeignLabels();
  for (const [source, file] of targets) {
    signal?.throwIfAborted();
    const rows = byFile.get(source) ?? [];
    const places = rows.flatMap((row) => likeliestPlaces(row, placesMax));
    try {
      const videos = existsSync(file)
        ? undefined
        : await writeCopy({ source, file }, places, labels);
      if (videos !== undefined) written.push({ source, rows, places, videos });
      copies.push({
        file,
        predictions: source,
        kept: videos === undefined,
        suggested: videos === undefined ? 0 : places.length,
        places: rows.reduce(
          (sum, row) => sum + (row.figures?.possibleSwaps ?? row.possibleSwaps?.length ?? 0),
          0,
        ),
      });
    } catch (error) {
      if (!(error instanceof LabelsRefused)) throw reviewWriteError(file, error);
      warnings.push(`Left out ${source}: ${error.message}`);
    }
  }
  if (copies.length === 0) throw nothingToReview(jobId, warnings.slice(0, 3).join(" "));
  return {
    file: path,
    frames: written.flatMap(({ places, videos }) =>
      places.map((place) => ({ ...place, video: videos[place.video] ?? "" }))
    ),
    warnings: [...warnings, ...await copyWarnings(written, signal), ...outdatedWarnings(copies)],
    copies,
  };
}

function folderPath(output: string): string {
  if (!existsSync(output) || statSync(output).isDirectory()) return resolve(output);
  throw new UsageError(`${output} is a file. Name a folder with --output.`);
}

function requireSearched(jobId: string, all: readonly VideoQuality[]): void {
  const rows = all.filter(({ predictions }) => predictions !== undefined);
  if (rows.some(({ possibleSwaps }) => possibleSwaps !== undefined)) return;
  if (rows.length === 0) throw nothingToReview(jobId, unpredictedWarnings(all).join(" "));
  const unmeasured = rows.find((row) => row.unmeasured !== undefined)?.unmeasured;
  throw nothingToReview(
    jobId,
    rows.every(({ figures }) => figures?.tracks === 0)
      ? "Its predictions have no tracks. Track them with --tracking, or remove --swaps to correct poses."
      : `Its videos were not searched for them${unmeasured ? ` (${unmeasured})` : ""}. ` +
        "Run `sleap-rtc track PREDICTIONS --export csv` on an up-to-date worker, and review that job.",
  );
}

function nothingToReview(jobId: string, why: string): UsageError {
  return new UsageError(`${jobId} has no possible swaps to review. ${why}`, { kind: "bad_input" });
}

/**
 * Transposing in SLEAP changes the current frame and all later ones, so a suggestion is the first
 * frame after the swap. If a worker has not recorded that, only the place's last frame is surely after it.
 */
function likeliestPlaces(
  { possibleSwaps = [], videoIndex: video }: VideoQuality,
  most: number,
): SuggestedPlace[] {
  const places = new Map<number, SuggestedPlace>();
  for (const { kind, range, frame = range[1], tracks = [] } of likeliestFirst(possibleSwaps)) {
    if (places.size === most) break;
    const reason = tracks.length === 0
      ? kind
      : `${kind}: ${tracks.map(({ name }) => name).join(", ")}`;
    if (!places.has(frame)) places.set(frame, { video, frame, reason });
  }
  return [...places.values()];
}

/** Returns the first file of each video, or `undefined` if the copy has appeared meanwhile. */
function writeCopy(
  { source, file }: { readonly source: string; readonly file: string },
  frames: readonly SuggestedPlace[],
  labels: ForeignLabels,
): Promise<string[] | undefined> {
  return withStagingFile(file, async (copy) => {
    // This names the source, and not the copy, if it is unreadable.
    await labels.requireSelfContained([source]);
    await copyContent(source, copy);
    const videos = await labels.addSuggestions({ copy, source, frames });
    if (!await moveIfAbsent(copy, file)) return undefined;
    return videos.map((video) => video ?? file);
  });
}

/** Permissions are not copied, because people protect their predictions from changes. */
async function copyContent(source: string, copy: string): Promise<void> {
  using target = await Deno.create(copy);
  for await (const part of readParts(source)) await writeFully(target, part);
}

async function copyWarnings(
  written: readonly WrittenCopy[],
  signal: AbortSignal | undefined,
): Promise<string[]> {
  const edited: string[] = [];
  const uneven: string[] = [];
  for (const { source, places, videos } of written) {
    signal?.throwIfAborted();
    if (await isEditedSinceDownload(source)) edited.push(source);
    for (const video of new Set(places.flatMap((place) => videos[place.video] ?? []))) {
      const timeline = existsSync(video) ? await readTimeline(video) : undefined;
      if (timeline && seekNumbers(timeline)) uneven.push(video);
    }
  }
  const unsearched = written.flatMap(({ rows }) => rows.filter((row) => !row.possibleSwaps));
  return [
    ...edited.slice(0, 1).map((first) =>
      `Copied ${count(edited.length, "edited file")} with the edits, such as ${first}. ` +
      "The places were found before that, so some may be fixed already."
    ),
    ...unsearched.slice(0, 1).map(({ video }) =>
      `Nothing is suggested in ${
        count(unsearched.length, "video")
      } without tracks or measurements, such as ${video}.`
    ),
    ...uneven.slice(0, 1).map((first) =>
      `Frames were dropped in ${count(uneven.length, "video")}, such as ${first}, so SLEAP may ` +
      "show poses on other pictures after a jump. If it does, re-encode the video and track it again."
    ),
    ...absentVideoWarnings(written.flatMap(({ videos }) => videos), "."),
  ];
}

function outdatedWarnings(copies: readonly ReviewCopy[]): string[] {
  const changedMs = (path: string) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const older = copies.filter(({ kept, file, predictions }) =>
    kept && changedMs(file) < changedMs(predictions)
  );
  return older.slice(0, 1).map(({ file }) =>
    `The predictions are newer than ${count(older.length, "kept file")}, such as ${file}. ` +
    "To copy them again, move that file away and repeat this command."
  );
}
