/**
 * Selects and validates a training's configurations: named ones, bundled ones, or SLEAP's defaults.
 */

import { basename, dirname, resolve } from "node:path";
import { badInput, UsageError } from "../base/usage_error.ts";
import { mayLookUp } from "../os/disk/confinement.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { readText, TextFileError } from "../os/disk/text_file.ts";
import { trainedColour, withConversion } from "../sleap/config/colour_config.ts";
import { SENT_KEYS, type UploadedKey } from "../sleap/config/config_files.ts";
import { type DefaultConfig, defaultConfigs } from "../sleap/config/default_config.ts";
import { settingsIn } from "../sleap/config/legacy_config.ts";
import type { PipelineType } from "../sleap/config/model_pipeline.ts";
import { withoutHeldOutFiles } from "../sleap/config/saved_training.ts";
import { compareModels, readTrainingConfig } from "../sleap/config/training_config.ts";
import { withoutKey } from "../sleap/config/wandb.ts";
import { editYaml, readYaml, valueAt } from "../sleap/config/yaml_text.ts";
import { videoColours } from "../sleap/labels/data_set/video_origin.ts";
import type { InputBundle, InputFile } from "../sleap/labels/input_bundle.ts";
import type { PackageDetails } from "../sleap/labels/training_package.ts";
import { LabelTable } from "../sleap/labels/slp/label_table.ts";
import { withLabelsFile } from "../sleap/labels/slp/labels_file.ts";
import { CONFIG_BYTES_MAX, MODELS_MAX } from "../sleap/runner/sleap_nn_job.ts";
import {
  type ConfiguredFile,
  configuredFiles,
  filesNamedIn,
  type NamedFile,
} from "./config_paths.ts";
import type { LabelsInfo } from "./further_labels.ts";
import { findCrowd } from "./label_requirements.ts";

/** The weights that sleap-nn, its exports and SLEAP 1.4 leave in a model's folder. */
const WEIGHTS =
  /\.ckpt$|^model\.(onnx|trt|safetensors)$|^((best|final|initial|latest)_model|model\.epoch\d+)\.h5$/i;
/** The configurations that a trainer saves in a model's folder. */
const SAVED_CONFIG = /^(training|initial)_config\./;
/** The name of a model on Hugging Face, with or without its owner. */
const HUB_NAME = /^(\w[\w.-]*\/)?\w[\w.-]*$/;

/** A model whose training is resumed. */
export interface ResumedModel {
  readonly checkpoint: string;
  /** The configuration next to the checkpoint, if there is one. */
  readonly config?: { readonly file: string; readonly text: string };
  readonly modelType?: string | undefined;
}

/** A validated configuration. */
export interface ConfigSource {
  /** Its origin, for display. */
  readonly file: string;
  readonly text: string;
  readonly modelType: string;
  readonly epochsMax: number | undefined;
  /** The local files that it refers to. */
  readonly files: readonly NamedFile[];
  /** The training labels that it lists. The job's own replace them. */
  readonly listedLabels?: readonly ConfiguredFile[];
  /** The checkpoint on this computer that its model resumes from. */
  readonly checkpoint?: string;
  /** Set if the text was changed to convert all frames. */
  readonly conversion?: "grey" | "colour";
  /** Set if it is one of SLEAP's defaults, and so has no file. */
  readonly isDefault?: true;
}

/** The command-line options that affect the configurations. */
interface ConfigContext {
  readonly configs: readonly string[];
  /** Replaces the text of the only configuration. */
  readonly text?: string | undefined;
  readonly hasValidation: boolean;
  /** Asks for the defaults of this pipeline, whatever the folder or archive contains. */
  readonly type?: PipelineType | undefined;
  readonly resumed: readonly ResumedModel[];
}

/**
 * Returns the configurations to train with. `--config` takes precedence, then a resumed model's
 * own, then those in the folder or archive, then SLEAP's defaults. Unless they were named, centroid
 * models come first. Each converts its frames if the videos are both grey and colour.
 *
 * @throws {UsageError} If one is unreadable or invalid.
 */
export async function configsOf(
  given: ConfigContext,
  bundle: InputBundle,
  labels: LabelsInfo,
): Promise<readonly ConfigSource[]> {
  const configs = await chosenConfigs(given, bundle, labels);
  const colours = await coloursOf(labels);
  return configs.map((config) => {
    const saved = given.resumed.find(({ checkpoint }) => checkpoint === config.checkpoint)?.config;
    // The weights of a checkpoint fit only the channels that it was trained with.
    const isRecorded = saved && basename(saved.file) === "training_config.yaml";
    const trained = isRecorded && colours.size > 0 ? trainedColour(saved.text) : undefined;
    const colour = trained ?? "colour";
    const isMixed = new Set([...colours, ...trained ? [trained] : []]).size > 1;
    const text = isMixed ? withConversion(config.text, colour) : undefined;
    return text === undefined ? config : { ...config, text, conversion: colour };
  });
}

