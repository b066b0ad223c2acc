/** Schemas for files that a worker reads from its own disks: mount labels and path prefix maps. */

import { z } from "zod";

/** Maximum length of a path from another machine. */
export const FOREIGN_PATH_LENGTH_MAX = 4_096;

/** Maximum path maps of a job. */
export const MAPS_MAX = 32;

/**
 * Names a folder that a worker lets jobs read. At least two characters, so that it cannot be
 * mistaken for a drive letter.
 */
export const mountLabelSchema = z.string().regex(
  /^[A-Za-z0-9][A-Za-z0-9_-]{1,31}$/,
  "A mount label must be 2 to 32 characters (A-Z a-z 0-9 _ -)",
);

/** A path from another machine. A worker must resolve and check it before use. */
export const foreignPathSchema = z.string().min(1).max(FOREIGN_PATH_LENGTH_MAX).refine(
  (path) => !path.includes("\0"),
  "A path must not contain a NUL character",
);

/** Maps a path prefix in a labels file to a location on the worker: a path, or `LABEL:folder`. */
export const pathMapSchema = z.strictObject({ from: foreignPathSchema, to: foreignPathSchema });
export type PathMap = z.infer<typeof pathMapSchema>;

/** A referenced file that the worker cannot find, with the closest matches first. */
export const missingFileSchema = z.object({
  path: z.string().max(FOREIGN_PATH_LENGTH_MAX),
  candidates: z.array(z.string().max(FOREIGN_PATH_LENGTH_MAX)).max(5),
  /** Accepts the first candidate, which fits the labels but may be another recording. */
  map: pathMapSchema.exactOptional(),
});
export type MissingFile = z.infer<typeof missingFileSchema>;
