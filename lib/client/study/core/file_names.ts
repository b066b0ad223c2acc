/** Names and recognizes the files of a study. */

import { videoPattern } from "../../../base/video_type.ts";
import { foreignPathOf, nameOf, sharedTail } from "../../../sleap/runner/foreign_path.ts";
import {
  EXPORT_TYPES,
  type ExportFormat,
  isRendered,
} from "../../../sleap/runner/prediction_export.ts";
import { isRenderedVideo } from "../../../sleap/runner/result_files.ts";

/** The hidden record of a folder that has proofreading copies, or whose files have some elsewhere. */
export const FOLDER_RECORD = ".sleap-rtc-study.json";
/** The folder that `export` fills. */
export const TABLES_FOLDER = "tables";
/** The hidden folder beside it, to which its jobs download. */
export const TABLES_WORK = ".sleap-rtc-tables";
/** They lie outside the folder, so that a script can take every file in it for a recording's table. */
export const INDEX_NAME = `${TABLES_FOLDER}-index.csv`;
export const COMBINED_NAME = `${TABLES_FOLDER}-combined.csv`;
/** Keeps the tables that have left the study, and cannot be made again. */
export const RETIRED_FOLDER = `${TABLES_FOLDER}-old`;

const VIDEO = videoPattern("movie", "foreign");

export function isPoseFile(path: string): boolean {
  return /\.slp$/i.test(path);
}

/** Returns whether a file of this name is a video that a camera may have recorded. */
export function isVideoName(name: string): boolean {
  return VIDEO.test(name) && !isRenderedVideo(name);
}

/** Returns whether a job downloads to `path` on behalf of `export`. */
export function isWorkPlace(path: string): boolean {
  return path.split(/[\\/]/).includes(TABLES_WORK);
}

/** Returns `cage1` for the path of `cage1.mp4` or of `cage1.predictions.slp`, from any system. */
export function recordingName(path: string): string {
  return nameOf(path).replace(/\.predictions\.slp$|\.[^.]+$/i, "").normalize();
}

/** Returns the path of a recording's table within the folder of the tables. */
export function tableName(recording: string, format: ExportFormat): string {
  // A video needs the name that keeps `track` from taking it for a recording.
  return recording + (isRendered(format) ? ".predictions" : "") + EXPORT_TYPES[format].ending;
}

/** Returns the form in which a disk that ignores case and Unicode form compares names. */
export function spellingKey(name: string): string {
  return name.normalize().toLowerCase();
}

/** Counts the parts in which two paths end alike. */
export function likeness(one: string, other: string): number {
  return sharedTail(foreignPathOf(one).parts, foreignPathOf(other).parts);
}
