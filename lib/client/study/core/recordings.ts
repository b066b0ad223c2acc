/**
 * Groups runs into recordings, each of which gets one table.
 *
 * 1. A recording is its video's content, so a video that is moved or renamed stays the same one.
 * 2. Copies of one video are separate recordings while each exists, or if one job has tracked them all.
 * 3. Runs with no body part in common, such as of an animal and its arena, are separate recordings.
 */

import { isJobId } from "../../../base/id.ts";
import { jobOfRunId } from "../../../protocol/job/run.ts";
import { parentJobId } from "../../../protocol/job/task.ts";
import { likeness } from "./file_names.ts";
import type { StudyEntry, StudyLedger, TrackedVideo } from "./ledger.ts";
import { type PoseRun, predictionsOf } from "./runs.ts";
import type { Scan } from "./scan.ts";

/** A video, and where it is now if it was found. */
export interface LocatedVideo extends TrackedVideo {
  readonly place: string | undefined;
}

/** What the last export has recorded about a recording, and under which name. */
export interface NamedEntry {
  readonly name: string;
  readonly entry: StudyEntry;
}

export interface RunGroup {
  readonly video: LocatedVideo;
  readonly runs: PoseRun[];
  /** Whether its video has other recordings, with other body parts. */
  readonly sharesVideo: boolean;
  last: NamedEntry | undefined;
}

/** Returns a function that finds a video by its content. Of several copies, it takes the most similar path. */
export function videoFinder(
  { paths, home, videos }: Scan,
): (video: TrackedVideo, run: PoseRun) => string | undefined {
  const byContent = Map.groupBy(videos.keys(), (path) => videos.get(path));
  return ({ path, fingerprint }, run) => {
    const equal = fingerprint === undefined ? [] : byContent.get(fingerprint) ?? [];
    // A study that was copied has its own videos, although the recorded path may still exist.
    const isOwn = paths.isWithin(home, predictionsOf(run) ?? run.copies[0]?.record.source ?? home);
    if (videos.get(path) === (fingerprint ?? "") && (!isOwn || paths.isWithin(home, path))) {
      return path;
    }
    const own = equal.filter((one) => isOwn && paths.isWithin(home, one));
    return mostAlike(own.length > 0 ? own : equal, (one) => likeness(one, path));
  };
}

/** @param videos The video of each run that is to get a table. */
export function groupRuns(
  videos: ReadonlyMap<PoseRun, TrackedVideo>,
  scan: Scan,
  ledger: StudyLedger,
): RunGroup[] {
  const find = videoFinder(scan);
  const placed = [...videos].map(([run, video]) => {
    const place = find(video, run) ?? find({ ...video, fingerprint: run.known?.accepted }, run);
    return { run, video: { ...video, place } };
  });
  const byContent = Map.groupBy(
    placed,
    ({ video }) => scan.videos.get(video.place ?? "") ?? video.fingerprint ?? video.path,
  );
  const groups = [...byContent.values()].flatMap(separateCopies).flatMap(({ video, runs }) => {
    const subjects = separateSubjects(runs);
    const sharesVideo = subjects.length > 1;
    return subjects.map((runs): RunGroup => ({ video, runs, sharesVideo, last: undefined }));
  });
  matchEntries(groups, ledger);
  return groups;
}

function separateCopies(
  placed: readonly { readonly run: PoseRun; readonly video: LocatedVideo }[],
): Pick<RunGroup, "video" | "runs">[] {
  const copies: Pick<RunGroup, "video" | "runs">[] = [];
  const fitOf = ({ place = "", path }: LocatedVideo) => likeness(place, path);
  const byFit = placed.toSorted((one, other) => fitOf(other.video) - fitOf(one.video));
  const displaced: typeof byFit = [];
  for (const one of byFit) {
    const { run, video } = one;
    const copy = copies.find((other) => other.video.place === video.place);
    if (video.place === undefined || copy && hasTwin(copy.runs, run)) displaced.push(one);
    else if (copy) copy.runs.push(run);
    else copies.push({ video, runs: [run] });
  }
  for (const { run, video } of displaced) {
    const free = copies.filter(({ runs }) => !hasTwin(runs, run));
    const copy = mostAlike(free, (other) => likeness(other.video.path, video.path));
    if (copy) copy.runs.push(run);
    else copies.push({ video: { ...video, place: undefined }, runs: [run] });
  }
  return copies;
}

/** Returns whether another task of a run's job has made one of the runs. */
function hasTwin(runs: readonly PoseRun[], { jobId = "" }: PoseRun): boolean {
  if (!isJobId(jobId)) return false;
  const task = jobOfRunId(jobId);
  return runs.some(({ jobId: other = "" }) =>
    isJobId(other) && jobOfRunId(other) !== task && parentJobId(other) === parentJobId(task)
  );
}

function mostAlike<Item>(
  items: readonly Item[],
  scoreOf: (item: Item) => number,
): Item | undefined {
  if (items.length < 2) return items[0];
  const scores = items.map(scoreOf);
  return items[scores.indexOf(Math.max(...scores))];
}

function partsOf(runs: readonly PoseRun[]): Set<string> {
  return new Set(runs.flatMap(({ files }) => files.flatMap(({ parts }) => parts)));
}

/** A run whose body parts are unknown could compete with any other, so it stays with the first. */
function separateSubjects(runs: readonly PoseRun[]): PoseRun[][] {
  let subjects: PoseRun[][] = [];
  const unknown: PoseRun[] = [];
  for (const run of runs) {
    const parts = partsOf([run]);
    const related = subjects.filter((subject) => !partsOf(subject).isDisjointFrom(parts));
    const others = subjects.filter((subject) => !related.includes(subject));
    if (parts.size === 0) unknown.push(run);
    else subjects = [...others, [...related.flat(), run]];
  }
  const [first = [], ...others] = subjects;
  return [[...first, ...unknown], ...others];
}

/** An entry belongs to the recording that has its run, or else to one of its video and its body parts. */
function matchEntries(groups: readonly RunGroup[], { recordings }: StudyLedger): void {
  const open = new Set(
    Object.entries(recordings).filter(([, entry]) => !entry.is_dropped)
      .map(([name, entry]) => ({ name, entry })),
  );
  const match = (keyOf: (entry: StudyEntry) => string, keysOf: (group: RunGroup) => string[]) => {
    const byKey = Map.groupBy(open, ({ entry }) => keyOf(entry));
    for (const group of groups.filter(({ last }) => last === undefined)) {
      const parts = partsOf(group.runs);
      const fitting = keysOf(group).flatMap((key) => byKey.get(key) ?? []).filter((one) =>
        open.has(one) && (parts.size === 0 || one.entry.parts.length === 0 ||
          one.entry.parts.some((part) => parts.has(part)))
      );
      // If two copies of a video have become one recording, each export must keep the same entry.
      group.last = mostAlike(fitting, ({ entry }) => likeness(entry.video, group.video.path));
      if (group.last !== undefined) open.delete(group.last);
    }
  };
  match(({ run }) => run, ({ runs }) => runs.map(({ key }) => key));
  match(
    ({ fingerprint, video }) => fingerprint ?? video,
    ({ video }) => [video.fingerprint ?? video.path],
  );
}
