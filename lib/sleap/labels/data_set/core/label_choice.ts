/**
 * Chooses one label for each picture of a training. sleap-nn splits each file by itself, so it would
 * learn both labels of a repeated frame, and could validate on a frame that it has learnt.
 */

import { type PictureIdentity, PictureIndex } from "./picture_index.ts";

/** A frame of one labels file that a training reads. */
export interface DataFrame {
  /** The file's position. Validation files come after all training files. */
  readonly file: number;
  /** The video's position in that file's list. */
  readonly video: number;
  readonly frame: number;
  readonly picture: PictureIdentity;
  /** Identifies its poses. Absent if it has labels of another kind, or only predictions. */
  readonly poses: string | undefined;
  readonly isPredicted: boolean;
}

/** Two frames that show one picture. */
export interface Repeat {
  readonly earlier: DataFrame;
  readonly later: DataFrame;
}

export interface LabelChoice {
  readonly kept: readonly DataFrame[];
  /** Each `earlier` is left out for its `later`. */
  readonly replaced: readonly Repeat[];
  /** Frames of two files whose videos cannot be compared. Both are kept. */
  readonly doubtful: readonly Repeat[];
}

/** The last label of each picture wins, and a person's label wins over any prediction. */
export function chooseLabels(frames: readonly DataFrame[]): LabelChoice {
  const ranked = frames.toReversed()
    .toSorted((one, other) => Number(one.isPredicted) - Number(other.isPredicted));
  const first = choose(ranked, new Set());
  // Nobody places all points at the same coordinates in two different videos.
  const copies = first.doubtful.filter(isAgreed).map(videosOf);
  return copies.length === 0 ? first : choose(ranked, new Set(copies));
}

/** Returns whether both frames are known to have the same label. */
export function isAgreed({ earlier, later }: Repeat): boolean {
  return earlier.poses !== undefined && earlier.poses === later.poses;
}

/**
 * Returns the frames to validate on instead of sleap-nn's split, which puts a file's only frame into
 * both parts, and fails on a file without animals. They are evenly spaced in the largest file. If each
 * file has one frame, it is the last file's. None if no file has such a problem, or if there is only
 * one frame in all.
 *
 * @param frames The frames with animals.
 * @param fileCount The number of training files, including those that have only empty frames.
 */
export function holdOut<Frame extends DataFrame>(
  frames: readonly Frame[],
  { fraction, fileCount }: { readonly fraction: number; readonly fileCount: number },
): Frame[] {
  const files = [...Map.groupBy(frames, ({ file }) => file).values()]
    .toSorted((one, other) => other.length - one.length);
  const [largest = []] = files;
  if (files.length === fileCount && files.at(-1)?.length !== 1) return [];
  if (largest.length === 1) return frames.slice(1).slice(-1);
  const wanted = Math.min(largest.length - 1, Math.max(1, Math.round(frames.length * fraction)));
  return evenlySpaced(largest, wanted);
}

/** Returns `wanted` of the frames, or all if there are fewer. */
export function evenlySpaced<Frame>(frames: readonly Frame[], wanted: number): Frame[] {
  const length = Math.min(wanted, frames.length);
  return Array.from({ length }, (_, at) => Math.floor((at + 0.5) * frames.length / length))
    .flatMap((at) => frames[at] ?? []);
}

function choose(ranked: readonly DataFrame[], copies: ReadonlySet<string>): LabelChoice {
  const index = new PictureIndex<DataFrame>();
  const kept: DataFrame[] = [];
  const replaced: Repeat[] = [];
  const doubtful: Repeat[] = [];
  for (const earlier of ranked) {
    const repeats = index.matches(earlier.picture, earlier.file)
      .map(({ entry: later, isCertain }) => ({ earlier, later, isCertain }));
    const repeat = repeats.find((one) => one.isCertain || copies.has(videosOf(one)));
    if (repeat !== undefined) {
      replaced.push(repeat);
      continue;
    }
    // Within one project, videos of one name are usually different sessions.
    const unsure = repeats.filter(({ later }) => later.file !== earlier.file);
    doubtful.push(...[unsure.find(isAgreed) ?? unsure[0] ?? []].flat());
    kept.push(earlier);
    index.add(earlier);
  }
  return { kept: kept.toReversed(), replaced: replaced.toReversed(), doubtful };
}

function videosOf({ earlier, later }: Repeat): string {
  return [earlier.file, earlier.video, later.file, later.video].join();
}
