/** Builds the job for `track` from its arguments, and validates its inputs and models. */

import { dirname } from "node:path";
import { detail, notice } from "../base/note.ts";
import { count } from "../text/amount.ts";
import { UsageError } from "../base/usage_error.ts";
import type { SeenFrames } from "../results/provenance.ts";
import { shownPath } from "../os/shown_path.ts";
import { runNameOf } from "../protocol/given_name.ts";
import type { JobSpec } from "../protocol/job/job_spec.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import { isReadableVideo, videoConversion } from "../sleap/labels/conversion_advice.ts";
import { type InputBundle, InputRefused } from "../sleap/labels/input_bundle.ts";
import { modelInputs, selectModels } from "../sleap/labels/model_folder.ts";
import { LabelsRefused } from "../sleap/labels/slp/refusal.ts";
import { isLabels } from "../sleap/labels/slp/signature.ts";
import { predictsOnLabels } from "../sleap/runner/accuracy_stage.ts";
import { demo } from "../sleap/runner/demo.ts";
import { givenAmong, trackFlag } from "../sleap/runner/option_group.ts";
import type { ExportFormat } from "../sleap/runner/prediction_export.ts";
import { runnerCalled } from "../sleap/runner/registry.ts";
import type { ModelFiles } from "../sleap/runner/runner.ts";
import { trackingSchema } from "../sleap/runner/sleap_nn_job.ts";
import { OPTION_KINDS, optionFields } from "../sleap/runner/tracking_option.ts";
import { checkVideoFrames, requireListedFrames } from "./frame_check.ts";
import { predictionSelection } from "./frame_selection.ts";
import {
  checkedSpec,
  labelsName,
  type PreparedJob,
  sourceVideoRestoration,
  withBundle,
} from "./input_option.ts";
import {
  findJobVideos,
  requireConfirmed,
  searchIn,
  seekVideos,
  sentMaps,
  type SoughtVideo,
} from "./job_videos.ts";
import { namedOptions, type PredictionOptions } from "./option_check.ts";
import {
  modelFilesOf,
  type ModelInputs,
  trainingModelInputs,
  type TrainingModels,
} from "./training_models.ts";

/** The options of a prediction. Plain JSON. */
export interface TrackingOptions extends PredictionOptions {
  readonly file: string;
  /** What the notes call the input, if not by its name. */
  readonly subject?: string | undefined;
  readonly runner: string;
  /** The only version of sleap-nn that may run it. */
  readonly trainerVersion?: string | undefined;
  readonly models: readonly string[];
  /** Replaces `models`. */
  readonly training?: TrainingModels | undefined;
  /** Additional output formats. */
  readonly exports: readonly ExportFormat[];
  /** Whether the input is exported as it is. */
  readonly isExportOnly?: true;
  readonly shards?: number | "off" | undefined;
  readonly runName?: string | undefined;
  /** Prefixes of video paths and their replacements. */
  readonly maps: readonly PathMap[];
}

/**
 * Inspects the input and the models, and builds the job's specification.
 *
 * @param settings Path maps from the settings. `flags.maps` takes precedence.
 * @throws {UsageError} If a file cannot be used (`bad_input`) or an option is invalid (`usage`).
 */
export async function prepareTracking(
  flags: TrackingOptions,
  settings: readonly PathMap[] = [],
): Promise<PreparedJob> {
  const { training, isExportOnly } = flags;
  const hasModels = flags.models.length > 0 || training !== undefined;
  if (!hasModels && !isExportOnly && flags.options["tracking"] !== true) {
    throw new UsageError(
      "No model was given. Add --model FOLDER or --model latest, or use --tracking to " +
        "track existing predictions. To export them with the tracks that they have, use --export.",
    );
  }
  return await withBundle(flags.file, async (bundle) => {
    const { local, path } = bundle.labels;
    // A runner that reads no videos predicts on a package's embedded, labelled frames.
    const modelFiles = modelFilesOf(flags.runner);
    const readsVideos = runnerCalled(flags.runner)?.readsVideos === true;
    if (!readsVideos) {
      const { inspectPackage } = await import("../sleap/labels/training_package.ts");
      await inspectPackage(local);
    }
    const models = training === undefined
      ? await folderInputs(flags.models, modelFiles)
      : await trainingModelInputs(training, modelFiles);
    if (isExportOnly && !await isLabels(local)) {
      throw new InputRefused(
        `${local} is not a SLEAP file. Save it again in SLEAP, or move it away.`,
      );
    }
    if (readsVideos) requireReadableInput(bundle, models.paths.length > 0);
    if (flags.runner === demo.name) requireDemoOptions(flags, models.paths.length);
    const spec = checkedSpec({
      kind: "track",
      runner: flags.runner,
      trainer_version: flags.trainerVersion,
      package: path,
      run_name: flags.runName ?? runNameOf(flags.file),
      batch_size: flags.batchSize === "auto" ? undefined : flags.batchSize,
      ...predictionFields(flags, models.paths),
    });
    const warnings = readsVideos && flags.frames ? await checkVideoFrames(local, flags.frames) : [];
    const isUnselected = flags.only === undefined && flags.videoIndex === undefined;
    if (readsVideos && hasModels && flags.frames && isUnselected && /\.slp$/i.test(local)) {
      await requireListedFrames(local, flags.frames);
    }
    if (typeof flags.shards === "number" && flags.shards > 1) {
      const { requireShardable } = await import("./video_shards.ts");
      await requireShardable({
        spec,
        packagePath: local,
        others: models.files,
        after: models.after,
        published: training?.published,
      });
    }
    const uses = [{ input: bundle.labels, selection: predictionSelection(spec) }];
    const external = await findJobVideos(readsVideos ? uses : [], bundle, {
      maps: flags.maps,
    });
    const restored = readsVideos && sourceVideoRestoration(bundle, external.videos);
    const subject = flags.subject ?? labelsName(flags.file, bundle);
    return {
      ...external,
      spec: checkedSpec({
        ...spec,
        maps: sentMaps([...flags.maps, ...settings], external.videos),
        ...(restored && { restore_source_videos: restored }),
      }),
      packagePath: local,
      others: [...bundle.images, ...models.files],
      modelJob: training?.jobId,
      published: training?.published,
      after: models.after,
      seenFrames: await seenFramesOf(spec, bundle, models, [...flags.maps, ...settings]),
      notes: [
        isExportOnly
          ? notice(`Exporting the poses and tracks in ${subject}`)
          : models.paths.length === 0
          ? notice(`Tracking the existing predictions in ${subject}`)
          : detail(`Predicting on ${subject} with ${count(models.paths.length, "model")}`),
        ...models.notes,
        ...warnings.map(notice),
      ],
    };
  });
}

