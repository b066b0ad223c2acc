/**
 * Defines a job request (specification, input files and worker constraints), and builds its
 * manifest.
 */

import { dirname, relative, resolve } from "node:path";
import type { JobId, PeerId, Sha256 } from "../../base/id.ts";
import { compactOrigins } from "../../files/core/origin.ts";
import type { MountTable } from "../../files/mounts/mount_table.ts";
import { sha256OfBytes, sha256OfText } from "../../files/transfer/file_digest.ts";
import { blankedContent, digestAsSent } from "../../files/transfer/sent_content.ts";
import type { FileDigest, ThreadedDigest } from "../../files/transfer/threaded_digest.ts";
import { isWithin, withSlashes } from "../../os/platform/paths.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { FileEntry, Manifest, Origin } from "../../protocol/job/manifest.ts";
import type { Publication } from "../../protocol/job/publication.ts";
import type { Dependency } from "../../protocol/job/run.ts";
import type { Priority } from "../../protocol/worker/shares.ts";
import type { InputFile, UnpackedArchive } from "../../sleap/labels/input_bundle.ts";
import { isExportOnly } from "../../sleap/runner/prediction_export.ts";
import { findNamedWorker } from "../room/named_worker.ts";
import type { Session } from "../room/session.ts";
import type { FileGroup, RequestInfo, SeenFrames, SplitInfo } from "../../results/provenance.ts";
import type { ResultLayout } from "../../results/result_layout.ts";
import type { WorkerConstraints } from "./worker_choice.ts";

/**
 * Placeholders per folder. More than a model has files, so that the real list fits into a message.
 */
const EXPECTED_FILES = 8;

/** The fields of a specification that follow from its inputs, and so do not tell two jobs apart. */
export const NEED_FIELDS: readonly string[] = ["trainer_need", "labels_format"];

/** A job as the user gave it, before its videos are packed or added to the uploads. */
export interface OriginalJob
  extends Pick<JobRequest, "spec" | "packagePath" | "others" | "unpacked" | "madeOf"> {
  /** The training job that its models are from, if the user has named one. */
  readonly modelJob?: JobId | undefined;
  /** Set if `modelJob` is a publication. */
  readonly published?: Publication | undefined;
  /** Set for a training. */
  readonly models?: { readonly labelledFrames: number; readonly split?: SplitInfo | undefined };
  /** Set for a prediction on labelled frames. */
  readonly seenFrames?: SeenFrames | undefined;
  /** A worker's digest of the videos that only workers have. */
  readonly workerVideosDigest?: string | undefined;
  /** The video files on this computer that it reads. */
  readonly sources?: readonly string[];
  readonly videos?: readonly {
    readonly files: readonly string[];
    readonly isNeeded: boolean;
    readonly local: readonly string[] | undefined;
  }[];
}

/** A job to run, and the destination of its results. */
export interface JobRequest {
  /** What the provenance record describes. Defaults to this request. */
  readonly original?: OriginalJob;
  readonly packagePath: string;
  /** Inputs besides the package: videos, models or a checkpoint. */
  readonly others?: readonly InputFile[];
  /** Maps each temporary package to the labels file that it was built from. */
  readonly madeOf?: ReadonlyMap<string, string> | undefined;
  /** The archive that these files were extracted from, if any. */
  readonly unpacked?: UnpackedArchive | undefined;
  /** The digest of one input, if hashing it has already begun. */
  readonly earlyDigest?: Pick<ThreadedDigest, "path" | "result"> | undefined;
  /** Digests of the other inputs by their local paths, shared by the requests of a batch. */
  readonly digests?: Map<string, FileDigest>;
  /** The provenance of the models that have those digests, shared in the same way. */
  readonly modelDescriptions?: Map<string, FileGroup>;
  /** Results of other tasks that are among its inputs. */
  readonly after?: readonly Dependency[] | undefined;
  /** Folders that workers may share. Files in them are also identified by mount and path. */
  readonly mounts?: MountTable;
  readonly spec: JobSpec;
  /** Whether the user gave the run name. Only then do other members see it. */
  readonly isNamed?: boolean;
  /** The name or ID of the only worker that may run it. Defaults to the best free worker. */
  readonly worker?: string;
  /** Minimum GPU memory of the worker. */
  readonly minGpuMemoryMb?: number;
  /** Defaults to `normal`. */
  readonly priority?: Priority;
  /** How long the job takes in ms, by its owner's estimate. */
  readonly durationMs?: number | undefined;
  /** A new or empty folder. It appears only when the results are complete. */
  readonly outputFolder: string;
  /** The partial results that its own replace. */
  readonly completes?: RequestInfo["completes"];
  /** The arrangement of the results, if they share `outputFolder` with other files. */
  readonly layout?: ResultLayout | undefined;
  /** How long to keep reconnecting to a lost worker. 0 disables reconnecting. */
  readonly reattachMs: number;
  /** How long its worker may be unreachable before the job fails over. Absent: it never does. */
  readonly failoverMs?: number | undefined;
  /** Whether the inputs are sent even if the worker has them already. */
  readonly isFresh?: boolean;
  /** Whether the job is queued if all suitable workers are busy. Otherwise that is an error. */
  readonly mayWait?: boolean;
}

/** A request whose worker name has been resolved to a peer ID. */
export interface AddressedRequest extends Omit<JobRequest, "worker"> {
  /** The client that submits it, since some workers take only their own computer's jobs. */
  readonly submitter?: PeerId;
  readonly worker?: PeerId;
  /** The only workers and pools that may run it, if others have the wrong sleap-nn and would not refuse. */
  readonly workers?: readonly PeerId[];
  /** The version of sleap-nn to use if its worker has it. */
  readonly preferredTrainer?: string | undefined;
}

