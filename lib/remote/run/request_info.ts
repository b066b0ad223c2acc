/** Identifies a job's inputs, models and options by content, and compares them with a recorded job's. */

import { dirname, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isJobId } from "../../base/id.ts";
import { digestFile, sha256OfText } from "../../files/transfer/file_digest.ts";
import { blankedContent } from "../../files/transfer/sent_content.ts";
import { fileStampSync, STAMP_TICK_MS } from "../../os/disk/file_stamp.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { boundedParse } from "../../protocol/decoding/bounded_parse.ts";
import { SOFTWARE_VERSION } from "../../protocol/name/version.ts";
import { fingerprintFile } from "../../sleap/labels/fingerprint.ts";
import { evenSample } from "../../sleap/labels/videos/resolver.ts";
import { epochLimits } from "../../sleap/runner/sleap_nn_models.ts";
import { trainingSchema } from "../../sleap/runner/sleap_nn_job.ts";
import {
  inputFiles,
  isModelInput,
  type JobRequest,
  NEED_FIELDS,
  type OriginalJob,
  userPathOf,
} from "./job_request.ts";
import {
  type FileGroup,
  LISTED_FILES_MAX,
  readModelProvenance,
  type RequestInfo,
} from "../../results/provenance.ts";

/** Unlisted images that are read. Higher: jobs on long mounted sequences start later. */
const SAMPLED_FILES_MAX = 4_000;
/** Fields of a specification that only say how files travel. */
const TRANSFER_FIELDS = [
  "package",
  "models",
  "videos",
  "restore_source_videos",
  "long_frames",
  ...NEED_FIELDS,
];
/** Options that do not change predictions. */
const NEUTRAL_OPTIONS = ["run_name", "batch_size", "maps"];

/** Describes a job that is about to be sent. `manifest` has the digests of its uploads. */
export async function describeRequest(
  request: JobRequest,
  manifest: Manifest,
): Promise<RequestInfo> {
  const job: OriginalJob = request.original ?? request;
  const digests = new Map(
    inputFiles(request).map(({ local }, index) => [local, manifest.files[index]?.sha256]),
  );
  for (const labels of request.madeOf?.values() ?? []) {
    digests.set(labels, (await digestFile(labels)).sha256);
  }
  const { inputs, models, videos } = localFiles(job);
  const pair = "next_config_contents" in job.spec && boundedParse(job.spec, trainingSchema).data;
  return {
    submitted_at: new Date().toISOString(),
    sleap_rtc_version: SOFTWARE_VERSION,
    inputs: await describeFiles(inputs, job, digests),
    models: await describeModelsOnce(request, models, () => describeFiles(models, job, digests)),
    ...(job.modelJob && { model_job: job.modelJob }),
    ...(job.published && { model_name: job.published.name }),
    ...(job.models && { labelled_frames: job.models.labelledFrames, ...job.models.split }),
    ...(job.seenFrames && { seen_frames: job.seenFrames }),
    ...(pair && { model_epochs_max: epochLimits(pair).map((limit) => limit ?? null) }),
    videos: await describeFiles(videos, job, digests),
    ...(videos.length > 0 && { extracted_frames: request.spec["restore_source_videos"] === true }),
    worker_videos: (job.videos ?? []).filter(({ isNeeded, local }) => isNeeded && !local)
      .flatMap(({ files }) => files.slice(0, 1)).slice(0, LISTED_FILES_MAX),
    ...(job.workerVideosDigest && { worker_videos_digest: job.workerVideosDigest }),
    options: optionsOf(job.spec),
    ...(request.completes && { completes: request.completes }),
    records_completion: true,
  };
}

/** Workers keep using the weights that a batch has hashed, even if the files are replaced meanwhile. */
async function describeModelsOnce(
  { modelDescriptions: known }: JobRequest,
  paths: readonly string[],
  describe: () => Promise<FileGroup>,
): Promise<FileGroup> {
  const key = JSON.stringify(paths);
  const models = known?.get(key) ?? await describe();
  known?.set(key, models);
  return models;
}

