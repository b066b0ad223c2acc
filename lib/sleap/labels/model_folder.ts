/** Finds trained models on this computer and the files of each that prediction needs. */

import { basename, join, resolve } from "node:path";
import { readText, TextFileError } from "../../os/disk/text_file.ts";
import { pathKind } from "../../os/folder_content.ts";
import { isMisnamed } from "../../os/misnamed_file.ts";
import { isSystemFile } from "../../base/system_file.ts";
import { areSameStage, bodyPartCountIn, EXPORTED, modelTypeIn } from "../config/model_pipeline.ts";
import { readSavedTraining } from "../config/saved_training.ts";
import { writerVersion } from "../config/writer_version.ts";
import { SAFETENSORS_NAME } from "../runner/model_need.ts";
import type { ModelFiles } from "../runner/runner.ts";
import { type InputFile, InputRefused } from "./input_bundle.ts";

/** Maximum folder depth searched. */
const DEPTH_MAX = 4;
/** Maximum files and folders searched. */
const ENTRIES_MAX = 20_000;
/** A model's configuration has a few kilobytes. */
const CONFIG = { what: "model configuration", bytesMax: 1024 * 1024 };
/** Maximum conflicting models listed in an error. */
const LISTED_MAX = 10;
/** The checkpoints that a training can resume from, best first. */
const CHECKPOINTS = ["best.ckpt", "last.ckpt"] as const;

type ModelNames = Pick<ModelFiles, "isNeeded" | "isModel" | "wanted">;

/** The files that make a folder a model that a training can resume. */
export const CHECKPOINT_FILES: ModelNames = {
  isNeeded: (name) => CHECKPOINTS.some((checkpoint) => checkpoint === name),
  isModel: ({ length }) => length > 0,
  wanted: CHECKPOINTS.join(" or "),
};

/** A trained model. */
export interface TrainedModelFolder {
  /** Its folder on this machine. */
  readonly folder: string;
  /** The names of its files that a tracker needs. */
  readonly names: readonly string[];
}

/**
 * Returns the models in `folders`, each once, and checks that they form one pipeline.
 *
 * @throws {InputRefused} If a folder has no usable model, or two models do the same step.
 */
export async function selectModels(
  folders: readonly string[],
  files: ModelFiles,
): Promise<TrainedModelFolder[]> {
  const unique = new Map<string, TrainedModelFolder>();
  for (const folder of folders) {
    for (const model of await requireModels(folder, files)) {
      unique.set(await Deno.realPath(model.folder), model);
    }
  }
  const models: (TrainedModelFolder & { type: string | undefined })[] = [];
  for (const model of unique.values()) {
    const config = await readModelConfig(model);
    // A single model cannot conflict, so its configuration is left to the trainer to parse.
    const type = unique.size === 1 ? undefined : isExport(model) ? EXPORTED : modelTypeIn(config);
    models.push({ ...model, type });
  }
  const rivals = models.filter((one) =>
    models.some((other) => one !== other && areSameStage(one.type, other.type))
  );
  if (rivals.length === 0) return models;
  const listed = rivals.slice(-LISTED_MAX).map(({ folder, type }) => `${folder} (${type})`);
  const more = rivals.length > LISTED_MAX ? ` and ${rivals.length - LISTED_MAX} more` : "";
  throw new InputRefused(
    `These models cannot be used together: ${listed.join(", ")}${more}. ` +
      "Name one model, or one centroid model and one centered-instance model. " +
      "`sleap-rtc models` lists their names.",
  );
}

/** Returns the folder of a centroid model that needs a partner, and has none among `models`. */
export async function loneCentroidModel(
  [model, ...others]: readonly TrainedModelFolder[],
): Promise<string | undefined> {
  if (model === undefined || others.length > 0) return undefined;
  // An export holds a whole pipeline, and may keep the configuration of its first step.
  if (isExport(model)) return undefined;
  const config = await readModelConfig(model);
  // Parsing is slow, and the configurations of other types leave this head empty.
  const mayBeCentroid = /\bcentroid["']?\s*:(?!\s*null)/.test(config);
  if (!mayBeCentroid || modelTypeIn(config) !== "centroid") return undefined;
  // With one body part, the centroid is the whole pose.
  return readSavedTraining(config).skeleton.length === 1 ? undefined : model.folder;
}

/**
 * Returns a model's type, its run name and the version of sleap-nn that trained it, as far as its
 * files say.
 *
 * @throws {InputRefused} If its configuration cannot be read.
 */
export async function readModelInfo(
  model: TrainedModelFolder,
): Promise<Record<"type" | "runName" | "trainerVersion", string | undefined>> {
  const config = await readModelConfig(model);
  return {
    type: isExport(model) ? EXPORTED : modelTypeIn(config),
    runName: /\brun_name["']?[ \t]*:[ \t]*["']?([^"'\r\n]+)/.exec(config)?.[1],
    trainerVersion: writerVersion(config),
  };
}

/**
 * Returns a model's type and its number of body parts, as far as its files say.
 *
 * @throws {InputRefused} If its configuration cannot be read.
 */
