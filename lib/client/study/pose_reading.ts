/**
 * Reads the pose files of a study. Reading all poses of a large one would take minutes, so the results of
 * a model are only identified by their bytes, unless another file could compete with them.
 */

import { isJobId } from "../../base/id.ts";
import type { ReadResult } from "../../base/read_result.ts";
import { stampOf } from "../../os/disk/file_stamp.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { PoseOutline } from "../../sleap/labels/core/pose_outline.ts";
import { isPoseFile, recordingName } from "./core/file_names.ts";
import { inputOf, type StudyJob, videoOf } from "./core/job_record.ts";
import type { StudyLedger } from "./core/ledger.ts";
import type { PoseFile, Scan, Unreadable } from "./core/scan.ts";
import { faultOf, ifPresent, type StudyDisk } from "./study_disk.ts";
import { VideoPairing } from "./video_pairing.ts";

export interface ReadingOptions {
  /** Set by `export`, which searches and reads a study however large it is. */
  readonly isThorough: boolean;
  /**
   * If it is given, a file with its recorded name and size counts as unchanged without a read, and is
   * added to this set. A job then need not read the results of a whole lab.
   */
  readonly assumed?: Set<string> | undefined;
}

type Records = Pick<Scan, "home" | "paths" | "folders" | "results" | "copies" | "seen"> & {
  ledger: StudyLedger;
};

/** The pose files of a study. */
export interface PoseFiles {
  readonly files: PoseFile[];
  /** The labels projects and packages, each with the paths of its videos. */
  readonly labels: Map<string, readonly string[]>;
  readonly unreadable: Unreadable[];
}

export async function readPoseFiles(
  disk: StudyDisk,
  paths: readonly string[],
  records: Records,
  options: ReadingOptions,
): Promise<PoseFiles> {
  const found: PoseFiles = { files: [], labels: new Map(), unreadable: [] };
  const read = async <Value>(path: string, fact: Promise<ReadResult<Value>>) => {
    const result = await fact;
    if (result.state === "unknown") found.unreadable.push(faultOf(path, result));
    return result.state === "present" ? result.value : undefined;
  };
  const index = indexRecords(records);
  const plain = new Map<PoseFile, StudyJob>();
  const loose = new Map<string, PoseOutline>();
  const digestOf = async (path: string) =>
    await assumedDigest(disk, path, { index, ...options }) ?? await read(path, disk.sha256(path));
  for (const path of paths) {
    const info = await read(path, disk.file(path));
    // A large package is not read for nothing.
    const mayBeWritten = info && (index.sizes.has(info.size) || index.recorded.has(path));
    const sha256 = mayBeWritten ? await digestOf(path) : undefined;
    if (info === undefined || mayBeWritten && sha256 === undefined) continue;
    const job = index.written.get(sha256);
    const outline = job ? undefined : await read(path, disk.outline(path));
    if (outline) loose.set(path, outline);
    if (job && sha256) plain.set(unreadFile(path, sha256, index.poses.get(sha256)), job);
  }
  const needsOrigins = options.isThorough || loose.values().some(({ origin }) => origin !== null);
  const outlines = new Map<PoseFile, PoseOutline | undefined>();
  for (const [file, { origin }] of plain) {
    const isNeeded = options.isThorough || needsOrigins && origin === undefined;
    if (isNeeded) outlines.set(file, await ifPresent(disk.outline(file.path)));
  }
  const origins = new Set([...index.origins, ...outlines.values().map((one) => one?.origin ?? "")]);
  const rivals = new Set(index.contested);
  const pairing = new VideoPairing(disk, records.folders);
  const results: { path: string; outline: PoseOutline; videos: string[]; isKnown: boolean }[] = [];
  for (const [path, outline] of loose) {
    const videos = await read(path, disk.videoFiles(path));
    if (videos === undefined) continue;
    const [first = path] = videos;
    const isKnown = outline.origin !== null && origins.has(outline.origin);
    const hasPoses = outline.hasPredictions || outline.hasLabels && index.takesLabels;
    const isResult = hasPoses && !outline.isSparse && videos.length === 1 && !isPoseFile(first);
    if (isKnown || isResult || index.recorded.has(path)) {
      results.push({ path, outline, videos, isKnown });
    } else found.labels.set(path, videos);
  }
  // These take most of the time. They run on several threads, and the disk remembers them.
  await mapInGroups(results, ({ path }) => Promise.all([disk.signature(path), disk.sha256(path)]));
  for (const { path, outline, videos, isKnown } of results) {
    const [first = path] = videos;
    const signature = await read(path, disk.signature(path));
    const sha256 = signature && await read(path, disk.sha256(path));
    if (signature?.isSelection) found.labels.set(path, videos);
    if (!signature || !sha256 || signature.isSelection) continue;
    const isProven = index.proven.has(outline.origin ?? sha256);
    const pair = isProven ? {} : await pairing.propose(path, first, outline);
    const file = withOutline(unreadFile(path, sha256, signature.digest), outline);
    found.files.push({ ...file, ...pair, sample: signature.sample, videos });
    rivals.add(isKnown ? outline.origin ?? "" : recordingName(first));
  }
  for (const [file, job] of plain) {
    const video = videoOf(job);
    const outline = outlines.get(file);
    const keys = [file.path, outline?.origin ?? job.origin, video?.fingerprint];
    const isContested = [...keys, recordingName(video?.path ?? "")].some((key) => rivals.has(key));
    // The record of an unchanged copy has its poses, but a comparison needs its body parts too.
    const signature = isContested ? await ifPresent(disk.signature(file.path)) : undefined;
    const parts = isContested ? await ifPresent(disk.outline(file.path)) : outline;
    const poses = signature?.digest ?? file.poses;
    found.files.push({ ...withOutline(file, parts), poses, sample: signature?.sample ?? [] });
  }
  found.files.sort((one, other) => one.path < other.path ? -1 : 1);
  return found;
}