/** Returns the files on this computer that `job` reads. */
export function localFiles(
  job: OriginalJob,
): Record<"inputs" | "models" | "videos", readonly string[]> {
  const { inputs = [], models = [] } = Object.groupBy(
    inputFiles(job),
    ({ path }) => isModelInput(path, job.spec) ? "models" : "inputs",
  );
  return {
    inputs: inputs.map(({ local }) => job.madeOf?.get(local) ?? local),
    models: models.map(({ local }) => local),
    videos: job.sources ?? [],
  };
}

/** Returns the options of a job that can change its predictions. */
export function resultOptions(spec: JobSpec): [name: string, value: unknown][] {
  return Object.entries(optionsOf(spec)).filter(([name]) => !NEUTRAL_OPTIONS.includes(name));
}

/** The first way in which a job differs from a recorded one. */
export interface RequestDifference {
  readonly part: "inputs" | "videos" | "models" | "options";
  /** Follows "was made". */
  readonly words: string;
}

/** A file as a record has it. Earlier releases have recorded less of a model's. */
type RecordedFile = Pick<FileGroup["files"][number], "path" | "sha256"> & {
  readonly fingerprint?: string;
  readonly modified?: string | null;
};
type RecordedGroup = Pick<FileGroup, "more"> & { readonly files: readonly RecordedFile[] };

/** The models and options of a recorded job. */
export interface RecordedMethod {
  readonly models: RecordedGroup;
  readonly model_job?: string | undefined;
  readonly model_name?: string | undefined;
  readonly options: Readonly<Record<string, unknown>>;
}

/** Compares jobs with recorded ones. */
export class RequestComparison {
  readonly #digest: (path: string) => Promise<string>;
  /** All jobs of a batch have the same models. */
  #models: { readonly version: string; readonly files: FileGroup } | undefined;

  /** @param digest Lets a caller that compares many jobs remember the digests of their files. */
  constructor(digest = async (path: string): Promise<string> => (await digestFile(path)).sha256) {
    this.#digest = digest;
  }

  /** Returns `undefined` if `job` asks for the recorded results. Inputs are compared first. */
  async difference(
    recorded: RequestInfo,
    job: OriginalJob,
  ): Promise<RequestDifference | undefined> {
    const files = localFiles(job);
    for (const [part, noun] of [["inputs", "input"], ["videos", "video"]] as const) {
      const paths = files[part];
      if (areUntouched(paths, recorded[part], recorded.submitted_at)) continue;
      const current = await describeFiles(paths, job);
      const changed = await this.#changedFile(recorded[part], current, {
        paths,
        trustsDates: true,
      });
      if (changed !== undefined) return { part, words: `from a different ${noun} (${changed})` };
    }
    return await this.methodDifference(recorded, job);
  }

  /** Compares only the models and the options. */
  async methodDifference(
    recorded: RecordedMethod,
    job: OriginalJob,
  ): Promise<RequestDifference | undefined> {
    const words = await this.#modelDifference(recorded, job);
    if (words !== undefined) return { part: "models", words };
    const options = optionsOf(job.spec);
    const changed = Object.keys({ ...recorded.options, ...options }).filter((name) =>
      !NEUTRAL_OPTIONS.includes(name) && !isDeepStrictEqual(recorded.options[name], options[name])
    );
    if (changed.length === 0) return undefined;
    return { part: "options", words: `with different options (${changed.join(", ")})` };
  }

  async #modelDifference(
    { models, model_job: training }: RecordedMethod,
    job: OriginalJob,
  ): Promise<string | undefined> {
    const paths = localFiles(job).models;
    if ((training ?? job.modelJob) !== undefined) {
      if (training === job.modelJob) return undefined;
      // The files of a model that was never on this computer are not recorded.
      if (models.files.length === 0) {
        if (await areResultsOf(training, paths)) return undefined;
        return training ? `with the model of ${training}` : "without a model";
      }
    }
    const current = await this.#describeModels(paths, job);
    // Earlier releases could record the digest of one model with the date of its replacement.
    const changed = await this.#changedFile(models, current, { paths, trustsDates: false });
    return changed && `with a different model (${changed})`;
  }

  async #describeModels(paths: readonly string[], job: OriginalJob): Promise<FileGroup> {
    const stamps = paths.map(fileStampSync);
    if (stamps.includes(undefined)) return await describeFiles(paths, job);
    const version = JSON.stringify([paths, stamps]);
    if (this.#models?.version !== version) {
      this.#models = { version, files: await describeFiles(paths, job) };
    }
    return this.#models.files;
  }

  async #changedFile(
    recorded: RecordedGroup,
    current: FileGroup,
    { paths, trustsDates }: { readonly paths: readonly string[]; readonly trustsDates: boolean },
  ): Promise<string | undefined> {
    for (const [index, then] of recorded.files.entries()) {
      const now = current.files[index];
      const name = now?.path === then.path ? `an earlier version of ${then.path}` : then.path;
      if (now === undefined || now.fingerprint !== then.fingerprint) return name;
      // Samples can miss a small edit, so a file that was moved or written to is read completely.
      const isUntouched = trustsDates && now.path === then.path && now.modified === then.modified;
      if (isUntouched || then.sha256 === null) continue;
      if (await this.#digest(paths[index] ?? "") !== then.sha256) return name;
    }
    const added = current.files[recorded.files.length];
    if (added !== undefined) return `without ${added.path}`;
    return isDeepStrictEqual(recorded.more, current.more) ? undefined : "other images";
  }
}

