/**
 * Gives each pose file in a tree of folders to the tracking that it comes from:
 *
 *     predictions/a.predictions.slp        by its provenance record
 *     proofread/a.predictions.slp          by the record of that folder
 *     old/first try.slp                    by its digest, which the provenance record has
 *     corrected/final.slp                  by its origin
 *     predictions/merged.slp               by its poses, because it has lost its origin
 *     labels.v001.slp                      to none
 *
 * `recording_state.ts` then decides which of them counts.
 */

import { isEvaluationFile } from "../../../sleap/runner/result_files.ts";
import { type Decision, type Inventory, remembered, type Unreadable } from "./inventory.ts";
import { isTrackerOnly } from "./job_record.ts";
import { hasInputOf, OriginIndex } from "./origin_index.ts";
import { hasOriginOf, isPoseFile, recordingName } from "./pose_files.ts";
import { recordedTrackings } from "./recorded_trackings.ts";
import { type FolderTree, visibleIn } from "./study_folders.ts";
import {
  filesOf,
  nearestTo,
  type OpenTracking,
  recordedFilesOf,
  type Tracking,
} from "./tracking.ts";

/** The record of results that were moved aside, so that their video could be tracked again. */
const EARLIER_RECORD = /(^|\.)provenance\.(job-[\w-]+|earlier)(\.\w+)*\.json$/;

export interface OwnedFiles {
  readonly trackings: readonly Tracking[];
  /** All pose files, whether or not they have an owner. */
  readonly files: readonly string[];
  /** Also has the recorded paths without a file. */
  readonly ownerOf: ReadonlyMap<string, Tracking>;
  /** The files that cannot be read, and that may therefore come from any tracking. */
  readonly unreadable: readonly Unreadable[];
}

export const ownedFilesIn = remembered(
  function* (inventory, tree: FolderTree): Decision<OwnedFiles> {
    const trackings = yield* recordedTrackings(inventory, tree);
    const recorded = new Map(
      trackings.flatMap((tracking) => recordedFilesOf(tracking).map((path) => [path, tracking])),
    );
    const folders = new Set([...tree.folders, ...recorded.keys().map(inventory.paths.dirname)]);
    const assignment = new Assignment(inventory, trackings, recorded);
    const files = yield* poseFilesIn(inventory, folders);
    const unreadable = yield* assignment.assign(files);
    return {
      trackings,
      files,
      ownerOf: new Map(trackings.flatMap((one) => filesOf(one).map((path) => [path, one]))),
      unreadable: unreadable.filter(({ path }) =>
        tree.folders.includes(inventory.paths.dirname(path))
      ),
    };
  },
);

function* poseFilesIn(inventory: Inventory, folders: Iterable<string>): Decision<string[]> {
  const files: string[] = [];
  for (const folder of folders) {
    const names = (yield* visibleIn(inventory, folder)).files;
    for (const name of [...names].filter(isPoseFile).sort()) {
      if (name.startsWith(".") || isEvaluationFile(name, names)) continue;
      files.push(inventory.paths.join(folder, name));
    }
  }
  return files;
}

/** Takes the strongest evidence first, because each file that is assigned shows its tracking's origin. */
class Assignment {
  readonly #inventory: Inventory;
  readonly #recorded: ReadonlyMap<string, OpenTracking>;
  readonly #origins: OriginIndex<OpenTracking>;
  /** By the size of their predictions, so that no other file has to be read whole. */
  readonly #bySize: ReadonlyMap<number | undefined, OpenTracking[]>;

  constructor(
    inventory: Inventory,
    trackings: readonly OpenTracking[],
    recorded: ReadonlyMap<string, OpenTracking>,
  ) {
    this.#inventory = inventory;
    this.#recorded = recorded;
    this.#origins = new OriginIndex(inventory, trackings);
    this.#bySize = Map.groupBy(trackings, downloadedBytes);
  }

