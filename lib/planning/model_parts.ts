/** Splits a training into one task for each model, and for each value of a sweep. */

import { errorMessage } from "../base/error_message.ts";
import { UsageError } from "../base/usage_error.ts";
import { type JobSpec, runNameSchema } from "../protocol/job/job_spec.ts";
import { overrideOf } from "../sleap/config/hydra_override.ts";
import { settingsIn } from "../sleap/config/legacy_config.ts";
import { isSecondStep, modelTypeIn } from "../sleap/config/model_pipeline.ts";
import { readTrainingConfig } from "../sleap/config/training_config.ts";
import { editYaml, valueAt } from "../sleap/config/yaml_text.ts";
import { modelsOf } from "../sleap/runner/sleap_nn_models.ts";
import { isLegacy, overriddenKeys } from "../sleap/runner/sleap_nn_command.ts";
import { type Training, trainingSchema } from "../sleap/runner/sleap_nn_job.ts";
import { TRAINED_FOLDER } from "../sleap/runner/training_field.ts";
import { SWEPT_OPTIONS } from "../sleap/runner/training_option.ts";
import { checkedSpec } from "./input_option.ts";
import type { JobPart } from "./job_part.ts";
import type { TrainedModels } from "./result_place.ts";

/** Maximum number of trainings in a sweep. A result layout must be able to name them all. */
export const SWEEP_RUNS_MAX = 24;
const CONFIG_KEY = /^(data|model|trainer)_config(\.\w+)+$/;
/** A configuration fills in one head and one backbone. */
const CHOSEN_SECTION = /^model_config\.(head_configs|backbone_config)\.\w+(?=\.)/;
const CROP_KEY = /^data_config\.preprocessing\.(min_)?crop_(size|padding)$/;
/** The setting of a model that no swept key applies to. */
const UNCHANGED = "as configured";

/** One value of one swept key. */
interface Setting {
  readonly key: string;
  readonly value: string;
}

/** Returns a part for each model, then one for the prediction; `undefined` if they cannot be split. */
export function modelParts(spec: JobSpec): JobPart[] | undefined {
  const training = trainingSchema.safeParse(spec).data;
  const specs = training && singleModels(training);
  if (training === undefined || specs === undefined || specs.length < 2) return undefined;
  if (specs.some(({ run_name }) => !runNameSchema.safeParse(run_name).success)) return undefined;
  const parts = specs.map((one): JobPart => ({
    role: "model",
    name: one.model_types?.[0] ?? one.run_name,
    spec: checkedSpec(one),
  }));
  return training.predict === true ? [...parts, predictionPart(training, specs)] : parts;
}

/**
 * Returns a part for each model with each combination of the swept values. A key that only some of
 * the models use applies to those.
 *
 * @param sweeps Each as `KEY=A,B`.
 * @throws {UsageError} If a key or value cannot be used, or there are too many runs.
 */
export function sweepParts(spec: JobSpec, sweeps: readonly string[]): JobPart[] {
  if (
    spec["predict"] === true || (spec["resume_ckpt"] ?? spec["next_resume_ckpts"]) !== undefined
  ) {
    throw new UsageError(
      "--sweep cannot be combined with --resume or a prediction. Run `sleap-rtc track` afterwards.",
    );
  }
  const training = trainingSchema.safeParse(spec).data;
  const models = training === undefined
    ? [spec]
    : singleModels(training).map((one) => checkedSpec({ ...one, run_name: spec.run_name }));
  // Options come first, so that a configuration key that they override is noticed.
  const isOption = ([first]: readonly Setting[]) => Number(SWEPT_OPTIONS.has(first?.key ?? ""));
  const axes = sweeps.map(parseSweep).toSorted((one, other) => isOption(other) - isOption(one));
  const repeated = axes.find(([one], at) => axes.findIndex(([to]) => to?.key === one?.key) < at);
  if (repeated) throw new UsageError(`--sweep names ${repeated[0]?.key} twice. Join its values.`);
  const axesOf = (model: JobSpec) =>
    axes.filter(([{ key } = { key: "" }]) =>
      usesKey(model, key) || !models.some((other) => usesKey(other, key))
    );
  const runs = models.map((model) => axesOf(model).reduce((all, { length }) => all * length, 1))
    .reduce((sum, own) => sum + own);
  if (runs > SWEEP_RUNS_MAX) {
    throw new UsageError(`A sweep can have ${SWEEP_RUNS_MAX} runs, not ${runs}. Try fewer values.`);
  }
  if (!runNameSchema.safeParse(`${spec.run_name}.${runs}`).success) {
    throw new UsageError("A sweep numbers its runs after their name. Give a shorter --run-name.");
  }
  const combinations = (model: JobSpec) =>
    axesOf(model).reduce<Setting[][]>(
      (all, axis) => all.flatMap((settings) => axis.map((one) => [...settings, one])),
      [[]],
    );
  return models.flatMap((model) => combinations(model).map((settings) => ({ model, settings })))
    .map(({ model, settings }, index) => {
      const name = settings.map(({ key, value }) => `${key}=${value}`).join(" ") || UNCHANGED;
      const run_name = `${spec.run_name}.${index + 1}`;
      try {
        return {
          role: "variant",
          name,
          spec: settings.reduce(withSetting, { ...model, run_name }),
        };
      } catch (cause) {
        throw new UsageError(`--sweep ${name}: ${errorMessage(cause)}`, { cause });
      }
    });
}

/**
 * Returns the run name and the model type of each part of a sweep.
 *
 * @throws {UsageError} As {@linkcode sweepParts}.
 */
