/** Reads this computer's jobs for the videos whose results should be in a study, and are not. */

import { dirname, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { SubmissionSummary } from "../../results/record_summary.ts";
import type { LocalStore } from "../local/local_store.ts";
import { taskOf } from "../study/core/job_record.ts";
import { otherStudiesIn } from "../study/core/scan.ts";
import type { DecidedStudy } from "../study/core/study.ts";
import type { StudyDisk } from "../study/study_disk.ts";
import type { Submission, SubmittedTask } from "../../results/submission_record.ts";
import type { SubmittedVideo } from "./core/untracked_videos.ts";

/** Returns the videos of the latest job first. */
export async function readSubmittedVideos(
  { scan, recordings, outliers, faults }: DecidedStudy,
  { store, disk, warn }: {
    readonly store: LocalStore;
    readonly disk: StudyDisk;
    readonly warn: (warning: string) => void;
  },
): Promise<SubmittedVideo[]> {
  const { home } = scan;
  const runs = [...recordings, ...outliers.filter(({ reason }) => reason === "unlinked")]
    .flatMap(({ runs }) => runs);
  const done = new Set(runs.flatMap(({ job }) => taskOf(job) ?? []));
  const otherStudies = otherStudiesIn(scan);
  const stateOf = async (path: string) => {
    const file = await disk.file(path);
    return (file.state === "absent" ? await disk.folder(path) : file).state;
  };
  const jobs = await incompleteJobs(home, done, store, warn);
  const videos: SubmittedVideo[] = [];
  for (const job of jobs.sort((one, other) => other.submitted_at_ms - one.submitted_at_ms)) {
    for (const task of job.is_batch ? job.tasks : job.tasks.slice(-1)) {
      if (done.has(task.id) || !isOfWholeVideo(job, task, home)) continue;
      const outputFolder = outputFolderOf(task);
      if (otherStudies.some((folder) => isWithin(folder, outputFolder))) continue;
      const isHidden = faults.some(({ path }) => isWithin(path, outputFolder));
      videos.push({
        path: resolve(task.package),
        fingerprint: task.request_facts?.inputs.files[0]?.fingerprint,
        job: job.job_id,
        isBatch: job.is_batch,
        submittedAt: new Date(job.submitted_at_ms).toISOString(),
        videoState: await stateOf(resolve(task.package)),
        isFolderGone: await stateOf(outputFolder) === "absent",
        progress: isHidden ? undefined : await progressOf(task, store),
      });
    }
  }
  return videos;
}

/** Returns the jobs that were to save more results in `home` than those of the tasks in `done`. */
async function incompleteJobs(
  home: string,
  done: ReadonlySet<JobId>,
  store: LocalStore,
  warn: (warning: string) => void,
): Promise<Submission[]> {
  const doneOf = Map.groupBy(done, parentJobId);
  const isHere = ({ folders, singleFolder }: SubmissionSummary) =>
    [...folders, ...singleFolder ? [singleFolder] : []].some((one) => isWithin(home, one));
  let summaries = await store.summaries(warn);
  const moved = [...summaries].filter(([id, summary]) => doneOf.has(id) && !isHere(summary));
  // Reading a job whose results are here, but belong elsewhere, finds out that the study has moved.
  for (const [id, { singleFolder }] of moved) {
    const reading = singleFolder
      ? store.tasks.read(doneOf.get(id)?.[0] ?? id)
      : store.submission(id);
    await reading.catch((error: unknown) => warn(errorMessage(error)));
  }
  if (moved.length > 0) summaries = await store.summaries(warn);
  const wanted = new Map(
    summaries.entries().filter(([id, summary]) =>
      summary.exportedFolder === null && (doneOf.get(id)?.length ?? 0) < summary.tasks &&
      isHere(summary)
    ),
  );
  return wanted.size === 0 ? [] : await store.submissions(warn, (id) => wanted.has(id));
}

async function progressOf(
  task: SubmittedTask,
  store: LocalStore,
): Promise<SubmittedVideo["progress"]> {
  return task.error === undefined
    ? await store.tasks.read(task.id)
    : { state: "failed", download: "none" };
}

function outputFolderOf({ stem, output_folder }: SubmittedTask): string {
  return stem === undefined ? resolve(output_folder) : dirname(stem);
}

function isOfWholeVideo({ is_batch }: Submission, task: SubmittedTask, home: string): boolean {
  if (task.is_export || !isWithin(home, outputFolderOf(task))) return false;
  if (task.request_facts?.options["frame_filter"] !== undefined) return false;
  // Labels alone are tracked to check a model.
  return is_batch || !/\.(slp|zip)$/i.test(task.package);
}
