/**
 * Checks and prepares a job before it uses a GPU: disk space, the trainer, and every video that its
 * labels refer to.
 */

import { statfs } from "node:fs/promises";
import { basename, dirname, join, relative, sep } from "node:path";
import type { PeerId } from "../../base/id.ts";
import { isMetadataFile } from "../../base/system_file.ts";
import type { PathPair } from "../../text/path_translation.ts";
import { SECOND_MS } from "../../base/time.ts";
import { videoPattern } from "../../base/video_type.ts";
import { originalPath } from "../../files/core/origin.ts";
import { MapMemory } from "../../files/mounts/map_memory.ts";
import type { MountedFile, MountTable } from "../../files/mounts/mount_table.ts";
import { measureLeftovers } from "../../files/transfer/file_destination.ts";
import { within, withinOr } from "../../os/deadline.ts";
import { diskAmount, SPARE_BYTES } from "../../os/disk_space.ts";
import { isExecutable } from "../../os/executable.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { trySymlink } from "../../os/platform/links.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { PathMap } from "../../protocol/job/mount.ts";
import { totalBytes } from "../../sleap/labels/fingerprint.ts";
import { ForeignLabels } from "../../sleap/labels/foreign_labels.ts";
import { RESOLVED_NAME, writeResolved } from "../../sleap/labels/resolved_labels.ts";
import { isLabels } from "../../sleap/labels/slp/signature.ts";
import { describeSubstitution, type Resolution } from "../../sleap/labels/videos/resolver.ts";
import { inferPathMap, relocatedPaths } from "../../sleap/runner/foreign_path.ts";
import { rendersVideo } from "../../sleap/runner/prediction_export.ts";
import { runnerCalled, runnerJobOf } from "../../sleap/runner/registry.ts";
import type { Executables } from "../../sleap/runner/runner_command.ts";
import { boundVersion, withTrainer } from "../../sleap/runner/trainer_choice.ts";
import type { Refused } from "../core/slot/refusal.ts";
import {
  REASON_LENGTH_MAX,
  type WorkerSearch,
  type WorkerVideo,
  WorkerVideos,
} from "../inputs/worker_videos.ts";
import { RenderCheck } from "../trainer/render_check.ts";
import { CheckedInputs } from "./checked_inputs.ts";
import { fitInputsToTrainer } from "./trainer_fit.ts";

/** Timeout for the checks at reservation. It is shorter than the time that clients wait. */
const CHECK_MS = 8 * SECOND_MS;
/** Timeout for reading videos after those checks. The reading continues for the next inquiry. */
const DIGEST_MS = 5 * SECOND_MS;
/** Extensions of videos that SLEAP opens as HDF5. */
const IS_HDF5_VIDEO = videoPattern("hdf5", "labels");
/** Timeout for preparing the uploaded labels, when no client waits for an answer. */
const PREPARE_MS = 5 * 60 * SECOND_MS;

const TIMEOUT_MESSAGE = "The worker's disks did not respond in time. Check its mounts.";
/** Maximum length of a note about a video, which must fit into one line of a job's log. */
const NOTE_LENGTH_MAX = 4_000;

/** The labels of a job, ready for its trainer. */
export interface PreparedLabels {
  /** Copies of labels with external videos or too new a format, keyed by the original's input path. */
  readonly copies: ReadonlyMap<string, string>;
  /** The paths by which results should refer to the videos. */
  readonly videoNames: readonly PathPair[];
  /** One sentence for each converted file, and for each video that the worker chose a file for. */
  readonly notes: readonly string[];
  /** The files of the videos that the trainer reads on a mount. */
  readonly mountedFiles: readonly MountedFile[];
}

/** The parts of a job's folder that preparation uses. */
export interface PreparedFolder {
  readonly path: string;
  readonly inputs: string;
  manifest(): Promise<Manifest | undefined>;
}

/** The programs found at startup. */
type Programs = Pick<Executables, "programs" | "otherTrainers" | "passedVariables">;

export interface PreparationOptions extends Programs {
  readonly mounts: MountTable;
  /** The path mappings in the worker's settings. */
  readonly maps: readonly PathMap[];
  /** Returns the disk space that could be freed for a job's inputs. */
  readonly spareableBytes: () => number;
  /** Maximum upload size per job. By default, only the disk limits it. */
  readonly inputsBytesMax?: number | undefined;
}

export class JobPreparation {
  readonly #folder: string;
  readonly #mounts: MountTable;
  readonly #maps: readonly PathMap[];
  readonly #installed: Programs;
  readonly #spareableBytes: () => number;
  readonly #inputsBytesMax: number;
  readonly #memory: MapMemory;
  readonly #videos: WorkerVideos;
  readonly #rendering = new RenderCheck();
  readonly #checked = new CheckedInputs();