/**
 * Checks the videos of all labels of a batch before its first job, so that one question covers them.
 *
 * @throws {UnconfirmedVideos} If only the user can tell whether some files are the missing videos.
 * @throws {InputRefused} If no map can accept such a file.
 */
export async function requireConfirmedBatch(
  flags: Omit<TrackingOptions, "file">,
  labels: readonly string[],
): Promise<void> {
  const models = flags.training ? [flags.training.jobId] : flags.models;
  const selection = predictionSelection({ kind: "track", ...predictionFields(flags, models) });
  const videos: SoughtVideo[] = [];
  for (const local of labels) {
    try {
      const input = { path: local, local };
      videos.push(...await seekVideos([{ input, selection }], { maps: flags.maps }));
    } catch (error) {
      // The file's own job reports this, and the other jobs still run.
      if (!(error instanceof LabelsRefused || error instanceof Error && "code" in error)) {
        throw error;
      }
    }
  }
  requireConfirmed(videos);
}

/** The fields of a job that decide which frames it reads. */
function predictionFields(flags: Omit<TrackingOptions, "file">, models: readonly string[]) {
  return {
    models,
    ...optionFields(flags),
    export: flags.exports.length === 0 ? undefined : [...new Set(flags.exports)],
    export_only: flags.isExportOnly,
    options: setOptions(flags.options),
  };
}

async function seenFramesOf(
  job: JobSpec,
  bundle: InputBundle,
  { files, after }: ModelInputs,
  maps: readonly PathMap[],
): Promise<SeenFrames | undefined> {
  const spec = job["frame_filter"] === "user" ? trackingSchema.safeParse(job).data : undefined;
  if (spec === undefined || !predictsOnLabels(spec)) return undefined;
  const { countSeenFrames } = await import("./seen_frames.ts");
  const folders = after === undefined ? files.map(({ local }) => dirname(local)) : undefined;
  const search = searchIn(bundle, { maps });
  return await countSeenFrames(bundle.labels.local, folders, { spec, search });
}

/** @throws {InputRefused} If sleap-nn would refuse the input for its name. */
function requireReadableInput(
  { labels: { local }, images }: InputBundle,
  hasModels: boolean,
): void {
  if (!hasModels && !/\.slp$/i.test(local)) {
    throw new InputRefused(
      `${local} is not a .slp file, so it has no predictions to track. Add a model with --model.`,
    );
  }
  if (images.length > 0 || isReadableVideo(local)) return;
  throw new InputRefused(`SLEAP cannot read the format of ${local}. ${videoConversion(local)}`);
}

/** @throws {UsageError} If the job has more than the demo runner takes. */
function requireDemoOptions(flags: TrackingOptions, modelCount: number): void {
  const options = {
    ...namedOptions({ ...flags, batchSize: undefined }),
    export: flags.exports.length > 0,
    trainer_version: flags.trainerVersion,
  };
  const given = givenAmong(options, Object.keys(options)).map(trackFlag);
  if (given.length > 0) {
    throw new UsageError(
      `The demo runner does not take ${given.join(", ")}. ` +
        `Remove ${given.length === 1 ? "it" : "them"}, or use a model of sleap-nn.`,
    );
  }
  if (modelCount > 1) throw new UsageError("The demo runner takes one model. Give one --model.");
}

/** Returns the options that are set, or `undefined` if there are none. */
function setOptions(
  options: TrackingOptions["options"],
): Readonly<Record<string, unknown>> | undefined {
  const set = Object.entries(options).filter(([, value]) => value !== undefined && value !== false)
    .map(([name, value]) => {
      const isText = typeof value === "number" && OPTION_KINDS.get(name) === "text";
      return [name, isText ? String(value) : value];
    });
  return set.length === 0 ? undefined : Object.fromEntries(set);
}

async function folderInputs(folders: readonly string[], files: ModelFiles): Promise<ModelInputs> {
  const found = await selectModels(folders, files);
  const models = found.map((model, index) => modelInputs(model, index + 1));
  return {
    paths: models.map(({ path }) => path),
    files: models.flatMap(({ files }) => files),
    notes: found.map(({ folder }) => detail(`Model ${shownPath(folder)}`)),
  };
}
