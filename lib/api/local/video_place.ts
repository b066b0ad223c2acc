/** Names one video's results in a shared folder after that video: `trial1.predictions.slp`. */

import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { provenancePathOf, readProvenance } from "../../client/job/provenance.ts";
import type { SavedResults } from "../../client/job/result_folder.ts";
import { fileStamp } from "../../os/disk/file_stamp.ts";
import { infoIfPresent } from "../../os/folder_content.ts";
import type { ResultFiles } from "../../sleap/labels/model_metrics.ts";
import { readWarnings } from "../../sleap/labels/result_warnings.ts";
import { isExportedFile, QUALITY_NAME } from "../../sleap/runner/result_files.ts";
import { PREDICTIONS_NAME } from "../../sleap/runner/training_field.ts";

/** Listings that are remembered. Lower: the summary of a large batch reads each record three times. */
const LISTINGS_MAX = 100_000;

/** The run that a provenance record names, and its results. */
interface ResultListing {
  readonly runId: string;
  readonly files: readonly { readonly path: string }[];
}

const listings = new Map<string, ResultListing & { readonly stamp: string }>();

/** Returns the listing in the provenance record of some predictions, if it has a readable one. */
export async function resultListing(predictions: string): Promise<ResultListing | undefined> {
  const path = provenancePathOf(predictions);
  const [stamp, known] = [await fileStamp(path), listings.get(path)];
  if (known !== undefined && known.stamp === stamp) return known;
  const record = await readProvenance(path);
  if (record === undefined) return undefined;
  const listing = { runId: record.job_id, files: record.results };
  if (listings.size === LISTINGS_MAX) listings.clear();
  if (stamp !== undefined) listings.set(path, { ...listing, stamp });
  return listing;
}

/** The destination of one video's results. */
export class VideoPlace {
  /** The common prefix of the results' paths: `predictions/trial1`. */
  readonly stem: string;

  constructor(stem: string) {
    this.stem = stem;
  }

  /** The path of the predictions. They are moved into place last, after all other results. */
  get predictions(): string {
    return this.pathOf(PREDICTIONS_NAME);
  }

  /** The folder for the results if the video's task is downloaded by itself. */
  get folder(): string {
    return `${this.stem}.predictions`;
  }

  /** Returns the path of a result. */
  pathOf(result: string): string {
    return `${this.stem}.${result.replaceAll("/", ".")}`;
  }

  /** Returns whether the predictions exist. An empty file only claims their name. */
  async isFilled(): Promise<boolean> {
    const info = await infoIfPresent(this.predictions);
    return info?.isFile === true && info.size > 0;
  }

  /** Returns the results that came with the predictions. A user may have deleted some. */
  async results(): Promise<ResultFiles> {
    const record = await resultListing(this.predictions);
    const folder = dirname(this.predictions);
    // Only the computer that submitted the job writes a provenance record.
    const listed = record?.files ??
      [PREDICTIONS_NAME, QUALITY_NAME].map((name) => ({ path: basename(this.pathOf(name)) }));
    return { folder, files: listed.filter(({ path }) => existsSync(join(folder, path))) };
  }

  /**
   * Returns the files that may be handed to others. The provenance record is in a folder that other
   * people may write to, so only the names of this video's exports are taken from it.
   */
  async predictionsAndExports(): Promise<ResultFiles> {
    const { folder, files } = await this.results();
    const prefix = basename(this.pathOf("predictions."));
    const exports: { path: string }[] = [];
    for (const { path } of files) {
      const isExport = path === basename(path) && path.startsWith(prefix) && isExportedFile(path);
      if (isExport && (await infoIfPresent(join(folder, path)))?.isFile) exports.push({ path });
    }
    return { folder, files: [{ path: basename(this.predictions) }, ...exports] };
  }

  /** Returns the warnings of the job that made the predictions. */
  async warnings(): Promise<string[]> {
    return await readWarnings(await this.results());
  }

  /** @throws {Error} If downloaded predictions had to be saved under another name. */
  requirePredictions({ folder, files }: SavedResults): void {
    const paths = files.map(({ path }) => join(folder, path));
    if (paths.includes(this.predictions)) return;
    const saved = paths.find((path) => path.endsWith(".slp"));
    if (saved === undefined) throw new Error(`The job wrote no ${PREDICTIONS_NAME}`);
    throw new Error(
      `${this.predictions} already exists and was not replaced. The new results are in ${saved}.`,
    );
  }
}
