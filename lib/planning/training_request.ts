/** Builds the job for `train` from its arguments, and validates its labels and configurations. */

import { join } from "node:path";
import { detail, notice, type UserNote } from "../base/note.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { count, formatBytes } from "../text/amount.ts";
import { UsageError } from "../base/usage_error.ts";
import { shownPath } from "../os/shown_path.ts";
import { runNameOf } from "../protocol/given_name.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import type { PipelineType } from "../sleap/config/model_pipeline.ts";
import { isReported } from "../sleap/config/wandb.ts";
import type { InputFile } from "../sleap/labels/input_bundle.ts";
import { inspectPackage, type PackageDetails } from "../sleap/labels/training_package.ts";
import { runnerCalled } from "../sleap/runner/registry.ts";
import { configsOf, readConfig } from "./config_option.ts";
import { namedValidationLabels, omittedLabelsNotes } from "./config_paths.ts";
import { buildDataSet } from "./data_set.ts";
import { predictionSelection, trainingSelection } from "./frame_selection.ts";
import {
  additionalLabels,
  labelsInfo,
  requireSameSkeleton,
  reviewWarnings,
} from "./further_labels.ts";
import {
  checkedSpec,
  labelsName,
  type PreparedJob,
  sourceVideoRestoration,
  withBundle,
} from "./input_option.ts";
import { findJobVideos, searchIn } from "./job_videos.ts";
import { modelStarts } from "./model_start.ts";
import { networkWarnings } from "./network_view.ts";
import { packagePrediction } from "./package_prediction.ts";
import { requireEpochsLeft, resumedModels } from "./resumed_model.ts";
import { requirePretrainedSkeleton, requireResumedSkeleton } from "./trained_skeleton.ts";

/** The options of a training. Plain JSON. */
export interface TrainingOptions {
  readonly file: string;
  /** More labels to train on. */
  readonly moreFiles: readonly string[];
  readonly runner: string;
  /** The only version of sleap-nn that may run it. */
  readonly trainerVersion?: string | undefined;
  readonly configs: readonly string[];
  /** The pipeline whose defaults are used, in place of `configs`. */
  readonly type?: PipelineType | undefined;
  /** Replaces the text of the only configuration. */
  readonly configText?: string;
  /** Maps video paths, or their prefixes, to their location on this machine. */
  readonly movedVideos?: readonly PathMap[];
  readonly epochs?: number | undefined;
  readonly gpus?: number | undefined;
  /** `auto` starts at the configuration's, and halves it while the GPU runs out of memory. */
  readonly batchSize?: number | "auto" | undefined;
  readonly learningRate?: number | undefined;
  readonly runName?: string | undefined;
  /** Labels to validate on. */
  readonly valLabels: readonly string[];
  /** Checkpoints, or folders of models. */
  readonly resume?: string | readonly string[] | undefined;
  readonly predict: boolean;
  /** Trains only the models with these indexes, and predicts nothing. */
  readonly onlyModels?: readonly number[] | undefined;
  /** Each as `KEY=A,B`. */
  readonly sweep?: readonly string[];
  /** Prefixes of video paths and their replacements. */
  readonly maps: readonly PathMap[];
}

