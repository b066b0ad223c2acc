/**
 * Translates an old client's package into `train` and `track` command lines. Its script is only
 * read: configuration names, paths and a few known options are taken from it.
 */

import { basename, dirname, extname, join, resolve } from "node:path";
import { z } from "zod";
import { quote } from "../base/text.ts";
import { badInput, type UsageError } from "../base/usage_error.ts";
import { videoPattern } from "../base/video_type.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { readText } from "../os/disk/text_file.ts";
import { isWithin } from "../os/platform/paths.ts";
import { readConfig } from "../planning/config_option.ts";
import { configuredFiles } from "../planning/config_paths.ts";
import type { PreparedJob } from "../planning/input_option.ts";
import { SENT_KEYS } from "../sleap/config/config_files.ts";
import { readYaml } from "../sleap/config/yaml_text.ts";
import { MODELS_MAX } from "../sleap/runner/sleap_nn_job.ts";

/** Set for a bridge's `train` and `track`: the only folder whose files the job may contain. */
export const CLIENT_PACKAGE_VARIABLE = "SLEAP_RTC_LEGACY_PACKAGE";

/** One job of a package. */
export interface PackageJob {
  /** The model's folder among the results, or the file name of the predictions. */
  readonly name: string;
  readonly args: readonly string[];
}

const SCRIPT = { what: "script", bytesMax: 64 * 1024 };
const TRAIN_LINE = /^[ \t]*sleap-(?:nn[ \t]+)?train[ \t](?:.*[ \t])?--config-name[ \t]+(\S+)/gm;
const TRACK_LINE = /^[ \t]*sleap-nn[ \t]+track[ \t]+(.+)/gm;
/** Lists of paths and archives are left out, because `track` would follow them. */
const TRACKED_FILE = videoPattern("bridged");
const OUTSIDE_FILES =
  "The job refers to files outside its package. Embed the frames in a .pkg.slp file, and use " +
  "relative paths in the configuration";

const labelsSchema = z.object({
  data_config: z.object({
    train_labels_path: z.string().transform((path) => [path]).or(z.array(z.string()).min(1)),
  }),
});

/**
 * The jobs of a package that was unpacked into `folder`.
 *
 * @param fileName The ZIP file's name. The package is in a folder of that name, or at the top.
 * @throws {UsageError} If the package is incomplete, or names something outside itself.
 */
export async function jobsInPackage(
  kind: "train" | "track",
  folder: string,
  fileName: string,
): Promise<PackageJob[]> {
  const scriptName = `${kind}-script.sh`;
  const root = [join(folder, basename(fileName, ".zip")), folder]
    .find((root) => isWithin(folder, root) && isVisibleSync(join(root, scriptName)));
  if (root === undefined) throw refused(`The package has no ${scriptName}`);
  const script = (await readText(join(root, scriptName), SCRIPT)).replace(/\\\r?\n/g, " ");
  const lines = [...script.matchAll(kind === "train" ? TRAIN_LINE : TRACK_LINE)]
    .map(([, rest = ""]) => rest.trim());
  const linesMax = kind === "train" ? MODELS_MAX : 1;
  if (lines.length === 0 || lines.length > linesMax) {
    const allowed = linesMax === 1 ? "one is" : `1 to ${linesMax} are`;
    throw refused(
      `${scriptName} has ${lines.length} sleap-nn ${kind} commands; ${allowed} allowed`,
    );
  }
  if (kind === "track") return lines.map((line) => trackingJob(root, line));
  const jobs = await Promise.all(lines.map((configName) => trainingJob(root, configName)));
  if (new Set(jobs.map(({ name }) => name)).size === jobs.length) return jobs;
  throw refused(`Two configurations in ${scriptName} have the same name`);
}

async function trainingJob(root: string, configName: string): Promise<PackageJob> {
  // Hydra adds the extension if it is missing.
  const config = inPackage(root, /\.ya?ml$/.test(configName) ? configName : `${configName}.yaml`);
  const yaml = readYaml(await readConfig(config));
  if ("reason" in yaml) throw refused(`${configName}, line ${yaml.line}: ${yaml.reason}`);
  const labels = labelsSchema.safeParse(yaml.value).data?.data_config.train_labels_path;
  if (labels === undefined || !labels.every((path) => path.endsWith(".slp"))) {
    throw refused(`data_config.train_labels_path in ${configName} must name .slp files`);
  }
  const name = basename(configName, extname(configName));
  const files = labels.map((path) => inPackage(root, path));
  return { name, args: ["train", ...files, `--config=${config}`, `--run-name=${name}`] };
}

/**
 * Accepts the options that the original's client writes. Like its worker, it supports no quoting.
 */
function trackingJob(root: string, line: string): PackageJob {
  const words = line.split(/\s+/);
  const args: string[] = [];
  let data: string | undefined;
  let name = "predictions.slp";
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (word === "--only_suggested_frames") args.push("--only=suggested");
    else if (word === "--data_path") data = words.shift();
    else if (word === "--model_paths") args.push(`--model=${inPackage(root, words.shift() ?? "")}`);
    else if (word === "-o") name = words.shift()?.split(/[\\/:]/).at(-1) || name;
    else throw refused(`track-script.sh has the unsupported argument ${quote(word)}`);
  }
  if (data === undefined || !TRACKED_FILE.test(data)) {
    throw refused("--data_path in track-script.sh must name a .slp file or a video");
  }
  // The original's client cannot turn this option off, and a video has no suggestions.
  const options = /\.slp$/i.test(data) ? args : args.filter((arg) => !arg.startsWith("--only"));
  return { name, args: ["track", inPackage(root, data), ...options] };
}

/** An unpacked archive has no links, so comparing paths is enough. */
function inPackage(root: string, path: string): string {
  const local = resolve(root, path);
  if (local !== root && isWithin(root, local) && isVisibleSync(local)) return local;
  throw refused(`${quote(path)} is not in the package. Add it, and use a relative path`);
}

/**
 * Must precede the job's preparation, which reads these files, and whose errors describe them.
 *
 * @throws {UsageError} If a configuration names a file outside `folder`, whether or not that exists.
 */
export async function requireOwnFiles(configs: readonly string[], folder: string): Promise<void> {
  for (const config of configs) {
    const text = await readConfig(config);
    const files = [...SENT_KEYS, "data_config.val_labels_path"]
      .flatMap((key) => configuredFiles(text, key, dirname(config)))
      .map(({ path, local }) => local ?? resolve(dirname(config), path));
    if (!files.every((file) => isWithin(folder, file))) throw refused(OUTSIDE_FILES);
  }
}

/**
 * A bridge submits jobs with the rights of the worker's user. Without this check, a configuration or
 * a video path could put that user's files into the job.
 *
 * @throws {UsageError} If the job would read a file outside `folder`, or an external video.
 */
export function requireSelfContained(job: PreparedJob, folder: string): void {
  const files = [job.packagePath, ...job.others.map(({ local }) => local)]
    .map((file) => job.madeOf?.get(file) ?? file);
  const hasVideos = job.videos?.some(({ isNeeded, local }) => isNeeded || local !== undefined);
  if (!hasVideos && files.every((file) => isWithin(folder, resolve(file)))) return;
  throw refused(OUTSIDE_FILES);
}

function refused(sentence: string): UsageError {
  return badInput(`${sentence}.`);
}
