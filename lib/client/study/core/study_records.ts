/**
 * Defines the records that tie a study's files together. Their paths are relative to their folder, so
 * a study can be moved or copied as a whole.
 */

import { z } from "zod";
import {
  EXPORT_FORMATS,
  EXPORT_TYPES,
  type ExportFormat,
  isRendered,
} from "../../../sleap/runner/prediction_export.ts";

/** The hidden record of a folder that has proofreading copies, or whose files have some elsewhere. */
export const FOLDER_RECORD = ".sleap-rtc-study.json";
/** The record of proofreading copies that version 0.3.0 wrote. It is only read. */
export const OLD_COPY_RECORD = ".sleap-rtc-copies.json";
/** Follows the name of a file whose corrections are in another file. */
export const CORRECTION_ENDING = ".provenance.corrected.json";

/** The folder that `export` fills. */
export const TABLES_FOLDER = "tables";
/** The hidden folder beside it, to which its jobs download. */
export const TABLES_WORK = ".sleap-rtc-tables";
/** They lie outside the folder, so that a script can take every file in it for a recording's table. */
export const INDEX_NAME = `${TABLES_FOLDER}-index.csv`;
export const COMBINED_NAME = `${TABLES_FOLDER}-combined.csv`;
/** Keeps the tables that have left the study, and cannot be made again. */
export const RETIRED_FOLDER = `${TABLES_FOLDER}-old`;

/** Other people may write to a folder, so its record cannot name a file outside it. */
const innerPathSchema = z.string().refine((name) =>
  !/^([A-Za-z]:)?[\\/]/.test(name) && !name.split(/[\\/]/).includes("..")
);
export const copyNameSchema = innerPathSchema.refine((name) => /\.slp$/i.test(name));

const copySchema = z.object({
  /** The predictions. */
  source: z.string(),
  /** The run that made them, which identifies them wherever they are. */
  run: z.string().optional(),
  /** The fingerprint of the recording, which stays the same if it is tracked again. */
  video: z.string().optional(),
  /** The digest of the predictions as they were downloaded. */
  origin_sha256: z.string().optional(),
  /** The copy's own first digest. */
  sha256: z.string().optional(),
  /** The file that was copied: the predictions, or their corrected version. */
  base: z.object({
    file: z.string(),
    sha256: z.string(),
    poses: z.string(),
    sample: z.array(z.int()),
    ancestors: z.array(z.string()),
    is_corrected: z.boolean(),
  }).optional(),
  /** Set if the video's corrected file had been moved away when the copy was made. */
  lacks_corrections: z.literal(true).optional(),
});
/** The origin of a proofreading copy. Only its source is known if version 0.3.0 has made it. */
export type CopyRecord = z.infer<typeof copySchema>;

export const folderRecordSchema = z.object({
  format: z.literal(1),
  /** Identifies a folder that a review has filled, wherever it is moved. Absent up to version 0.6.0. */
  id: z.string().optional(),
  /** The copies in this folder and below it. */
  copies: z.record(copyNameSchema, copySchema),
  /** The folders that record copies of this folder's predictions. */
  copy_folders: z.array(z.string()),
  /** The IDs that those folders had. */
  copy_folder_ids: z.record(z.string(), z.string()).optional(),
  /** For a file in this folder, the stems of its exports in other folders. */
  exports: z.record(z.string(), z.array(z.string())),
  /** The files in this folder that the user has decided against, for as long as they have these poses. */
  rejected: z.record(z.string(), z.object({ poses: z.string(), chosen: z.string() })).optional(),
  /** Set if the user has dropped the unrecorded pose files in and below this folder, also later ones. */
  is_ignored: z.literal(true).optional(),
  /** The files in this folder that the user has preferred to equal results. */
  preferred: z.array(z.string()).optional(),
});
export type FolderRecord = z.infer<typeof folderRecordSchema>;

export const correctionSchema = z.object({
  format: z.literal(1),
  /** The poses of the file beside the record. The record applies only while it has them. */
  poses: z.string(),
  corrected_in: z.string(),
  /** The digest of the corrected file. Absent if several versions were in conflict. */
  sha256: z.string().optional(),
});
/** Keeps an uncorrected file from counting again once the corrected one is archived. */
export type CorrectionRecord = z.infer<typeof correctionSchema>;

const tableSchema = z.object({
  /** Null if the recording has nothing to write in this format. */
  sha256: z.string().nullable(),
  /** The digests of the file that it was made from, and of that file's poses. */
  input: z.string(),
  poses: z.string(),
  /** The `EXPORT_REVISION` by which it was last found to be right. */
  revision: z.int(),
  /** Set if its format takes times from the video, and it was made while that was away. */
  lacks_video: z.literal(true).optional(),
  /** Why there is nothing to write. Earlier releases also named the poses that it lacks. */
  warnings: z.array(z.string()).optional(),
});
/** A file that `export` has written, and may therefore replace or remove. */
export type TableRecord = z.infer<typeof tableSchema>;

