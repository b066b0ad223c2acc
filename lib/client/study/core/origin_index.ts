/** Tells from a pose file's content which tracking it comes from. Its name and folder play no part. */

import { foreignPathOf, sharedTail } from "../../../sleap/runner/foreign_path.ts";
import type { Decision, Inventory } from "./inventory.ts";
import { inputOf, isTrackerOnly } from "./job_record.ts";
import { isPoseFile, recordingName, sharesPosesWith, videoNameIn } from "./pose_files.ts";
import { filesOf, isBeside, nearestTo, type Tracking } from "./tracking.ts";

/**
 * No record has the origin of a tracking, so it is read from that tracking's own files. Those of the
 * same video name are read first, so that one Save As does not make a job open every file of a study.
 */
export class OriginIndex<One extends Tracking> {
  /** The recorded files that have changed, and may have been replaced by another tracking's. */
  readonly suspects = new Set<string>();
  readonly #inventory: Inventory;
  readonly #trackings: readonly One[];
  readonly #byName = new Map<string | undefined, One[]>();
  /** The number of trackings that `#byName` has. The list may grow. */
  #named = 0;
  readonly #byOrigin = new Map<string, Set<One>>();
  /** For each list of trackings, how many of them `#byOrigin` has. */
  readonly #indexed = new Map<readonly One[], number>();

  constructor(inventory: Inventory, trackings: readonly One[]) {
    this.#inventory = inventory;
    this.#trackings = trackings;
  }

  /** Returns the tracking of a file that no record names. */
  *trackingOf(file: string): Decision<One | undefined> {
    const inventory = this.#inventory;
    let found = yield* this.withOriginOf(file);
    if (found.length === 0) found = yield* this.#lookUp(file, [this.#trackings]);
    if (found.length === 0) found = yield* this.#withPosesOf(file);
    return nearestTo(inventory, found, file);
  }

  /** Returns the trackings that have a file with the same origin. It may miss a renamed video's. */
  *withOriginOf(file: string): Decision<One[]> {
    return yield* this.#lookUp(file, yield* this.#namesakeLists(file));
  }

  /** Notes that a file comes from a tracking. */
  *addWitness(file: string, tracking: One): Decision<void> {
    this.suspects.delete(file);
    const origin = (yield* this.#inventory.ifPresent("outline", file))?.origin;
    if (origin) this.#byOrigin.set(origin, (this.#byOrigin.get(origin) ?? new Set()).add(tracking));
  }

  /** Returns the trackings of a video that has the name of the file's video, or of its input. */
  *namesakesOf(file: string): Decision<One[]> {
    return (yield* this.#namesakeLists(file)).flat();
  }

  *#namesakeLists(file: string): Decision<One[][]> {
    const inventory = this.#inventory;
    const byName = this.#byName;
    for (const tracking of this.#trackings.slice(this.#named)) {
      const name = yield* this.#videoNameOf(tracking);
      if (!byName.has(name)) byName.set(name, []);
      byName.get(name)?.push(tracking);
      this.#named++;
    }
    const source = (yield* inventory.ifPresent("outline", file))?.source;
    const names = new Set([source && recordingName(source), yield* videoNameIn(inventory, file)]);
    return [...names].map((name) => name ? byName.get(name) ?? [] : []);
  }

  *#lookUp(file: string, lists: readonly (readonly One[])[]): Decision<One[]> {
    const origin = (yield* this.#inventory.ifPresent("outline", file))?.origin;
    if (!origin) return [];
    for (const list of lists) {
      for (const tracking of list.slice(this.#indexed.get(list))) {
        for (const own of this.#witnessesOf(tracking)) yield* this.addWitness(own, tracking);
      }
      this.#indexed.set(list, list.length);
    }
    return [...this.#byOrigin.get(origin) ?? []];
  }

  /** Merging poses into a project drops their origin, and a tracking may have no file left to show its own. */
  *#withPosesOf(file: string): Decision<One[]> {
    const inventory = this.#inventory;
    const outline = yield* inventory.ifPresent("outline", file);
    const found: One[] = [];
    for (const tracking of outline ? yield* this.namesakesOf(file) : []) {
      const isNear = isBeside(inventory, tracking, file);
      if (!isNear && (!outline?.hasPredictions || (yield* this.#hasOrigin(tracking)))) continue;
      if ((yield* inventory.ifPresent("signature", file))?.isSelection) break;
      const known = { others: this.#witnessesOf(tracking), copies: tracking.copies };
      const isRelated = yield* sharesPosesWith(inventory, file, known);
      if (isRelated ?? (isNear || (yield* hasInputOf(inventory, tracking, file)))) {
        found.push(tracking);
      }
    }
    // A tracker's result has the poses of its input, so those are no sign of coming from it.
    const predicted = found.filter(({ provenance }) => !isTrackerOnly(provenance));
    return predicted.length > 0 ? predicted : found;
  }

  *#hasOrigin(tracking: Tracking): Decision<boolean> {
    for (const file of this.#witnessesOf(tracking)) {
      if ((yield* this.#inventory.ifPresent("outline", file))?.origin) return true;
    }
    return false;
  }

  *#videoNameOf(tracking: Tracking): Decision<string | undefined> {
    const input = inputOf(tracking.provenance)?.path;
    if (input !== undefined && !isPoseFile(input)) return recordingName(input);
    for (const file of filesOf(tracking)) {
      const name = yield* videoNameIn(this.#inventory, file);
      if (name !== undefined) return name;
    }
    return recordingName(tracking.provenance?.request.videos.files[0]?.path ?? input ?? "");
  }

  #witnessesOf(tracking: Tracking): string[] {
    return filesOf(tracking).filter((file) => !this.suspects.has(file));
  }
}

/** Returns whether a file names the input of a tracking's job as its own input, or else as its video. */
export function* hasInputOf(
  inventory: Inventory,
  { provenance }: Tracking,
  file: string,
): Decision<boolean> {
  const source = (yield* inventory.ifPresent("outline", file))?.source ??
    (yield* inventory.ifPresent("videoFiles", file))?.[0];
  if (source === undefined || provenance === undefined) return false;
  const { parts } = foreignPathOf(source);
  const { inputs, videos } = provenance.request;
  return [...inputs.files, ...videos.files]
    .some(({ path }) => sharedTail(parts, foreignPathOf(path).parts) === parts.length);
}
