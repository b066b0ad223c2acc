/** Names studies, videos and models as their users know them, for every front end. */

import { isJobId, type JobId } from "../../base/id.ts";
import { count } from "../../text/amount.ts";
import { runNameOf } from "../../protocol/given_name.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import type { TaskInfo } from "../../protocol/job/task.ts";

/** The names that are kept of an absolute path, as in `…/ctrl/day1/top.mp4`. */
const PATH_NAMES_MAX = 3;

/** Splits a path of any system, because another computer may have submitted it. */
export function pathNames(path: string): string[] {
  return path.split(/[/\\]/);
}

/** Returns the folders that all paths begin with. */
export function sharedFolders(paths: readonly string[]): string[] {
  const [first = [], ...others] = paths.map((path) => pathNames(path).slice(0, -1));
  const differsAt = first.findIndex((name, at) => others.some((folders) => folders[at] !== name));
  return differsAt < 0 ? first : first.slice(0, differsAt);
}

/** Returns a relative path as it was typed, and the end of an absolute one. */
export function videoTitle(path: string): string {
  const names = pathNames(path);
  const isLong = /^([A-Z]:)?[/\\]/i.test(path) && names.length > PATH_NAMES_MAX + 1;
  return isLong ? `…/${names.slice(-PATH_NAMES_MAX).join("/")}` : path;
}

/**
 * Returns the title of a prediction without `--run-name`: its video, or the folder of a batch. Its run
 * name is only a file name, which all videos of a study may have.
 *
 * @param paths The full path of each input, if this computer has submitted them.
 */
export function predictionTitle(
  tasks: readonly TaskInfo[],
  paths: readonly string[] | undefined,
  isBatch: boolean,
): string | undefined {
  const [first] = tasks;
  const [path] = paths ?? (first?.part ? [] : [first?.name]);
  if (!first || !kindTraits(first.kind).predicts || path === undefined) return undefined;
  const runName = first.part?.job_name ?? first.run_name;
  if (![path, first.name].some((one) => runNameOf(pathNames(one).at(-1) ?? "") === runName)) {
    return undefined;
  }
  if (!isBatch) return videoTitle(path);
  return batchFolderName(paths ?? tasks.map(({ name }) => name), first.subfolder) ??
    count(first.count, "video");
}

/**
 * Returns the name of the folder that has all videos of a batch, if their paths tell it.
 *
 * @param subfolder That of the first video. A recursive batch may have all its videos in one.
 */
function batchFolderName(
  paths: readonly string[],
  subfolder: string | undefined,
): string | undefined {
  const depth = subfolder ? pathNames(subfolder).length : 0;
  const name = sharedFolders(paths).slice(0, pathNames(paths[0] ?? "").length - 1 - depth).at(-1);
  return name === undefined || /^(\.{0,2}|[A-Z]:)$/i.test(name) ? undefined : name;
}

/** Removes the number and type that the models of a pair or sweep add to their job's run name. */
export function trainingName(runName: string): string {
  return runName.replace(/(?<=.)\.\d+(\.[a-z_]+)?$/, "");
}

/** The part of a provenance record that names a prediction's model. */
export interface NamedModel {
  readonly model_name?: string | undefined;
  readonly model_job?: string | undefined;
  readonly models: { readonly files: readonly { readonly path: string }[] };
}

/** The part of a training's task that names its model. */
export type NamedTraining = Pick<TaskInfo, "part" | "run_name">;

/** Returns the name of the model that a prediction uses, as `models` lists it. */
export function modelName(
  { model_name, model_job, models }: NamedModel,
  trainingOf: (id: JobId) => NamedTraining | undefined,
): string | undefined {
  if (model_name !== undefined) return model_name;
  const names = models.files.map(({ path }) => {
    // The steps of a downloaded publication are in numbered subfolders.
    const folder = pathNames(path).slice(0, -1).findLast((name) => !/^\d$/.test(name)) ?? "";
    return /^(.+?)(?:\.\d\.[a-z_]+$|(?:\.[a-z_]+)?\.n=\d+)/.exec(folder)?.[1] ?? folder;
  });
  if (names.length > 0) return [...new Set(names)].join(" + ");
  const training = model_job && isJobId(model_job) ? trainingOf(model_job) : undefined;
  return training?.part?.job_name ?? training?.run_name ?? model_job;
}