/** The fields of a request that determine where it runs. */
export type PlacedRequest = Omit<AddressedRequest, "packagePath" | "outputFolder" | "reattachMs">;

/**
 * Resolves the request's worker name to a peer ID.
 *
 * @throws {Failure} If no worker has that name, or several do.
 * @throws The signal's reason, if it is aborted.
 */
export async function addressedRequest(
  { worker, ...request }: JobRequest,
  session: Session,
  signal: AbortSignal,
): Promise<AddressedRequest> {
  const submitted = { ...request, submitter: session.peerId };
  if (worker === undefined) return submitted;
  return { ...submitted, worker: await findNamedWorker(worker, session, signal) };
}

/** Returns the files to upload, in manifest order. */
export function inputFiles(
  { packagePath, others = [], spec }: OriginalJob,
): InputFile[] {
  // A folder of images is uploaded as individual files.
  if (others.some(({ path }) => path.startsWith(`${spec.package}/`))) return [...others];
  return [{ path: spec.package, local: packagePath }, ...others];
}

/**
 * Hashes the inputs and returns their manifest. It includes their local paths, by which the results
 * refer to them.
 *
 * @param onRead Called with the size of each read. It may throw to abort.
 * @throws {Error} If a file cannot be read.
 */
export async function describeInputs(
  request: Omit<JobRequest, "worker">,
  onRead: (bytes: number) => void = () => {},
): Promise<Manifest> {
  const files: FileEntry[] = [];
  const origins: Origin[] = [];
  for (const { path, local } of inputFiles(request)) {
    origins.push({
      path,
      place: userPathOf(request.madeOf?.get(local) ?? local, request.unpacked),
    });
    const mounted = await request.mounts?.placeOf(local);
    // A worker would copy a mounted configuration with its key.
    const shared = mounted && await blankedContent(local) === undefined ? mounted : undefined;
    const early = request.earlyDigest?.path === local ? request.earlyDigest : undefined;
    const digest = request.digests?.get(local) ??
      await (early?.result(onRead) ?? digestAsSent(local, onRead));
    if (local !== request.packagePath) request.digests?.set(local, digest);
    files.push({
      path,
      ...digest,
      ...(shared === undefined ? {} : { shared }),
    });
  }
  // A folder of images has no entry, and does not follow from images that were renamed.
  if (!files.some(({ path }) => path === request.spec.package)) {
    origins.unshift({ path: request.spec.package, place: packagePlace(request) });
  }
  return { files, origins: compactOrigins(origins) };
}

/**
 * Returns a file's absolute path with forward slashes, which SLEAP also uses on Windows. A
 * temporarily extracted file gets the path that it would have next to its archive.
 */
export function userPathOf(local: string, unpacked: UnpackedArchive | undefined): string {
  const isUnpacked = unpacked !== undefined && isWithin(unpacked.folder, local);
  const place = isUnpacked
    ? resolve(dirname(unpacked.archive), relative(unpacked.folder, local))
    : resolve(local);
  return withSlashes(place);
}

/** Returns the user's path of the package, which identifies it across revisions. */
export function packagePlace(
  { packagePath, madeOf, unpacked }: Omit<JobRequest, "worker">,
): string {
  return userPathOf(madeOf?.get(packagePath) ?? packagePath, unpacked);
}

/** Returns a digest that changes with the request's options, inputs or model. */
export function requestDigest(
  { spec, original }: Pick<JobRequest, "spec" | "original">,
  inputs: Manifest,
): Sha256 {
  // The specification names the training, whose files are sent only once they were downloaded.
  const own = original?.modelJob === undefined
    ? inputs
    : inputs.files.filter(({ path }) => !isModelInput(path, spec));
  const fields = Object.entries(spec).filter(([name]) => !NEED_FIELDS.includes(name));
  return sha256OfText(JSON.stringify([Object.fromEntries(fields), own]));
}

/** Returns whether an input is a file of a trained model. */
export function isModelInput(path: string, spec: JobSpec): boolean {
  return /^models\/\d+[^/]*\//.test(path) && path !== spec.package;
}

/** Adds empty placeholders for the results of other tasks, to check a job before these exist. */
export function withExpectedInputs(inputs: Manifest, after: JobRequest["after"] = []): Manifest {
  const empty = { bytes: 0, sha256: sha256OfBytes(new Uint8Array()) };
  const expected = after.flatMap(({ folders }) => folders).flatMap(({ to }) =>
    Array.from({ length: EXPECTED_FILES }, (_, at) => ({ ...empty, path: `${to}expected-${at}` }))
  );
  return { ...inputs, files: [...inputs.files, ...expected] };
}

/** Returns the request's constraints on its worker. */
export function constraintsOf(
  { submitter, durationMs, failoverMs, worker, workers, minGpuMemoryMb, priority, spec }:
    PlacedRequest,
): WorkerConstraints {
  const { kind, runner, gpus } = spec;
  const canResume = kindTraits(kind).trains && failoverMs !== undefined;
  return {
    runner,
    ...(submitter && { submitter }),
    ...(durationMs !== undefined && !canResume && { durationMs }),
    ...(gpus === undefined ? {} : { gpus }),
    ...(isExportOnly(spec) && { isCpuOnly: true }),
    ...(worker === undefined ? {} : { worker }),
    ...(workers && { workers }),
    ...(priority && { priority }),
    ...(minGpuMemoryMb === undefined ? {} : { minGpuMemoryMb }),
  };
}
