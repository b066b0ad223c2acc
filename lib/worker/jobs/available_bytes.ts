/**
 * Measures how much of a job's inputs a worker already has, so that clients can pick the best
 * worker. It reveals only one sum, and only for files whose digests the client knows.
 */

import type { MountTable } from "../../files/mounts/mount_table.ts";
import type { FileCache } from "../../files/transfer/file_cache.ts";
import { measureLeftovers } from "../../files/transfer/file_destination.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";

/**
 * Smaller files are not counted. They upload quickly, and a client could use the answer to confirm
 * a guess at their content.
 */
const COUNTED_BYTES_MIN = 1024 * 1024;

/** Where a worker may already have a file. */
export interface FilePlaces {
  /** Inputs of earlier jobs. */
  readonly cache: Pick<FileCache, "has">;
  /** Partial files of interrupted transfers. */
  readonly partsFolder: string;
  /** Shared storage. */
  readonly mounts: Pick<MountTable, "labels">;
}

/**
 * Returns the bytes of `inputs` that need no upload.
 *
 * @throws {Error} If the disk cannot be read.
 */
export async function bytesHad(
  { files }: Manifest,
  { cache, partsFolder, mounts }: FilePlaces,
): Promise<number> {
  let bytes = 0;
  const others = [];
  for (const file of files) {
    if (file.bytes < COUNTED_BYTES_MIN) continue;
    const isSeen = file.shared !== undefined && mounts.labels.includes(file.shared.mount);
    if (isSeen || await cache.has(file)) bytes += file.bytes;
    else others.push(file);
  }
  return bytes + (await measureLeftovers(partsFolder, others)).wantedBytes;
}
