/** Decides, from a scan and a ledger alone, what a study holds and which files count. */

import { provenancePathOf } from "../../../sleap/runner/result_files.ts";
import { isPoseFile, recordingName } from "./file_names.ts";
import { inputOf, isTrackerOnly, videoOf } from "./job_record.ts";
import type { StudyLedger, TrackedVideo } from "./ledger.ts";
import { groupRuns, type LocatedVideo, type RunGroup, videoFinder } from "./recordings.ts";
import { placeFiles, type PoseRun, recordedPaths } from "./runs.ts";
import { isInside, type Missing, otherStudiesIn, type Scan, type Unreadable } from "./scan.ts";
import { type Evidence, type FileVerdict, judge, type Version, versionsOf } from "./verdict.ts";

export interface StudyRecording extends RunGroup {
  readonly files: readonly Version[];
  readonly verdict: FileVerdict;
}

/** A run that gets no table. It is `unlinked` if nothing shows which video it is of. */
export interface Outlier extends StudyRecording {
  readonly run: PoseRun;
  readonly reason: "unlinked" | "partial" | "selected_frames" | "several_videos" | "other_study";
  /** Whether `--use` may confirm its `video`, which is only the one that its files name. */
  readonly mayConfirm: boolean;
}

export interface DecidedStudy {
  readonly scan: Scan;
  readonly ledger: StudyLedger;
  readonly recordings: readonly StudyRecording[];
  readonly outliers: readonly Outlier[];
  /** What cannot be read, could decide a table, and has not been dropped. */
  readonly faults: readonly Unreadable[];
  /** Judges one of a recording's runs as if the others did not exist. */
  judgeAlone(recording: StudyRecording, run: PoseRun): StudyRecording;
}

export function decideStudy(scan: Scan, ledger: StudyLedger): DecidedStudy {
  const { paths, home } = scan;
  const runs = placeFiles(scan, ledger);
  const faults = scan.unreadable.filter((fault) =>
    !isDropped(fault, scan, ledger) && !isArchive(fault, { scan, ledger, runs })
  );
  const evidence: Evidence = {
    scan,
    aside: new Set(ledger.aside),
    droppedFolders: ledger.dropped_folders.map((folder) => paths.resolve(home, folder)),
    seen: Map.groupBy(scan.seen, ({ superseded }) => superseded),
  };
  const judged = (group: RunGroup): StudyRecording => {
    const files = versionsOf(group, evidence);
    const fault = faults.find((one) => mayChange(one, group, scan));
    const verdict = fault ? { type: "unreadable", fault } as const : judge(group, files, evidence);
    return { ...group, files, verdict };
  };
  const find = videoFinder(scan);
  const hasVideos = runs.some(({ scope, video }) => scope === "video" && video?.fingerprint);
  const byInput = Map.groupBy(runs, (run) => inputOf(run.job)?.sha256 ?? run);
  const videos = new Map<PoseRun, TrackedVideo>();
  const outliers: Outlier[] = [];
  for (const run of runs) {
    const named = namedVideo(run, scan, find);
    // Poses without a video could be those of any recording, unless the study knows no video at all.
    const isAlone = !hasVideos && named.place === undefined &&
      !run.files.some(({ misfitVideo }) => misfitVideo);
    // A tracker's input may have been a clip or a partial result.
    const isOfJob = run.results.length > 0 && !isTrackerOnly(run.job) || run.video !== undefined;
    const video = run.video?.fingerprint ? run.video : isAlone && isOfJob ? named : undefined;
    const reason = isOfOtherStudy(run, scan) ? "other_study" : run.scope;
    if (reason === "video" && video !== undefined) videos.set(run, video);
    else if (run.files.length > 0) {
      // Two trackers of one file compete, although nothing shows which video that is of.
      const rivals = reason === "video" ? byInput.get(inputOf(run.job)?.sha256 ?? run) : undefined;
      outliers.push({
        ...judged({ video: named, runs: rivals ?? [run], sharesVideo: false, last: undefined }),
        run,
        reason: reason === "video" ? "unlinked" : reason,
        mayConfirm: reason === "video" && (isAlone || named.fingerprint !== undefined),
      });
    }
  }
  return {
    scan,
    ledger,
    recordings: groupRuns(videos, scan, ledger).filter((one) => isInStudy(one, scan)).map(judged),
    outliers,
    faults,
    judgeAlone: (recording, run) => judged({ ...recording, runs: [run], last: undefined }),
  };
}