async function chosenConfigs(
  given: ConfigContext,
  bundle: InputBundle,
  labels: LabelsInfo,
): Promise<readonly ConfigSource[]> {
  const [info] = labels.training;
  if (Math.max(given.configs.length, given.resumed.length) > MODELS_MAX) {
    throw new UsageError(
      `One job trains at most ${MODELS_MAX} models. Give fewer --config or --resume options.`,
    );
  }
  if (given.type !== undefined) {
    if (given.configs.length + given.resumed.length === 0) {
      return await defaultSources(labels, given.type);
    }
    throw new UsageError("--config and --resume set the type of model themselves. Remove --type.");
  }
  const sources = given.configs.length > 0
    ? given.configs.map((local) => ({ path: local, local }))
    : await configsAmong(bundle);
  const configs: ConfigSource[] = [];
  for (const { path, local } of sources) {
    const text = given.text ?? await readConfig(local);
    if (given.configs.length === 0 && !looksLikeTrainingConfig(text)) continue;
    configs.push(checkedConfig({ file: path, local, text, index: configs.length }, given, info));
  }
  if (given.configs.length > 0) return withCheckpoints(configs, given.resumed);
  const own = given.resumed.map((model, at) =>
    savedConfig(model, configs.length + at, given, info)
  );
  const others = configs.filter((one) => !own.some(({ modelType }) => modelType === one.modelType));
  // Configurations that describe none of the resumed models belong to another training.
  const found = own.length > 0 && others.length === configs.length ? own : [...own, ...others];
  if (found.length > 0) {
    return found.toSorted((one, other) => compareModels(one.modelType, other.modelType));
  }
  return await defaultSources(labels, undefined);
}

/** Returns SLEAP's default configurations for a pipeline, or for the one that suits the labels. */
export async function defaultsFor(
  labels: LabelsInfo,
  type: PipelineType | undefined,
): Promise<readonly DefaultConfig[]> {
  const { training, training: [first], validation } = labels;
  const posed = [...training, ...validation].filter(({ instances }) => instances > 0);
  const animals = Math.max(
    type === undefined ? (await findCrowd(labels))?.animals ?? 0 : 0,
    ...posed.map(({ instances, labelledFrames }) => Math.ceil(instances / labelledFrames)),
  );
  if (type === undefined && posed.length === 0) await requireCentroids(first.path);
  const hasNegativeFrames = training.some(({ negativeFrames }) => negativeFrames > 0);
  const configs = defaultConfigs({ animals, nodes: first.nodes.length, hasNegativeFrames }, type);
  const isMixed = (await coloursOf(labels)).size > 1;
  return configs.map((config) => ({
    ...config,
    text: isMixed && withConversion(config.text, "colour") || config.text,
  }));
}

/** @throws {UsageError} If the labels have only boxes, masks or regions, for which there is no default. */
async function requireCentroids(path: string): Promise<void> {
  if (await withLabelsFile(path, "r", (file) => LabelTable.open(file, "centroids")?.rows)) return;
  throw badInput(
    `${path} has no poses or centroids, so no default model suits it. ` +
      "Add --config with a model for its boxes or masks.",
  );
}

/** Returns the kinds of video that have labelled frames. */
async function coloursOf({ training, validation }: LabelsInfo): Promise<Set<"grey" | "colour">> {
  const colours = new Set<"grey" | "colour">();
  for (const { path, videos } of [...training, ...validation]) {
    const own = await withLabelsFile(path, "r", (file) => videoColours(file, path));
    own.forEach((colour, at) => colour && videos[at]?.labelledFrames && colours.add(colour));
  }
  return colours;
}

async function defaultSources(
  labels: LabelsInfo,
  type: PipelineType | undefined,
): Promise<ConfigSource[]> {
  return (await defaultsFor(labels, type)).map(({ modelType, text }) => ({
    file: "from SLEAP's defaults (no --config was given)",
    text,
    modelType,
    epochsMax: undefined,
    files: [],
    isDefault: true,
  }));
}

/**
 * Assigns each checkpoint to a configuration of its type, or to the first free one if its type is
 * unknown.
 */
function withCheckpoints(
  configs: readonly ConfigSource[],
  resumed: readonly ResumedModel[],
): ConfigSource[] {
  const result = [...configs];
  const isUnknown = ({ modelType }: ResumedModel) => Number(modelType === undefined);
  for (const model of resumed.toSorted((one, other) => isUnknown(one) - isUnknown(other))) {
    const index = result.findIndex(({ checkpoint, modelType }) =>
      checkpoint === undefined && modelType === (model.modelType ?? modelType)
    );
    const config = result[index];
    if (config === undefined) {
      throw badInput(
        `No configuration fits the ${model.modelType ?? "trained"} model in ${model.checkpoint}. ` +
          "Add one with --config, or remove --config to resume with the model's own.",
      );
    }
    result[index] = { ...config, checkpoint: model.checkpoint };
  }
  return result;
}

