/** Collects the quality records of a job's predictions, from this computer or from workers. */

import { Failure, stillQueued } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { UsageError } from "../../base/usage_error.ts";
import { taskState } from "../../keeper/core/task_record.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { fileStampSync } from "../../os/disk/file_stamp.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { jobIdSchema } from "../../protocol/name/name.ts";
import { studyOf } from "../../planning/study.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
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
import { ExportPlace } from "../local/export_place.ts";
import type { LocalStore } from "../local/local_store.ts";
import type { TaskFlags } from "../local/saved_flags.ts";
import type { VideoPlace } from "../local/video_place.ts";
import { StudyState } from "../study/study_state.ts";
import type { Submission } from "../../results/submission_record.ts";
import { taskNotesIn } from "../local/seen_results.ts";
import { batchVideos, submittedVideos, type VideoEntry } from "./batch_videos.ts";
import { findTasks } from "./job_tasks.ts";
import { isBatch } from "./task_traits.ts";
import { RunPeek } from "./run_peek.ts";
import { studyVideos } from "../study/study_videos.ts";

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

type PlacedQuality = Omit<QualityInput, "video">;

/** Subscribes to the job, and to `others` of its study. */
type Subscribe = (others: readonly JobId[]) => Promise<JobContext>;

/** Reads a job's quality. It keeps the records, so a later call reads only new ones. */
export class JobQuality {
  readonly #id: JobId;
  readonly #store: LocalStore;
  readonly #subscribe: Subscribe;
  readonly #placed = new Map<string, { stamp: string | undefined; quality: PlacedQuality }>();
  readonly #downloaded = new Map<string, ResultQuality>();
  /** The answers of workers that asking again would not change. */
  readonly #peeked = new Map<JobId, QualityRecord>();

  /** @param subscribe Connects to the room. It is not called if all results are on this computer. */
  constructor(id: JobId, store: LocalStore, subscribe: Subscribe) {
    this.#id = jobOfRunId(id);
    this.#store = store;
    this.#subscribe = subscribe;
  }

