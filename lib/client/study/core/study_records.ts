/**
 * Defines the record that ties proofreading copies to their predictions. Its paths are relative to its
 * folder, so a study can be moved or copied as a whole.
 */

import { z } from "zod";

/** Other people may write to a folder, so its record cannot name a file outside it. */
export const innerPathSchema = z.string().refine((name) =>
  !/^([A-Za-z]:)?[\\/]/.test(name) && !name.split(/[\\/]/).includes("..")
);
export const copyNameSchema = innerPathSchema.refine((name) => /\.slp$/i.test(name));

const copySchema = z.object({
  /** The predictions. */
  source: z.string(),
  /** The run that made them, which identifies them wherever they are. */
  run: z.string().optional(),
  /** The fingerprint of their video. */
  video: z.string().optional(),
  /** The digest of the predictions as they were downloaded. */
  origin_sha256: z.string().optional(),
  /** The copy's own first digest. */
  sha256: z.string().optional(),
  /** Set if nothing could be suggested in it, because no worker had searched its poses for swaps. */
  is_unsearched: z.literal(true).optional(),
  /** The file that was copied: the predictions, or their corrected version. */
  base: z.object({
    file: z.string(),
    sha256: z.string(),
    poses: z.string(),
    sample: z.array(z.int()),
    is_corrected: z.boolean(),
  }).optional(),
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
  /** Their absolute paths at the time of the review. A link leads elsewhere once this folder moves. */
  copy_folder_places: z.record(z.string(), z.string()).optional(),
  /** For a file in this folder, the stems of its exports in other folders. */
  exports: z.record(z.string(), z.array(z.string())),
  /** The choices that releases up to 0.7.0 have kept here. Only the conversion of a study reads them. */
  rejected: z.record(z.string(), z.object({ poses: z.string(), chosen: z.string() })).optional(),
  is_ignored: z.literal(true).optional(),
});
export type FolderRecord = z.infer<typeof folderRecordSchema>;

/** A link from a folder of predictions to a folder of their copies. */
export interface CopyLink {
  readonly link: string;
  readonly id: string | undefined;
  readonly place: string | undefined;
}

export function copyLinksOf(record: FolderRecord): CopyLink[] {
  const { copy_folders, copy_folder_ids, copy_folder_places } = record;
  return copy_folders.map((link) => (
    { link, id: copy_folder_ids?.[link], place: copy_folder_places?.[link] }
  ));
}

/** After a move, an older link with the same text meant another folder. That keeps its absolute path. */
export function addCopyLink(record: FolderRecord, added: CopyLink): void {
  const { link, id, place } = copyLinksOf(record).find(({ link }) => link === added.link) ?? added;
  const isOther = place !== undefined && place !== added.place && id !== added.id;
  for (const one of [{ link: isOther ? place : link, id, place }, added]) {
    record.copy_folders = [...new Set([...record.copy_folders, one.link])];
    if (one.id) (record.copy_folder_ids ??= {})[one.link] = one.id;
    if (one.place) (record.copy_folder_places ??= {})[one.link] = one.place;
  }
}

export function emptyFolderRecord(): FolderRecord {
  return { format: 1, copies: {}, copy_folders: [], exports: {} };
}