/** @throws {UsageError} If the checkpoint has no configuration next to it. */
function savedConfig(
  { checkpoint, config }: ResumedModel,
  index: number,
  given: ConfigContext,
  info: PackageDetails,
): ConfigSource {
  if (config === undefined) {
    throw badInput(
      `${checkpoint} has no training_config.yaml next to it. ` +
        "Add --config with the configuration that it was trained with.",
    );
  }
  const { file } = config;
  const text = withoutLostWeights(config.text, dirname(file));
  return { ...checkedConfig({ file, local: file, text, index }, given, info), checkpoint };
}

/** A checkpoint replaces the weights that its training started from, so those need not exist any more. */
function withoutLostWeights(text: string, folder: string): string {
  const read = readYaml(text);
  if ("reason" in read) return text;
  const found = filesNamedIn(text, folder, 0).map(({ key }) => key);
  const lost = SENT_KEYS.filter((key) => key.endsWith("_weights") && !found.includes(key))
    .map((key) => key.split(".")).filter((path) => valueAt(read.value, path));
  return lost.length === 0 ? text : editYaml(text, lost.map((path) => ({ path, yaml: "null" })));
}

function checkedConfig(
  { file, local, text: given, index }: {
    readonly file: string;
    readonly local: string;
    readonly text: string;
    readonly index: number;
  },
  { hasValidation, resumed }: ConfigContext,
  { nodes }: PackageDetails,
): ConfigSource {
  const text = withoutKey(given);
  const files = filesNamedIn(text, dirname(local), index);
  const listedLabels = configuredFiles(text, "data_config.train_labels_path", dirname(local));
  const replaced: UploadedKey[] = files.map(({ key }) => key);
  if (hasValidation) replaced.push("data_config.val_labels_path");
  if (resumed.length > 0) replaced.push("trainer_config.resume_ckpt_path");
  const config = readTrainingConfig(text, { nodes, replaced });
  requireHubBackbone(text, { file, folder: dirname(local) });
  if (!("message" in config)) {
    const { modelType, maxEpochs: epochsMax } = config;
    return { file, text, modelType, epochsMax, files, listedLabels };
  }
  throw badInput(`${file}, line ${config.line}: ${config.message}`);
}

/** @throws {UsageError} If a pretrained backbone is in a folder, which the job does not upload. */
function requireHubBackbone(
  text: string,
  { file, folder }: { readonly file: string; readonly folder: string },
): void {
  const key = "model_config.backbone_config.pretrained.model_name";
  const name = valueAt(settingsIn(text), key.split("."));
  if (typeof name !== "string") return;
  const isHere = [resolve(name), resolve(folder, name)].filter(mayLookUp).some(isVisibleSync);
  if (HUB_NAME.test(name) && !isHere) return;
  throw badInput(
    `${file}: ${key} is the folder ${name}, which workers cannot read. ` +
      "Give the model's name on Hugging Face, such as microsoft/resnet-50.",
  );
}

/**
 * Returns the bundled files that may be training configurations, except those of trained models.
 */
async function configsAmong(bundle: InputBundle): Promise<InputFile[]> {
  const trained = new Set(
    bundle.others.filter(({ path }) => WEIGHTS.test(basename(path))).map(({ path }) =>
      dirname(path)
    ),
  );
  // Weights next to the labels are pretrained ones, and exclude only their saved configuration.
  const isOfModel = ({ path, local }: InputFile) =>
    trained.has(dirname(path)) &&
    (dirname(local) !== dirname(bundle.labels.local) || SAVED_CONFIG.test(basename(path)));
  const files: InputFile[] = [];
  for (const file of bundle.withEndings([".yaml", ".yml", ".json"])) {
    const isSmall = (await Deno.stat(file.local)).size <= CONFIG_BYTES_MAX;
    if (isSmall && !isOfModel(file)) files.push(file);
  }
  return files;
}

/**
 * Returns whether `text` looks like a training configuration, valid or not. An invalid one must be
 * reported, or the user would miss its model only after training. SLEAP 1.4 called the section
 * `model`.
 */
function looksLikeTrainingConfig(text: string): boolean {
  return /^\s*["']?model_config["']?\s*:/m.test(text) || /[{,]\s*"model_config"\s*:/.test(text) ||
    /[{,]\s*"model"\s*:\s*\{/.test(text) && /"heads"\s*:/.test(text);
}

/**
 * Reads a configuration to train with.
 *
 * @throws {UsageError} If `file` is unreadable, or too large for a configuration.
 */
export async function readConfig(file: string): Promise<string> {
  try {
    const kind = { what: "training configuration", bytesMax: CONFIG_BYTES_MAX, anyEncoding: true };
    return withoutHeldOutFiles(await readText(file, kind));
  } catch (cause) {
    if (!(cause instanceof TextFileError)) throw cause;
    throw new UsageError(cause.message, { cause, kind: "bad_input" });
  }
}