/** The user's API key is never sent to a worker (docs/design/runs.md#running-sleap-nn). */
const REPORTED_LATER =
  "Weights & Biases: the run is logged offline and downloaded with the results. " +
  "Upload it afterwards with `wandb sync`.";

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
  const { hasConfigurations = false, readsVideos = false } = runnerCalled(flags.runner) ?? {};
  if (!hasConfigurations) {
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
  return await withBundle(flags.file, async (bundle, cleanup) => {
    const info = await inspectPackage(bundle.labels.local, {
      frames: readsVideos ? "anywhere" : "inside",
    });
    const more = await additionalLabels(flags.moreFiles, "more", info);
    const resumed = await resumedModels(flags.resume);
    await requireResumedSkeleton(resumed, info, flags.configs.length > 0);
    const saved = resumed.flatMap(({ config }) => config ?? []);
    const valLabels = flags.valLabels.length > 0 || flags.configText !== undefined
      ? flags.valLabels
      : flags.configs.length === 0
      ? namedValidationLabels(saved)
      : await validationNamedIn(flags.configs);
    const validation = await additionalLabels(valLabels, "validation", info);
    const described = hasConfigurations
      ? await configsOf(
        {
          configs: flags.configs,
          text: flags.configText,
          type: flags.type,
          hasValidation: valLabels.length > 0,
          resumed,
        },
        bundle,
        labelsInfo(info, more, validation),
      )
      : [];
    const configs = flags.onlyModels?.map((index) => {
      const config = described[index];
      if (config !== undefined) return config;
      throw new UsageError(`The job no longer has a model ${index + 1}. Train it with --config.`);
    }) ?? described;
    await requirePretrainedSkeleton(configs, info);
    const [first, ...next] = configs;
    const named = configs.flatMap(({ files }, model) => files.map((file) => ({ ...file, model })));
    if (configs.some(({ modelType }) => modelType === "bottomup")) {
      for (const each of validation) await requireSameSkeleton(info, each.details, ["edges"]);
    }
    for (const { checkpoint, epochsMax } of configs) {
      if (checkpoint !== undefined) await requireEpochsLeft(checkpoint, flags.epochs ?? epochsMax);
    }
    const checkpoints = configs.map(({ checkpoint: local }, model) =>
      local === undefined
        ? undefined
        : { path: model === 0 ? "resume/checkpoint.ckpt" : `resume/${model + 1}.ckpt`, local }
    );
    const nextCheckpoints = checkpoints.slice(1).map((file) => file?.path ?? null);
    const modelFiles = runnerCalled(flags.runner)?.modelFiles;
    const asked = hasConfigurations && modelFiles !== undefined && !flags.onlyModels
      ? await packagePrediction(bundle, modelFiles, {
        labels: info,
        modelTypes: configs.map(({ modelType }) => modelType),
      })
      : undefined;
    const maps = [...flags.maps, ...settings];
    const [prediction, ...nextPredictions] = asked?.predictions ?? [];
    const predicts = flags.predict || prediction !== undefined;
    const labels = {
      training: [bundle.labels, ...more.map(({ input }) => input)],
      validation: validation.map(({ input }) => input),
      test: named.filter(({ key }) => key === "data_config.test_file_path").map(({ input }) =>
        input
      ),
    };
    const learnsPredictions = configs.some((config) =>
      trainingSelection(config, validation.length > 0).packed === "all"
    );
    const warnings = await reviewWarnings(
      [...labels.training, ...labels.validation].map(({ local }) => local),
      learnsPredictions,
    );
    const search = { maps: flags.maps, moved: flags.movedVideos };
    const { sweep = [] } = flags;
    const trainingFiles = labels.training.map(({ local }) => local);
    const data = hasConfigurations
      ? await buildDataSet(labels, {
        configs,
        predicts,
        learnsPredictions,
        cleanup,
        starts: await modelStarts(configs, trainingFiles, sweep.length > 0),
        search: searchIn(bundle, { ...search, maps }),
      })
      : undefined;
    const [main = bundle.labels, ...others] = data?.training ?? [];
    const validatedOn = data?.validation ?? [];
    if (predicts && main !== bundle.labels) {
      throw new UsageError(
        `${flags.file} asks for predictions, but later files replace all its labels. Name it last.`,
      );
    }
    const sent = (input: InputFile) => {
      const local = data?.copies.get(input.path);
      return local === undefined ? input : { ...input, local };
    };
    const trainedOn = [main, ...others, ...validatedOn];
    const uses = [
      ...configs.map((config) => trainingSelection(config, validatedOn.length > 0))
        .flatMap((selection) => trainedOn.map((input) => ({ input, selection }))),
      ...labels.test.map((input) => ({ input, selection: predictionSelection({}) })),
      ...(predicts ? [prediction ?? {}, ...nextPredictions] : [])
        .map((options) => ({ input: main, selection: predictionSelection(options) })),
    ];
    const external = await findJobVideos(readsVideos ? uses : [], bundle, search);
    const sentLabels = new Map(trainedOn.map((input) => [input, sent(input)]));
    const spec = checkedSpec({
      kind: "train",
      runner: flags.runner,
      trainer_version: flags.trainerVersion,
      package: main.path,
      run_name: flags.runName ?? runNameOf(flags.file),
      max_epochs: flags.epochs,
      // Earlier releases refuse this field, whatever its value.
      gpus: flags.gpus === 1 ? undefined : flags.gpus,
      ...(flags.batchSize === "auto" ? { auto_batch_size: true } : { batch_size: flags.batchSize }),
      learning_rate: flags.learningRate,
      predict: predicts ? true : undefined,
      prediction,
      next_predictions: nextPredictions.length === 0 ? undefined : nextPredictions,
      restore_source_videos: readsVideos
        ? sourceVideoRestoration(bundle, external.videos)
        : undefined,
      maps: maps.length === 0 ? undefined : maps,
      ...(first === undefined ? {} : {
        config_content: first.text,
        model_types: configs.map(({ modelType }) => modelType),
      }),
      next_config_contents: next.length === 0 ? undefined : next.map(({ text }) => text),
      more_packages: pathsOf(others),
      val_packages: pathsOf(validatedOn),
      resume_ckpt: checkpoints[0]?.path,
      next_resume_ckpts: nextCheckpoints.some(Boolean) ? nextCheckpoints : undefined,
      config_files: named.length === 0
        ? undefined
        : named.map(({ model, key, input: { path } }) => ({ model, key, path })),
    });
    const runs = sweep.length === 0
      ? undefined
      : (await import("./model_parts.ts")).sweptRuns(spec, sweep);
    const types = hasConfigurations ? configs.map(({ modelType }) => modelType) : [flags.runner];
    return {
      ...external,
      videos: external.videos.map((video) => ({
        ...video,
        labels: sentLabels.get(video.labels) ?? video.labels,
      })),
      spec,
      packagePath: sent(main).local,
      ...(data?.copies.size && {
        madeOf: new Map(
          trainedOn.filter(({ path }) => data.copies.has(path))
            .map((input) => [sent(input).local, input.local]),
        ),
      }),
      models: {
        types,
        ...(runs && { sweptRuns: runs }),
        labelledFrames: data?.labelledFrames ?? info.labelledFrames,
        split: data?.split,
      },
      others: [
        ...[...others, ...validatedOn].map(sent),
        ...checkpoints.flatMap((file) => file ?? []),
        ...(asked?.files ?? []),
        ...new Map(named.map(({ input }) => [input.path, input])).values(),
      ],
      notes: [
        labelsNote("Labels", labelsName(flags.file, bundle), info),
        ...more.map((each) => labelsNote("Labels", each.input.local, each.details)),
        ...validation.map((each) => labelsNote("Validation", each.input.local, each.details)),
        ...[
          ...omittedLabelsNotes(configs, Object.values(labels).flat().map(({ local }) => local)),
          ...data?.notes ?? [],
          ...warnings,
        ].map(notice),
        ...configs.map(({ file, modelType, conversion }) => {
          const text = `Configuration ${file}: ${modelType}`;
          return conversion
            ? notice(`${text}, with all frames converted to ${conversion}`)
            : detail(text);
        }),
        ...(await networkWarnings(configs, trainingFiles, sweep)).map(notice),
        ...named.map(({ key, input }) => notice(`Including ${shownPath(input.local)} (${key})`)),
        ...(asked?.notes ?? []).map(notice),
        ...(runs === undefined ? [] : [notice(`Sweep of ${count(runs.length, "run")}`)]),
        // Without --resume, it is the configuration that has chosen the checkpoint.
        ...checkpoints.flatMap((file) => file ? `Resuming from ${shownPath(file.local)}` : []).map(
          flags.resume.length > 0 ? detail : notice,
        ),
        ...(configs.some(({ text }) => isReported(text)) ? [notice(REPORTED_LATER)] : []),
      ],
    };
  });
}

/** A shell expands `--resume models/run.*` into one option value followed by positional arguments. */
function withResumedFolders(
  flags: TrainingOptions,
): TrainingOptions & { readonly resume: readonly string[] } {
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

function labelsNote(
  what: string,
  file: string,
  { labelledFrames, nodes, bytes }: PackageDetails,
): UserNote {
  const contents = `${count(labelledFrames, "labelled frame")}, ${count(nodes.length, "keypoint")}`;
  return detail(`${what} ${file}: ${contents}, ${formatBytes(bytes)}`);
}

/** Returns the validation labels that the configurations name, as in sleap-nn's quickstart. */
async function validationNamedIn(files: readonly string[]): Promise<readonly string[]> {
  const configs: { file: string; text: string }[] = [];
  for (const file of files) configs.push({ file, text: await readConfig(file) });
  return namedValidationLabels(configs);
}

function pathsOf(labels: readonly InputFile[]): readonly string[] | undefined {
  return labels.length === 0 ? undefined : labels.map(({ path }) => path);
}
