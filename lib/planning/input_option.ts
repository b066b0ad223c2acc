/** Opens the input of `train` or `track`, and defines the prepared job that is built from it. */

import { relative } from "node:path";
import type { JobId } from "../base/id.ts";
import type { UserNote } from "../base/note.ts";
import { UsageError } from "../base/usage_error.ts";
import { localFiles } from "../remote/run/request_info.ts";
import type { SeenFrames } from "../results/provenance.ts";
import { type JobSpec, jobSpecSchema } from "../protocol/job/job_spec.ts";
import type { Publication } from "../protocol/job/publication.ts";
import type { Dependency } from "../protocol/job/run.ts";
import { decode } from "../protocol/decoding/decode.ts";
import { ArchiveRefused } from "../sleap/labels/archive/refusal.ts";
import {
  InputBundle,
  type InputFile,
  InputRefused,
  type UnpackedArchive,
} from "../sleap/labels/input_bundle.ts";
import { LabelsRefused } from "../sleap/labels/slp/refusal.ts";
import { runnerCalled } from "../sleap/runner/registry.ts";
import type { JobVideos } from "./job_videos.ts";
import type { TrainedModels } from "./result_place.ts";

/**
 * Maximum number of video files. Higher: their list and long configurations no longer fit into one
 * message.
 */
export const VIDEO_FILES_MAX = 4_000;

/** A job's specification and the files to upload. */
export interface SentJob {
  readonly spec: JobSpec;
  /** The local path of the labels or video. */
  readonly packagePath: string;
  /** The other inputs. */
  readonly others: readonly InputFile[];
  /** Maps each temporary package or copy to the labels file that it was built from. */
  readonly madeOf?: ReadonlyMap<string, string> | undefined;
}

/** A job that is ready to send. Disposing of it removes any extracted files. */
export interface PreparedJob extends SentJob, Partial<JobVideos>, AsyncDisposable {
  /** Absent unless the job is a training. */
  readonly models?: TrainedModels;
  /** The training job that its models are from, if the user has named one. */
  readonly modelJob?: JobId | undefined;
  /** Set if `modelJob` is a publication. */
  readonly published?: Publication | undefined;
  /** Set for a prediction on labelled frames. */
  readonly seenFrames?: SeenFrames | undefined;
  /** Results of other tasks that are among its inputs. */
  readonly after?: readonly Dependency[] | undefined;
  /** The archive that these files were extracted from, if any. */
  readonly unpacked?: UnpackedArchive | undefined;
  /** Whether to show the program's output even if the user has not asked for it. */
  readonly isOutputShown?: boolean;
  /** Sentences for the user about the inputs. */
  readonly notes: readonly UserNote[];
}

/**
 * Opens the input at `path` and passes it to `work`, which may add temporary files to `cleanup`. They and
 * any extracted files are removed with the job, or at once if `work` fails.
 *
 * @throws {UsageError} Of kind `bad_input`, if a file cannot be used.
 */
export async function withBundle(
  path: string,
  work: (
    bundle: InputBundle,
    cleanup: AsyncDisposableStack,
  ) => Promise<Omit<PreparedJob, "unpacked" | typeof Symbol.asyncDispose>>,
): Promise<PreparedJob> {
  await using cleanup = new AsyncDisposableStack();
  const bundle = cleanup.use(await asUsageError(path, () => InputBundle.open(path)));
  const job = await asUsageError(path, () => work(bundle, cleanup));
  const kept = cleanup.move();
  return { ...job, unpacked: bundle.unpacked, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/** Runs `work`, and converts errors about the input at `path` into a {@linkcode UsageError}. */
export async function asUsageError<T>(path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    const kind = "bad_input";
    const isRefusal = cause instanceof LabelsRefused || cause instanceof InputRefused ||
      cause instanceof ArchiveRefused;
    if (isRefusal) throw new UsageError(cause.message, { cause, kind });
    if (cause instanceof Deno.errors.NotFound) {
      const message = `${path}: no such file or folder. Check the path.`;
      throw new UsageError(message, { kind });
    }
    throw cause;
  }
}

/**
 * Returns the input's name for display. For a folder or archive, it adds the chosen labels file.
 */
export function labelsName(named: string, { labels: { local }, unpacked }: InputBundle): string {
  const path = relative(unpacked?.folder ?? named, local);
  return local === named ? named : `${named} (${path})`;
}

/**
 * Returns the job's `restore_source_videos`. It is set for extracted labels without external
 * videos: the extracted file is deleted after the upload, so results should refer to its source
 * videos.
 */
export function sourceVideoRestoration(
  { unpacked }: InputBundle,
  outside: readonly unknown[],
): "if_possible" | undefined {
  return unpacked !== undefined && outside.length === 0 ? "if_possible" : undefined;
}

/**
 * Validates a specification as a worker would.
 *
 * @throws {UsageError} If a worker would refuse it.
 */
export function checkedSpec(spec: Readonly<Record<string, unknown>>): JobSpec {
  const decoded = decode(JSON.parse(JSON.stringify(spec)), jobSpecSchema);
  const fault = decoded.ok
    ? runnerCalled(decoded.value.runner)?.faultOf(decoded.value)
    : decoded.reason;
  if (decoded.ok && fault === undefined) return decoded.value;
  throw new UsageError(`The job is not valid: ${fault}`);
}

/** Returns the files on this computer that a job reads, which none of its results may replace. */
export function filesReadBy(job: PreparedJob): string[] {
  const videos = (job.videos ?? []).flatMap(({ local = [] }) => local);
  return [...Object.values(localFiles(job)).flat(), ...videos];
}
