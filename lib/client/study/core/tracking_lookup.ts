/** Finds the trackings of a recording: the predictions of each run of `track`, with their copies. */

import { copiesLyingIn, copiesOf, type RecordedCopy, siblingsOf, sourceOf } from "./copy_links.ts";
import { type Decision, type Inventory, remembered } from "./inventory.ts";
import { downloadedDigest, type StudyJob } from "./job_record.ts";
import { bodyPartsIn } from "./pose_files.ts";
import { provenanceOf } from "./record_lookup.ts";
import { separateSubjects } from "./recording_groups.ts";
import { versionsIn } from "./saved_as.ts";
import { otherResultsOf } from "./study_reach.ts";

/** What one run of `track` has made of one video. Its files may no longer exist. */
export interface Tracking {
  /** Where its predictions belong. Absent if only copies were found. */
  readonly predictions: string | undefined;
  /** Absent if another computer has submitted the job. */
  readonly provenance: StudyJob | undefined;
  /** The digest of the predictions as they were downloaded. */
  readonly downloaded: string | undefined;
  readonly copies: readonly RecordedCopy[];
}

/** Returns the paths that records give to a tracking's files. */
export function recordedFilesOf({ predictions, copies }: Tracking): string[] {
  const paths = copies.map(({ path }) => path);
  return predictions === undefined ? paths : [predictions, ...paths];
}

/** Returns the tracking that a file belongs to, whichever of its versions that is. */
export const trackingOf = remembered(function* (inventory, file: string): Decision<Tracking> {
  const { paths } = inventory;
  const folder = paths.dirname(file);
  const recorded = (yield* versionsIn(inventory, folder)).originals.get(file) ?? file;
  const copy = (yield* copiesLyingIn(inventory, folder)).get(recorded);
  const predictions = copy ? yield* sourceOf(inventory, copy) : recorded;
  const provenance = predictions ? yield* provenanceOf(inventory, predictions) : undefined;
  const copies = copy ? [copy] : [];
  if (predictions) copies.push(...yield* copiesOf(inventory, predictions));
  else if (copy) copies.push(...yield* siblingsOf(inventory, copy));
  return {
    predictions,
    provenance,
    downloaded: predictions && downloadedDigest(provenance, paths.basename(predictions)),
    copies: [...new Set(copies)].sort((one, other) => one.path < other.path ? -1 : 1),
  };
});

/** Returns the tracking of a file, and then the others of its recording. */
export const trackingsOf = remembered(function* (inventory, file: string): Decision<Tracking[]> {
  const own = yield* trackingOf(inventory, file);
  const all = [own];
  for (const other of own.predictions ? yield* otherResultsOf(inventory, own.predictions) : []) {
    all.push(yield* trackingOf(inventory, other));
  }
  const [first = all] = yield* groupByBodyParts(inventory, all);
  return first;
});

/** Divides the trackings of one video into recordings, and keeps their order. */
export function* groupByBodyParts(
  inventory: Inventory,
  trackings: Tracking[],
): Decision<Tracking[][]> {
  if (trackings.length < 2) return [trackings];
  const partsOf = new Map<Tracking, readonly string[]>();
  for (const tracking of trackings) {
    const files = recordedFilesOf(tracking);
    for (const file of [...files]) {
      const { versions } = yield* versionsIn(inventory, inventory.paths.dirname(file));
      files.push(...versions.get(file) ?? []);
    }
    const parts = yield* bodyPartsIn(inventory, files);
    for (const file of parts.length === 0 ? files : []) {
      // It could compete with any of the others.
      if (yield* inventory.ifUnknown("outline", file)) return [trackings];
    }
    partsOf.set(tracking, parts);
  }
  return separateSubjects(partsOf);
}