  /** @param folder The worker's folder, which holds jobs and learnt path mappings. */
  constructor(folder: string, options: PreparationOptions) {
    const { mounts, maps, spareableBytes, inputsBytesMax = Infinity } = options;
    this.#folder = folder;
    this.#inputsBytesMax = inputsBytesMax;
    this.#mounts = mounts;
    this.#maps = maps;
    this.#installed = options;
    this.#spareableBytes = spareableBytes;
    this.#memory = new MapMemory(folder);
    this.#videos = new WorkerVideos(mounts);
  }

  /**
   * Returns the refusal if the machine cannot run the job now.
   *
   * @throws {Error} If a check fails or times out.
   */
  async refusalOf(
    client: PeerId,
    { spec, inputs }: { readonly spec: JobSpec; readonly inputs: Manifest },
  ): Promise<Refused | undefined> {
    return await this.checkDisk(inputs) ?? await this.checkTrainer(spec) ??
      await this.checkRendering(spec) ??
      await this.checkVideos(client, spec, inputs);
  }

  /** Refuses inputs that exceed the upload limit or the free disk space. */
  async checkDisk(inputs: Manifest): Promise<Refused | undefined> {
    const sent = inputs.files.filter(({ shared }) =>
      shared === undefined || !this.#mounts.labels.includes(shared.mount)
    );
    const uploadBytes = sent.reduce((sum, file) => sum + file.bytes, 0);
    if (uploadBytes > this.#inputsBytesMax) {
      const reason =
        `The inputs are too large for this worker: ${
          diskAmount(uploadBytes)
        } (its --inputs-max is ` +
        `${diskAmount(this.#inputsBytesMax)}); upload less, or use files on its mounts`;
      return { code: "too_large", reason };
    }
    const left = await measureLeftovers(join(this.#folder, "parts"), sent);
    const bytes = uploadBytes - left.wantedBytes;
    const { bavail, bsize } = await statfs(this.#folder);
    const freeBytes = bavail * bsize + this.#spareableBytes() + left.evictableBytes;
    if (bytes + SPARE_BYTES <= freeBytes) return undefined;
    const reason = `Not enough disk space on the worker: ${diskAmount(bytes)} plus ` +
      `${diskAmount(SPARE_BYTES)} in reserve needed, ${diskAmount(freeBytes)} free; run ` +
      "`sleap-rtc clean` on the worker, or free some space there";
    return { code: "too_large", reason, isTemporary: true };
  }

  /** Refuses a job whose trainer has been uninstalled since the worker started. */
  async checkTrainer(spec: JobSpec): Promise<Refused | undefined> {
    const name = runnerCalled(spec.runner)?.program?.name;
    const path = name === undefined ? undefined : this.#programsFor(spec)[name]?.path;
    if (path === undefined) return undefined;
    if (await within(isExecutable(path), CHECK_MS, TIMEOUT_MESSAGE)) return undefined;
    const reason =
      `${name} is no longer installed at ${path} on the worker; reinstall it and restart the ` +
      "worker";
    return { code: "no_runner", reason, isTemporary: true };
  }

  /** Refuses a job that asks for a video with skeletons, if its trainer's Python cannot draw one. */
  async checkRendering(spec: JobSpec): Promise<Refused | undefined> {
    const name = runnerCalled(spec.runner)?.program?.name;
    const programs = this.#programsFor(spec);
    const python = name === undefined ? undefined : programs[name]?.python;
    if (python === undefined || !rendersVideo(spec)) return undefined;
    const { passedVariables = [] } = this.#installed;
    const refusal = this.#rendering.faultOf(python, { programs, passedVariables })
      .then((reason): Refused | undefined => reason ? { code: "unsuitable", reason } : undefined);
    const reason = "The worker is still checking whether it can render videos; try again";
    return await withinOr(refusal, CHECK_MS, { code: "unsuitable", reason, isTemporary: true });
  }

  /**
   * Refuses a job whose videos cannot be found.
   *
   * @throws {Error} If the client's learnt path mappings cannot be read.
   */
  async checkVideos(
    client: PeerId,
    spec: JobSpec,
    inputs: Manifest,
  ): Promise<Refused | undefined> {
    const videos: WorkerVideo[] = spec.video_sources?.map((source) => ({ ...source, source })) ??
      spec.videos?.map((file) => ({ files: [file] })) ?? [];
    const uploads = { folder: "", paths: inputs.files.map(({ path }) => path) };
    const look = async () => {
      await using reader = new ForeignLabels();
      const resolved = await this.#resolve(videos, { client, spec, uploads, reader });
      const refusal = await this.#videos.refusal(resolved);
      const outage = refusal && await this.#mounts.outage();
      if (refusal === undefined || outage === undefined) return refusal;
      const reason = `${refusal.reason} Note that ${outage}.`.slice(0, REASON_LENGTH_MAX);
      return { ...refusal, reason, isTemporary: true };
    };
    return await within(look(), CHECK_MS, TIMEOUT_MESSAGE);
  }

  /**
   * Returns a digest of the mounted videos of a prediction, if the client has none of them.
   *
   * @throws {Error} If they cannot be read in time.
   */
  async videoDigest(client: PeerId, spec: JobSpec): Promise<string | undefined> {
    const sources = spec.video_sources?.filter(({ from }) => from === "mount") ?? [];
    const isWanted = sources.length > 0 && sources.every(({ content }) => content === undefined);
    if (!isWanted || !kindTraits(spec.kind).predicts) return undefined;
    const look = async () => {
      await using reader = new ForeignLabels();
      const videos = sources.map((source) => ({ ...source, source }));
      const uploads = { folder: "", paths: [] };
      return await this.#videos.digest(
        await this.#resolve(videos, { client, spec, uploads, reader }),
      );
    };
    return await within(look(), DIGEST_MS, TIMEOUT_MESSAGE);
  }

  /**
   * @param ended Aborted when the result is no longer needed.
   * @throws {Error} If a checkpoint among the job's inputs is more than weights, or cannot be read.
   */
  async requireWeightsOnly(
    spec: JobSpec,
    folder: PreparedFolder,
    ended: AbortSignal,
  ): Promise<void> {
    await within(
      this.#checked.requireWeightsOnly(spec, folder),
      PREPARE_MS,
      TIMEOUT_MESSAGE,
      ended,
    );
  }

  /**
   * Reads the uploaded labels, resolves their videos again and relinks the labels to them.
   *
   * @param ended Aborted when the result is no longer needed.
   * @throws {Error} If a video is not found, the labels cannot be read, or the trainer is too old for an input.
   */
  async prepareLabels(
    client: PeerId,
    spec: JobSpec,
    folder: PreparedFolder,
    ended: AbortSignal,
  ): Promise<PreparedLabels> {
    return await within(
      this.#prepareLabels(client, spec, folder),
      PREPARE_MS,
      TIMEOUT_MESSAGE,
      ended,
    );
  }

  #programsFor(spec: JobSpec): Executables["programs"] {
    return withTrainer(this.#installed, boundVersion(spec)).programs;
  }

  async #prepareLabels(
    client: PeerId,
    spec: JobSpec,
    folder: PreparedFolder,
  ): Promise<PreparedLabels> {
    await using reader = new ForeignLabels();
    const uploads = { folder: folder.inputs, paths: pathsBelow(folder.inputs) };
    const listed = await listJobVideos(spec, { uploads, reader });
    const name = runnerCalled(spec.runner)?.program?.name;
    const version = name === undefined ? undefined : this.#programsFor(spec)[name]?.version;
    const conversions = await fitInputsToTrainer(spec, version, { uploads, reader });
    const videos = await this.#resolve(listed, { client, spec, uploads, reader });
    const refusal = await this.#videos.refusal(videos);
    if (refusal !== undefined) throw new Error(refusal.reason);
    for (const video of videos) await requireSameSize(video);
    await reader.requireSelfContained(
      await hdf5Among(videos.flatMap(({ match }) => match?.paths ?? [])),
    );
    const copies = new Map<string, string>();
    const names: PathPair[][] = [];
    const { origins = [] } = await folder.manifest() ?? {};
    const origin = (path: string | undefined) =>
      path && originalPath(relative(folder.inputs, path).replaceAll(sep, "/"), origins);
    const byLabels = Map.groupBy(videos, (video) => video.labels);
    for (const labels of new Set([...byLabels.keys(), ...conversions.keys()])) {
      const own = byLabels.get(labels) ?? [];
      const target = join(folder.path, RESOLVED_NAME, String(copies.size), basename(labels));
      const placed = own.map(({ index, files, shape, source, match }) => ({
        shape,
        index,
        files: source?.place
          ? relocatedPaths(files, source.place)
          : files.map((file, at) => origin(match?.paths[at]) ?? file),
        paths: match?.paths,
      }));
      const source = join(folder.inputs, labels);
      const isConverted = conversions.has(labels);
      names.push(await writeResolved({ source, target, isConverted }, placed, reader));
      copies.set(labels, target);
    }
    await linkMountedVideos(videos, folder);
    const notes = new Set(conversions.values());
    const learntMaps = new Map<string, PathMap>();
    const mounted = new Map<string, MountedFile>();
    for (const { match, ...video } of videos) {
      if (match === undefined || match.kind === "own") continue;
      notes.add(describeSubstitution(video, match).slice(0, NOTE_LENGTH_MAX));
      match.paths.forEach((path, at) => mounted.set(path, { path, name: match.names[at] ?? path }));
      const [path = ""] = match.paths;
      const mapping = inferPathMap(video.files[0] ?? "", path);
      if (mapping !== undefined) learntMaps.set(mapping.from, mapping);
    }
    await this.#memory.learn(client, [...learntMaps.values()]);
    return {
      copies,
      videoNames: names.flat(),
      notes: [...notes],
      mountedFiles: [...mounted.values()],
    };
  }

  async #resolve<Video extends WorkerVideo>(
    videos: readonly Video[],
    { client, spec, ...search }:
      & Pick<WorkerSearch, "uploads" | "reader">
      & { readonly client: PeerId; readonly spec: JobSpec },
  ): Promise<(Video & Resolution)[]> {
    if (videos.length === 0) return [];
    const maps = [...spec.maps ?? [], ...this.#maps];
    const learnt = await this.#memory.mapsFor(client);
    const labels = labelsOf(spec);
    const paths = search.uploads.paths.filter((path) => !labels.includes(path));
    const uploads = { ...search.uploads, paths };
    return await this.#videos.resolve(videos, { ...search, uploads, maps, learnt });
  }
}

/** The external videos of all labels of a job. Refuses any upload that keeps its data in other files. */
async function listJobVideos(
  spec: JobSpec,
  { uploads, reader }: Pick<WorkerSearch, "uploads" | "reader">,
): Promise<(WorkerVideo & { readonly labels: string; readonly index: number })[]> {
  // A file that is not HDF5 names no video; the trainer reports what is wrong with it.
  const place = (path: string) => join(uploads.folder, path);
  const isHdf5 = await mapInGroups(uploads.paths.map(place), isLabels);
  const hdf5 = uploads.paths.filter((_, at) => isHdf5[at]);
  const opened = runnerCalled(spec.runner)?.readsVideos ? labelsOf(spec) : [];
  const read = [...new Set(opened)].filter((path) => hdf5.includes(path));
  await reader.requireSelfContained(hdf5.filter((path) => !read.includes(path)).map(place));
  const listed = await reader.listVideos(read.map(place));
  const sources = new Map(spec.video_sources?.map((one) => [`${one.index} ${one.labels}`, one]));
  return read.flatMap((labels, at) =>
    (listed[at] ?? []).map((video) => {
      const source = sources.get(`${video.index} ${labels}`);
      if (sources.size === 0 || source?.files[0] === video.files[0]) {
        return { ...video, labels, source };
      }
      throw new Error(`${labels} changed while the job was being sent. Send the job again.`);
    })
  );
}

/**
 * A sandbox shows the targets of a job's links, with their folders, so one link is enough for a folder
 * of images. The labels name the videos directly, so a system without links needs none.
 */
async function linkMountedVideos(
  videos: readonly Resolution[],
  folder: PreparedFolder,
): Promise<void> {
  const targets = videos
    .flatMap((
      { match },
    ) => [...new Map(match?.paths.map((path) => [dirname(path), path])).values()])
    .filter((path) => !isWithin(folder.inputs, path));
  for (const [index, target] of [...new Set(targets)].entries()) {
    const link = join(folder.path, RESOLVED_NAME, `video-${index}`);
    await removeIfPresent(link);
    await trySymlink(target, link);
  }
}

/** Only a sample of a long image sequence is compared by content, so the total size is checked too. */
async function requireSameSize({ source, match }: WorkerVideo & Resolution): Promise<void> {
  if (source?.from !== "mount" || source.content === undefined || match === undefined) return;
  if (await totalBytes(match.paths) === source.content.bytes) return;
  throw new Error(
    `Some images next to ${
      match.names[0]
    } differ from your copies. Update the mount, or upload yours ` +
      "with --no-cache.",
  );
}

/** Returns the job's inputs that may be label files. */
export function labelsOf(spec: JobSpec): string[] {
  const inputs = runnerJobOf(spec).inputs;
  return inputs.flatMap(({ path, isLabels = false }) => isLabels ? [path] : []);
}

/** Returns the videos that the trainer will open as HDF5. */
async function hdf5Among(videos: readonly string[]): Promise<string[]> {
  const found: string[] = [];
  for (const path of new Set(videos)) {
    if (IS_HDF5_VIDEO.test(path) && await isLabels(path)) found.push(path);
  }
  return found;
}

function pathsBelow(folder: string, prefix = ""): string[] {
  return [...Deno.readDirSync(join(folder, prefix))].flatMap((entry) => {
    if (isMetadataFile(entry.name)) return [];
    if (entry.isDirectory) return pathsBelow(folder, `${prefix}${entry.name}/`);
    return entry.isFile || entry.isSymlink ? `${prefix}${entry.name}` : [];
  });
}
