/**
 * Chooses the default destination of results: in the project's folder, where SLEAP looks for them.
 */

import { access, constants } from "node:fs/promises";
import { basename, dirname, resolve } from "node:path";
import { isSystemFile } from "../base/system_file.ts";
import type { SplitInfo } from "../results/provenance.ts";
import { type ResultLayout, withSeparateModels } from "../results/result_layout.ts";
import { diskAmount, freeBytes } from "../os/disk_space.ts";
import { startFolder } from "../os/start_folder.ts";
import type { JobSpec } from "../protocol/job/job_spec.ts";
import { decodeFileName } from "../text/name_encoding.ts";
import { runnerJobOf } from "../sleap/runner/registry.ts";
import { WARNINGS_NAME } from "../sleap/runner/result_files.ts";

/** Typical size of a model and its previews. Higher: more false warnings about disk space. */
const LOW_SPACE_BYTES = 200e6;

/** An output folder, and the arrangement of the results in it. */
export interface ResultPlace {
  readonly outputFolder: string;
  /** Absent if the folder is the job's own. */
  readonly layout?: ResultLayout;
}

/** The models that a training makes. */
export interface TrainedModels {
  /** Their types, in the order of their configurations. */
  readonly types: readonly string[];
  /** The number of user-labelled frames that they are trained on. */
  readonly labelledFrames: number;
  /** Absent if the runner takes no configurations. */
  readonly split?: SplitInfo | undefined;
  /** The runs of a sweep. */
  readonly sweptRuns?: readonly { readonly name: string; readonly type: string | undefined }[];
}

/** The facts that results are named after. */
export interface ResultNaming {
  readonly spec: JobSpec;
  /** Absent unless the job is a training. */
  readonly models?: TrainedModels;
  /** The user's name for the run. Defaults to a timestamp. */
  readonly runName?: string | undefined;
  /** Milliseconds since 1970. */
  readonly nowMs: number;
}

/**
 * Returns the default destination: in the project that `file` belongs to, or without a file, a new
 * folder in the current one.
 */
export async function resultPlaceFor(
  file: string | undefined,
  naming: ResultNaming,
): Promise<ResultPlace> {
  if (file !== undefined) {
    return { outputFolder: await projectFolderOf(file), layout: projectLayout(naming) };
  }
  return {
    outputFolder: `${decodeFileName(naming.spec.run_name)}_${runTimestamp(new Date(naming.nowMs))}`,
  };
}

/**
 * Returns SLEAP's names within the project's folder: `models/260807_175658.centroid.n=181` and
 * `predictions/mice.slp.260807_175658.predictions.slp`.
 */
export function projectLayout({ spec, models, runName, nowMs }: ResultNaming): ResultLayout {
  const name = decodeFileName(runName ?? runTimestamp(new Date(nowMs)));
  const predictions = `predictions/${basename(spec.package)}.${name}.`;
  if (models === undefined) return [{ from: "", to: predictions }];
  const { types, labelledFrames, sweptRuns } = models;
  if (sweptRuns !== undefined) {
    const runs = sweptRuns.map(({ name: run, type = types[0] }, index) => (
      { from: `${run}/`, to: `models/${name}.${index + 1}.${type}.n=${labelledFrames}/` }
    ));
    return [...runs, { from: "", to: `models/${name}.` }];
  }
  const folders = types.map((type) => `models/${name}.${type}.n=${labelledFrames}/`);
  const [first = `models/${name}/`] = folders;
  // Each model is in the folder of its log. Some runners write a single model without a folder.
  const trained = runnerJobOf(spec).logs.flatMap((places, index) => {
    const [, from] = /^output\/(.+\/)/.exec(places.at(-1) ?? "") ?? [];
    return from === undefined ? [] : [{ from, to: folders[index] ?? first }];
  });
  return withSeparateModels([
    { from: "predictions.", to: `${predictions}predictions.` },
    // These are the prediction's. Each model has its own in its folder.
    { from: WARNINGS_NAME, to: `${predictions}${WARNINGS_NAME}` },
    ...trained,
    { from: "", to: first },
  ]);
}

/** Returns a warning if the disk is nearly full. Otherwise that would only show hours later. */
export async function lowSpaceWarning(folder: string): Promise<readonly string[]> {
  const free = await freeBytes(resolve(folder));
  if (free >= LOW_SPACE_BYTES) return [];
  return [
    `Only ${diskAmount(free)} of disk space is free for ${folder}. ` +
    "Results that do not fit stay on the worker until you download them.",
  ];
}

/**
 * Returns the folder of `file` or its parent, whichever is writable and has a SLEAP project. The
 * parent counts because SLEAP also exports packages into `models`. Defaults to the current folder.
 */
export async function projectFolderOf(file: string): Promise<string> {
  const given = resolve(file);
  const folder = (await Deno.stat(given)).isDirectory ? given : dirname(given);
  for (const candidate of [folder, dirname(folder)]) {
    if (await isWritable(candidate) && await hasProject(candidate)) return candidate;
  }
  return startFolder();
}

/** Whether a folder has a SLEAP labels file, other than a package or predictions. */
export async function hasProject(folder: string): Promise<boolean> {
  for await (const { name, isFile } of Deno.readDir(folder)) {
    if (isFile && !isSystemFile(name) && /(?<!\.pkg|\.predictions)\.slp$/i.test(name)) return true;
  }
  return false;
}

async function isWritable(folder: string): Promise<boolean> {
  try {
    await access(folder, constants.R_OK | constants.W_OK);
    return true;
  } catch {
    // On any error the results go elsewhere, and their location is reported.
    return false;
  }
}

/** Formats the local time as `260131_142501`. */
export function runTimestamp(date: Date): string {
  const two = (part: number) => String(part % 100).padStart(2, "0");
  const day = [date.getFullYear(), date.getMonth() + 1, date.getDate()].map(two).join("");
  return `${day}_${[date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join("")}`;
}
