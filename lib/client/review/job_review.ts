/** Turns the worst predictions of a job into a SLEAP project, for a person to correct. */

import { dirname } from "node:path";
import { count } from "../../text/amount.ts";
import { badInput } from "../../base/usage_error.ts";
import { moveIfAbsent } from "../../results/safe_move.ts";
import { withStagingFile } from "../../results/staging_file.ts";
import { ForeignLabels } from "../../sleap/labels/foreign_labels.ts";
import { LabelsRefused } from "../../sleap/labels/slp/refusal.ts";
import { isPictureFault, type VideoQuality } from "../../sleap/quality/video_quality.ts";
import { chooseFrames, countDistinctDoubts } from "../../sleap/labels/review/core/frame_choice.ts";
import { writeReviewProject } from "../../sleap/labels/review/review_project.ts";
import {
  type FlaggedFrames,
  type ReviewSource,
  videoKey,
} from "../../sleap/labels/review/review_source.ts";
import { KnownPredictions } from "../local/known_predictions.ts";
import { StudyState } from "../study/study_state.ts";
import type { Review, ReviewOptions } from "./review_types.ts";
import { findMovedVideos } from "./moved_videos.ts";
import { requestOf, type SubmittedJobs } from "./prediction_origin.ts";
import {
  newProjectPath,
  reviewExists,
  reviewWriteError,
  unavailableVideoWarnings,
  unpredictedWarnings,
} from "./review_output.ts";
import { reviewSize } from "./core/review_size.ts";
import { reviewableFrames, type ReviewedFile } from "./reviewable_frames.ts";

/** Candidates of all files together. Higher: more memory. Lower: less variety in a large batch. */
const CANDIDATES_MAX = 20_000;
const CANDIDATES_PER_FRAME = 8;

/**
 * Writes the project.
 *
 * @param quality Returns the job's quality table, once its predictions are on this computer.
 * @throws {UsageError} If the output exists or an option is invalid, or no frame can be reviewed.
 * @throws {Failure} If the project cannot be written.
 */
export async function reviewJob(
  jobId: string,
  { output, frames: wanted, signal }: ReviewOptions,
  quality: () => Promise<readonly VideoQuality[]>,
  history: SubmittedJobs,
): Promise<Review> {
  const file = newProjectPath(output);
  const frames = reviewSize(wanted);
  const warnings: string[] = [];
  const sources = await readSources(await quality(), frames, warnings, {
    known: history.predictions,
    signal,
  });
  const candidates = await reviewableFrames(sources, history, warnings);
  const chosen = chooseFrames(candidates, frames, videoKey);
  const [{ metadata } = { metadata: undefined }] = sources;
  if (metadata === undefined || chosen.length === 0) {
    const why = warnings.length > 0 ? warnings : ["All its frames are labelled, blank or frozen."];
    throw badInput(`${jobId} has no frames to review. ${why.slice(0, 3).join(" ")}`);
  }
  try {
    await withStagingFile(file, async (staged) => {
      // HDF5 does not say why it cannot create a file.
      await Deno.writeFile(staged, new Uint8Array());
      await writeReviewProject(staged, chosen, { metadata, jobId });
      if (!await moveIfAbsent(staged, file)) throw reviewExists(output);
    });
  } catch (cause) {
    throw reviewWriteError(output, cause);
  }
  const useful = countDistinctDoubts(chosen, videoKey);
  if (useful < chosen.length / 2) warnings.push(surplusWarning(useful, chosen.length));
  warnings.push(...unavailableVideoWarnings(chosen.map(({ path }) => path), dirname(file)));
  return {
    file,
    frames: chosen.map(({ path: video, frame, reason }) => ({ video, frame, reason })),
    warnings,
  };
}

function surplusWarning(useful: number, chosen: number): string {
  if (useful === 0) return "No frame looks wrong, so the review's frames were chosen for variety.";
  return `The ${chosen} frames show only ${count(useful, "doubtful moment")}. The others repeat ` +
    `those or look right, so --frames ${useful} may be enough.`;
}

/** Reads each predictions file. One that cannot be used is left out, and added to `warnings`. */
async function readSources(
  rows: readonly VideoQuality[],
  frames: number,
  warnings: string[],
  { known, signal }: { readonly known: KnownPredictions; readonly signal: AbortSignal | undefined },
): Promise<ReviewedFile[]> {
  const files = Map.groupBy(rows, ({ predictions }) => predictions);
  warnings.push(...unpredictedWarnings(rows));
  const share = Math.max(CANDIDATES_PER_FRAME, Math.ceil(CANDIDATES_MAX / files.size));
  const sections = Math.min(CANDIDATES_PER_FRAME * frames, share);
  await using labels = new ForeignLabels();
  await using study = new StudyState(known, { findsVideos: true });
  const sources = new Array<ReviewedFile>();
  const read = new Set<string>();
  for (const [file, videos] of files) {
    signal?.throwIfAborted();
    if (file === undefined) continue;
    try {
      const { file: current, state, versions = [] } = videos[0]?.proofreading ?? {};
      if (state === "conflict") {
        warnings.push(
          `Left out ${file}, because it has different versions: ${versions.join(" and ")}.`,
        );
        continue;
      }
      // Two trackings of one recording may lead to the same file.
      if (read.has(current ?? file)) continue;
      read.add(current ?? file);
      const source = await labels.reviewSource({
        file: current ?? file,
        sections,
        flags: videos.flatMap(flagsOf),
        moved: await findMovedVideos(current ?? file, await requestOf(file), { labels, study }),
      });
      const fault = skeletonFault(source, sources[0]);
      if (fault === undefined) sources.push({ ...source, file, rows: videos });
      else warnings.push(`Left out ${file}, because ${fault}.`);
    } catch (error) {
      if (!(error instanceof LabelsRefused)) throw error;
      warnings.push(`Left out ${file}: ${error.message}`);
    }
  }
  return sources;
}

function skeletonFault(
  { parts }: ReviewSource,
  first: ReviewSource | undefined,
): string | undefined {
  if (parts.length === 0 || parts.join() === "centroid") return "it has no body parts";
  const isAlike = JSON.stringify(parts) === JSON.stringify(first?.parts ?? parts);
  return isAlike ? undefined : "its body parts differ from those of the job's first video";
}

function flagsOf({ flags, videoIndex: video }: VideoQuality): FlaggedFrames[] {
  return flags.flatMap((flag) => {
    const isUnusable = isPictureFault(flag);
    // The frames that a truncated video does have are sound.
    const isWhole = flag.ranges.length === 0 && flag.kind !== "truncated";
    const ranges = isWhole ? [[0, Number.MAX_SAFE_INTEGER] as const] : flag.ranges;
    return ranges.map(([first, last]) => ({ video, first, last, reason: flag.reason, isUnusable }));
  });
}
