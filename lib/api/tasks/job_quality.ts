/** Collects the quality records of a job's predictions, from this computer or from workers. */

import { existsSync } from "node:fs";
import { Failure, stillQueued } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { UsageError } from "../../base/usage_error.ts";
import { taskState } from "../../keeper/core/task_record.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { type QualityRecord, readQualityRecord } from "../../sleap/quality/quality_record.ts";
import { assessQuality, type QualityInput } from "../../sleap/quality/quality_rules.ts";
import {
  downloadedQuality,
  type ResultQuality,
  RESULTS_GONE,
  withoutResults,
} from "../../sleap/quality/result_quality.ts";
import { flagKinds, type VideoQuality } from "../../sleap/quality/video_quality.ts";
import { type JobContext, operationSignal } from "../connection/job_context.ts";
import type { LocalStore } from "../local/local_store.ts";
import type { TaskFlags } from "../local/saved_flags.ts";
import { studyOf } from "../requests/study.ts";
import type { VideoPlace } from "../local/video_place.ts";
import type { Submission } from "../view/submission_record.ts";
import { batchVideos, submittedVideos } from "./batch_videos.ts";
import { findTasks, isBatch } from "./job_tasks.ts";
import { RunPeek } from "./run_peek.ts";

interface QualityOptions {
  /** The folder to which the results were downloaded, if that is not their default place. */
  readonly output?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A predictions file that a job makes. */
interface Prediction extends Pick<QualityInput, "video"> {
  /** As {@linkcode VideoQuality.taskId}. For shards, that is the job. */
  readonly taskId: JobId;
  /** The task that has the results. */
  readonly source: JobId;
  readonly place?: VideoPlace;
  /** Set if it could not be submitted. */
  readonly isRejected?: boolean;
}

/** Reads a job's quality. It keeps the records, so a later call reads only new ones. */
export class JobQuality {
  readonly #id: JobId;
  readonly #store: LocalStore;
  readonly #subscribe: () => Promise<JobContext>;
  readonly #downloaded = new Map<string, ResultQuality>();
  /** The answers of workers that asking again would not change. */
  readonly #peeked = new Map<JobId, QualityRecord>();

  /** @param subscribe Connects to the room. It is not called if all results are on this computer. */
  constructor(id: JobId, store: LocalStore, subscribe: () => Promise<JobContext>) {
    this.#id = jobOfRunId(id);
    this.#store = store;
    this.#subscribe = subscribe;
  }

  /**
   * Returns a row for each video. One task of a batch is not compared with the others.
   *
   * @throws {UsageError} If the job is no prediction.
   * @throws {Failure} If the room is needed and unreachable, or the job is unknown.
   */
  async rows(options: QualityOptions): Promise<VideoQuality[]> {
    return (await this.#assess(options)).rows;
  }

  /**
   * Returns the flags of the tasks that have succeeded, except those whose workers do not answer.
   *
   * @throws {Error} As {@linkcode rows}.
   */
  async taskFlags(options: QualityOptions): Promise<TaskFlags> {
    const { rows, settled } = await this.#assess(options);
    const byTask = Map.groupBy(rows, ({ taskId }) => taskId);
    return new Map(settled.map((id) => [id, flagKinds(byTask.get(id) ?? [])]));
  }

  async #assess(options: QualityOptions): Promise<{ rows: VideoQuality[]; settled: JobId[] }> {
    let subscribing: Promise<JobContext> | undefined;
    const subscribe = () => subscribing ??= this.#subscribe();
    const submission = await this.#store.submission(parentJobId(this.#id));
    const inputs: QualityInput[] = [];
    const settled: JobId[] = [];
    for (const prediction of await this.#list(submission, subscribe, options.output)) {
      options.signal?.throwIfAborted();
      const { video, taskId, source, isRejected } = prediction;
      const found = isRejected
        ? withoutResults("failed")
        : await this.#readDownloaded(prediction, options.output) ??
          await this.#readRemote(source, await subscribe(), options);
      inputs.push({ video, taskId, ...found });
      if (found.predictions !== undefined || this.#peeked.has(source)) settled.push(taskId);
    }
    return { rows: assessQuality(inputs, studyOf(submission?.description).ignoredFlags), settled };
  }

  async #list(
    submission: Submission | undefined,
    subscribe: () => Promise<JobContext>,
    output: string | undefined,
  ): Promise<Prediction[]> {
    const [id, jobId] = [this.#id, parentJobId(this.#id)];
    const tasks = submission === undefined ? await findTasks(id, await subscribe()) : [];
    if (submission?.is_batch ?? isBatch(jobId, tasks)) {
      const videos = submission === undefined
        ? await batchVideos(jobId, await subscribe(), output)
        : submittedVideos(submission, output);
      return videos.filter((video) => id === jobId || id === video.id)
        .map(({ id, name, place, entry }) => ({
          video: name,
          taskId: id,
          source: id,
          place,
          isRejected: entry?.error !== undefined,
        }));
    }
    const parts = submission?.tasks ?? tasks.map(({ info }) => info);
    const [first, last] = [parts[0], parts.at(-1)];
    if (first === undefined || last === undefined) throw stillQueued(id);
    const kind = submission?.tasks[0]?.request_facts?.options["kind"] ?? tasks[0]?.info.kind;
    if (kind !== undefined && kind !== "track") {
      throw new UsageError(`${id} is not a \`track\` job, so it has no quality table.`);
    }
    return [{ video: submission?.tasks[0]?.package ?? last.name, taskId: id, source: last.id }];
  }

  async #readDownloaded(
    { source, place }: Prediction,
    output: string | undefined,
  ): Promise<ResultQuality | undefined> {
    const key = `${source} ${output}`;
    const known = this.#downloaded.get(key);
    if (known?.predictions !== undefined && existsSync(known.predictions)) return known;
    const { predictions } = await this.#store.tasks.read(source, { place });
    const isPlaced = predictions === "own" || predictions === "unrecorded";
    const target = output === undefined ? undefined : await this.#store.target(source, output);
    const results = isPlaced
      ? await place?.results()
      : await this.#store.tasks.results(source, target, { hasSucceeded: true });
    const found = results && await downloadedQuality(results);
    if (found !== undefined) this.#downloaded.set(key, found);
    return found;
  }

  async #readRemote(id: JobId, context: JobContext, options: QualityOptions) {
    const task = context.keeper.scheduler.get(id);
    const state = task && taskState(task);
    if (state !== "succeeded") return withoutResults(state);
    const record = this.#peeked.get(id) ??
      await this.#peek(id, context, operationSignal(context, options));
    return { predictions: undefined, record };
  }

  async #peek(id: JobId, context: JobContext, signal: AbortSignal): Promise<QualityRecord> {
    const peek = new RunPeek(id, context);
    try {
      const { results } = await peek.overview(signal);
      const record = results === undefined
        ? { unmeasured: RESULTS_GONE }
        : await readQualityRecord({
          folder: id,
          files: results.map((path) => ({ path })),
          readText: async (path, { bytesMax }) =>
            new TextDecoder().decode(await peek.result(path, bytesMax, signal)),
        });
      this.#peeked.set(id, record);
      return record;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      const record = { unmeasured: `its results are not on this computer (${error.message})` };
      // The worker no longer has the results.
      if (error.kind === "job_refused") this.#peeked.set(id, record);
      return record;
    }
  }
}
