/** Tells which of this computer's jobs belong to the study that a command runs in. */

import { isJobId, type JobId } from "../../base/id.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import type { LocalStore } from "../local/local_store.ts";
import { resultsIn } from "./core/result_search.ts";
import { exportedAround, mayBeStudy } from "./core/study_folders.ts";
import { treeAround } from "./core/study_reach.ts";
import { provenanceOf } from "./core/record_lookup.ts";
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
  const [marked] = await study.decide(exportedAround, folder);
  if (marked === undefined && !await study.decide(mayBeStudy, folder)) return undefined;
  const job = await firstWithin(marked ?? folder, jobs, store);
  if (job !== undefined) return { home: marked ?? folder, job };
  // The study may have been moved or copied, or this may be one of its subfolders.
  const { top: home, folders } = await study.decide(treeAround, folder);
  const makers = new Set<JobId>();
  let hasResults = false;
  for (const inner of folders) {
    for (const file of await study.decide(resultsIn, inner)) {
      hasResults = true;
      const id = (await study.decide(provenanceOf, file))?.job_id ?? "";
      if (isJobId(id)) makers.add(parentJobId(jobOfRunId(id)));
    }
  }
  if (marked === undefined && !hasResults) return undefined;
  return { home: marked ?? home, job: jobs.find((id) => makers.has(parentJobId(id))) };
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
