/** Defines a scan: what was found in a study, as plain data. All its paths are absolute. */

import type { StudyJob } from "./job_record.ts";
import type { CopyRecord, FolderRecord } from "./study_records.ts";

/** This computer's rules for paths. None of them reads a disk. */
export interface PathRules {
  basename(path: string): string;
  dirname(path: string): string;
  join(...parts: string[]): string;
  resolve(folder: string, path: string): string;
  isAbsolute(path: string): boolean;
  /** Whether `path` is `folder` or below it. */
  isWithin(folder: string, path: string): boolean;
  /** Returns `path` as a record in `folder` stores it. */
  recordedPath(folder: string, path: string): string;
}

/** An `.slp` file that can be read. Of results that nothing competes with, only the bytes are known. */
export interface PoseFile {
  readonly path: string;
  readonly sha256: string;
  /** Equal for files with the same poses and tracks. It is `sha256` if those were not read. */
  readonly poses: string;
  /** The hashes of a few poses, most of which survive proofreading. */
  readonly sample: readonly number[];
  /** Identifies the run of sleap-nn that has made it. SLEAP keeps it when it saves. */
  readonly origin: string | undefined;
  /** The path that it stores for that run's input. */
  readonly source: string | undefined;
  /** The path that it stores for each of its videos. */
  readonly videos: readonly string[];
  /** The video that it seems to be of. That is looked for only if the study does not know it. */
  readonly linkedVideo: string | undefined;
  /** A video that has the right name, but another length. */
  readonly misfitVideo?: string | undefined;
  readonly parts: readonly string[];
  readonly hasLabels: boolean;
}

/** A predictions file that a job has saved. It may have been edited or removed since. */
export interface RecordedResult {
  readonly path: string;
  /** These are absent if another computer has submitted the job. */
  readonly job: StudyJob | undefined;
  readonly sha256: string | undefined;
  readonly origin: string | undefined;
  /** `earlier` if a later job has taken its name, and `replaced` after `track --replace`. */
  readonly state: "current" | "earlier" | "replaced";
}

/** A proofreading copy. It may have been edited or removed since. The paths in `record` are absolute. */
export interface RecordedCopy {
  readonly path: string;
  /** The folder whose record lists it. */
  readonly folder: string;
  readonly record: CopyRecord;
}

/** A correction that some command has seen, perhaps before the study had a ledger. */
export interface SeenCorrection {
  /** The file that it has superseded, and that file's poses if they were noted. */
  readonly superseded: string;
  readonly poses?: string;
  readonly file: string;
  readonly sha256: string | undefined;
}

/** A file or folder that may be there, but cannot be read now. */
export interface Unreadable {
  readonly path: string;
  readonly reason: string;
  /**
   * A damaged file has bytes that make no sense, and a busy one is open in another program. An
   * unsupported one has a format that we cannot read, and its `reason` is the whole message.
   */
  readonly cause: "damaged" | "busy" | "unsupported" | "other";
  /** The folders whose recordings it could change, besides those with a file at or below it. */
  readonly affects?: readonly string[];
  readonly isFolder?: boolean;
}

/** The folder of a review, or one of its copies, which has gone. */
export interface Missing {
  readonly path: string;
  /** Where a folder's link leads. Unlike the path at the time of the review, this moves with the study. */
  readonly linked?: string;
  /** Tells it from a later one in the same place. */
  readonly id: string;
}

/** A video that a quality table lists as failed, by the path that was typed for it. */
export interface FailedVideo {
  readonly table: string;
  readonly typed: string;
  readonly place: string | undefined;
}

/** Why a file or folder was not read. */
export type ScanRule = "hidden" | "storage_folder" | "other_study" | "model" | "labels";

export interface Scan {
  readonly paths: PathRules;
  /** The folder that has the study's tables. */
  readonly home: string;
  /** The study's own folders, each with the names of its files. Records may lead to further ones. */
  readonly folders: ReadonlyMap<string, ReadonlySet<string>>;
  readonly files: readonly PoseFile[];
  readonly results: readonly RecordedResult[];
  readonly copies: readonly RecordedCopy[];
  readonly folderRecords: ReadonlyMap<string, FolderRecord>;
  readonly seen: readonly SeenCorrection[];
  /** A video has a fingerprint if it may be one that was tracked, or has the name of one. */
  readonly videos: ReadonlyMap<string, string | undefined>;
  /** The videos that labels refer to. */
  readonly labelledVideos: ReadonlySet<string>;
  readonly failedVideos: readonly FailedVideo[];
  readonly missingFolders: readonly Missing[];
  readonly unreadable: readonly Unreadable[];
  readonly leftOut: ReadonlyMap<string, ScanRule>;
}

/** Returns whether a file lies in one of the study's own folders. */
export function isInside({ paths, folders }: Scan, file: string): boolean {
  return folders.has(paths.dirname(file));
}

/** Returns the subfolders that have been exported by themselves. */
export function otherStudiesIn({ leftOut }: Pick<Scan, "leftOut">): string[] {
  return [...leftOut].flatMap(([path, rule]) => rule === "other_study" ? path : []);
}
