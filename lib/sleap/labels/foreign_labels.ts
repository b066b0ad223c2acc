/**
 * Reads untrusted labels on a separate thread, so that a bad file cannot crash a process that runs
 * jobs. It is a thread because a process that talks to workers has given up its permission to start
 * subprocesses.
 */

import { Worker } from "node:worker_threads";
import { z } from "zod";
import { BUNDLED, IS_BUNDLE } from "../../base/bundled.ts";
import { withinOr } from "../../os/deadline.ts";
import type { PathPair } from "../../text/path_translation.ts";
import { MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import { type VideoShape, videoShapeSchema } from "../../protocol/job/video_source.ts";
import {
  type ReviewQuery,
  type ReviewSource,
  reviewSourceSchema,
  type SuggestionQuery,
} from "./review/review_source.ts";
import type { PhaseCount } from "../../protocol/job/progress.ts";
import type { LabelsUse } from "../runner/labels_use.ts";
import type { LabelAnswer, LabelMessage, LabelQuery } from "./label_thread.ts";
import { type PoseOutline, poseOutlineSchema } from "./core/pose_outline.ts";
import { type RunFacts, runFactsSchema } from "./core/run_facts.ts";
import {
  type PoseDifference,
  poseDifferenceSchema,
  type PoseSignature,
  poseSignatureSchema,
} from "./core/pose_signature.ts";
import type { PredictionCount } from "./prediction_summary.ts";
import {
  type PoseRange,
  type PoseWindow,
  poseWindowSchema,
  type PredictionPreview,
  predictionPreviewSchema,
} from "./preview_schema.ts";
import {
  type TableResult,
  tableResultSchema,
  type TableTarget,
  TableUnwritable,
} from "./tables/core/table_result.ts";
import type { FormatSurvey } from "./slp/format_loss.ts";
import { LabelsDamaged, LabelsRefused, LabelsUnsupported } from "./slp/refusal.ts";
import type { ListedVideo } from "./slp/video_list.ts";

/**
 * Timeout per query. Higher: a looping file is reported later; lower: large files on slow disks
 * fail.
 */
const READ_MS = 2 * MINUTE_MS;
/** How long disposal waits for tables to be closed. Higher: a hung disk delays Ctrl-C. */
const STOP_MS = 2 * SECOND_MS;
/** The thread's heap limit, excluding HDF5's memory. Higher: untrusted labels can use more. */
const HEAP_MB_MAX = 1_024;

const countSchema = z.int().min(0);
const videosSchema = z.array(z.array(z.object({
  index: countSchema,
  files: z.array(z.string()),
  shape: videoShapeSchema.optional(),
  dataset: z.string().optional(),
})));
const predictionsSchema = z.object({
  animals: countSchema,
  frames: countSchema,
  perFrame: countSchema,
  perFrameMax: countSchema,
  untrackedMax: countSchema,
  tracks: countSchema,
  missingParts: z.array(z.string()),
  hasOnlyCentroids: z.boolean(),
  hasLabels: z.literal(true).exactOptional(),
});

const surveySchema = z.object({ loss: z.string().optional(), occludedPoints: countSchema });

const FAULTS = {
  refused: LabelsRefused,
  damaged: LabelsDamaged,
  unsupported: LabelsUnsupported,
  unwritable: TableUnwritable,
};

/** A video with its index in the labels' list. */
export type IndexedVideo = ListedVideo & { readonly index: number };

/** Labels, and the copy of them that a trainer opens. */
export interface LabelsCopy {
  readonly source: string;
  readonly target: string;
  /** Whether `source` is in format 3, and the trainer needs an older one. */
  readonly isConverted?: boolean;
}

/** The thread has ended by itself, which says nothing about the labels. */
export class ReaderCrashed extends Error {
  override readonly name = "ReaderCrashed";
}

/**
 * Reads untrusted labels, one query at a time. The thread starts with the first query, and ends
 * after a damaged file or on disposal.
 *
 * Every query throws {@linkcode LabelsRefused} if the labels are unreadable or keep data in other
 * files, because HDF5 would then read any file on this machine that they name. It throws
 * {@linkcode ReaderCrashed} if the fault is this machine's.
 */
export class ForeignLabels implements AsyncDisposable {
  readonly #readMs: number;
  /** The stop flag of each unfinished {@linkcode writeTable}. */
  readonly #stops = new Set<Int32Array>();
  #lastShapes: Promise<VideoShape[]> = Promise.resolve([]);
  #lastAnswer: Promise<unknown> = Promise.resolve();
  #thread: LabelThread | undefined;

  /** @param readMs Timeout per query. */
  constructor(readMs = READ_MS) {
    this.#readMs = readMs;
  }

  /** Starts the thread early, to hide a startup of several tenths of a second. */
  begin(): void {
    this.#thread ??= startThread();
  }

  /** Checks that HDF5 files of any kind have no data in other files. */
  async requireSelfContained(files: readonly string[]): Promise<void> {
    if (files.length > 0) await this.#ask({ type: "are_whole", files }, z.array(z.literal(true)));
  }

  /** Returns the attribute in which a Keras file describes its network, if it has one. */
  async kerasNetwork(file: string): Promise<unknown> {
    return await this.#ask({ type: "keras_network", file }, z.unknown());
  }

  /** Returns the external videos of each of `files`. */
  async listVideos(files: readonly string[]): Promise<IndexedVideo[][]> {
    return files.length === 0 ? [] : await this.#ask({ type: "videos", files }, videosSchema);
  }

  /** Writes `target`: the labels at `source`, with other files for the videos at the given positions. */
  async relinkVideos(
    { isConverted = false, ...paths }: LabelsCopy,
    replacements: ReadonlyMap<number, readonly string[]>,
  ): Promise<void> {
    await this.#ask({ type: "relink_videos", ...paths, replacements, isConverted }, z.undefined());
  }

  /** Returns what an older format would mean for a job, or `undefined` if `file` is in one. */
  async surveyFormat(file: string, use: LabelsUse): Promise<FormatSurvey | undefined> {
    return await this.#ask({ type: "survey_format", file, use }, surveySchema.optional());
  }

  /** The shapes that SLEAP may have recorded for a video. Calls may overlap; after a failure all fail. */
  readShapes(file: string, dataset: string | undefined): Promise<VideoShape[]> {
    return this.#lastShapes = this.#lastShapes.then(() =>
      this.#ask({ type: "shapes", file, dataset }, z.array(videoShapeSchema))
    );
  }

  /** Rewrites the paths in each of `files`. Returns, per file, how many video paths did not fit. */
  async translatePaths(
    files: readonly string[],
    names: readonly PathPair[],
  ): Promise<number[]> {
    if (files.length === 0) return [];
    return await this.#ask({ type: "translate_paths", files, names }, z.array(countSchema));
  }

  /** Returns the frames of a predictions file that are worth correcting. */
  async reviewSource(query: ReviewQuery): Promise<ReviewSource> {
    return await this.#ask({ type: "review_source", ...query }, reviewSourceSchema);
  }

  /** Changes a copy of predictions. Returns the first file of each video, or null if it is embedded. */
  async addSuggestions(query: SuggestionQuery): Promise<(string | null)[]> {
    return await this.#ask({ type: "add_suggestions", ...query }, z.array(z.string().nullable()));
  }

  /** Counts the predictions in `file`, ignoring user labels. */
  async countPredictions(file: string): Promise<PredictionCount> {
    return await this.#ask({ type: "count_predictions", file }, predictionsSchema);
  }

  async poseSignature(file: string): Promise<PoseSignature> {
    return await this.#ask({ type: "pose_signature", file }, poseSignatureSchema);
  }

  /** Returns what `file` records about its skeleton and its first video, without reading poses. */
  async outline(file: string): Promise<PoseOutline> {
    return await this.#ask({ type: "outline", file }, poseOutlineSchema);
  }

  async runFacts(file: string): Promise<RunFacts> {
    return await this.#ask({ type: "run_facts", file }, runFactsSchema);
  }

  /** Returns the export formats in which releases up to 0.7.0 have lost poses of `file`. */
  async lossyFormats(file: string): Promise<string[]> {
    return await this.#ask({ type: "lossy_formats", file }, z.array(z.string()));
  }

  /**
   * Writes the table of the recording in `file`. It times out only if it stalls. After
   * an error or disposal the target may be incomplete, and the caller must remove it.
   *
   * @throws {TableUnwritable} If the target cannot be written.
   * @throws {DOMException} An `AbortError`, on disposal.
   */
  async writeTable(
    file: string,
    target: TableTarget,
    onProgress?: (count: PhaseCount) => void,
  ): Promise<TableResult> {
    const stop = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
    this.#stops.add(stop);
    try {
      return await this.#ask(
        { type: "write_table", file, target, stop },
        tableResultSchema,
        onProgress,
      );
    } catch (error) {
      // After a timeout, the thread must not continue when its disk answers again.
      const wasStopped = Atomics.exchange(stop, 0, 1) === 1;
      throw wasStopped ? new DOMException("The export was stopped", "AbortError") : error;
    } finally {
      this.#stops.delete(stop);
    }
  }

  async poseDifference(file: string, other: string): Promise<PoseDifference> {
    return await this.#ask({ type: "pose_difference", file, other }, poseDifferenceSchema);
  }

  /** Returns the poses of `file` in a range of frames. */
  async readPoses(file: string, range: PoseRange): Promise<PoseWindow> {
    return await this.#ask({ type: "poses", file, range }, poseWindowSchema);
  }

  /** Returns an overview of the predictions in `file`, or `undefined` if it has no frames. */
  async previewPredictions(file: string): Promise<PredictionPreview | undefined> {
    return await this.#ask(
      { type: "preview_predictions", file },
      predictionPreviewSchema.optional(),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#stops.size > 0) {
      for (const stop of this.#stops) Atomics.store(stop, 0, 1);
      await withinOr(this.#lastAnswer, STOP_MS, undefined);
    }
    await this.#endThread();
  }

  async #endThread(): Promise<void> {
    await this.#thread?.worker.terminate();
    this.#thread = undefined;
  }

  /** Answers carry no query ID, so overlapping calls are serialized. */
  #ask<T>(
    query: LabelQuery,
    schema: z.ZodType<T>,
    onProgress?: (count: PhaseCount) => void,
  ): Promise<T> {
    const answer = this.#lastAnswer.then(() => this.#askNow(query, schema, onProgress));
    this.#lastAnswer = Promise.allSettled([answer]);
    return answer;
  }

  async #askNow<T>(
    query: LabelQuery,
    schema: z.ZodType<T>,
    onProgress: ((count: PhaseCount) => void) | undefined,
  ): Promise<T> {
    const thread = this.#thread ??= startThread();
    const { worker } = thread;
    const answer = Promise.withResolvers<LabelAnswer | Error>();
    thread.onEnd = answer.resolve;
    if (thread.end !== undefined) answer.resolve(thread.end);
    const timeOut = (): void => answer.resolve(overLimit("reading timed out"));
    let timer = setTimeout(timeOut, this.#readMs);
    const onMessage = (message: LabelMessage): void => {
      if (!("phase" in message)) return answer.resolve(message);
      onProgress?.(message);
      clearTimeout(timer);
      timer = setTimeout(timeOut, this.#readMs);
    };
    worker.on("message", onMessage);
    worker.postMessage(query);
    const got = await answer.promise;
    worker.off("message", onMessage);
    clearTimeout(timer);
    if (got instanceof Error) {
      await this.#endThread();
      throw got;
    }
    if (got.ok) return schema.parse(got.value);
    if (got.isSpent) await this.#endThread();
    throw new FAULTS[got.fault](got.reason);
  }
}

interface LabelThread {
  readonly worker: Worker;
  /** Why it has ended. */
  end?: Error;
  /** Tells the latest query. A promise would keep every query's answer until the thread ends. */
  onEnd?: (end: Error) => void;
}

function startThread(): LabelThread {
  const program = IS_BUNDLE ? BUNDLED.labelThread : "label_thread.ts";
  const worker = new Worker(new URL(program, import.meta.url), {
    resourceLimits: { maxOldGenerationSizeMb: HEAP_MB_MAX },
  });
  const thread: LabelThread = { worker };
  const end = (error: Error) => {
    thread.end ??= error;
    thread.onEnd?.(thread.end);
  };
  worker.once("error", (error: NodeJS.ErrnoException) =>
    end(
      error.code === "ERR_WORKER_OUT_OF_MEMORY"
        ? overLimit(`they need more than ${HEAP_MB_MAX} MB of memory`)
        : new ReaderCrashed(`sleap-rtc's reader of SLEAP files crashed: ${error.message}`),
    ));
  worker.once("exit", () => end(new ReaderCrashed("sleap-rtc's reader of SLEAP files crashed")));
  return thread;
}

function overLimit(problem: string): LabelsRefused {
  return new LabelsRefused(`Cannot read the labels (${problem}); save them again in SLEAP`);
}
