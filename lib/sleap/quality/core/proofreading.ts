/** Defines how far a video has been proofread, which every front end and both APIs show. */

/** Which of a video's `.slp` files counts, and whether its exports were made from that file. */
export interface Proofreading {
  /**
   * `conflict`: corrected files differ from each other, or from another tracking of the video.
   * `unrecorded`: no record shows what the predictions were.
   */
  readonly state: "untouched" | "corrected" | "conflict" | "unrecorded";
  /** The absolute path of the file that counts. Null in a conflict, or if it was moved away. */
  readonly file: string | null;
  /** The absolute paths of the files in a conflict, or of the corrected file that was moved away. */
  readonly versions: readonly string[];
  /** The exports of all the video's files. */
  readonly exports: readonly VideoExport[];
  /** The folder and name of the input that it was tracked from, if it has proofreading copies. */
  readonly recording?: string;
  /** The files and folders that cannot be read, if any could decide which file counts. None then does. */
  readonly unreadable?: readonly string[];
}

/** A table or rendered video that a job has saved. */
export interface VideoExport {
  /** Its absolute path. */
  readonly file: string;
  /**
   * - `current`: it has the poses of the file that counts.
   * - `stale`: it was made from another version, or no file counts.
   * - `outdated`: an earlier release, whose exports could be wrong, has written it.
   * - `changed`: it was edited or replaced after the export.
   * - `missing`: it was deleted or moved.
   */
  readonly state: "current" | "stale" | "outdated" | "changed" | "missing";
  /** If `sleap-rtc export` has written it, its path within its study, such as `tables/day1/cage1.csv`. */
  readonly table?: string;
}

/** Returns the exports that exist, but must not be taken for the video's poses. */
export function staleExports<Export extends VideoExport>(
  { exports }: { readonly exports: readonly Export[] },
): Export[] {
  return exports.filter(({ state }) => state !== "current" && state !== "missing");
}
