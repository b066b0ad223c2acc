/**
 * Converts a `sleap-nn train` command line to a job. Overrides are applied here, because workers
 * accept configurations and not command lines.
 */

import { basename, dirname, join, resolve } from "node:path";
import { z } from "zod";
import { UsageError } from "../base/usage_error.ts";
import { pathExistsSync } from "../os/disk/existence.ts";
import { FileSet } from "../os/disk/file_set.ts";
import { runNameOf } from "../protocol/given_name.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import { decode } from "../protocol/decoding/decode.ts";
import { type ClickLine, readClickLine } from "../planning/click_line.ts";
import { readConfig } from "../planning/config_option.ts";
import { asUsageError, filesReadBy, type PreparedJob } from "../planning/input_option.ts";
import { type ResultPlace, runTimestamp } from "../planning/result_place.ts";
import { type TrainingOptions } from "../planning/training_inputs.ts";
import { prepareTraining } from "../planning/training_request.ts";
import { overrideOf } from "../sleap/config/hydra_override.ts";
import { editYaml, readYaml } from "../sleap/config/yaml_text.ts";
import { readVideos } from "../sleap/labels/slp/video_list.ts";
import { viewerPortsSchema } from "./loss_viewer.ts";
import type { TrainerCall } from "./trainer_call.ts";

/** The options of `sleap-nn train`. */
export const GRAMMAR = {
  options: {
    config: 1,
    config_name: 1,
    config_dir: 1,
    video_paths: 1,
    video_path_map: 2,
    prefix_map: 2,
  },
  aliases: { "-c": "config_name", "-d": "config_dir", "-v": "video_paths" },
};
const YAML_FILE = /\.ya?ml$/;
const REPLACED_FILES = [
  "training_config.yaml",
  "initial_config.yaml",
  "training_log.csv",
  "last.ckpt",
];

/** sleap-nn treats an empty string and `None` as unset. */
const textSchema = z.union([z.string(), z.number()]).nullish()
  .transform((value) => String(value ?? "").replace(/^None$/, "") || undefined)
  .refine((text) => !text?.includes("${"), "Use a plain value instead of an interpolation");
const pathsSchema = z.preprocess((value) => [value].flat(), z.array(textSchema))
  .transform((paths) => paths.filter((path) => path !== undefined)).default([]);

/** The parts of a configuration that refer to this computer. */
const localSchema = z.object({
  data_config: z.object({ train_labels_path: pathsSchema, val_labels_path: pathsSchema }).nullish(),
  trainer_config: z.object({
    ckpt_dir: textSchema,
    run_name: textSchema,
    resume_ckpt_path: textSchema,
    visualize_preds_during_training: z.unknown().optional(),
    zmq: viewerPortsSchema.nullish(),
  }).nullish(),
});
type LocalSettings = z.infer<typeof localSchema>;
/** Where a training saves its model, and reports its progress. */
export type TrainerSettings = NonNullable<LocalSettings["trainer_config"]>;

/** The files of a training, and the configuration's text after the command line was applied. */
interface TrainingInputs
  extends Pick<TrainingOptions, "file" | "moreFiles" | "valLabels" | "gpus"> {
  readonly config: string;
  readonly configText: string;
  readonly movedVideos: readonly PathMap[];
}

/**
 * @param args The arguments after `train`.
 * @param gpus The number of GPUs. The configuration's own count is ignored, since it describes its
 *   author's machine.
 * @throws {UsageError} If the arguments or the configuration are invalid.
 */
export async function trainCall(args: readonly string[], gpus?: number): Promise<TrainerCall> {
  const line = readClickLine(args, GRAMMAR);
  const { config, overrides } = configNamedBy(line);
  const configText = applyOverrides(await readConfig(config), overrides, config);
  const local = localSettings(yamlValue(configText, config), config);
  const [file, ...moreFiles] = local.data_config?.train_labels_path ?? [];
  if (file === undefined) {
    throw new UsageError(
      `${config} names no training labels. ` +
        "Add 'data_config.train_labels_path=[labels.slp]' to the command.",
    );
  }
  const valLabels = local.data_config?.val_labels_path ?? [];
  const moved = await movedVideos(line, [file, ...moreFiles, ...valLabels]);
  const inputs = { config, configText, file, moreFiles, valLabels, movedVideos: moved, gpus };
  return trainingCall(inputs, local.trainer_config ?? {});
}

/** @throws {UsageError} If a path or a port in `value`, the content of `config`, is invalid. */
export function localSettings(value: unknown, config: string): LocalSettings {
  const local = decode(value, localSchema);
  if (local.ok) return local.value;
  throw new UsageError(`${local.reason} (${config})`);
}

