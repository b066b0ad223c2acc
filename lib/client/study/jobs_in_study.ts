/** Tells which of this computer's jobs belong to the study that a command runs in. */

import type { JobId } from "../../base/id.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { LocalStore } from "../local/local_store.ts";
import { taskOf } from "./core/job_record.ts";
import { isInside } from "./core/scan.ts";
import { markedHome, mayBeStudy } from "./study_folders.ts";
import { StudyState } from "./study_state.ts";

/** A folder with results, and the newest job that belongs to it. */
export interface StudyOfFolder {
  readonly home: string;
  /** Absent if other computers have submitted all its jobs. */
  readonly job: JobId | undefined;
}

/**
 * A job belongs to a study if that holds its input or its results. Returns `undefined` outside a study.
 *
 * @param jobs The candidates, newest first.
 */
export async function lastJobOfStudy(
  folder: string,
  jobs: readonly JobId[],
  store: LocalStore,
): Promise<StudyOfFolder | undefined> {
  await using study = new StudyState(store.predictions);
  const marked = await markedHome(study.disk, folder);
  if (marked === undefined && !await mayBeStudy(study.disk, folder)) return undefined;
  const job = await firstWithin(marked ?? folder, jobs, store);
  if (job !== undefined) return { home: marked ?? folder, job };
  // The study may have been moved or copied, or this may be one of its subfolders.
  const { scan } = await study.around(folder);
  const results = scan.results.filter(({ path }) => isInside(scan, path));
  if (marked === undefined && results.length === 0) return undefined;
  const makers = new Set(results.flatMap(({ job }) => taskOf(job) ?? []).map(parentJobId));
  return { home: scan.home, job: jobs.find((id) => makers.has(parentJobId(id))) };
}

async function firstWithin(
  home: string,
  jobs: readonly JobId[],
  store: LocalStore,
): Promise<JobId | undefined> {
  const summaries = await store.summaries(() => {});
  const isHere = (path: string | null | undefined) => Boolean(path && isWithin(home, path));
  for (const id of jobs) {
    const { folders = [], singleFolder } = summaries.get(parentJobId(id)) ?? {};
    if ([...folders, singleFolder].some(isHere)) return id;
    const [task] = (await store.submission(parentJobId(id)))?.tasks ?? [];
    if (isHere(task?.request_facts?.inputs.files[0]?.path)) return id;
    const folder = task?.output_folder ?? (await store.tasks.read(id)).run?.output_folder;
    if (isHere(folder)) return id;
  }
  return undefined;
}
