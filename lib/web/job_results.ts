/** Reads a task's results for the page, and lists the files that the page may load. */

import { join } from "node:path";
import { readTrainedModels } from "../api/result_reading.ts";
import { videoTitle } from "../client/view/job_names.ts";
import { errorMessage } from "../base/error_message.ts";
import { count } from "../text/amount.ts";
import { cleanText } from "../text/terminal_text.ts";
import { countsFrames } from "../client/review/core/prediction_request.ts";
import { modelTypeIn } from "../sleap/config/model_pipeline.ts";
import { cropBox } from "../sleap/labels/core/video_crop.ts";
import type { ForeignLabels } from "../sleap/labels/foreign_labels.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";
import type { PredictionPreview } from "../sleap/labels/preview_schema.ts";
import type { Proofreading } from "../sleap/quality/core/proofreading.ts";
import { isPredictionsFile } from "../sleap/runner/result_files.ts";
import { pageMetricsOf } from "./model_figures.ts";
import { type OfferedFile, offeredFiles } from "./offered_files.ts";
import type { PagePredictions, PageResults, PageTraining } from "./page/job_model.ts";
import {
  type PlayedVideo,
  playedVideo,
  type SubmittedFiles,
  withFrameCount,
} from "./played_video.ts";

/** Results, and the absolute paths of the files that belong to them. */
export interface ShownResults {
  readonly page: PageResults;
  readonly offered: readonly OfferedFile[];
  readonly images: readonly string[];
  readonly video: string | undefined;
  readonly predictions: ShownPredictions | undefined;
}

interface ShownPredictions {
  readonly file: string;
  readonly preview: PredictionPreview;
  readonly video: PlayedVideo;
}

/** What reading results needs. */
export interface ResultContext {
  /** The task's files, if this computer submitted it. No other video is served. */
  readonly submitted: SubmittedFiles | undefined;
  readonly labels: ForeignLabels;
  readonly proofreading: Proofreading | undefined;
  /** Returns the path of a temporary copy of a result. */
  copyFromWorker(path: string): Promise<string>;
}

/** Reads what the page shows of `results`. */
export async function readResults(
  results: ResultFiles,
  context: ResultContext,
): Promise<ShownResults> {
  const problems: string[] = [];
  const unread = (reason: string) => void problems.push(cleanText(reason));
  const images: string[] = [];
  const trainings = (await readTrainedModels(results, unread)).map((model): PageTraining => ({
    type: cleanText(model.metrics[0]?.type ?? modelTypeIn(model.config) ?? ""),
    metrics: pageMetricsOf(model.metrics),
    curve: model.curve,
    earlierCurve: model.earlierCurve,
    config: model.config.split("\n").map(cleanText).join("\n"),
    images: model.images.map(({ path, epoch, split }) => (
      { number: images.push(join(results.folder, path)) - 1, epoch, split }
    )),
  }));
  const { proofreading } = context;
  const offered = await offeredFiles(results, proofreading);
  const played = offered.find(({ local }) => local !== undefined && local === proofreading?.file) ??
    offered.find(({ name }) => isPredictionsFile(name));
  const predictions = played && await readPredictions(played, context)
    .catch((error: unknown) => unread(`Cannot show ${played.name}: ${errorMessage(error)}`));
  return {
    page: {
      folder: cleanText(results.folder),
      files: offered.map(({ name }) => cleanText(name)),
      fileWarnings: offered.map(({ warning }) => warning),
      problems,
      trainings,
      predictions: predictions ? pagePredictionsOf(predictions, proofreading) : null,
    },
    offered,
    images,
    video: predictions && "path" in predictions.video ? predictions.video.path : undefined,
    predictions,
  };
}

async function readPredictions(
  { name, local }: OfferedFile,
  { submitted, labels, copyFromWorker }: ResultContext,
): Promise<ShownPredictions> {
  const file = local ?? await copyFromWorker(name);
  const preview = await labels.previewPredictions(file);
  if (preview === undefined) throw new Error("it has no predicted frames");
  const found = await playedVideo(submitted, preview.videoPath);
  const isCounted = countsFrames(submitted?.package ?? "", submitted?.request_facts);
  const video = await withFrameCount(found, { isCounted });
  if (preview.shape !== undefined || !("path" in found)) return { file, preview, video };
  // Labels from SLEAP 1.4 and older do not record the shape of their video.
  const [shape] = await labels.readShapes(found.path, undefined);
  return { file, preview: { ...preview, shape, size: shape ?? preview.size }, video };
}

function versionText(played: string, { state, file, versions }: Proofreading): string {
  if (state === "conflict") {
    return `${versions.map(videoTitle).join(" and ")} differ, so none counts. This is ${
      videoTitle(played)
    }.`;
  }
  if (state !== "corrected") return "";
  return played === file
    ? `This is the corrected file, ${videoTitle(file)}.`
    : `This lacks the corrections in ${
      videoTitle(file ?? versions.join())
    }, which the dashboard cannot read.`;
}

function pagePredictionsOf(
  { file, preview, video: played }: ShownPredictions,
  proofreading: Proofreading | undefined,
): PagePredictions {
  const { video, videos, shape, size: { width, height }, first, last, windowFrames } = preview;
  // The header of a video also counts the frames that were dropped.
  const length = "frames" in played ? played.frames : shape?.frames;
  const { tracks, trackCount, labelledFrames } = preview;
  return {
    version: proofreading ? cleanText(versionText(file, proofreading)) : "",
    notes: [
      ...videos > 1 ? [`This is video ${video + 1} of ${videos} in the labels.`] : [],
      ...labelledFrames > 0 ? [`User labels are shown in ${count(labelledFrames, "frame")}.`] : [],
      ...trackCount > tracks.length
        ? [`Only the ${tracks.length} longest of ${trackCount} tracks have a bar and a name.`]
        : [],
    ],
    videoIndex: video,
    width,
    height,
    crop: preview.crop ? cropBox(preview.crop) : null,
    frames: Math.max(length ?? 0, last + 1),
    partial: preview.partial,
    first,
    windowFrames,
    videoProblem: "problem" in played ? cleanText(played.problem) : "",
    timeline: preview.timeline,
    tracks: tracks.map((track) => ({
      ...track,
      name: cleanText(track.name ?? "") || `Unnamed ${track.id + 1}`,
    })),
  };
}