const factsSchema = tableSchema.pick({ input: true, poses: true }).extend({
  /** The path of the measurements of those poses. */
  measured: z.string().nullable(),
  fps: z.number().nullable(),
  /** Null if it was not measured. */
  flags: z.array(z.string()).nullable(),
  warnings: z.array(z.string()),
  /** The frames that were tracked, and those of the video. Version 0.5.0 has not recorded them. */
  frames: z.object({ tracked: z.int().nullable(), total: z.int().nullable() }).optional(),
  /** The study's number of animals when the flags were set. */
  animals: z.int().optional(),
});
/** What the index says about the version of a recording that has tables. */
export type RecordingFacts = z.infer<typeof factsSchema>;

const clockSchema = z.object({
  frames: z.int(),
  rate: z.number(),
  /** The file in the work folder that has each frame's time. Absent if they follow from the rate. */
  times: innerPathSchema.optional(),
});
/** The timestamps of a video. They are kept, so that archiving the video changes no table. */
export type VideoClock = z.infer<typeof clockSchema>;

const knownSchema = z.object({
  /** The video's path when it was tracked, and its fingerprint. */
  video: z.string(),
  fingerprint: z.string().optional(),
  predictions: z.string(),
  /** The file that counted, if that is another. */
  source: z.string().optional(),
  /** Whether that file had corrections. Version 0.7.0 has not recorded it. */
  corrected: z.boolean().optional(),
  /** The run that this file belongs to by the records, and the origin that it had. */
  run: z.string().optional(),
  origin: z.string().optional(),
  /** Its body parts, if its video was also tracked with quite different ones. */
  parts: z.array(z.string()).optional(),
  /** Ends its name, to tell it from those other trackings. */
  label: z.string().optional(),
  /** The fingerprints and paths of other videos that the user has accepted as this one. */
  accepted: z.array(z.string()).optional(),
  /** Null if the video has no readable timestamps, and absent until it has been read. */
  clock: clockSchema.nullable().optional(),
  facts: factsSchema.optional(),
});
/** A recording that an export has seen. It counts as lost if its files vanish. */
export type KnownRecording = z.infer<typeof knownSchema>;

export const tablesRecordSchema = z.object({
  format: z.literal(1),
  formats: z.array(z.enum(EXPORT_FORMATS)).min(1),
  animals: z.int().min(1).optional(),
  /** The names of the recordings without a file that the user has given up. */
  dropped: z.array(z.string()),
  /** What had each of those names then, so that a later video of that name is not given up too. */
  dropped_videos: z.record(
    z.string(),
    knownSchema.pick({ fingerprint: true, origin: true }).extend({ job: z.string().optional() }),
  ).optional(),
  /** The paths that the user has dropped, for as long as they are missing or cannot be read. */
  dropped_paths: z.array(z.string()).optional(),
  /** The digests of the poses that the user has dropped. An edit of such a file is a new question. */
  dropped_poses: z.array(z.string()).optional(),
  /** The folders that have had files of a recording. They matter even while they cannot be read. */
  pose_folders: z.array(z.string()).optional(),
  /** By the name of their tables, without an extension. */
  recordings: z.record(innerPathSchema, knownSchema),
  /** By their paths in the folder of the tables. */
  tables: z.record(innerPathSchema, tableSchema),
  /** The tables that are being moved into place. After a crash, a path may have either version. */
  arriving: z.record(innerPathSchema, tableSchema).optional(),
  /** The digests of the index. Two are listed while it is being replaced. */
  index: z.array(z.string()),
  /** Set while the user wants a combined table. `basis` identifies the tables that it has. */
  combined: z.object({ sha256: z.array(z.string()), basis: z.string() }).optional(),
  /** The digests of a combined table that has vanished. It is kept current again if it returns. */
  vanished_combined: z.array(z.string()).optional(),
});
export type TablesRecord = z.infer<typeof tablesRecordSchema>;

/** Returns the path of a recording's table within the folder of the tables. */
export function tableName(recording: string, format: ExportFormat): string {
  // A video needs the name that keeps `track` from taking it for a recording.
  return recording + (isRendered(format) ? ".predictions" : "") + EXPORT_TYPES[format].ending;
}

/** Returns whether a job downloads to `path` on behalf of `export`. */
export function isWorkPlace(path: string): boolean {
  return path.split(/[\\/]/).includes(TABLES_WORK);
}
