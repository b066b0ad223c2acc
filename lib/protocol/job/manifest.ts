/** The manifest of a transfer: its files by name, size and digest. */

import { z } from "zod";
import { nameFault, nameKey } from "../name/file_name.ts";
import { sha256Schema } from "../name/name.ts";
import { foreignPathSchema, mountLabelSchema } from "./mount.ts";

/** Maximum files per transfer. */
export const FILES_MAX = 10_000;
/**
 * Maximum size of a transfer. This bounds the block lists that an untrusted manifest can make us
 * allocate.
 */
export const TRANSFER_BYTES_MAX = 4 * 1024 ** 4;

/**
 * A file's path within a transfer: relative, with forward slashes and no traversal. The receiver
 * must still resolve and check it before use.
 */
export const relativePathSchema = z.string().min(1).max(512).refine(
  (path) => nameFault(path) === undefined,
  {
    error: ({ input }) =>
      `Invalid file name: ${typeof input === "string" ? nameFault(input) : "it is not a string"}`,
  },
);

/** A file's location on a shared mount. */
export const sharedPlaceSchema = z.object({
  /** The mount's label. Each machine maps it to a local folder, or to none. */
  mount: mountLabelSchema,
  /** The path within the mount. */
  path: relativePathSchema,
});
export type SharedPlace = z.infer<typeof sharedPlaceSchema>;

export const fileEntrySchema = z.object({
  path: relativePathSchema,
  /** Size in bytes. */
  bytes: z.int().min(0).max(TRANSFER_BYTES_MAX),
  /** Digest of the whole file. */
  sha256: sha256Schema,
  /**
   * Where the receiver may read the file instead of downloading it. The receiver still verifies
   * size and digest.
   */
  shared: sharedPlaceSchema.optional(),
});
export type FileEntry = z.infer<typeof fileEntrySchema>;

/** The original location of a transferred file or folder on its owner's machine. */
export const originSchema = z.object({
  /** The file or folder, as named in the transfer. */
  path: relativePathSchema,
  /** Absolute, with forward slashes. */
  place: foreignPathSchema,
});
export type Origin = z.infer<typeof originSchema>;

/** The files of one transfer. */
export const manifestSchema = z.object({
  files: z.array(fileEntrySchema).max(FILES_MAX).refine(
    (files) => files.reduce((sum, { bytes }) => sum + bytes, 0) <= TRANSFER_BYTES_MAX,
    `The total size of the files must be at most ${TRANSFER_BYTES_MAX} bytes`,
  ).refine(
    (files) => new Set(files.map(({ path }) => nameKey(path))).size === files.length,
    {
      error: "File names must be unique, ignoring case and Unicode form",
      // Normalizing takes quadratic time, so it must not see a name that is over the limit.
      when: ({ issues }) => issues.length === 0,
    },
  ),
  /** For job inputs: the owner's paths, which the worker writes into the results. */
  origins: z.array(originSchema).max(FILES_MAX).exactOptional(),
});
export type Manifest = z.infer<typeof manifestSchema>;
