/** Checks that predictions from an earlier command are the ones that a job would make now. */

import { basename, dirname } from "node:path";
import { badInput, UsageError } from "../../../base/usage_error.ts";
import {
  type JobRequest,
  type OriginalJob,
  packagePlace,
} from "../../../remote/run/job_request.ts";
import { provenancePathOf } from "../../../sleap/runner/result_files.ts";
import { readProvenance } from "../../../results/provenance.ts";
import {
  localFiles,
  type RecordedMethod,
  RequestComparison,
  type RequestDifference,
} from "../../../remote/run/request_info.ts";
import { digestFile } from "../../../files/transfer/file_digest.ts";
import { FileSet } from "../../../os/disk/file_set.ts";
import { fileStampSync } from "../../../os/disk/file_stamp.ts";
import { ForeignLabels } from "../../../sleap/labels/foreign_labels.ts";
import type { PredictionCount } from "../../../sleap/labels/prediction_summary.ts";
import { LabelsRefused } from "../../../sleap/labels/slp/refusal.ts";
import { exportCommand } from "../../view/export_command.ts";
import type { NamedModel } from "../../view/job_names.ts";
import type { KnownPrediction, KnownPredictions } from "../../local/known_predictions.ts";

/** How the job that has made predictions of an input differs from the one that would now. */
interface JobChange {
  readonly difference: RequestDifference;
  readonly recorded: NamedModel;
  readonly wanted: NamedModel;
  /** Whether `export` can supply all that they lack. */
  readonly isOnlyExports: boolean;
}

/** Predictions of the right input, from another model or other options. */
export class OutdatedPredictions extends UsageError {
  readonly change: JobChange;

  constructor(message: string, change: JobChange) {
    super(message);
    this.change = change;
  }
}

/** Checks the existing predictions of one batch. */
export class EarlierPredictions implements AsyncDisposable {
  readonly #labels = new ForeignLabels();
  readonly #comparison = new RequestComparison((path) => this.#digest(path));
  readonly #known: KnownPredictions;

  constructor(known: KnownPredictions) {
    this.#known = known;
  }

  /** @throws {UsageError} If the file is not a predictions file. */
  async count(predictions: string): Promise<PredictionCount> {
    try {
      return await this.#fact(
        predictions,
        "count",
        () => this.#labels.countPredictions(predictions),
      );
    } catch (error) {
      if (!(error instanceof LabelsRefused)) throw error;
      throw badInput(`${predictions} cannot be read as predictions. Move it away and try again.`);
    }
  }

  /**
   * Checks by its record that `request` has made a file. Of one that was edited since, only the record
   * and the video are known to be right.
   *
   * @param askWorkers Returns the digest of the videos that only workers have, if any can tell.
   * @throws {OutdatedPredictions} If only its model or its options differ.
   * @throws {UsageError} If the file was made from something else, or nothing says from what.
   */
  async verify(
    predictions: string,
    request: JobRequest,
    askWorkers?: () => Promise<string | undefined>,
  ): Promise<{ isEdited: boolean }> {
    const job: OriginalJob = request.original ?? request;
    const input = packagePlace(request);
    const mismatch = (problem: string, advice?: string) =>
      new UsageError(refusal(predictions, input, problem, advice));
    const recordPath = provenancePathOf(predictions);
    const record = await readProvenance(recordPath);
    const info = record?.request;
    if (info === undefined) {
      throw mismatch(
        "has no provenance record, so its model and options are unknown",
        `Put ${basename(recordPath)} back beside it, move it away, or choose another --output. ` +
          `If other software has made it, take it over with: ${
            exportCommand(dirname(predictions))
          }`,
      );
    }
    const difference = await this.#comparison.difference(info, job);
    if (difference?.part === "inputs" || difference?.part === "videos") {
      throw mismatch(`was made ${difference.words}`);
    }
    const outdated = difference && await this.changeOf(predictions, info, job);
    if (outdated !== undefined) throw outdated;
    const { worker_videos: [remote], worker_videos_digest: recorded } = info;
    if (askWorkers && recorded === undefined) {
      throw mismatch(
        `has no record of the content of ${remote ?? "its video"}, which may have been replaced`,
        "Move it away to predict it again, or leave this file out.",
      );
    }
    const current = askWorkers ? await askWorkers() : recorded;
    if (current !== recorded) {
      throw current === undefined
        ? mismatch(
          `was made from ${remote}, which no worker can read now to compare it`,
          "Start a worker that has the video, or leave this file out.",
        )
        : mismatch(`was made from a different video on a worker's storage (such as ${remote})`);
    }
    const sha256 = await this.#digest(predictions);
    if (record?.results.some((file) => file.sha256 === sha256)) return { isEdited: false };
    const { inputs, videos } = localFiles(job);
    const named = await this.#fact(predictions, "videos", async () => {
      const [listed = []] = await this.#labels.listVideos([predictions]);
      return listed.map(({ files: [first = ""] }) => first);
    });
    const local = new FileSet([...inputs, ...videos]);
    const known = [
      ...[...info.inputs.files, ...info.videos.files].map(({ path }) => path),
      ...(job.videos ?? []).filter(({ local }) => !local).map(({ files }) => files[0]),
    ];
    if (!named.some((video) => local.find(video) ?? known.includes(video))) {
      throw mismatch(`refers to ${named[0] ?? "no video"}`);
    }
    return { isEdited: true };
  }

  /** Returns how the model or the options of `job` differ from those that have made predictions. */
  async changeOf(
    predictions: string,
    recorded: RecordedMethod,
    job: OriginalJob,
  ): Promise<OutdatedPredictions | undefined> {
    const difference = await this.#comparison.methodDifference(recorded, job);
    if (difference === undefined) return undefined;
    const advice = await this.#exportAdvice(predictions, recorded, job);
    const wanted = {
      model_name: job.published?.name,
      model_job: job.modelJob,
      models: { files: localFiles(job).models.map((path) => ({ path })) },
    };
    const change = { difference, recorded, wanted, isOnlyExports: advice !== undefined };
    const message = refusal(predictions, job.packagePath, `was made ${difference.words}`, advice);
    return new OutdatedPredictions(message, change);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#known.save();
    await this.#labels[Symbol.asyncDispose]();
  }

  /** Returns how to add formats, if they are all that the recorded job lacks. */
  async #exportAdvice(
    predictions: string,
    info: RecordedMethod,
    job: OriginalJob,
  ): Promise<string | undefined> {
    const formats = job.spec["export"];
    if (!Array.isArray(formats)) return undefined;
    const options = { ...info.options, export: formats.toSorted() };
    if (await this.#comparison.methodDifference({ ...info, options }, job)) return undefined;
    return "Resume with the original --export options. To export the existing predictions, run: " +
      exportCommand(dirname(predictions), formats.map(String));
  }

  #digest(path: string): Promise<string> {
    return this.#fact(path, "sha256", async () => (await digestFile(path)).sha256);
  }

  async #fact<Name extends keyof KnownPrediction>(
    predictions: string,
    name: Name,
    read: () => Promise<NonNullable<KnownPrediction[Name]>>,
  ): Promise<NonNullable<KnownPrediction[Name]>> {
    return await this.#known.fact(
      { path: predictions, stamp: fileStampSync(predictions) },
      name,
      read,
    );
  }
}

function refusal(
  predictions: string,
  input: string,
  problem: string,
  advice = "Move it away, or choose another --output.",
): string {
  return `${predictions} cannot be reused for ${input}: it ${problem}. ${advice}`;
}
