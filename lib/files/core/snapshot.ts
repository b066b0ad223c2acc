/**
 * Chooses the inputs on a mount that a worker copies instead of reading them in place. People keep
 * saving labels, configurations and models while a job waits or runs, but not recordings.
 */

import { videoPattern } from "../../base/video_type.ts";
import type { FileEntry } from "../../protocol/job/manifest.ts";

/** The limit for one task. Higher: mounts save less of the workers' disks. */
export const SNAPSHOT_BYTES_MAX = 1e9;

const RECORDING = videoPattern("movie", "image", "tiff", "hdf5");

/** Returns whether people may save an input again, judging by its name. */
export function isEditable(path: string): boolean {
  return !RECORDING.test(path);
}

/** Divides the editable ones of a task's mounted inputs by the limit, smallest first. */
export function chooseSnapshots<File extends Pick<FileEntry, "path" | "bytes">>(
  mounted: readonly File[],
): Record<"copied" | "tooLarge", File[]> {
  const editable = mounted.filter(({ path }) => isEditable(path))
    .toSorted((one, other) => one.bytes - other.bytes);
  let total = 0;
  const copied = editable.filter(({ bytes }) => (total += bytes) <= SNAPSHOT_BYTES_MAX);
  return { copied, tooLarge: editable.slice(copied.length) };
}
