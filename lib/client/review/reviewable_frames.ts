/** Numbers a review's candidates as SLEAP does, and removes those that the model was trained on. */

import { dirname, resolve } from "node:path";
import { count } from "../../text/amount.ts";
import type { RequestInfo } from "../../results/provenance.ts";
import { PictureIndex } from "../../sleap/labels/data_set/core/picture_index.ts";
import { withPictures } from "../../sleap/labels/data_set/frame_pictures.ts";
import { labelledFrames } from "../../sleap/labels/data_set/labelled_frames.ts";
import { MOVES, type ReviewCandidate } from "../../sleap/labels/review/core/frame_choice.ts";
import { isNearDamage } from "../../sleap/labels/review/seek_numbers.ts";
import type { ReviewSource } from "../../sleap/labels/review/review_source.ts";
import { withLabelsFile } from "../../sleap/labels/slp/labels_file.ts";
import { LabelsRefused } from "../../sleap/labels/slp/refusal.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import { countsFrames, hasModel, hasSeekNumbers } from "./core/prediction_request.ts";
import {
  requestOf,
  type SubmittedJobs,
  type TrainingLabels,
  trainingLabels,
} from "./prediction_origin.ts";
import { droppedFramesReason, frameNumbers } from "./frame_numbers.ts";

/** A predictions file, with the quality of each of its videos. */
export interface ReviewedFile extends ReviewSource {
  readonly file: string;
  readonly rows: readonly VideoQuality[];
}

/** A frame that may be suggested, and its video. */
export type ReviewableFrame = ReviewCandidate & ReviewSource["videos"][number];

/** Returns the candidates of all files, and adds what the user should know about them to `warnings`. */
export async function reviewableFrames(
  sources: readonly ReviewedFile[],
  history: SubmittedJobs,
  warnings: string[],
): Promise<ReviewableFrame[]> {
  const predicted = [];
  const renumbered: string[] = [];
  const unknown: string[] = [];
  let trained: RequestInfo | undefined;
  for (const source of sources) {
    const request = await requestOf(source.file);
    // All files of a job have the same model.
    trained ??= request;
    const input = source.rows[0]?.video ?? "";
    const frames: ReviewableFrame[] = [];
    for (const [index, own] of Map.groupBy(source.candidates, ({ video }) => video)) {
      const video = source.videos[index];
      if (video === undefined) continue;
      const { figures, flags = [] } = source.rows.find(({ videoIndex }) => videoIndex === index) ??
        {};
      const local = resolve(dirname(source.file), video.path);
      const numbers = hasSeekNumbers(input, request) ? undefined : await frameNumbers(local);
      if (numbers?.type === "shifted" && !countsFrames(input, request)) {
        unknown.push(droppedFramesReason(local));
        continue;
      }
      if (numbers?.type === "unknown" || numbers?.type === "absent") {
        unknown.push(numbers.reason);
        continue;
      }
      if (numbers?.type === "shifted") renumbered.push(video.path);
      const damaged = flags.flatMap(({ kind, ranges }) => kind === "truncated" ? ranges : []);
      for (const one of own.filter(({ frame }) => !isNearDamage(frame, damaged))) {
        const frame = numbers?.type === "shifted" ? numbers.numberOf(one.frame) : one.frame;
        // The quality table counts only jumps of a whole, tracked animal, and must not be contradicted.
        const reason = one.reason === MOVES.jump && figures?.jumps === 0
          ? MOVES.change
          : one.reason;
        if (frame !== undefined) frames.push({ ...one, ...video, frame, reason });
      }
    }
    predicted.push({ path: source.file, frames });
  }
  warnings.push(...timingWarnings(renumbered, unknown));
  const labelled = trained && hasModel(trained)
    ? await readLabelled(
      await trainingLabels(trained, history, dirname(sources[0]?.file ?? "")),
      warnings,
    )
    : [];
  if (labelled.length === 0) return predicted.flatMap(({ frames }) => frames);
  const pictured = await withPictures<Pick<ReviewCandidate, "video" | "frame">>(
    [...predicted, ...labelled],
    {},
  );
  // A frame that only may be labelled goes too: there are enough others.
  const known = new PictureIndex(pictured.slice(predicted.length).flat());
  return predicted.flatMap(({ frames }, file) =>
    frames.filter((_, at) => {
      const picture = pictured[file]?.[at]?.picture;
      return picture === undefined || known.matches(picture).length === 0;
    })
  );
}

async function readLabelled({ paths, unreadable }: TrainingLabels, warnings: string[]) {
  const files = [];
  for (const path of paths) {
    try {
      const frames = await withLabelsFile(path, "r", (file) => labelledFrames(file, path, false));
      files.push({ path, frames });
    } catch (error) {
      if (!(error instanceof LabelsRefused)) throw error;
      warnings.push(`The review may repeat frames of ${path}: ${error.message}`);
    }
  }
  for (const [path, reason] of [...unreadable].slice(0, 1)) {
    warnings.push(
      `Cannot read ${path} (${reason}), so the review may repeat frames that the model was trained on.`,
    );
  }
  if (paths.length === 0 && unreadable.size === 0) {
    warnings.push(
      "The model's labels are not on this computer, so the review may repeat frames that it was " +
        "trained on.",
    );
  }
  return files;
}

/** @param unknown The reason for each video that is left out. */
function timingWarnings(renumbered: readonly string[], unknown: readonly string[]): string[] {
  return [
    ...renumbered.slice(0, 1).map((first) =>
      `Frames were dropped in ${count(renumbered.length, "video")}, such as ${first}. The review ` +
      "numbers their frames as SLEAP does after a jump, which differs from the predictions."
    ),
    ...unknown.slice(0, 1).map((first) => `Left out ${count(unknown.length, "video")}. ${first}`),
  ];
}