/** Describes a file of which only the bytes are known. */
export function unreadFile(path: string, sha256: string, poses?: string | null): PoseFile {
  return {
    path,
    sha256,
    poses: poses ?? sha256,
    sample: [],
    origin: undefined,
    source: undefined,
    videos: [],
    linkedVideo: undefined,
    parts: [],
    hasLabels: false,
  };
}

function withOutline(file: PoseFile, outline: PoseOutline | undefined): PoseFile {
  if (outline === undefined) return file;
  const { origin, source, bodyParts: parts, hasLabels } = outline;
  return { ...file, origin: origin ?? undefined, source: source ?? undefined, parts, hasLabels };
}

async function assumedDigest(
  disk: StudyDisk,
  path: string,
  { index, assumed }: ReadingOptions & { readonly index: RecordIndex },
): Promise<string | undefined> {
  const info = assumed && await ifPresent(disk.file(path));
  const { sha256, bytes = info?.size } = index.recorded.get(path) ?? {};
  if (!info || sha256 === undefined || bytes !== info.size) return undefined;
  if (disk.known.get(path, stampOf(info)).sha256 !== undefined) return undefined;
  assumed.add(path);
  return sha256;
}

type RecordIndex = ReturnType<typeof indexRecords>;

function indexRecords({ home, paths, results, copies, seen, ledger }: Records) {
  const index = {
    /** The paths that records name, with what was written there. */
    recorded: new Map<string, { sha256?: string | undefined; bytes?: number | undefined }>(),
    sizes: new Set<number | undefined>(),
    /** By their digests, the files that were written from a model's reading of a video. */
    written: new Map<string | undefined, StudyJob>(),
    /** The digests of poses, by those of their files. */
    poses: new Map<string | undefined, string>(),
    origins: new Set<string | undefined>(),
    /** The origins and the digests whose videos are known. */
    proven: new Set<string | undefined>(),
    /** Earlier work may have had all its predictions turned into labels. */
    takesLabels: results.length === 0 || Object.values(ledger.runs).some(({ job }) => !job),
    /** The paths and videos whose poses have to be compared, whichever other files there are. */
    contested: new Set<string | undefined>(seen.flatMap((one) => one.poses ? one.superseded : [])),
  };
  const jobsOf = new Map<string | undefined, Set<string>>();
  const addJob = (id: string, fingerprint: string | undefined) => {
    const jobs = jobsOf.getOrInsert(fingerprint, new Set()).add(isJobId(id) ? parentJobId(id) : id);
    if (fingerprint !== undefined && jobs.size > 1) index.contested.add(fingerprint);
  };
  const byId = new Map<string | undefined, StudyJob>();
  const replaced = new Set<string | undefined>();
  for (const { path, job, sha256, origin, state } of results) {
    const bytes = job?.results.find((one) => one.sha256 === sha256)?.bytes;
    if (state === "current") index.recorded.set(path, { sha256, bytes });
    if (state === "replaced") replaced.add(job?.job_id);
    index.sizes.add(bytes);
    index.origins.add(origin);
    if (job === undefined || isPoseFile(inputOf(job)?.path ?? "")) continue;
    byId.set(job.job_id, job);
    index.written.set(sha256, job);
    index.proven.add(origin);
    if (state !== "replaced") addJob(job.job_id, videoOf(job)?.fingerprint);
  }
  for (const { path, record: { run, video, sha256, base } } of copies) {
    if (!index.recorded.has(path)) index.recorded.set(path, { sha256 });
    if (run !== undefined) addJob(run, video);
    if (base === undefined) continue;
    index.poses.set(base.sha256, base.poses).set(sha256, base.poses);
    const job = byId.get(run);
    if (job !== undefined && sha256 !== undefined) index.written.set(sha256, job);
  }
  for (const [key, { origin, video, chosen, untouched }] of Object.entries(ledger.runs)) {
    index.origins.add(origin);
    for (const one of video?.fingerprint ? [origin, ...untouched] : []) index.proven.add(one);
    if (!replaced.has(key)) addJob(key, video?.fingerprint);
    if (chosen !== undefined) index.recorded.getOrInsert(paths.resolve(home, chosen), {});
  }
  for (const { source, sha256, poses } of Object.values(ledger.recordings)) {
    index.recorded.getOrInsert(paths.resolve(home, source), {});
    if (poses !== sha256) index.poses.set(sha256, poses);
  }
  return index;
}
