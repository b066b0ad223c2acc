/** Defines a tracking: what one run of `track` has made of one video, and all that was made of that. */

import type { RecordedCopy } from "./copy_links.ts";
import type { Decision, Inventory } from "./inventory.ts";
import { downloadedDigest, type StudyJob } from "./job_record.ts";
import { provenanceOf } from "./record_lookup.ts";

/** Its recorded files may no longer exist. */
export interface Tracking {
  /** Where its predictions belong. Absent if only copies were found. */
  readonly predictions: string | undefined;
  /** Absent if another computer has submitted the job. */
  readonly provenance: StudyJob | undefined;
  /** The digest of the predictions as they were downloaded. */
  readonly downloaded: string | undefined;
  readonly copies: readonly RecordedCopy[];
  /** The files that come from it, although none of its records names them. */
  readonly saved: readonly string[];
  /** The recorded paths that now have the file of another tracking. */
  readonly taken: readonly string[];
}

/** A tracking whose files are still being collected. */
export interface OpenTracking extends Tracking {
  readonly copies: RecordedCopy[];
  readonly saved: string[];
  readonly taken: string[];
}

/** Returns the tracking of the predictions at a path, without any other file. */
export function* trackingAt(
  inventory: Inventory,
  predictions: string | undefined,
): Decision<OpenTracking> {
  const provenance = predictions ? yield* provenanceOf(inventory, predictions) : undefined;
  const downloaded = downloadedDigest(provenance, inventory.paths.basename(predictions ?? ""));
  return { predictions, provenance, downloaded, copies: [], saved: [], taken: [] };
}

/** Returns the paths that records give to a tracking's files. */
export function recordedFilesOf(
  { predictions, copies }: Pick<Tracking, "predictions" | "copies">,
): string[] {
  const paths = copies.map(({ path }) => path);
  return predictions === undefined ? paths : [predictions, ...paths];
}

/** Returns the paths at which a tracking has its files, the recorded ones first. */
export function filesOf(tracking: Tracking): string[] {
  const { saved, taken } = tracking;
  return [...recordedFilesOf(tracking).filter((path) => !taken.includes(path)), ...saved];
}

/** Returns whether one of a tracking's recorded files belongs in the folder of `file`. */
export function isBeside({ paths }: Inventory, tracking: Tracking, file: string): boolean {
  return recordedFilesOf(tracking).some((path) => paths.dirname(path) === paths.dirname(file));
}

/** Returns the tracking whose files are nearest to a path. A copied folder repeats its trackings. */
export function nearestTo<One extends Tracking>(
  { paths }: Inventory,
  trackings: readonly One[],
  path: string,
): One | undefined {
  if (trackings.length < 2) return trackings[0];
  for (const folder of paths.ancestorsOf(path)) {
    const near = trackings.find((one) =>
      recordedFilesOf(one).some((file) => paths.isWithin(folder, file))
    );
    if (near !== undefined) return near;
  }
  return trackings[0];
}
