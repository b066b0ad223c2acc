/**
 * Defines the records that tie a study's files together. Their paths are relative to their folder, so
 * a study can be moved or copied as a whole.
 */

import { isAbsolute, relative } from "node:path";
import { z } from "zod";
import { withSlashes } from "../../os/platform/paths.ts";

/** The hidden record of a folder that has proofreading copies, or whose files have some elsewhere. */
export const FOLDER_RECORD = ".sleap-rtc-study.json";
/** Version 0.3.0 maps the absolute path of predictions to the name of their copy. It is only read. */
export const OLD_COPY_RECORD = ".sleap-rtc-copies.json";
/** Follows the name of a file whose corrections are in another file. */
export const CORRECTION_ENDING = ".provenance.corrected.json";

/** Other people may write to a folder, so its record cannot name a copy outside it. */
const copyNameSchema = z.string().refine((name) =>
  /\.slp$/i.test(name) && !isAbsolute(name) && !name.split(/[\\/]/).includes("..")
);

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
  /** The copies in this folder and below it. */
  copies: z.record(copyNameSchema, copySchema),
  /** The folders that record copies of this folder's predictions. */
  copy_folders: z.array(z.string()),
  /** For a file in this folder, the stems of its exports in other folders. */
  exports: z.record(z.string(), z.array(z.string())),
});
export type FolderRecord = z.infer<typeof folderRecordSchema>;

export const oldCopyRecordSchema = z.record(z.string(), copyNameSchema);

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

/** Returns `path` as a record in `folder` stores it. */
export function recordedPath(folder: string, path: string): string {
  return withSlashes(relative(folder, path)) || ".";
}
