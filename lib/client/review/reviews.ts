/** Finds the predictions of a job or folder, and writes either kind of review from them. */

import { dirname, resolve } from "node:path";
import { isJobId, type JobId } from "../../base/id.ts";
import { UsageError } from "../../base/usage_error.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import type { LocalStore } from "../local/local_store.ts";
import { exportCommand } from "../view/export_command.ts";
import type { Review, ReviewOptions } from "./review_types.ts";
import { folderQuality } from "../study/folder_quality.ts";
import { StudyState } from "../study/study_state.ts";

/**
 * @param subject Names the job or folder in messages.
 * @param quality Returns its quality table, once its predictions are on this computer.
 */
export async function writeReview(
  subject: string,
  options: ReviewOptions,
  quality: () => Promise<readonly VideoQuality[]>,
  store: LocalStore,
): Promise<Review> {
  return options.swaps
    ? await (await import("./swap_review.ts")).reviewSwaps(
      subject,
      options,
      quality,
      store.predictions,
    )
    : await (await import("./job_review.ts")).reviewJob(subject, options, quality, store);
}

/**
 * Reviews the results in and below a folder. It needs neither their jobs nor a room.
 *
 * @throws {UsageError} If the folder has none.
 */
export function reviewFolder(
  folder: string,
  options: ReviewOptions,
  store: LocalStore,
): Promise<Review> {
  return writeReview(folder, options, async () => {
    await using study = new StudyState(store.predictions);
    const rows = await folderQuality([resolve(folder)], study);
    if (rows.length > 0) return await study.addTo(rows);
    throw new UsageError(
      `${folder} has no results of a study. Name a folder with predictions, or a job. To take over ` +
        `the predictions of other software, run: ${exportCommand(folder)}`,
    );
  }, store);
}

/**
 * Returns the whole study that an export's files belong to. Returns the export's own rows if a file
 * has no tracked predictions, or if the user means just these files.
 */
export async function studyOfExport(
  rows: readonly VideoQuality[],
  { output, isNamed }: { readonly output: string; readonly isNamed: boolean },
  { store, qualityOf }: {
    readonly store: LocalStore;
    qualityOf(job: JobId): Promise<VideoQuality[]>;
  },
): Promise<readonly VideoQuality[]> {
  const files = rows.flatMap(({ predictions }) => predictions ?? []);
  if (isNamed && !files.some((file) => isWithin(resolve(output), file))) return rows;
  await using study = new StudyState(store.predictions);
  const makers = new Map<string, string>();
  for (const file of files) {
    const { predictions, provenance, run: { copies } } = await study.video(file);
    if (predictions && provenance) makers.set(predictions, provenance.job_id);
    else if (copies.length === 0) return rows;
  }
  const [job] = [...makers.values()].filter(isJobId).map(parentJobId).filter((id) =>
    store.hasSubmission(id)
  );
  const ofJob = job === undefined ? [] : await qualityOf(job);
  const listed = new Set(ofJob.map(({ predictions }) => predictions));
  // The job's records name another place if the study has been moved or copied.
  const folders = new Set([...makers.keys()].map((path) => dirname(path)));
  const whole = makers.keys().every((path) => listed.has(path))
    ? ofJob
    : await study.addTo(await folderQuality([...folders], study));
  // An export also measures predictions that an older worker has not searched for swaps.
  const own = Map.groupBy(rows, ({ predictions }) => predictions);
  const renewed = whole.map((row) =>
    row.predictions &&
      own.get(row.predictions)?.find(({ videoIndex }) => videoIndex === row.videoIndex) || row
  );
  return renewed.length > 0 ? renewed : rows;
}
