/** Finds the trackings of a file's recording, for a command that needs only a few of a study's. */

import { copiesLyingIn, type RecordedCopy } from "./copy_links.ts";
import { type OwnedFiles, ownedFilesIn } from "./file_owners.ts";
import { type Decision, type Inventory, remembered } from "./inventory.ts";
import { inputOf } from "./job_record.ts";
import { asListed } from "./path_spelling.ts";
import { bodyPartsIn, isPoseFile } from "./pose_files.ts";
import { separateSubjects } from "./recording_groups.ts";
import { describeResult, groupResults } from "./result_search.ts";
import { treeAround } from "./study_reach.ts";
import { filesOf, type Tracking, trackingAt } from "./tracking.ts";

/** Returns `file` as the study's folders spell it. */
function* asInStudy(inventory: Inventory, file: string): Decision<string> {
  const { top } = yield* treeAround(inventory, inventory.paths.dirname(file));
  return yield* asListed(inventory, top, file);
}

/** Returns the pose files of the study around a file. */
export function* ownedAround(inventory: Inventory, file: string): Decision<OwnedFiles> {
  return yield* ownedFilesIn(
    inventory,
    yield* treeAround(inventory, inventory.paths.dirname(file)),
  );
}

/** Returns the tracking that a file belongs to, whichever of its versions that is. */
export const trackingOf = remembered(function* (inventory, file: string): Decision<Tracking> {
  const { ownerOf } = yield* ownedAround(inventory, file);
  return ownerOf.get(file) ?? ownerOf.get(yield* asInStudy(inventory, file)) ??
    (yield* trackingAt(inventory, file));
});

/** Returns the copies of the predictions at `file`. */
export function* copiesOf(inventory: Inventory, file: string): Decision<readonly RecordedCopy[]> {
  return (yield* trackingOf(inventory, file)).copies;
}

/** Returns where the predictions of the first copy in a folder are. */
export function* firstSourceIn(inventory: Inventory, folder: string): Decision<string | undefined> {
  const [copy] = (yield* copiesLyingIn(inventory, folder)).keys();
  return copy && (yield* trackingOf(inventory, copy)).predictions;
}

/** Returns the tracking of a file, and then the others of its recording. */
export const trackingsOf = remembered(function* (inventory, file: string): Decision<Tracking[]> {
  const own = yield* trackingOf(inventory, file);
  const owned = yield* ownedAround(inventory, file);
  const candidates = yield* mayShareVideo(inventory, owned, own);
  const { groups } = yield* groupResults(inventory, candidates.length > 1 ? candidates : []);
  const others = groups.map((group) => group.map(({ tracking }) => tracking))
    .find((group) => group.includes(own))?.filter((one) => one !== own) ?? [];
  const [first = [own]] = yield* groupByBodyParts(inventory, [own, ...others]);
  return first;
});

/** Chooses by the records, so that a job does not look for every video of its study. */
function* mayShareVideo(
  inventory: Inventory,
  owned: OwnedFiles,
  own: Tracking,
): Decision<readonly Tracking[]> {
  const result = owned.trackings.length > 1 && (yield* describeResult(inventory, own));
  if (typeof result !== "object") return [];
  const byVideo = yield* trackingsByVideo(inventory, owned);
  const { fingerprint, recorded } = result.video;
  return [...new Set([fingerprint, recorded].flatMap((key) => key ? byVideo.get(key) ?? [] : []))];
}

/** Lists each tracking under its video's fingerprint, and under its video's path. */
const trackingsByVideo = remembered(
  function* (inventory, { trackings }: OwnedFiles): Decision<Map<string | undefined, Tracking[]>> {
    const byVideo = new Map<string | undefined, Tracking[]>();
    for (const tracking of trackings) {
      const input = inputOf(tracking.provenance);
      const result = input && !isPoseFile(input.path)
        ? { video: { fingerprint: input.fingerprint, recorded: input.path } }
        : yield* describeResult(inventory, tracking);
      if (typeof result === "string") continue;
      for (const key of [result.video.fingerprint, result.video.recorded]) {
        const known = byVideo.get(key) ?? [];
        known.push(tracking);
        byVideo.set(key, known);
      }
    }
    return byVideo;
  },
);

/** Divides the trackings of one video into recordings, and keeps their order. */
export function* groupByBodyParts(
  inventory: Inventory,
  trackings: Tracking[],
): Decision<Tracking[][]> {
  if (trackings.length < 2) return [trackings];
  const partsOf = new Map<Tracking, readonly string[]>();
  for (const tracking of trackings) {
    const files = filesOf(tracking);
    const parts = yield* bodyPartsIn(inventory, files);
    for (const file of parts.length === 0 ? files : []) {
      // It could compete with any of the others.
      if (yield* inventory.ifUnknown("outline", file)) return [trackings];
    }
    partsOf.set(tracking, parts);
  }
  return separateSubjects(partsOf);
}