/** Returns the video that a run's job was given, or else the one that SLEAP would open for its files. */
function namedVideo(
  run: PoseRun,
  { videos }: Scan,
  find: ReturnType<typeof videoFinder>,
): LocatedVideo {
  const { job, video: proven, files } = run;
  const given = proven ?? videoOf(job);
  const path = given?.path ?? files[0]?.videos[0] ?? "";
  const [linked] = files.flatMap(({ linkedVideo }) => linkedVideo ?? []);
  const place = (given && find(given, run)) ?? (proven?.fingerprint ? undefined : linked);
  if (place === undefined) return { path, fingerprint: proven?.fingerprint, place };
  return { path: proven?.fingerprint ? path : place, fingerprint: videos.get(place), place };
}

/** The copies of a review belong to the study that has their predictions. */
function isOfOtherStudy({ results }: PoseRun, scan: Scan): boolean {
  if (results.length === 0 || results.some(({ path }) => isInside(scan, path))) return false;
  const others = otherStudiesIn(scan);
  return results.some(({ path }) => others.some((folder) => scan.paths.isWithin(folder, path)));
}

/** A folder outside the study may also hold the files of other studies. */
function isInStudy({ runs, last }: RunGroup, scan: Scan): boolean {
  return last !== undefined ||
    runs.some(({ files, results }) =>
      [...files, ...results.filter(({ state }) => state === "current")]
        .some(({ path }) => isInside(scan, path))
    );
}

/** Returns the form in which the ledger lists a path that the user has dropped. */
export function dropKey(one: Unreadable | Missing, { paths, home }: Scan): string {
  if (!("id" in one)) return paths.recordedPath(home, one.path);
  return `${paths.recordedPath(home, one.linked ?? one.path)} ${one.id}`;
}

export function isDropped(one: Unreadable | Missing, scan: Scan, ledger: StudyLedger): boolean {
  const { paths, home } = scan;
  return ledger.dropped_paths.includes(dropKey(one, scan)) ||
    !("id" in one) &&
      ledger.dropped_folders.some((folder) =>
        paths.isWithin(paths.resolve(home, folder), one.path)
      );
}

/** Any folder may hold results, except those of models, and a link to videos whose results lie elsewhere. */
function isArchive(
  { path, isFolder }: Unreadable,
  { scan, ledger, runs }: { scan: Scan; ledger: StudyLedger; runs: readonly PoseRun[] },
): boolean {
  const { paths, home } = scan;
  const isBelow = (other: string) => paths.isWithin(path, paths.resolve(home, other));
  const entries = Object.entries(ledger.recordings);
  const files = [...entries.map(([, { source }]) => source), ...runs.flatMap(recordedPaths)];
  if (!isFolder || files.some(isBelow)) return false;
  if (paths.isWithin(paths.join(home, "models"), path)) return true;
  const isLink = scan.folders.get(paths.dirname(path))?.has(paths.basename(path)) === true;
  const videos = [
    ...entries.map(([name]) => name),
    ...runs.flatMap((run) => run.video?.path ?? []),
  ];
  return isLink && videos.some(isBelow);
}

/** Returns whether something unreadable may be a file or a record of a recording, or may hide one. */
function mayChange(fault: Unreadable, { runs, last }: RunGroup, { paths, home }: Scan): boolean {
  const own = runs.flatMap((run) => [...recordedPaths(run), ...run.files.map(({ path }) => path)]);
  if (last !== undefined) own.push(paths.resolve(home, last.entry.source));
  const name = paths.basename(fault.path).normalize();
  return own.some((path) => {
    const folder = paths.dirname(path);
    const stem = recordingName(path);
    // Save As proposes a name such as `cage1.predictions copy.slp`.
    const isSavedAs = isPoseFile(name) && paths.dirname(fault.path) === folder &&
      name.startsWith(stem) && /^[^\p{L}\p{N}]/u.test(name.slice(stem.length));
    return isSavedAs || paths.isWithin(fault.path, path) || fault.path === provenancePathOf(path) ||
      fault.affects?.some((one) => paths.isWithin(one, folder));
  });
}
