/**
 * Decides which trackings are of the same recording.
 *
 * 1. Videos with different content are different recordings, even at the same path.
 * 2. Videos with the same content are one recording, so that a moved or renamed video stays the same.
 * 3. Copies of one video are the exception: if both still exist, or were tracked by one job, the user
 *    treats them as two.
 * 4. Trackings with no body part in common, such as of an animal and its arena, do not compete.
 */

import { foreignPathOf, sharedTail } from "../../../sleap/runner/foreign_path.ts";

/** What identifies the video of one tracking. */
export interface TrackedVideo {
  /** The path that it had when it was tracked. */
  readonly recorded: string;
  /** Where it is now, if it was found. */
  readonly place: string | undefined;
  /** Set if it was not found, because the file that may be it cannot be read. */
  readonly unreadAt?: string | undefined;
  /** Set if only its content has led to it, because it was renamed or put into another folder. */
  readonly isMoved?: boolean;
  /** Set if it was not found under its name, because another file has its recorded path. */
  readonly isReplaced?: boolean;
  /** Set if no job has recorded its content. The fingerprint is then that of whatever has its name. */
  readonly isUnverified?: boolean;
  /** Absent if only poses were tracked, and their video was not found. */
  readonly fingerprint: string | undefined;
}

/** One result of `track`. */
export interface Groupable {
  readonly video: TrackedVideo;
  /** The IDs of its job and task, if they were recorded. */
  readonly job: string | undefined;
  readonly task: string | undefined;
}

/** Returns the trackings of each recording. */
export function groupByRecording<One extends Groupable>(trackings: readonly One[]): One[][] {
  const byPath = Map.groupBy(trackings, ({ video }) => video.recorded);
  const contentOf = ({ video: { fingerprint, recorded } }: One) => {
    if (fingerprint !== undefined) return fingerprint;
    const [only, ...others] = new Set(
      byPath.get(recorded)?.flatMap(({ video }) => video.fingerprint ?? []),
    );
    return only !== undefined && others.length === 0 ? only : `path ${recorded}`;
  };
  return [...Map.groupBy(trackings, contentOf).values()].flatMap(separateCopies);
}

/**
 * Divides the trackings of one video by rule 4. Those without known body parts stay with the first.
 *
 * @param partsOf Maps each tracking to its body parts.
 */
export function separateSubjects<One>(partsOf: ReadonlyMap<One, readonly string[]>): One[][] {
  let subjects: ReadonlySet<string>[] = [];
  for (const parts of partsOf.values().filter(({ length }) => length > 0)) {
    const own = new Set(parts);
    const related = subjects.filter((subject) => !subject.isDisjointFrom(own));
    const merged = related.reduce((all, subject) => all.union(subject), own);
    subjects = [...subjects.filter((subject) => !related.includes(subject)), merged];
  }
  const subjectOf = (one: One) =>
    subjects.find((subject) => partsOf.get(one)?.some((part) => subject.has(part))) ?? subjects[0];
  return [...Map.groupBy(partsOf.keys(), subjectOf).values()];
}

function separateCopies<One extends Groupable>(trackings: readonly One[]): One[][] {
  const byPlace = Map.groupBy(trackings, ({ video }) => video.place);
  const recordings: One[][] = [];
  const join = (one: One, candidates: readonly One[][]): void => {
    const [best] = candidates.filter((group) => group.every((other) => mayBeSame(one, other)))
      .map((group) => ({
        group,
        likeness: Math.max(...group.map((other) => likeness(one, other))),
      }))
      .sort((first, second) => second.likeness - first.likeness);
    if (best === undefined) recordings.push([one]);
    else best.group.push(one);
  };
  const unplaced = byPlace.get(undefined) ?? [];
  for (const [place, found] of byPlace) {
    if (place === undefined) continue;
    // Of two copies that one job has tracked, one may have gone, so that both lead to the other.
    const own = found.filter((one) =>
      !found.some((other) =>
        !mayBeSame(one, other) && other.video.recorded === place && one.video.recorded !== place
      )
    );
    const first = recordings.length;
    for (const one of own) join(one, recordings.slice(first));
    unplaced.push(...found.filter((one) => !own.includes(one)));
  }
  for (const one of unplaced) join(one, recordings);
  return recordings;
}

function mayBeSame(one: Groupable, other: Groupable): boolean {
  return one.job === undefined || one.job !== other.job || one.task === other.task;
}

/** Copies of one video differ only in their paths. */
function likeness(one: Groupable, other: Groupable): number {
  const [first, second] = [one, other].map(({ video }) => foreignPathOf(video.recorded).parts);
  return sharedTail(first ?? [], second ?? []);
}
