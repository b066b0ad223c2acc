/**
 * Defines the ledger: all that a study remembers. Like a lock file, it identifies things by digests of
 * their content. Moving a file therefore never makes it false, and no code has to follow moves.
 */

import { z } from "zod";
import { EXPORT_FORMATS } from "../../../sleap/runner/prediction_export.ts";
import { innerPathSchema } from "./study_records.ts";

const videoSchema = z.object({ path: z.string(), fingerprint: z.string().optional() });
/** A video as it was when it was tracked. Without a fingerprint, only its path is known. */
export type TrackedVideo = z.infer<typeof videoSchema>;

const scopeSchema = z.enum(["video", "partial", "selected_frames", "several_videos"]);
/** What the poses of a run cover. Only those of one whole video get a table. */
export type RunScope = z.infer<typeof scopeSchema>;

const runSchema = z.object({
  job: z.string().optional(),
  origin: z.string().optional(),
  scope: scopeSchema,
  video: videoSchema.optional(),
  /** The digests of its files and their poses, as sleap-rtc has written them. */
  untouched: z.array(z.string()),
  sample: z.array(z.int()),
  /** The file that the user has chosen. */
  chosen: z.string().optional(),
  /** The fingerprint of a video that the user has accepted in place of the one that was tracked. */
  accepted: z.string().optional(),
});
/** What a study has learnt about one run of a model or a tracker. */
export type KnownRun = z.infer<typeof runSchema>;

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

const factsSchema = z.object({
  /** The path of the measurements. */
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

export const entrySchema = z.object({
  /** The video's path when it was tracked, and its fingerprint. */
  video: z.string(),
  fingerprint: z.string().optional(),
  /** The file that has counted: its path, its run, and the digests of its bytes and its poses. */
  source: z.string(),
  run: z.string(),
  sha256: z.string(),
  poses: z.string(),
  corrected: z.boolean(),
  parts: z.array(z.string()),
  /** Ends its name, if its video was also tracked with quite different body parts. */
  label: z.string().optional(),
  /** Set from `--use` until its tables are made from the chosen file. Its own may then be missing. */
  is_overruled: z.literal(true).optional(),
  /** Set from `--drop` until its tables have left their folder. */
  is_dropped: z.literal(true).optional(),
  /** Null if the video has no readable timestamps, and absent until it has been read. */
  clock: clockSchema.nullable().optional(),
  facts: factsSchema.optional(),
});
/** A recording that has tables. */
export type StudyEntry = z.infer<typeof entrySchema>;

export const ledgerSchema = z.object({
  format: z.literal(2),
  formats: z.array(z.enum(EXPORT_FORMATS)).min(1),
  animals: z.int().min(1).optional(),
  /** By their keys. */
  runs: z.record(z.string(), runSchema),
  /** By the name of their tables, without an extension. */
  recordings: z.record(innerPathSchema, entrySchema),
  /** The folders of reviews outside the study, by their IDs. The records that link to them may leave it. */
  review_folders: z.record(z.string(), z.string()).optional(),
  /** The versions that the user has decided against. */
  aside: z.array(z.string()),
  /** The folders of copies that the user has dropped, together with their later files. */
  dropped_folders: z.array(z.string()),
  /** The files and folders that the user has dropped, for as long as they are missing or unreadable. */
  dropped_paths: z.array(z.string()),
  /** The dropped recordings by name, with enough to tell them from a later video of that name. */
  dropped_videos: z.record(
    z.string(),
    z.object({ fingerprint: z.string().optional(), job: z.string().optional() }),
  ),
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
export type StudyLedger = z.infer<typeof ledgerSchema>;

export function emptyLedger(): StudyLedger {
  return {
    format: 2,
    formats: ["csv"],
    runs: {},
    recordings: {},
    aside: [],
    dropped_folders: [],
    dropped_paths: [],
    dropped_videos: {},
    tables: {},
    index: [],
  };
}
