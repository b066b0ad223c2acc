/** Checks that predictions from an earlier command are the ones that a job would make now. */

import { statSync } from "node:fs";
import { UsageError } from "../../base/usage_error.ts";
import {
  describeInputs,
  type JobRequest,
  type OriginalJob,
  packagePlace,
  requestDigest,
} from "../../client/job/job_request.ts";
import { provenancePathOf, readProvenance } from "../../client/job/provenance.ts";
import { localFiles, RequestComparison } from "../../client/job/request_info.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { FileSet } from "../../os/disk/file_set.ts";
import { ForeignLabels } from "../../sleap/labels/foreign_labels.ts";
import type { PredictionCount } from "../../sleap/labels/prediction_summary.ts";
import { LabelsRefused } from "../../sleap/labels/training_package/refusal.ts";
import type { SavedRun } from "../local/local_tasks.ts";

/** Checks the existing predictions of one batch. */
export class EarlierPredictions implements AsyncDisposable {
  readonly #labels = new ForeignLabels();
  readonly #comparison = new RequestComparison();

  /** @throws {UsageError} If the file is not a predictions file. */
  async count(predictions: string): Promise<PredictionCount> {
    try {
      return await this.#labels.countPredictions(predictions);
    } catch (error) {
      if (!(error instanceof LabelsRefused)) throw error;
      throw new UsageError(
        `${predictions} cannot be read as predictions. Move it away and try again.`,
        { kind: "bad_input" },
      );
    }
  }

  /**
   * Returns `undefined` if a record proves that `request` made the file, or a warning if the file
   * only refers to the right video. Edited files and older results may allow no stronger check.
   *
   * @param lastJob The last job that this computer sent for that destination.
   * @throws {UsageError} If the file was made from something else.
   */
  async verify(
    predictions: string,
    request: JobRequest,
    lastJob?: SavedRun,
  ): Promise<string | undefined> {
    const job: OriginalJob = request.original ?? request;
    const input = packagePlace(request);
    const mismatch = (problem: string) =>
      new UsageError(
        `${predictions} cannot be reused for ${input}: it ${problem}. Move it away, or choose another --output.`,
      );
    const { sha256 } = await digestFile(predictions);
    const isListed = (files: readonly { sha256: string }[] = []) =>
      files.some((file) => file.sha256 === sha256);
    const record = await readProvenance(provenancePathOf(predictions));
    const maker = isListed(lastJob?.saved?.files) ? lastJob : undefined;
    const info = maker?.request_facts ?? record?.request;
    if (info) {
      const difference = await this.#comparison.difference(info, job);
      if (difference !== undefined) throw mismatch(`was made ${difference}`);
      if (maker?.request_facts || isListed(record?.results)) return undefined;
    } else if (maker?.package !== undefined && maker.package !== input) {
      throw mismatch(`was made from ${maker.package}`);
    } else if (maker?.request_sha256 !== undefined && !job.videos?.length) {
      // With external videos this digest also depends on how they reached the worker.
      if (maker.request_sha256 === requestDigest(request, await describeInputs(request))) {
        return undefined;
      }
      throw mismatch(
        "was made from an earlier version of that file, or with another model or options",
      );
    }
    const { inputs, videos, models } = localFiles(job);
    const [listed = []] = await this.#labels.listVideos([predictions]);
    const named = listed.map(({ files: [first = ""] }) => first);
    const local = new FileSet([...inputs, ...videos]);
    const recorded = [...info?.inputs.files ?? [], ...info?.videos.files ?? []].map(({ path }) =>
      path
    );
    const known = [
      ...recorded,
      ...(job.videos ?? []).filter(({ local }) => !local).map(({ files }) => files[0]),
    ];
    if (maker === undefined && !named.some((video) => local.find(video) ?? known.includes(video))) {
      throw mismatch(`refers to ${named[0] ?? "no video"}`);
    }
    if (info) return `Keeping ${predictions}, which was edited after it was downloaded`;
    const savedMs = statSync(predictions).mtimeMs;
    const newer = [...inputs, ...videos, ...models].find((path) =>
      statSync(path).mtimeMs > savedMs
    );
    if (newer !== undefined) throw mismatch(`has no provenance record and is older than ${newer}`);
    return `Keeping ${predictions}. It has no provenance record, so its model and options were not checked.`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#labels[Symbol.asyncDispose]();
  }
}
