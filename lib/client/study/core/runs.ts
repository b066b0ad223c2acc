/**
 * Gives each pose file to the run of a model or a tracker that it comes from, and each run its video.
 *
 *     old/first try.slp               by its bytes, which a record has
 *     corrected/final.slp             by its origin
 *     predictions/a.predictions.slp   by the record of its path, if nothing contradicts that
 *     merged.slp                      a run of its own, with the video of the poses that it shares
 *
 * Only evidence places a file. One without any keeps no video, so the export asks about it.
 */

import { sharePoses } from "../../../sleap/labels/core/pose_signature.ts";
import { isPartialPredictions } from "../../../sleap/runner/result_files.ts";
import { isPoseFile, likeness, recordingName } from "./file_names.ts";
import {
  inputOf,
  isTrackerOnly,
  lacksOnlyTracks,
  scopeOf,
  type StudyJob,
  videoOf,
} from "./job_record.ts";
import type { KnownRun, RunScope, StudyLedger, TrackedVideo } from "./ledger.ts";
import type { PoseFile, RecordedCopy, RecordedResult, Scan } from "./scan.ts";

/** What one run has made of its input, and all that was made of that. */
export interface PoseRun {
  /** Its job's ID if it has one, and otherwise its origin. */
  readonly key: string;
  readonly results: RecordedResult[];
  readonly copies: RecordedCopy[];
  readonly files: PoseFile[];
  /** The digests of its files and their poses, as sleap-rtc has written them. */
  readonly untouched: Set<string>;
  readonly known: KnownRun | undefined;
  jobId: string | undefined;
  job: StudyJob | undefined;
  origin: string | undefined;
  sample: readonly number[];
  scope: RunScope;
  /** Absent unless a model has read it, its poses are those of such a run, or the user has named it. */
  video: TrackedVideo | undefined;
}

export function newRun(key: string, known?: KnownRun): PoseRun {
  return {
    key,
    results: [],
    copies: [],
    files: [],
    untouched: new Set(known?.untouched),
    known,
    jobId: known?.job,
    job: undefined,
    origin: known?.origin,
    sample: known?.sample ?? [],
    scope: known?.scope ?? "video",
    video: known?.video,
  };
}

/** Returns whether other software has made a run's poses. */
export function isForeign({ jobId, results }: PoseRun): boolean {
  return jobId === undefined && results.length === 0;
}

/** Returns the paths at which jobs and reviews have put a run's files. */
export function recordedPaths({ results, copies }: PoseRun): string[] {
  const current = results.filter(({ state }) => state === "current");
  return [...current, ...copies].map(({ path }) => path);
}

/** Returns where a run's predictions belong. A folder that was copied has them too. */
export function predictionsOf({ results, files }: PoseRun): string | undefined {
  const paths = results.filter(({ state }) => state === "current").map(({ path }) => path);
  return paths.find((path) => files.some((file) => file.path === path)) ?? paths[0];
}

export function placeFiles(scan: Scan, ledger: StudyLedger): PoseRun[] {
  const runs = recordedRuns(scan, ledger);
  const open = new Set(scan.files);
  const intact = new Set(scan.files.map(({ sha256 }) => sha256));
  const place = (
    runKeys: (run: PoseRun) => readonly (string | undefined)[],
    fileKey: (file: PoseFile) => string | undefined,
    fits = (_run: PoseRun, _file: PoseFile) => true,
  ) => {
    const index = indexRuns(runs.values(), runKeys);
    for (const file of open) {
      const run = likeliest(index.get(fileKey(file))?.filter((one) => fits(one, file)), file, scan);
      if (run === undefined) continue;
      addFile(run, file);
      open.delete(file);
    }
  };
  const byOrigin = () => place(({ origin }) => [origin], ({ origin }) => origin);
  // This settles most files, without comparing the runs whose results have the same bytes.
  place(
    ({ results }) =>
      results.flatMap(({ path, sha256, state }) => state === "current" ? `${path} ${sha256}` : []),
    ({ path, sha256 }) => `${path} ${sha256}`,
  );
  const counted = Map.groupBy(Object.values(ledger.recordings), ({ run }) => run);
  place(
    ({ key, results, copies }) =>
      [...results, ...copies.map(({ record }) => record), ...counted.get(key) ?? []]
        .map(({ sha256 }) => sha256),
    ({ sha256 }) => sha256,
  );
  byOrigin();
  place(recordedPaths, ({ path }) => path, (run, file) => mayBeEdit(run, file, { scan, intact }));
  byOrigin();
  addUnrecordedRuns(runs, open, scan);
  const all = [...runs.values()];
  addUnattributedCopies(all, scan);
  for (const run of all) run.scope = scopeByFiles(run);
  inheritVideos(all, scan);
  return all;
}

