/** Expands the arguments of `track` into input files and model folders. */

import { readdirSync, statSync } from "node:fs";
import { basename, dirname, relative, resolve } from "node:path";
import { badInput, UsageError } from "../base/usage_error.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { isMisnamed } from "../os/misnamed_file.ts";
import { commonFolder, pathKey, withSlashes } from "../os/platform/paths.ts";
import { fromStartFolder } from "../os/start_folder.ts";
import { isStorageFolder, isSystemFile } from "../base/system_file.ts";
import { TASKS_MAX } from "../protocol/job/task.ts";
import { CHECKPOINT_FILES, findModels } from "../sleap/labels/model_folder.ts";
import { runnerCalled } from "../sleap/runner/registry.ts";
import { isRenderedVideo } from "../sleap/runner/result_files.ts";
import type { ModelFiles } from "../sleap/runner/runner.ts";
import { FOLDER_VIDEO, readFolderContents } from "./folder_contents.ts";
import {
  type FolderOptions,
  isLabelsName,
  type LeftOut,
  leftOutNotes,
  readFolderInput,
} from "./folder_input.ts";
import { asUsageError } from "./input_option.ts";
import { withoutSystemFiles } from "./system_arguments.ts";

/** The name of a file that lists inputs. */
export const LIST_FILE = /\.(txt|csv|tsv|lst|list)$/i;
/**
 * Maximum number of files of a resumed batch, including the finished ones. Higher: a wrong list takes
 * longer to refuse. Lower: large studies must be split.
 */
export const RESUMED_FILES_MAX = 100_000;

/** The inputs of a `track` command. */
export interface NamedFiles {
  /**
   * Without duplicates, in the given order. A folder's videos are in natural order: 2 before 10.
   */
  readonly files: readonly string[];
  /** Whether this is a single job. A list or a folder of videos is a batch, even with one video. */
  readonly isOne: boolean;
  /** Sentences for the user about how folders were read. */
  readonly notes: readonly string[];
  /** With `recursive`, each file's folder within the folder that holds all arguments. */
  readonly subfolders?: readonly string[];
}

/** Returns whether a value of `--model` can only be a name, because there is no such path. */
export function isModelName(text: string): boolean {
  return basename(text) === text && !isVisibleSync(fromStartFolder(text));
}

/**
 * Returns whether a value of `--model` has to be looked up. A folder with a model wins over a name,
 * but one without a model, such as the output of `--output second`, does not.
 *
 * @throws {UsageError} If such a folder cannot be searched.
 */
export function needsLookup(text: string, runner: string): Promise<boolean> {
  return isNameAmong(text, runnerCalled(runner)?.modelFiles);
}

/**
 * Returns the same for a value of `--resume`. A checkpoint is enough to make a folder win.
 *
 * @throws {UsageError} If such a folder cannot be searched.
 */
export async function needsResumeLookup(text: string): Promise<boolean> {
  return !text.endsWith(".ckpt") && await isNameAmong(text, CHECKPOINT_FILES);
}

async function isNameAmong(
  text: string,
  files: typeof CHECKPOINT_FILES | undefined,
): Promise<boolean> {
  if (isModelName(text)) return true;
  const path = fromStartFolder(text);
  if (basename(text) !== text || /^\.*$/.test(text) || !files || !isFolder(path)) return false;
  return (await asUsageError(text, () => findModels(path, files))).length === 0;
}

/**
 * Moves model folders from the inputs to the models. A shell expands `--model models/*` into one
 * option value followed by positional arguments.
 *
 * @throws {UsageError} If no input is left, or an exported package may be either.
 */
export async function separateModels(
  given: { readonly files: readonly string[]; readonly models: readonly string[] },
  modelFiles: ModelFiles,
): Promise<{ readonly files: string[]; readonly models: string[] }> {
  const parents = new Set(given.models.map((model) => dirname(pathKey(model))));
  const files: string[] = [];
  const models = [...given.models];
  for (const path of given.files) {
    const parent = dirname(pathKey(path));
    const mayBeFromGlob = given.files.length > 1 && parents.has(parent);
    if (mayBeFromGlob && isSystemFile(basename(path))) continue;
    if (await asUsageError(path, () => isModelFolder(path, modelFiles, mayBeFromGlob))) {
      models.push(path);
    } else if (mayBeFromGlob && /[\\/]models$/.test(parent) && !FOLDER_VIDEO.test(path)) {
      throw badInput(
        `${path} is among the models but is not one. Use --model latest, or name each folder.`,
      );
    } else files.push(path);
  }
  if (files.length > 0) return { files, models: withoutSystemFiles(models) };
  throw new UsageError("All arguments are model folders. Also name the video or labels to track.");
}

async function isModelFolder(
  path: string,
  files: ModelFiles,
  mayBeFromGlob: boolean,
): Promise<boolean> {
  if (!isFolder(path)) return false;
  const names = filesIn(path);
  if (names.some((name) => FOLDER_VIDEO.test(name))) return false;
  // An unfinished training counts too, so that it is reported as a model without weights.
  const needed = names.filter(files.isNeeded);
  if (files.isModel(needed) || mayBeFromGlob && needed.length > 0) return true;
  if (!mayBeFromGlob || names.some(isLabelsName)) return false;
  const { below } = await readFolderContents(path, "survey");
  if (below.some(({ videos }) => videos.length > 0)) return false;
  return (await findModels(path, files)).length > 0;
}

