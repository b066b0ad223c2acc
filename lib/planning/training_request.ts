/** Builds the job for `train` from its arguments, and validates its labels and configurations. */

import { join } from "node:path";
import { UsageError } from "../base/usage_error.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { runNameOf } from "../protocol/given_name.ts";
import type { JobSpec } from "../protocol/job/job_spec.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import type { InputFile } from "../sleap/labels/input_bundle.ts";
import { runnerCalled } from "../sleap/runner/registry.ts";
import { trainingFieldsOf } from "../sleap/runner/training_option.ts";
import {
  checkedSpec,
  type PreparedJob,
  sourceVideoRestoration,
  withBundle,
} from "./input_option.ts";
import type { TrainedModels } from "./result_place.ts";
import {
  type CompleteOptions,
  readTrainingInputs,
  type TrainingOptions,
} from "./training_inputs.ts";
import { sentMaps } from "./job_videos.ts";
import { trainingNotes } from "./training_notes.ts";
import { arrangeLabels, askedPrediction, findVideos, type TrainingPlan } from "./training_plan.ts";

/**
 * Inspects the labels and the configurations, and builds the job's specification.
 *
 * @param settings Path maps from the settings. `given.maps` takes precedence.
 * @throws {UsageError} If a file cannot be used (`bad_input`) or an option is invalid (`usage`).
 */
export async function prepareTraining(
  given: TrainingOptions,
  settings: readonly PathMap[] = [],
): Promise<PreparedJob> {
  const flags = withResumedFolders(given);
  requireFittingOptions(flags);
  return await withBundle(flags.file, async (bundle, cleanup) => {
    const given = await readTrainingInputs(flags, bundle);
    const prediction = await askedPrediction(flags, given);
    const maps = [...flags.maps, ...settings];
    const data = await arrangeLabels(flags, given, { prediction, maps, cleanup });
    const external = await findVideos(flags, given, { data, prediction });
    const plan = { ...given, prediction, maps, data, external };
    const spec = trainingSpec(flags, plan);
    const runs = await sweptRunsOf(spec, flags);
    return {
      ...sentFiles(plan),
      spec,
      models: trainedModels(flags, plan, runs),
      notes: await trainingNotes(flags, plan, runs),
    };
  });
}

function requireFittingOptions(flags: CompleteOptions): void {
  if (runnerCalled(flags.runner)?.hasConfigurations !== true) {
    refuse("--config", flags.configs[0], flags.runner);
    refuse("--type", flags.type, flags.runner);
    if (flags.batchSize === "auto") refuse("--batch-size auto", flags.batchSize, flags.runner);
    refuse("--resume", flags.resume[0], flags.runner);
    refuse("--val-labels", flags.valLabels[0], flags.runner);
    refuse("second file of labels", flags.moreFiles[0], flags.runner);
  }
  if (flags.predict && flags.moreFiles.length > 0) {
    throw new UsageError(
      "--predict works with only one labels file. " +
        "Remove it, and run `sleap-rtc track` after training.",
    );
  }
}

function trainingSpec(flags: CompleteOptions, plan: TrainingPlan): JobSpec {
  const { bundle, configs, named, checkpoints, data, external } = plan;
  const [first, ...next] = configs;
  const [prediction, ...nextPredictions] = plan.prediction.predictions;
  const nextCheckpoints = checkpoints.slice(1).map((file) => file?.path ?? null);
  return checkedSpec({
    kind: "train",
    runner: flags.runner,
    trainer_version: flags.trainerVersion,
    package: data.main.path,
    run_name: flags.runName ?? runNameOf(flags.file),
    ...trainingFieldsOf(flags),
    predict: plan.prediction.predicts ? true : undefined,
    prediction,
    next_predictions: unlessEmpty(nextPredictions),
    restore_source_videos: runnerCalled(flags.runner)?.readsVideos
      ? sourceVideoRestoration(bundle, external.videos)
      : undefined,
    maps: sentMaps(plan.maps, plan.external.videos),
    config_content: first?.text,
    model_types: unlessEmpty(configs.map(({ modelType }) => modelType)),
    next_config_contents: unlessEmpty(next.map(({ text }) => text)),
    more_packages: unlessEmpty(data.others.map(({ path }) => path)),
    val_packages: unlessEmpty(data.validation.map(({ path }) => path)),
    resume_ckpt: checkpoints[0]?.path,
    next_resume_ckpts: nextCheckpoints.some(Boolean) ? nextCheckpoints : undefined,
    config_files: unlessEmpty(
      named.map(({ model, key, input: { path } }) => ({ model, key, path })),
    ),
  });
}

async function sweptRunsOf(
  spec: JobSpec,
  { sweep = [] }: CompleteOptions,
): Promise<TrainedModels["sweptRuns"]> {
  if (sweep.length === 0) return undefined;
  return (await import("./model_parts.ts")).sweptRuns(spec, sweep);
}

function sentFiles(
  { data, external, checkpoints, prediction, named }: TrainingPlan,
): Omit<PreparedJob, "spec" | "notes" | typeof Symbol.asyncDispose> {
  const { set, main, others, validation } = data;
  const sentAs = new Map([main, ...others, ...validation].map((input) => {
    const local = set?.copies.get(input.path);
    return [input, local === undefined ? input : { ...input, local }];
  }));
  const sent = (input: InputFile) => sentAs.get(input) ?? input;
  const copied = [...sentAs].filter(([input, copy]) => copy !== input);
  return {
    ...external,
    videos: external.videos.map((video) => ({ ...video, labels: sent(video.labels) })),
    packagePath: sent(main).local,
    ...set?.copies.size && {
      madeOf: new Map(copied.map(([input, copy]) => [copy.local, input.local])),
    },
    others: [
      ...[...others, ...validation].map(sent),
      ...checkpoints.flatMap((file) => file ?? []),
      ...prediction.files,
      ...new Map(named.map(({ input }) => [input.path, input])).values(),
    ],
  };
}

function trainedModels(
  { runner }: CompleteOptions,
  { configs, info, data: { set } }: TrainingPlan,
  runs: TrainedModels["sweptRuns"],
): TrainedModels {
  const hasConfigurations = runnerCalled(runner)?.hasConfigurations;
  return {
    types: hasConfigurations ? configs.map(({ modelType }) => modelType) : [runner],
    ...runs && { sweptRuns: runs },
    labelledFrames: set?.labelledFrames ?? info.labelledFrames,
    split: set?.split,
  };
}

function unlessEmpty<Item>(items: readonly Item[]): readonly Item[] | undefined {
  return items.length === 0 ? undefined : items;
}

/** A shell expands `--resume models/run.*` into one option value followed by positional arguments. */
function withResumedFolders(flags: TrainingOptions): CompleteOptions {
  const named = [flags.resume ?? []].flat();
  const folders = flags.moreFiles.filter((path) =>
    named.length > 0 && ["best.ckpt", "last.ckpt"].some((name) => isVisibleSync(join(path, name)))
  );
  const moreFiles = flags.moreFiles.filter((path) => !folders.includes(path));
  return { ...flags, moreFiles, resume: [...named, ...folders] };
}

function refuse(flag: string, value: string | undefined, runner: string): void {
  if (value === undefined) return;
  throw new UsageError(`--runner ${runner} takes no ${flag}. Remove it.`);
}