export async function readModelOutput(
  model: TrainedModelFolder,
): Promise<{ readonly type: string | undefined; readonly bodyParts?: number | undefined }> {
  if (isExport(model)) return { type: EXPORTED };
  const config = await readModelConfig(model);
  return { type: modelTypeIn(config), bodyParts: bodyPartCountIn(config) };
}

function isExport({ names }: TrainedModelFolder): boolean {
  return names.some((name) => /\.(onnx|trt)$/.test(name));
}

/**
 * Checks every configuration file, and returns the training configuration or an empty string.
 *
 * @throws {InputRefused} If one cannot be read.
 */
export async function readModelConfig({ folder, names }: TrainedModelFolder): Promise<string> {
  let config = "";
  // Names are sorted, so training_config.yaml is read last.
  for (const name of names.filter((name) => /(_config|metadata)\.(json|ya?ml)$/.test(name))) {
    config = await readText(join(folder, name), CONFIG).catch((error: unknown) => {
      throw error instanceof TextFileError ? new InputRefused(error.message) : error;
    });
  }
  return config;
}

/**
 * Returns the model in `folder`, or else those below it, sorted by name. Follows symbolic links.
 * Subfolders of a model, such as `exported/`, are not further models.
 *
 * @throws {InputRefused} If a model file is a broken link, or the folder has too many files.
 */
export async function findModels(
  folder: string,
  { isNeeded, isModel }: ModelNames,
): Promise<TrainedModelFolder[]> {
  const models: TrainedModelFolder[] = [];
  const visited = new Set<string>();
  let entries = 0;
  const visit = async (path: string, depth: number): Promise<void> => {
    const real = await Deno.realPath(path);
    if (visited.has(real)) return;
    visited.add(real);
    const names: string[] = [];
    const folders: string[] = [];
    for await (const { name, isSymlink, isDirectory } of Deno.readDir(path)) {
      if (++entries > ENTRIES_MAX) {
        throw new InputRefused(
          `${folder} has more than ${ENTRIES_MAX} files. Name the model's own folder.`,
        );
      }
      const entry = join(path, name);
      if (isSystemFile(name) || !isNeeded(name) && isMisnamed(entry)) continue;
      const kind = isSymlink ? await pathKind(entry) : isDirectory ? "folder" : "file";
      if (kind === "folder" && depth < DEPTH_MAX && !name.startsWith(".")) folders.push(entry);
      if (kind === "folder" || !isNeeded(name)) continue;
      if (kind === undefined) {
        throw new InputRefused(`${entry} is a link to a missing file. Restore that file.`);
      }
      names.push(name);
    }
    if (isModel(names)) models.push({ folder: path, names: withOneWeights(names).toSorted() });
    else for (const inner of folders.toSorted()) await visit(inner, depth + 1);
  };
  await visit(folder, 0);
  return models;
}

/** sleap-nn 0.4 prefers the export and 0.3 the checkpoint, so with both the poses could depend on the worker. */
function withOneWeights(names: readonly string[]): readonly string[] {
  return names.includes("best.ckpt") ? names.filter((name) => name !== SAFETENSORS_NAME) : names;
}

/** The model's files to send, and the folder that they will be in among the job's inputs. */
export function modelInputs(
  { folder, names }: TrainedModelFolder,
  number: number,
): { readonly path: string; readonly files: readonly InputFile[] } {
  const label = basename(resolve(folder)).replace(/[^A-Za-z0-9._-]+/g, "-").replace(
    /^[^A-Za-z0-9]+/,
    "",
  );
  const path = `models/${number}${label === "" ? "" : `-${label.slice(0, 100)}`}`;
  const trimmed = path.replace(/\.+$/, "");
  const files = names.map((name) => ({ path: `${trimmed}/${name}`, local: join(folder, name) }));
  return { path: trimmed, files };
}

async function requireModels(path: string, files: ModelNames): Promise<TrainedModelFolder[]> {
  const kind = await pathKind(path);
  if (kind === undefined) {
    throw new InputRefused(`The model folder ${path} does not exist. Check the path.`);
  }
  if (kind === "file") throw new InputRefused(`${path} is a file. Name the model's folder.`);
  const models = await findModels(path, files);
  if (models.length > 0) return models;
  throw new InputRefused(
    `${path} contains no trained model (${files.wanted}). Name the folder of a finished training.`,
  );
}

/**
 * Returns the checkpoints that `path` means: the file itself, or one for each model below the folder.
 *
 * @throws {InputRefused} If there is none.
 */
export async function findCheckpoints(path: string): Promise<string[]> {
  const found = await pathKind(path);
  if (found === undefined) {
    throw new InputRefused(
      `The checkpoint or model folder ${path} does not exist. Check the path.`,
    );
  }
  if (found === "file") {
    if (path.endsWith(".ckpt")) return [path];
    throw new InputRefused(`${path} is not a checkpoint. Name a .ckpt file or a model folder.`);
  }
  const models = await requireModels(path, CHECKPOINT_FILES);
  return models.map(({ folder, names }) =>
    join(folder, CHECKPOINTS.find((name) => names.includes(name)) ?? CHECKPOINTS[0])
  );
}