function recordedRuns(scan: Scan, ledger: StudyLedger): Map<string, PoseRun> {
  const runs = new Map(Object.entries(ledger.runs).map(([key, run]) => [key, newRun(key, run)]));
  const ofJob = (id: string) => Object.assign(runs.getOrInsertComputed(id, newRun), { jobId: id });
  for (const result of scan.results) {
    const { job, sha256, origin } = result;
    if (job === undefined || sha256 === undefined) continue;
    const run = ofJob(job.job_id);
    run.results.push(result);
    run.untouched.add(sha256);
    run.job = job;
    run.origin = origin ?? run.origin;
    if (run.scope === "video") run.scope = scopeOf(job);
    // A tracker reads no video, so the path in its input may have led to another one by then.
    const video = isTrackerOnly(job) ? undefined : videoOf(job);
    if (video) run.video = { path: video.path, fingerprint: video.fingerprint };
  }
  const files = new Map(scan.files.map((file) => [file.path, file]));
  for (const copy of scan.copies) {
    const { run: id, video: fingerprint } = copy.record;
    if (id === undefined) continue;
    const run = ofJob(id);
    addCopy(run, copy);
    const [path = copy.record.source] = files.get(copy.path)?.videos ?? [];
    if (run.job === undefined && fingerprint !== undefined) run.video ??= { path, fingerprint };
  }
  return runs;
}

function addCopy(run: PoseRun, copy: RecordedCopy): void {
  const { base, origin_sha256 } = copy.record;
  run.copies.push(copy);
  if (origin_sha256 !== undefined) run.untouched.add(origin_sha256);
  if (base?.is_corrected === false) run.untouched.add(base.sha256).add(base.poses);
  if (base !== undefined && run.sample.length === 0) run.sample = base.sample;
}

function addFile(run: PoseRun, file: PoseFile): void {
  const isOriginal = run.results.some(({ sha256 }) => sha256 === file.sha256);
  const isRecorded = recordedPaths(run).includes(file.path);
  run.files.push(file);
  run.origin = isOriginal ? file.origin ?? run.origin : run.origin ?? file.origin;
  if (isOriginal) run.untouched.add(file.poses);
  const isFirst = run.sample.length === 0 && (isRecorded || run.jobId === undefined);
  if (file.sample.length > 0 && (isOriginal || isFirst)) run.sample = file.sample;
}

function indexRuns<Key>(
  runs: Iterable<PoseRun>,
  keysOf: (run: PoseRun) => readonly (Key | undefined)[],
): Map<Key | undefined, PoseRun[]> {
  const index = new Map<Key | undefined, PoseRun[]>();
  for (const run of runs) {
    for (const key of new Set(keysOf(run))) {
      if (key !== undefined) index.getOrInsert(key, []).push(run);
    }
  }
  return index;
}

function relativesOf(
  sample: readonly number[],
  byPose: ReadonlyMap<number | undefined, readonly PoseRun[]>,
): PoseRun[] {
  return [...new Set(sample.flatMap((hash) => byPose.get(hash) ?? []))]
    .filter((run) => sharePoses(run.sample, sample));
}

/**
 * Chooses among runs that the evidence cannot tell apart, such as those of two empty arenas. Returns
 * `undefined` if runs of different videos are equally likely.
 */
function likeliest(
  runs: readonly PoseRun[] | undefined,
  file: PoseFile,
  scan: Scan,
): PoseRun | undefined {
  if (runs === undefined || runs.length < 2) return runs?.[0];
  const { dirname } = scan.paths;
  const scoreOf = (run: PoseRun) => {
    const paths = recordedPaths(run);
    if (paths.includes(file.path)) return Infinity;
    const isBeside = paths.some((path) => dirname(path) === dirname(file.path));
    return 2 * likeness(run.video?.path ?? "", file.videos[0] ?? "") + Number(isBeside);
  };
  const byScore = Map.groupBy(runs, scoreOf);
  const best = byScore.get(Math.max(...byScore.keys())) ?? [];
  return new Set(best.map(({ video }) => video?.fingerprint)).size === 1 ? best[0] : undefined;
}