/** Returns the call that saves a model where the settings of `trainer` say. */
export function trainingCall(
  { config, ...inputs }: TrainingInputs,
  trainer: Partial<TrainerSettings>,
): TrainerCall {
  const flags = {
    ...inputs,
    configs: [config],
    runner: "sleap-nn",
    runName: runNameOf(trainer.run_name ?? inputs.file),
    resume: trainer.resume_ckpt_path,
    predict: false,
  };
  const hasPreviews = trainer.visualize_preds_during_training === true &&
    Boolean(trainer.zmq?.publish_port);
  return {
    prepare: (maps, settings) => prepareTraining({ ...flags, maps }, settings),
    place: (job) =>
      modelPlace(
        resolve(trainer.ckpt_dir ?? ".", trainer.run_name ?? defaultName(job)),
        job,
        { config, hasPreviews },
      ),
    overwrites: (name) => REPLACED_FILES.includes(name),
    ending: "stop",
    viewer: trainer.zmq ?? {},
    hasPreviews,
  };
}

function configNamedBy({ options, positionals }: ClickLine) {
  const [first = "", ...rest] = positionals;
  if (YAML_FILE.test(first)) return { config: first, overrides: rest };
  const [path, name, folder = "."] = ["config", "config_name", "config_dir"]
    .map((option) => options.get(option)?.at(-1));
  const config = path ?? (name && join(folder, YAML_FILE.test(name) ? name : `${name}.yaml`));
  if (config) return { config, overrides: positionals };
  throw new UsageError("No configuration was given. Run `sleap-nn train CONFIG.yaml`.");
}

/** @throws {UsageError} If `text`, the content of `file`, is invalid. */
export function yamlValue(text: string, file: string): unknown {
  const read = readYaml(text);
  if ("value" in read) return read.value;
  throw new UsageError(`${file}, line ${read.line}: invalid YAML. ${read.reason}`);
}

function applyOverrides(text: string, overrides: readonly string[], file: string): string {
  // Parse the original first, so that a syntax error is reported with its true line number.
  yamlValue(text, file);
  const edits = overrides.map((word) => {
    const edit = overrideOf(word);
    if (edit !== undefined) return edit;
    throw new UsageError(
      `Invalid override \`${word}\`. Write it like trainer_config.max_epochs=5.`,
    );
  });
  try {
    return editYaml(text, edits);
  } catch (cause) {
    throw new UsageError(
      `An override does not match the structure of ${file}. Check the key names.`,
      {
        cause,
      },
    );
  }
}

/** Returns the video path replacements that the command line gives for `labels`. */
async function movedVideos({ options }: ClickLine, labels: readonly string[]): Promise<PathMap[]> {
  const pairs = [...options.get("video_path_map") ?? [], ...options.get("prefix_map") ?? []];
  const paths = options.get("video_paths") ?? [];
  for (const file of paths.length === 0 ? [] : labels) {
    const videos = await asUsageError(file, () => readVideos(file));
    if (videos.length !== paths.length) {
      throw new UsageError(
        `--video-paths needs one path per video in ${file}: ${videos.length} needed, ` +
          `${paths.length} given.`,
      );
    }
    pairs.push(
      ...videos.flatMap(({ files: [old] }, index) => old ? [old, paths[index] ?? ""] : []),
    );
  }
  return pairs.flatMap((from, index) =>
    index % 2 === 0 ? { from, to: resolve(pairs[index + 1] ?? "") } : []
  );
}

function defaultName({ models }: PreparedJob): string {
  return `${runTimestamp(new Date())}.${models?.types[0]}.n=${models?.labelledFrames}`;
}

/**
 * Chooses the model folder as sleap-nn does: reuses one that has no model, and otherwise adds a
 * number. It also adds a number if a result would overwrite the configuration or a checkpoint in
 * use.
 */
function modelPlace(
  wanted: string,
  job: PreparedJob,
  { config, hasPreviews }: { readonly config: string; readonly hasPreviews: boolean },
): ResultPlace {
  const { spec } = job;
  const inputs = new FileSet([config, ...filesReadBy(job)]);
  const hasInput = REPLACED_FILES.some((name) => inputs.find(join(wanted, name)));
  let folder = wanted;
  if (hasInput || pathExistsSync(join(wanted, "best.ckpt"))) {
    for (let number = 1; pathExistsSync(folder); number++) folder = `${wanted}-${number}`;
  }
  // Results are moved by the first two segments of their paths, so `./` makes a new folder appear
  // atomically. With previews, the folder already exists by then.
  const to = `${hasPreviews || pathExistsSync(folder) ? "" : "./"}${basename(folder)}/`;
  const layout = [{ from: `${spec.run_name}/`, to }, { from: "", to }];
  return { outputFolder: dirname(folder), layout };
}
