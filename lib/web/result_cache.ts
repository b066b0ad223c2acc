/**
 * Keeps the results of the tasks that pages show. Predictions that were not downloaded are copied
 * from their worker to a temporary folder, so that they can be played.
 */

import { join } from "node:path";
import type { JobId } from "../base/id.ts";
import { removeTree } from "../os/folder_content.ts";
import { ForeignLabels } from "../sleap/labels/foreign_labels.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";
import type { PoseWindow } from "../sleap/labels/preview_schema.ts";
import { readResults, type ShownResults } from "./job_results.ts";
import type { JobSource } from "./job_source.ts";
import type { RemoteJobs } from "./remote_jobs.ts";

/** Tasks that are remembered: more than a sweep has. Higher: more copies on disk. */
const TASKS_MAX = 32;
/** Larger predictions must be downloaded to be played. Higher: more disk, and a longer wait. */
const COPY_BYTES_MAX = 512 * 1024 ** 2;

/** The results of one task. */
export interface CachedResults extends ShownResults {
  readonly files: ResultFiles;
}

interface Entry {
  readonly results: Promise<CachedResults | undefined>;
  /** Removes the temporary copy. */
  readonly cleanup: AsyncDisposableStack;
}

/** The results of one dashboard. The caller checks that the tasks are this person's. */
export class ResultCache implements AsyncDisposable {
  readonly #jobs: JobSource;
  readonly #remote: RemoteJobs;
  readonly #labels = new ForeignLabels();
  /** The least recently used comes first. */
  readonly #entries = new Map<JobId, Entry>();
  readonly #removals = new Set<Promise<unknown>>();

  constructor(jobs: JobSource, remote: RemoteJobs) {
    this.#jobs = jobs;
    this.#remote = remote;
  }

  /** Returns the results that {@linkcode load} has read, if they are still remembered. */
  async get(id: JobId): Promise<CachedResults | undefined> {
    const entry = this.#entries.get(id);
    if (entry === undefined) return undefined;
    this.#entries.delete(id);
    this.#entries.set(id, entry);
    // The request that loaded them has reported the failure.
    return await entry.results.catch(() => undefined);
  }

  /**
   * Reads downloaded results anew, because they may have been moved. Those of a worker cannot change.
   *
   * @param mayAskWorker Whether the task has succeeded.
   * @throws {Failure} If no worker answers.
   */
  async load(id: JobId, mayAskWorker: boolean): Promise<CachedResults | undefined> {
    const downloaded = await this.#jobs.downloaded(id);
    const known = downloaded === undefined ? await this.get(id) : undefined;
    if (known?.files.readText !== undefined && known.page.problems.length === 0) return known;
    const cleanup = new AsyncDisposableStack();
    const read = async () => {
      const files = downloaded ?? (mayAskWorker ? await this.#remote.results(id) : undefined);
      if (files === undefined) return undefined;
      const shown = await readResults(files, {
        submitted: await this.#jobs.submitted(id),
        labels: this.#labels,
        proofreading: downloaded && await this.#jobs.proofreading(id),
        copyFromWorker: (path) => this.#copy(id, path, cleanup),
      });
      return { ...shown, files };
    };
    const results = read();
    this.#forget(id);
    this.#entries.set(id, { results, cleanup });
    for (const old of [...this.#entries.keys()].slice(0, -TASKS_MAX)) this.#forget(old);
    return await results;
  }

  /** Returns window `number` of the poses, or `undefined` if there are no predictions. */
  async poses({ predictions }: CachedResults, number: number): Promise<PoseWindow | undefined> {
    if (predictions === undefined) return undefined;
    const { file, preview: { video, windowFrames } } = predictions;
    const from = number * windowFrames;
    return await this.#labels.readPoses(file, { video, from, to: from + windowFrames });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const id of [...this.#entries.keys()]) this.#forget(id);
    await Promise.all(this.#removals);
    await this.#labels[Symbol.asyncDispose]();
  }

  async #copy(id: JobId, path: string, cleanup: AsyncDisposableStack): Promise<string> {
    const folder = cleanup.adopt(
      await Deno.makeTempDir({ prefix: "sleap-rtc-poses-" }),
      removeTree,
    );
    const copy = join(folder, "predictions.slp");
    await Deno.writeFile(copy, await this.#remote.resultStream(id, path, COPY_BYTES_MAX));
    return copy;
  }

  #forget(id: JobId): void {
    const entry = this.#entries.get(id);
    if (entry === undefined) return;
    this.#entries.delete(id);
    // A copy that cannot be removed is left to the system's cleanup of temporary files.
    const removal: Promise<unknown> = Promise.allSettled([entry.results])
      .then(() => Promise.allSettled([entry.cleanup.disposeAsync()]))
      .then(() => this.#removals.delete(removal));
    this.#removals.add(removal);
  }
}
