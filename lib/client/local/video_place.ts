/** Names one video's results in a shared folder after that video: `trial1.predictions.slp`. */

import { basename, dirname, join } from "node:path";
import type { JobId } from "../../base/id.ts";
import { mayExistSync, pathExistsSync } from "../../os/disk/existence.ts";
import { type Provenance, readProvenance } from "../../results/provenance.ts";
import type { SavedResults } from "../../results/result_folder.ts";
import { readTextInline } from "../../os/disk/text_file.ts";
import { infoIfPresent } from "../../os/folder_content.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { jobIdSchema } from "../../protocol/name/name.ts";
import type { ResultFiles } from "../../sleap/labels/result_text.ts";
import {
  isExportedFile,
  PARTIAL_PREFIX,
  provenancePathOf,
  QUALITY_NAME,
} from "../../sleap/runner/result_files.ts";
import { PREDICTIONS_NAME } from "../../sleap/runner/training_field.ts";

/** The downloaded results of one video. */
export interface VideoResults extends ResultFiles {
  /** The task that made them, if their provenance says so. */
  readonly maker: JobId | undefined;
  readonly record: Provenance | undefined;
  /** The file that was exported, if the results have no predictions of their own. */
  readonly source?: string;
}

/** The destination of one video's results. */
export class VideoPlace {
  /** The common prefix of the results' paths: `predictions/trial1`. */
  readonly stem: string;
  /** Kept, because a large study looks each path up many times. */
  #predictions: string | undefined;

  constructor(stem: string) {
    this.stem = stem;
  }

  /** The path of the predictions. They are moved into place last, after all other results. */
  get predictions(): string {
    return this.#predictions ??= this.pathOf(PREDICTIONS_NAME);
  }

  /** The path of the provenance record. */
  get record(): string {
    return provenancePathOf(this.predictions);
  }

  /** The folder for the results if the video's task is downloaded by itself. */
  get folder(): string {
    return `${this.stem}.predictions`;
  }

  /** The place of the results if the video's task was stopped early. */
  get partial(): VideoPlace {
    return new VideoPlace(this.pathOf(PARTIAL_PREFIX).slice(0, -1));
  }

  /** The place of the video's next predictions, if those here must stay: `trial1.retracked`, `trial1.retracked-2`. */
  get successor(): VideoPlace {
    const [ending, number = "1"] = /\.retracked(?:-(\d+))?$/.exec(this.stem) ?? [];
    if (ending === undefined) return new VideoPlace(`${this.stem}.retracked`);
    return new VideoPlace(`${this.stem.slice(0, -ending.length)}.retracked-${Number(number) + 1}`);
  }

  /** Returns the path of a result. */
  pathOf(result: string): string {
    return `${this.stem}.${result.replaceAll("/", ".")}`;
  }

  /** Returns whether the predictions exist. An empty file only claims their name. */
  async isFilled(): Promise<boolean> {
    return hasContent(await infoIfPresent(this.predictions));
  }

  /** Like {@linkcode isFilled}, for a scan of thousands of videos. A share that hangs blocks it. */
  hasPredictionsSync(): boolean {
    const { predictions } = this;
    return pathExistsSync(predictions) && hasContent(Deno.lstatSync(predictions));
  }

  /** Returns the task that made the predictions, if their provenance says so. */
  async maker(): Promise<JobId | undefined> {
    return makerIn(await readProvenance(this.record));
  }

  /** Returns the results that came with the predictions. A user may have deleted some. */
  async results(): Promise<VideoResults> {
    const record = await readProvenance(this.record, readTextInline);
    const folder = dirname(this.record);
    // Only the computer that submitted the job writes a provenance record.
    const listed = record?.results ??
      [PREDICTIONS_NAME, QUALITY_NAME].map((name) => ({ path: basename(this.pathOf(name)) }));
    const files = listed.filter(({ path }) => mayExistSync(join(folder, path)));
    return { folder, files, maker: makerIn(record), record };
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

function hasContent(info: Deno.FileInfo | undefined): boolean {
  return info?.isFile === true && info.size > 0;
}

function makerIn(record: Provenance | undefined): JobId | undefined {
  const runId = jobIdSchema.safeParse(record?.job_id).data;
  return runId && jobOfRunId(runId);
}
