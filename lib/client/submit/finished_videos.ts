/** Checks the existing predictions of a batch, and repeats a check only if one of its files has changed. */

import { dirname, join, resolve } from "node:path";
import { someNames } from "../../text/name_list.ts";
import { PROVENANCE_NAME, provenancePathOf } from "../../sleap/runner/result_files.ts";
import type { LinkedOptions } from "../../remote/room/linked_session.ts";
import { localFiles, resultOptions } from "../../remote/run/request_info.ts";
import { sha256OfText } from "../../files/transfer/file_digest.ts";
import { fileStampSync } from "../../os/disk/file_stamp.ts";
import { shownPath } from "../../os/shown_path.ts";
import { SOFTWARE_VERSION } from "../../protocol/name/version.ts";
import { FOLDER_VIDEO } from "../../planning/folder_contents.ts";
import type { PreparedJob, SentJob } from "../../planning/input_option.ts";
import { type BatchPlan, buildRequest, prepareInput } from "../../planning/job_plan.ts";
import { isVideoInput } from "../../planning/named_files.ts";
import type { PredictionCount } from "../../sleap/labels/prediction_summary.ts";
import { EarlierPredictions, OutdatedPredictions } from "../local/earlier_predictions.ts";
import { ExportPlace } from "../local/export_place.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import type { VideoPlace } from "../local/video_place.ts";
import type { StudyState } from "../study/study_state.ts";
import { hasCurrentExports } from "./current_exports.ts";
import { withScanProgress } from "./scan_progress.ts";
import { askWorkerVideoDigest, isWorkerVideo } from "./worker_video_digest.ts";

/** A video that has predictions. */
export interface FinishedVideo {
  readonly file: string;
  readonly isFile: boolean;
  readonly place: VideoPlace;
}

/** The job of any plain video, and the stamp of its models and options. */
interface CommonJob {
  readonly job: PreparedJob;
  readonly stamp: string | undefined;
}

/** The videos that need no work, with their counts, and those that only `--replace` tracks again. */
export interface CheckedVideos {
  readonly counts: ReadonlyMap<FinishedVideo, PredictionCount>;
  readonly outdated: ReadonlyMap<FinishedVideo, OutdatedPredictions>;
}

/**
 * Returns the counts of the videos' predictions. A long check reports its progress, and keeps it if
 * it is interrupted. A file whose exports are outdated has no count.
 *
 * @throws {UsageError} If predictions are unreadable, or neither those that the plan would make nor
 *   ones that `--replace` is meant for.
 */
export async function checkFinished(
  videos: readonly FinishedVideo[],
  plan: BatchPlan,
  { known, study, options }: {
    readonly known: KnownPredictions;
    readonly study: StudyState;
    readonly options: LinkedOptions;
  },
): Promise<CheckedVideos> {
  const outdated = new Map<FinishedVideo, OutdatedPredictions>();
  const counts = new Map<FinishedVideo, PredictionCount>();
  await using earlier = new EarlierPredictions(known);
  const first = videos.find(isPlain);
  await using job = first && await prepareInput(plan, first.file);
  const common = job && !job.unpacked && !job.videos?.length
    ? { job, stamp: jobStamp(job) }
    : undefined;
  const report = (progress: string) => {
    plan.context.tell(`Checking existing predictions: ${progress}`);
    known.save();
  };
  const kept: { readonly predictions: string; readonly warning: string }[] = [];
  for await (const [, video] of withScanProgress(videos, options.signal, report)) {
    const { predictions } = video.place;
    if (video.place instanceof ExportPlace) {
      if (await hasCurrentExports(video.place, study, plan.tracking)) {
        counts.set(video, await earlier.count(predictions));
      }
      continue;
    }
    const { count } = known.get(predictions, fileStampSync(predictions));
    const found = count ?? await earlier.count(predictions);
    try {
      const warning = await verify(
        video,
        plan,
        { earlier, options },
        isPlain(video) ? common : undefined,
      );
      counts.set(video, found);
      if (warning !== undefined && plan.description.resume) kept.push({ predictions, warning });
    } catch (error) {
      if (!(error instanceof OutdatedPredictions) || !isVideoInput(video.file)) throw error;
      if (error.change.isOnlyExports && !plan.description.replace) throw error;
      outdated.set(video, error);
    }
  }
  if (kept.length > 1) plan.context.tell(keptText(kept.map(({ predictions }) => predictions)));
  for (const { warning } of kept) {
    plan.context.tell(warning, kept.length > 1 ? "detail" : undefined);
  }
  return { counts, outdated };
}

function keptText(files: readonly string[]): string {
  const names = someNames(files.map(shownPath));
  return `Keeping ${files.length} files that were edited after their download: ${names}`;
}

async function verify(
  { file, place: { predictions, folder: outputFolder } }: FinishedVideo,
  plan: BatchPlan,
  { earlier, options }: { readonly earlier: EarlierPredictions; readonly options: LinkedOptions },
  common: CommonJob | undefined,
): Promise<string | undefined> {
  const requestOf = (job: PreparedJob, sent?: SentJob) =>
    buildRequest(plan.description, job, { mounts: plan.context.mounts, outputFolder }, sent);
  if (common === undefined) {
    await using job = await prepareInput(plan, file);
    const askWorkers = () => askWorkerVideoDigest(job, (sent) => requestOf(job, sent), options);
    const readsWorkerVideos = job.videos?.some(isWorkerVideo);
    return await earlier.verify(
      predictions,
      requestOf(job),
      readsWorkerVideos ? askWorkers : undefined,
    );
  }
  const stamps = [common.stamp, ...[file, provenancePathOf(predictions)].map(fileStampSync)];
  const basis = stamps.includes(undefined) ? undefined : [resolve(file), ...stamps].join();
  return await earlier.verifyOnce(
    predictions,
    basis,
    () => requestOf({ ...common.job, packagePath: file }),
  );
}

/** Such videos refer to no other files, so their jobs differ only in their path and name. */
function isPlain({ file, isFile }: FinishedVideo): boolean {
  return FOLDER_VIDEO.test(file) && isFile;
}

function jobStamp(job: PreparedJob): string | undefined {
  const paths = localFiles(job).models.map((path) => resolve(path)).flatMap((path) => [
    path,
    // Either record may say which training has made the model.
    ...[".", ".."].map((folder) => join(dirname(path), folder, PROVENANCE_NAME)),
  ]);
  const stamps = paths.map(fileStampSync);
  if (stamps.includes(undefined)) return undefined;
  const text = JSON.stringify([
    SOFTWARE_VERSION,
    resultOptions(job.spec),
    job.modelJob,
    paths,
    stamps,
  ]);
  return sha256OfText(text);
}