export function sweptRuns(
  spec: JobSpec,
  sweeps: readonly string[],
): NonNullable<TrainedModels["sweptRuns"]> {
  return sweepParts(spec, sweeps).map(({ spec }) => (
    { name: spec.run_name, type: trainingSchema.safeParse(spec).data?.model_types?.[0] }
  ));
}

/** Returns false for a key of another kind of model: its head, its backbone, or the size of its crops. */
function usesKey(model: JobSpec, key: string): boolean {
  const text = trainingSchema.safeParse(model).data?.config_content ?? "";
  if (CROP_KEY.test(key)) return isSecondStep(modelTypeIn(text) ?? "");
  const [section] = CHOSEN_SECTION.exec(key) ?? [];
  return section === undefined || Boolean(valueAt(settingsIn(text), section.split(".")));
}

function singleModels(training: Training): Training[] {
  const { next_config_contents: _configs, next_resume_ckpts: _checkpoints, ...single } = training;
  const { predict: _predict, prediction: _first, next_predictions: _next, ...rest } = single;
  return modelsOf(training).map(({ name, index, config, files, checkpoint }) => ({
    ...rest,
    run_name: name,
    config_content: config.text,
    model_types: training.model_types?.slice(index, index + 1),
    config_files: files.length === 0 ? undefined : files.map((file) => ({ ...file, model: 0 })),
    resume_ckpt: checkpoint ?? undefined,
    // A task without a checkpoint must not name one in its configuration.
    ...(checkpoint === null && {
      config_content: editYaml(config.text, [
        { path: ["trainer_config", "resume_ckpt_path"], yaml: "null" },
      ]),
    }),
  }));
}

function predictionPart(training: Training, models: readonly Training[]): JobPart {
  const { runner, run_name, videos, video_sources, maps, restore_source_videos, batch_size } =
    training;
  const { models: given = [], ...options } = training.prediction ?? {};
  const folders = models.map((model, index) => ({
    from: `${model.run_name}/`,
    to: `${TRAINED_FOLDER}/${index + 1}/`,
  }));
  const spec = checkedSpec({
    kind: "track",
    runner,
    package: training.package,
    run_name,
    batch_size,
    ...options,
    videos,
    video_sources,
    maps,
    restore_source_videos,
    trainer_version: training.trainer_version,
    trainer_need: training.trainer_need,
    labels_format: training.labels_format,
    next_predictions: training.next_predictions,
    models: [...folders.map(({ to }) => to.slice(0, -1)), ...given],
  });
  const after = folders.map((folder, part) => ({ part, folders: [folder] }));
  return { role: "prediction", name: "prediction", spec, after };
}

/** Commas within brackets or quotes belong to a value, as in Hydra. */
function parseSweep(typed: string): Setting[] {
  const [, given = "", list = ""] = /^\s*(?:--)?([^=]*?)\s*=(.*)$/s.exec(typed) ?? [];
  const option = given.replaceAll("_", "-");
  const key = SWEPT_OPTIONS.has(option) ? option : given;
  if (!SWEPT_OPTIONS.has(key) && !CONFIG_KEY.test(key)) {
    throw new UsageError(
      `--sweep ${typed}: Write KEY=A,B. KEY is ${[...SWEPT_OPTIONS.keys()].join(", ")}, or a ` +
        "key of the configuration, such as model_config.backbone_config.unet.filters.",
    );
  }
  const values = [""];
  let depth = 0;
  for (const token of list.match(/"[^"]*"|'[^']*'|./gs) ?? []) {
    depth += Number(/^[[{]$/.test(token)) - Number(/^[\]}]$/.test(token));
    values.push(token === "," && depth === 0 ? "" : `${values.pop()}${token}`);
  }
  const trimmed = values.map((value) => value.trim());
  if (trimmed.length < 2 || trimmed.includes("") || new Set(trimmed).size < trimmed.length) {
    throw new UsageError(`--sweep ${typed}: Give two or more different values, between commas.`);
  }
  return trimmed.map((value) => ({ key, value }));
}

function withSetting(spec: JobSpec, { key, value }: Setting): JobSpec {
  const option = SWEPT_OPTIONS.get(key);
  if (option !== undefined) {
    const { field, autoField } = option;
    const isAuto = autoField !== undefined && spec[autoField] === true;
    if (isAuto || spec[field] !== undefined) throw new Error(`--${key} sets that too. Remove it.`);
    if (!Number.isFinite(Number(value))) throw new Error(`${value} is not a number.`);
    return checkedSpec({ ...spec, [field]: Number(value) });
  }
  const training = trainingSchema.safeParse(spec).data;
  const [model] = training === undefined ? [] : modelsOf(training);
  if (training === undefined || model === undefined) {
    throw new Error(`The ${spec.runner} runner has no configuration.`);
  }
  const isWithin = (inner: string, outer: string) => `${inner}.`.startsWith(`${outer}.`);
  if (overriddenKeys(training, model).some((one) => isWithin(one, key) || isWithin(key, one))) {
    throw new Error("Another option or the worker sets that key.");
  }
  const edit = overrideOf(`${key}=${value}`);
  if (edit === undefined) throw new Error(`${value} is not a valid value.`);
  if (isLegacy(model)) {
    throw new Error("The configuration is from SLEAP 1.4 or older. Export it again.");
  }
  const text = editYaml(model.config.text, [edit]);
  const config = readTrainingConfig(text, model);
  if ("message" in config) throw new Error(config.message);
  return checkedSpec({ ...spec, config_content: text });
}
