/** Decides which files may be edited versions of earlier ones, and so are worth chunking. */

import { videoPattern } from "../../base/video_type.ts";
import type { FileEntry } from "../../protocol/job/manifest.ts";
import { BLOCK_BYTES } from "./block.ts";

/**
 * Bytes per transfer whose chunks are listed. Higher: a malicious sender's lists use more memory,
 * about 100 MB at this value. Lower: a larger package is always sent in full.
 */
export const CHUNKED_BYTES_MAX = 32 * 1024 ** 3;
/**
 * People correct labels, not videos, so 100 GB of video is not read twice to find that it is new.
 */
const VIDEO = videoPattern("movie");

/**
 * Whether a file is worth chunking. Sending a single block is faster than requesting its chunks.
 *
 * @example
 * ```ts
 * import { mayBeRevision } from "./revision.ts";
 * import { deepEqual } from "node:assert/strict";
 * const paths = ["labels.v2.pkg.slp", "fly.mp4"];
 * deepEqual(paths.map((path) => mayBeRevision({ path, bytes: 5e8 })), [true, false]);
 * ```
 */
export function mayBeRevision({ path, bytes }: Pick<FileEntry, "path" | "bytes">): boolean {
  return bytes > BLOCK_BYTES && !VIDEO.test(path);
}