/** Returns whether a file with a recorded name is an edit of that record's file, if no origin can tell. */
function mayBeEdit(
  run: PoseRun,
  file: PoseFile,
  { scan, intact }: { readonly scan: Scan; readonly intact: ReadonlySet<string> },
): boolean {
  if (run.origin !== undefined) return false;
  if (file.origin && run.results.some(({ sha256 = "" }) => intact.has(sha256))) return false;
  if (run.sample.length > 0 && file.sample.length > 0) return sharePoses(run.sample, file.sample);
  const named = recordingName(file.source ?? file.videos[0] ?? "");
  const inputs = [inputOf(run.job), videoOf(run.job)].map((input) => input?.path ?? "");
  // Cameras reuse their names, so the name counts only if it leads to no other video.
  const linked = scan.videos.get(file.linkedVideo ?? "");
  const isOfOtherVideo = linked !== undefined &&
    linked !== (videoOf(run.job)?.fingerprint ?? linked);
  return inputs.map(recordingName).includes(named) && !isOfOtherVideo;
}

/** If a trainer writes no origin, only its poses show that a file was saved from another. */
function addUnrecordedRuns(
  runs: Map<string, PoseRun>,
  files: ReadonlySet<PoseFile>,
  scan: Scan,
): void {
  const measured = new Map(scan.results.filter(({ job }) => !job).map((one) => [one.path, one]));
  const results = [...files].filter(({ path }) => measured.has(path));
  const byPose = indexRuns(files.size > 0 ? runs.values() : [], ({ sample }) => sample);
  for (const file of new Set([...results, ...files])) {
    const result = measured.get(file.path);
    const related = file.origin !== undefined || result
      ? []
      : relativesOf(file.sample, byPose).filter(({ origin }) => origin === undefined);
    const key = file.origin ??
      (result ? scan.paths.recordedPath(scan.home, file.path) : file.poses);
    const run = likeliest(related, file, scan) ?? runs.getOrInsertComputed(key, newRun);
    addFile(run, file);
    for (const hash of run.sample) byPose.getOrInsert(hash, []).push(run);
  }
  for (const run of runs.values().filter(({ jobId }) => jobId === undefined)) {
    run.results.push(...run.files.flatMap(({ path }) => measured.get(path) ?? []));
  }
}

/** The record of a copy names no job if its predictions had no provenance, or version 0.3.0 has made it. */
function addUnattributedCopies(runs: readonly PoseRun[], { copies }: Scan): void {
  const byPath = indexRuns(runs, ({ files }) => files.map(({ path }) => path));
  for (const copy of copies.filter(({ record }) => record.run === undefined)) {
    const { base, source } = copy.record;
    const [run] = byPath.get(copy.path) ?? byPath.get(source) ?? [];
    const isRelated = !base?.sample.length || sharePoses(base.sample, run?.sample ?? []);
    if (run !== undefined && isRelated) addCopy(run, copy);
  }
}

/** The record of a job on labels does not show how many videos those had. */
function scopeByFiles({ scope, job, jobId, results, files: [file] }: PoseRun): RunScope {
  if (scope !== "video" || file === undefined) return scope;
  if (jobId === undefined && isPartialPredictions(file.path)) return "partial";
  if (job ? !isPoseFile(inputOf(job)?.path ?? "") : results.length === 0) return scope;
  const index = job?.request.options["video_index"];
  if (typeof index !== "number" && file.videos.length > 1) return "several_videos";
  const video = file.videos[Number(index ?? 0)] ?? file.videos[0];
  // The frames of a package are a selection.
  return video === undefined || isPoseFile(video) ? "selected_frames" : scope;
}

/** A tracker's result is of the same frames as its input. Any other run is of the video whose poses it has. */
function inheritVideos(runs: readonly PoseRun[], scan: Scan): void {
  const open = new Set(
    runs.filter(({ scope, video, files }) =>
      (scope === "video" || scope === "partial") && !video && files.length > 0
    ),
  );
  if (open.size === 0) return;
  const byBytes = indexRuns(
    runs,
    (run) => [...run.untouched, ...run.files.map((one) => one.sha256)],
  );
  const byPose = indexRuns(runs, ({ sample }) => sample);
  for (let before = Infinity; open.size < before;) {
    before = open.size;
    for (const run of open) {
      const inputs = byBytes.get(inputOf(run.job)?.sha256 ?? undefined)
        ?.filter(({ scope, video }) => scope !== "video" || video !== undefined);
      const relatives = relativesOf(run.sample, byPose)
        .filter(({ scope, video }) => scope === "video" && video !== undefined);
      const [file] = run.files;
      const parent = file && (likeliest(inputs, file, scan) ?? likeliest(relatives, file, scan));
      if (parent === undefined) continue;
      run.video = parent.video;
      const isCompleted = isTrackerOnly(run.job) && lacksOnlyTracks(parent.job);
      if (run.scope === "video" && !isCompleted) run.scope = parent.scope;
      open.delete(run);
    }
  }
}