  /**
   * Returns a row for each video of the job's study. One task of a batch is not compared with the others.
   *
   * @throws {UsageError} If the job is no prediction.
   * @throws {Failure} If the room is needed and unreachable, or the job is unknown.
   */
  async rows(options: QualityOptions): Promise<VideoQuality[]> {
    const { rows, exportPlaces } = await this.#assess(options, "study");
    await using study = new StudyState(this.#store.predictions, { exportPlaces });
    const notesOf = taskNotesIn(this.#store.records);
    // The folder of a corrected video may have been moved to an unknown place.
    return (await study.addTo(rows)).map((row) => {
      const task = row.predictions === undefined
        ? jobIdSchema.safeParse(row.taskId).data
        : undefined;
      const file = task && notesOf(task)?.sighting?.corrected?.file;
      if (file === undefined) return row;
      return {
        ...row,
        proofreading: { state: "corrected", file: null, versions: [file], exports: [] },
      };
    });
  }

  /**
   * Returns the flags of the tasks that have succeeded, except those whose workers do not answer.
   *
   * @throws {Error} As {@linkcode rows}.
   */
  async taskFlags(options: QualityOptions): Promise<TaskFlags> {
    const { rows, settled } = await this.#assess(options, "job");
    const byTask = Map.groupBy(rows, ({ taskId }) => taskId);
    return new Map(settled.map((id) => [id, flagKinds(byTask.get(id) ?? [])]));
  }

  async #assess(
    options: QualityOptions,
    scope: "job" | "study",
  ): Promise<{ rows: VideoQuality[]; settled: JobId[]; exportPlaces: ExportPlace[] }> {
    const submission = await this.#store.submission(parentJobId(this.#id));
    const isWhole = scope === "study" && options.output === undefined &&
      submission?.job_id === this.#id;
    const study = isWhole ? await studyVideos(submission, this.#store) : [];
    let subscribing: Promise<JobContext> | undefined;
    const subscribe = () =>
      subscribing ??= this.#subscribe(study.flatMap(({ entry }) => entry?.id ?? []));
    const settled: JobId[] = [];
    const read = async (prediction: Prediction): Promise<QualityInput> => {
      options.signal?.throwIfAborted();
      const { video, taskId, source, isRejected } = prediction;
      const found = isRejected
        ? withoutResults("failed")
        : await this.#readDownloaded(prediction, options.output) ??
          await this.#readRemote(source, await subscribe(), options);
      if (found.predictions !== undefined || this.#peeked.has(source)) settled.push(taskId);
      return { video, taskId, ...found };
    };
    const inputs: QualityInput[] = [];
    if (study.length === 0) {
      for (const one of await this.#list(submission, subscribe, options.output)) {
        inputs.push(await read(one));
      }
    }
    const own = new Map(submission?.tasks.map(({ stem, id }) => [stem, id]));
    const placed = await mapInGroups(study, async ({ place, isFilled }) => {
      options.signal?.throwIfAborted();
      return isFilled ? await this.#readPlaced(place, own.get(place.stem)) : undefined;
    });
    for (const [at, { name, place, entry }] of study.entries()) {
      inputs.push(
        entry === undefined
          ? { video: name, taskId: undefined, ...placed[at] ?? withoutResults("queued") }
          : await read(predictionOf({ id: entry.id, name, place, entry })),
      );
    }
    const rows = assessQuality(inputs, studyOf(submission?.description).ignoredFlags);
    return {
      rows,
      settled,
      exportPlaces: study.flatMap(({ place }) => place instanceof ExportPlace ? place : []),
    };
  }

  /** Reads the predictions at a place of the study, whichever task has made them. */
  async #readPlaced(place: VideoPlace, own: JobId | undefined): Promise<PlacedQuality> {
    const stamp = fileStampSync(place.predictions);
    const known = this.#placed.get(place.stem);
    if (stamp !== undefined && known?.stamp === stamp) return known.quality;
    const results = await place.results();
    const quality = { taskId: results.maker ?? own, ...await downloadedQuality(results) };
    this.#placed.set(place.stem, { stamp, quality });
    return quality;
  }

  async #list(
    submission: Submission | undefined,
    subscribe: () => Promise<JobContext>,
    output: string | undefined,
  ): Promise<Prediction[]> {
    const id = this.#id;
    const jobId = parentJobId(this.#id);
    const tasks = submission === undefined ? await findTasks(id, await subscribe()) : [];
    if (submission?.is_batch ?? isBatch(jobId, tasks)) {
      const videos = submission === undefined
        ? await batchVideos(jobId, await subscribe(), output)
        : submittedVideos(submission, output);
      return videos.filter((video) => id === jobId || id === video.id)
        .map(predictionOf);
    }
    const parts = submission?.tasks ?? tasks.map(({ info }) => info);
    const first = parts[0];
    const last = parts.at(-1);
    if (first === undefined || last === undefined) throw stillQueued(id);
    const kind = submission?.tasks[0]?.request_facts?.options["kind"] ?? tasks[0]?.info.kind;
    if (kind !== undefined && !kindTraits(kind).predicts) {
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
    if (known?.predictions !== undefined && isVisibleSync(known.predictions)) return known;
    const { predictions } = await this.#store.tasks.read(source, { place });
    const isPlaced = predictions === "own" || predictions === "unrecorded";
    const target = output === undefined ? undefined : await this.#store.target(source, output);
    const results = isPlaced
      ? await place?.results()
      : await this.#store.tasks.results(source, target, { hasSucceeded: true }) ??
        (target ?? place ? undefined : await this.#store.tasks.editedResults(source));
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

function predictionOf({ id, name, place, entry }: VideoEntry): Prediction {
  return { video: name, taskId: id, source: id, place, isRejected: entry?.error !== undefined };
}