/** Returns whether these are the recorded files, and not even their status has changed since `date`. */
function areUntouched(paths: readonly string[], { files, more }: FileGroup, date: string): boolean {
  return more === undefined && paths.length === files.length && paths.every((path, at) => {
    const { size, mtime, ctime, ino } = Deno.statSync(path);
    const then = files[at];
    return resolve(path) === then?.path && size === then.bytes && ino === then.inode &&
      mtime?.toISOString() === then.modified &&
      ctime !== null && ctime.getTime() + STAMP_TICK_MS < Date.parse(date);
  });
}

/** Returns whether model files came from a job. A name that once waited for it now means these. */
async function areResultsOf(jobId: string | undefined, paths: readonly string[]): Promise<boolean> {
  for (const folder of new Set(paths.map((path) => dirname(path)))) {
    const { job_id: runId = "" } = await readModelProvenance(folder) ?? {};
    if (!isJobId(runId) || parentJobId(runId) !== jobId) return false;
  }
  return paths.length > 0;
}

async function describeFiles(
  paths: readonly string[],
  { unpacked }: OriginalJob,
  digests?: ReadonlyMap<string, string | undefined>,
): Promise<FileGroup> {
  const files: FileGroup["files"] = [];
  for (const path of paths.slice(0, LISTED_FILES_MAX)) {
    const { size, mtime, ino } = await Deno.stat(path);
    const sent = digests?.get(path);
    // Later comparisons read the user's file, which has the key that its upload lacks.
    const isBlanked = sent !== undefined && await blankedContent(path) !== undefined;
    files.push({
      path: userPathOf(path, unpacked),
      bytes: size,
      modified: mtime?.toISOString() ?? null,
      ...ino !== null && { inode: ino },
      fingerprint: await fingerprintFile(path),
      sha256: isBlanked ? (await digestFile(path)).sha256 : sent ?? null,
    });
  }
  const rest = paths.slice(LISTED_FILES_MAX);
  if (rest.length === 0) return { files };
  const fingerprints: string[] = [];
  for (const path of evenSample(rest, SAMPLED_FILES_MAX)) {
    fingerprints.push(await fingerprintFile(path));
  }
  return { files, more: { files: rest.length, fingerprint: sha256OfText(fingerprints.join()) } };
}

/** Configurations are recorded by digest: the trainer saves their text in the model folder. */
function optionsOf(spec: JobSpec): Record<string, unknown> {
  const {
    config_content: first,
    next_config_contents: next = [],
    options,
    export: formats,
    ...rest
  } = spec;
  return Object.assign(
    Object.fromEntries(Object.entries(rest).filter(([name]) => !TRANSFER_FIELDS.includes(name))),
    options,
    Array.isArray(formats) && { export: formats.toSorted() },
    first !== undefined &&
      { config_sha256: [first, next].flat().map(String).map((text) => sha256OfText(text)) },
  );
}