  /** Returns the files that cannot be read, and have no owner. */
  *assign(files: readonly string[]): Decision<Unreadable[]> {
    const { suspects } = this.#origins;
    const open = new Set<string>();
    for (const file of files) {
      const own = this.#recorded.get(file);
      if (own === undefined) open.add(file);
      else if (!(yield* this.#isIntact(file, own))) suspects.add(file);
    }
    for (const file of [...suspects, ...open]) {
      const owner = yield* this.#byDigest(file);
      if (owner === undefined) continue;
      yield* this.#give(file, owner);
      open.delete(file);
    }
    for (const file of [...suspects]) yield* this.#give(file, yield* this.#ownerOfChanged(file));
    const unreadable: Unreadable[] = [];
    const ownerless: string[] = [];
    for (const file of open) {
      const fault = yield* this.#inventory.ifUnknown("outline", file);
      const owner = fault ? this.#byName(file) : yield* this.#origins.trackingOf(file);
      if (owner !== undefined) yield* this.#offer(file, owner);
      else if (fault !== undefined) unreadable.push(fault);
      else ownerless.push(file);
    }
    // A file that was assigned by its poses has shown a further origin.
    for (const file of ownerless) {
      const owner = nearestTo(this.#inventory, yield* this.#origins.withOriginOf(file), file);
      if (owner !== undefined) yield* this.#offer(file, owner);
    }
    return unreadable;
  }

  *#offer(file: string, owner: OpenTracking): Decision<void> {
    if (!(yield* this.#isOtherResult(file, owner))) yield* this.#give(file, owner);
  }

  *#give(file: string, owner: OpenTracking | undefined): Decision<void> {
    const own = this.#recorded.get(file);
    if (owner !== undefined) yield* this.#origins.addWitness(file, owner);
    if (owner === undefined || owner === own) return;
    own?.taken.push(file);
    owner.saved.push(file);
  }

  /** Only an export reads every file. Any other command trusts a size, and a copy's record. */
  *#isIntact(file: string, tracking: Tracking): Decision<boolean> {
    const inventory = this.#inventory;
    const copy = tracking.copies.find(({ path }) => path === file);
    const digest = copy ? copy.record.sha256 : tracking.downloaded;
    if (inventory.isThorough) return (yield* inventory.ifPresent("sha256", file)) === digest;
    return copy !== undefined || digest === undefined ||
      (yield* inventory.ifPresent("file", file))?.bytes === downloadedBytes(tracking);
  }

  /** Two runs of one model may give the same bytes, so a recorded file stays with its own tracking. */
  *#byDigest(file: string): Decision<OpenTracking | undefined> {
    const inventory = this.#inventory;
    const bytes = (yield* inventory.ifPresent("file", file))?.bytes;
    const candidates = bytes === undefined ? undefined : this.#bySize.get(bytes);
    const digest = candidates && (yield* inventory.ifPresent("sha256", file));
    const found = candidates?.filter(({ downloaded }) => digest && downloaded === digest) ?? [];
    return found.find((one) => one === this.#recorded.get(file)) ??
      nearestTo(inventory, found, file);
  }

  /** Returns another tracking only if the file is known to come from that. */
  *#ownerOfChanged(file: string): Decision<OpenTracking | undefined> {
    const inventory = this.#inventory;
    const own = this.#recorded.get(file);
    const found = yield* this.#origins.withOriginOf(file);
    const run = own?.provenance?.job_id;
    if (
      own === undefined || found.some((one) => one === own || run && one.provenance?.job_id === run)
    ) {
      return own;
    }
    // Two corrected files that have exchanged their names leave no witness of either origin.
    const madeBy = own.copies.find(({ path }) => path === file)?.record.run ?? run;
    if (found.length === 0 && run && madeBy === run && !(yield* hasInputOf(inventory, own, file))) {
      for (const other of yield* this.#origins.namesakesOf(file)) {
        if (!(yield* hasInputOf(inventory, other, file))) continue;
        // Any tracker may have read the same pose file, so only the origin shows which one did.
        const isOfOtherTracker = isTrackerOnly(other.provenance) &&
          !(yield* hasOriginOf(inventory, file, recordedFilesOf(other)));
        if (!isOfOtherTracker) found.push(other);
      }
    }
    return nearestTo(inventory, found, file) ?? own;
  }

  /** The input of a tracker, and the result of an earlier one, have the same poses but no corrections. */
  *#isOtherResult(file: string, tracking: OpenTracking): Decision<boolean> {
    const inventory = this.#inventory;
    const { basename, dirname } = inventory.paths;
    const inputs =
      tracking.provenance?.request.inputs.files.filter(({ path }) => isPoseFile(path)) ?? [];
    const earlier = yield* earlierResults(inventory, dirname(file));
    if (inputs.length + earlier.size === 0) return false;
    const digest = (yield* inventory.ifPresent("sha256", file)) ?? "";
    if (earlier.has(digest) || inputs.some(({ sha256 }) => sha256 === digest)) return true;
    // The input may have been edited since.
    return inputs.some(({ path }) => basename(path) === basename(file)) &&
      !(yield* this.#origins.withOriginOf(file)).includes(tracking);
  }

  /** A file that cannot be read may be a version of the recorded one beside it that it is named after. */
  #byName(file: string): OpenTracking | undefined {
    const { paths } = this.#inventory;
    const name = paths.basename(file).normalize();
    const [original] = [...this.#recorded.keys()]
      .filter((path) => paths.dirname(path) === paths.dirname(file))
      .filter((path) => name.startsWith(recordingName(path)))
      .sort((one, other) => other.length - one.length);
    return original === undefined ? undefined : this.#recorded.get(original);
  }
}

function downloadedBytes({ provenance, downloaded }: Tracking): number | undefined {
  return provenance?.results.find(({ sha256 }) => sha256 === downloaded)?.bytes;
}

const earlierResults = remembered(function* (inventory, folder: string): Decision<Set<string>> {
  const digests = new Set<string>();
  for (const name of (yield* visibleIn(inventory, folder)).files) {
    if (!EARLIER_RECORD.test(name)) continue;
    const record = yield* inventory.ifPresent("provenance", inventory.paths.join(folder, name));
    for (const { sha256 } of record?.results ?? []) digests.add(sha256);
  }
  return digests;
});
