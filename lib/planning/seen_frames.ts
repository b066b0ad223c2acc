/** Counts the labelled frames of a prediction's input that its models have seen in their training. */

import { frameRanges } from "../base/frames.ts";
import type { SeenFrames } from "../results/provenance.ts";
import { matcherOf } from "../sleap/labels/data_set/core/learnt_frames.ts";
import { PictureIndex } from "../sleap/labels/data_set/core/picture_index.ts";
import { withPictures } from "../sleap/labels/data_set/frame_pictures.ts";
import { readSavedFrames } from "../sleap/labels/data_set/saved_split.ts";
import { LabelsRefused } from "../sleap/labels/slp/refusal.ts";
import type { LocalSearch } from "../sleap/labels/videos/local_videos.ts";
import type { TrackingRequest } from "../sleap/runner/sleap_nn_job.ts";
import { readLineage } from "./model_start.ts";

const UNKNOWN: SeenFrames = { learnt: 0, validated: 0, is_complete: false };

/**
 * A frame is recognized by its picture, or by its number and its poses, because the labels in a model's
 * folder may name videos that are gone.
 *
 * @param models The folders of the models, or `undefined` if some are not on this computer.
 */
export async function countSeenFrames(
  labels: string,
  models: readonly string[] | undefined,
  { spec, search }: { readonly spec: TrackingRequest; readonly search: LocalSearch },
): Promise<SeenFrames> {
  const labelled = await readSavedFrames(labels);
  if (models === undefined || labelled === undefined) return UNKNOWN;
  const { all } = await readLineage(models);
  const learnt = all.flatMap(({ learntFiles }) => learntFiles);
  const validated = all.flatMap(({ validatedFiles }) => validatedFiles);
  const frames = labelled.filter((one) => one.animals > 0 && isSelected(one, spec));
  const files = await withPictures([{ path: labels, frames }, ...learnt, ...validated], search)
    .catch((error: unknown) => {
      if (!(error instanceof LabelsRefused)) throw error;
    });
  if (files === undefined) return UNKNOWN;
  const [own = [], ...earlier] = files;
  const likenessTo = (others: typeof own) => {
    const hasPoses = matcherOf(others);
    const pictures = new PictureIndex(others);
    return own.map((one) => {
      const matches = pictures.matches(one.picture);
      if (hasPoses(one) || matches.some(({ isCertain }) => isCertain)) return "same";
      return matches.length > 0 ? "unknown" : "different";
    });
  };
  const inTraining = likenessTo(earlier.slice(0, learnt.length).flat());
  const inValidation = likenessTo(earlier.slice(learnt.length).flat());
  return {
    learnt: inTraining.filter((one) => one === "same").length,
    validated: inValidation.filter((one, at) => one === "same" && inTraining[at] !== "same").length,
    is_complete: all.every(({ isComplete }) => isComplete) &&
      ![...inTraining, ...inValidation].includes("unknown"),
  };
}

/** Without a video's index, sleap-nn ignores a selection of frames. */
function isSelected(
  { video, frame }: { readonly video: number; readonly frame: number },
  { video_index: index, frames }: TrackingRequest,
): boolean {
  if (index === undefined) return true;
  const isListed = frames === undefined ||
    frameRanges(frames).some(({ from, to }) => from <= frame && frame <= to);
  return video === index && isListed;
}
