/** Decides which labels and videos a training sends, and what it predicts afterwards. */

import { UsageError } from "../base/usage_error.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import type { InputFile } from "../sleap/labels/input_bundle.ts";
import { runnerCalled } from "../sleap/runner/registry.ts";
import { buildDataSet, type DataSet } from "./data_set.ts";
import { predictionSelection, trainingSelection } from "./frame_selection.ts";
import { requireWholeCorrections } from "./further_labels.ts";
import { findJobVideos, type JobVideos, searchIn } from "./job_videos.ts";
import { modelStarts } from "./model_start.ts";
import { type PackagePrediction, packagePrediction } from "./package_prediction.ts";
import { requireLabelledFrames } from "./shortened_videos.ts";
import { type CompleteOptions, localPathsOf, type TrainingInputs } from "./training_inputs.ts";

/** The predictions that follow a training. */
interface AskedPrediction extends PackagePrediction {
  /** True also for `--predict`, which has no options. */
  readonly predicts: boolean;
}

/** The labels as they are sent. Files may have been merged, or replaced by copies. */
interface SentLabels {
  /** Absent if the runner has no configurations. */
  readonly set: DataSet | undefined;
  readonly main: InputFile;
  readonly others: readonly InputFile[];
  readonly validation: readonly InputFile[];
}

/** Everything that is decided about a training. */
export interface TrainingPlan extends TrainingInputs {
  readonly prediction: AskedPrediction;
  readonly maps: readonly PathMap[];
  readonly data: SentLabels;
  readonly external: JobVideos;
}

/** A job package from SLEAP may ask for predictions too. */
export async function askedPrediction(
  { runner, onlyModels, predict }: CompleteOptions,
  { bundle, info, configs }: TrainingInputs,
): Promise<AskedPrediction> {
  const { hasConfigurations, modelFiles } = runnerCalled(runner) ?? {};
  const training = { labels: info, modelTypes: configs.map(({ modelType }) => modelType) };
  const asked = hasConfigurations && modelFiles !== undefined && !onlyModels
    ? await packagePrediction(bundle, modelFiles, training)
    : undefined;
  const { predictions = [], files = [], notes = [] } = asked ?? {};
  return { predictions, files, notes, predicts: predict || predictions.length > 0 };
}

export async function arrangeLabels(
  flags: CompleteOptions,
  { bundle, labels, configs }: TrainingInputs,
  { prediction: { predicts }, maps, cleanup }: Pick<TrainingPlan, "prediction" | "maps"> & {
    readonly cleanup: AsyncDisposableStack;
  },
): Promise<SentLabels> {
  const learnsPredictions = configs.some((config) =>
    trainingSelection(config, labels.validation.length > 0).packed === "all"
  );
  const files = localPathsOf([...labels.training, ...labels.validation]);
  await requireWholeCorrections(files, learnsPredictions);
  const set = runnerCalled(flags.runner)?.hasConfigurations
    ? await buildDataSet(labels, {
      configs,
      predicts,
      learnsPredictions,
      cleanup,
      starts: await modelStarts(
        configs,
        localPathsOf(labels.training),
        Boolean(flags.sweep?.length),
      ),
      search: searchIn(bundle, { maps, moved: flags.movedVideos }),
    })
    : undefined;
  const [main = bundle.labels, ...others] = set?.training ?? [];
  if (predicts && main !== bundle.labels) {
    throw new UsageError(
      `${flags.file} asks for predictions, but later files replace all its labels. Name it last.`,
    );
  }
  return { set, main, others, validation: set?.validation ?? [] };
}

/** Finds the videos of the frames that are trained, tested or predicted on. */
export async function findVideos(
  { runner, maps, movedVideos: moved }: CompleteOptions,
  { bundle, labels, configs }: TrainingInputs,
  { data, prediction }: Pick<TrainingPlan, "data" | "prediction">,
): Promise<JobVideos> {
  const { main, others, validation } = data;
  const [first = {}, ...next] = prediction.predictions;
  const trained = configs.map((config) => trainingSelection(config, validation.length > 0))
    .flatMap((selection) =>
      [main, ...others, ...validation].map((input) => ({ input, selection }))
    );
  const tested = labels.test.map((input) => ({ input, selection: predictionSelection({}) }));
  const predicted = (prediction.predicts ? [first, ...next] : [])
    .map((options) => ({ input: main, selection: predictionSelection(options) }));
  const uses = runnerCalled(runner)?.readsVideos ? [...trained, ...tested, ...predicted] : [];
  const found = await findJobVideos(uses, bundle, { maps, moved });
  await requireLabelledFrames(found.videos);
  return found;
}
