/** Finds out from provenance records how predictions were made, and which labels their model learnt. */

import { dirname, join } from "node:path";
import { isJobId } from "../../base/id.ts";
import { PROVENANCE_NAME } from "../../sleap/runner/result_files.ts";
import { readProvenance, type RequestInfo, trackingRecord } from "../../results/provenance.ts";
import { namesIn } from "../../os/folder_content.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import type { LocalStore } from "../local/local_store.ts";
import { StudyDisk } from "../study/study_disk.ts";
import { locate } from "../study/video_search.ts";
import { probeSync } from "../../os/disk/probe.ts";

/** The frames that sleap-nn and SLEAP 1.4 have trained and validated a model on, saved next to it. */
const SAVED_LABELS = /^labels_(gt\.(train|val)|(train|val)_gt).*\.slp$/;

/** What this computer knows about earlier jobs. */
export type SubmittedJobs = Pick<
  LocalStore,
  "submission" | "tasks" | "publishedFolders" | "predictions"
>;

/** The result of the search for a model's labels. */
export interface TrainingLabels {
  readonly paths: readonly string[];
  /** The places that may hide further labels, each with the reason. */
  readonly unreadable: ReadonlyMap<string, string>;
}

/** Returns the request that made the predictions at `path`, if its record is still next to them. */
export async function requestOf(path: string): Promise<RequestInfo | undefined> {
  return (await trackingRecord(path))?.request;
}

/**
 * Returns the labels on this computer that the models of a prediction were trained on: the files saved
 * with each model, and the projects themselves, which may have been labelled further.
 *
 * @param near The folder of the predictions. If the project has moved, the others have moved with it.
 */
export async function trainingLabels(
  { models, model_job: job }: RequestInfo,
  history: SubmittedJobs,
  near: string,
): Promise<TrainingLabels> {
  await using disk = new StudyDisk(history.predictions);
  const unreadable = new Map<string, string>();
  const visit = (path: string): boolean => {
    const found = probeSync(path);
    if (found.state === "unknown") unreadable.set(path, found.reason);
    return found.state === "present";
  };
  const find = async (file: { readonly path: string }): Promise<string | undefined> => {
    const place = await locate(disk, file, near);
    if (place === undefined) visit(file.path);
    return place;
  };
  const folders: string[] = [];
  for (const file of models.files) {
    folders.push(dirname(await find(file) ?? file.path));
  }
  const trainings: (RequestInfo | undefined)[] = [];
  if (job !== undefined && isJobId(job)) {
    folders.push(...await history.publishedFolders(job));
    for (const { id, request_facts: info } of (await history.submission(job))?.tasks ?? []) {
      trainings.push(info);
      const { folder = "", files = [] } = await history.tasks.results(id) ?? {};
      folders.push(...files.map(({ path }) => dirname(join(folder, path))));
    }
  }
  const saved: string[] = [];
  for (const folder of new Set(folders)) {
    if (!visit(folder)) continue;
    const names = (await namesIn(folder)).filter((name) => SAVED_LABELS.test(name));
    saved.push(...names.map((name) => join(folder, name)));
    const record = await readProvenance(join(folder, PROVENANCE_NAME)) ??
      await readProvenance(join(dirname(folder), PROVENANCE_NAME));
    if (record && kindTraits(record.request.options["kind"]).trains) trainings.push(record.request);
  }
  for (const { path } of trainings.flatMap((training) => training?.inputs.files ?? [])) {
    const project = /\.slp$/i.test(path) ? await find({ path }) : undefined;
    if (project !== undefined) saved.push(project);
  }
  return { paths: [...new Set(saved)], unreadable };
}