/**
 * Expands lists and folders of videos.
 *
 * @throws {UsageError} If one of several files is missing, or a list or folder cannot be used.
 */
export async function namedFiles(
  named: readonly string[],
  options: FolderOptions & { readonly resume?: boolean | undefined } = {},
): Promise<NamedFiles> {
  if (options.recursive && options.needsLabels) {
    throw new UsageError(
      "--recursive finds videos, but these options need labels. Name the .slp files, and remove --recursive.",
    );
  }
  const filesMax = options.resume ? RESUMED_FILES_MAX : TASKS_MAX;
  const files = new Map<string, string>();
  const notes: string[] = [];
  const leftOut: LeftOut[] = [];
  const roots = new Set<string>();
  let isOne = named.length === 1;
  for (const argument of named) {
    // A wildcard also matches the records, rendered videos and a study's table among the results.
    const isResult = argument.endsWith(".provenance.json") ||
      isRenderedVideo(withSlashes(argument)) ||
      (options.recursive && /^quality(\.job-[\w.]+)?\.csv$/.test(basename(argument)));
    if (!isOne && isResult) continue;
    if (!isOne && isStorageFolder(basename(argument))) {
      notes.push(
        `Not tracking ${argument}, a folder of the storage system. To track it, name it alone.`,
      );
      continue;
    }
    if (!isOne && isSystemFile(basename(argument))) continue;
    // A single job reports its missing input itself, and a batch each misnamed one.
    if (!isOne && !isVisibleSync(argument) && !isMisnamed(argument)) {
      throw badInput(`${argument} does not exist. Check the path.`);
    }
    const listed = LIST_FILE.test(argument) && !isFolder(argument)
      ? await (await import("./video_list_file.ts")).readVideoList(
        argument,
        filesMax,
        (note) => notes.push(note),
      )
      : undefined;
    for (const path of new Set(withoutSystemFiles(listed ?? [argument]))) {
      const folder = isFolder(path) ? await readFolderInput(path, options) : undefined;
      const videos = folder?.videos;
      notes.push(...folder?.notes ?? []);
      leftOut.push(...folder?.leftOut ?? []);
      roots.add(videos === undefined ? dirname(resolve(path)) : resolve(path));
      if (listed !== undefined || videos !== undefined) isOne = false;
      for (const file of videos ?? [path]) files.set(pathKey(file), file);
      if (files.size > filesMax) {
        const resume = options.resume ? "" : ", or add --resume if some are already tracked";
        throw badInput(
          `One command tracks at most ${filesMax} files. Name fewer at a time${resume}.`,
        );
      }
    }
  }
  if (files.size === 0) {
    throw badInput(
      "All arguments are provenance records, rendered videos or system files. " +
        "Name videos or labels.",
    );
  }
  notes.push(...leftOutNotes(leftOut, new Set(files.keys())));
  const inputs = { files: [...files.values()], isOne, notes };
  if (!options.recursive) return inputs;
  const root = commonFolder([...roots]);
  const subfolders = inputs.files.map((file) => dirname(resolve(file)))
    .map((folder) => withSlashes(root === undefined ? folder : relative(root, folder)));
  return { ...inputs, subfolders };
}

/**
 * Takes the place of {@linkcode namedFiles} for a watch, which lists its folders by itself.
 *
 * @throws {UsageError} If an argument is no folder, or the options do not work on videos.
 */
export function watchedFolders(
  named: readonly string[],
  { needsLabels }: FolderOptions = {},
): Promise<NamedFiles> {
  if (needsLabels) {
    throw new UsageError(
      "--watch tracks videos. Give --model, and remove the options that need labels, such as --only.",
    );
  }
  const other = named.find((path) => !isFolder(path));
  if (other !== undefined) throw notAFolder(other);
  return Promise.resolve({ files: named, isOne: false, notes: [] });
}

/** Returns whether an input is a video file, and not labels, a project or a sequence of images. */
export function isVideoInput(path: string): boolean {
  return !/\.(slp|zip)$/i.test(path) && !isFolder(path);
}

/** The error for a path that cannot be watched. */
export function notAFolder(path: string): UsageError {
  return badInput(`--watch needs a folder, which ${path} is not.`);
}

/** Skips hidden files and system files. */
function filesIn(folder: string): string[] {
  try {
    return readdirSync(folder, { withFileTypes: true })
      .filter((entry) => !entry.isDirectory()).map(({ name }) => name)
      .filter((name) => !name.startsWith(".") && !isSystemFile(name));
  } catch (cause) {
    throw new UsageError(`Cannot read the folder ${folder}`, { cause, kind: "bad_input" });
  }
}

function isFolder(path: string): boolean {
  return isVisibleSync(path) && statSync(path).isDirectory();
}
