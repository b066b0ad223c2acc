/**
 * Finds the proofreading copies of predictions, and the predictions of a copy.
 *
 * A recorded path only says where to look first. A file there, or in a neighbouring folder after a
 * rename, is accepted by the run in its provenance record, or else by its poses.
 */

import { nameOf } from "../../../sleap/runner/foreign_path.ts";
import { type Decision, type Inventory, remembered } from "./inventory.ts";
import { videoFingerprint } from "./job_record.ts";
import { areRelated, haveOtherParts } from "./pose_files.ts";
import { copyRecordsIn, linkedFolders, provenanceOf } from "./record_lookup.ts";
import {
  foldersAround,
  isListed,
  neighboursOf,
  visibleIn,
  withSubfolders,
} from "./study_folders.ts";
import type { CopyRecord } from "./study_records.ts";

/** A proofreading copy, which may no longer exist. */
export interface RecordedCopy {
  readonly path: string;
  /** The folder whose record lists it. */
  readonly folder: string;
  readonly record: CopyRecord;
}

type CopiesBy<Key> = ReadonlyMap<Key, readonly RecordedCopy[]>;

interface FolderCopies {
  readonly byPath: ReadonlyMap<string, RecordedCopy>;
  /** By the folder that they lie in. */
  readonly byFolder: CopiesBy<string>;
  /** By the run of their predictions, and by the file name of those. */
  readonly byRun: CopiesBy<string | undefined>;
  readonly byName: CopiesBy<string>;
}

const NO_COPIES: readonly RecordedCopy[] = [];

/** Returns the copies that a folder's records list. */
export const copiesListedIn = remembered(
  function* (inventory, folder: string): Decision<FolderCopies> {
    const { paths } = inventory;
    const copies = Object.entries(yield* copyRecordsIn(inventory, folder))
      .map(([name, record]) => ({ path: paths.join(folder, name), folder, record }));
    return {
      byPath: new Map(copies.map((copy) => [copy.path, copy])),
      byFolder: Map.groupBy(copies, ({ path }) => paths.dirname(path)),
      byRun: Map.groupBy(copies, ({ record }) => record.run),
      byName: Map.groupBy(copies, ({ record }) => nameOf(record.source)),
    };
  },
);

/** Returns the copies that belong directly in a folder, by their paths. */
export const copiesLyingIn = remembered(
  function* (inventory, folder: string): Decision<ReadonlyMap<string, RecordedCopy>> {
    const copies = new Map<string, RecordedCopy>();
    for (const above of inventory.paths.ancestorsOf(folder).toReversed()) {
      const { byFolder } = yield* copiesListedIn(inventory, above);
      for (const copy of byFolder.get(folder) ?? []) copies.set(copy.path, copy);
    }
    return copies;
  },
);

/** Returns where a copy's predictions are, or were if their record is still there. */
export const sourceOf = remembered(
  function* (inventory, copy: RecordedCopy): Decision<string | undefined> {
    const { run, video, base, source } = copy.record;
    const recorded = inventory.paths.resolve(copy.folder, source);
    const provenance = yield* provenanceOf(inventory, recorded);
    if (video !== undefined && videoFingerprint(provenance) === video) return recorded;
    // An absolute path may lead back to the disk that the study was copied from.
    const isPortable = run !== undefined || base !== undefined;
    if (isPortable && (yield* isSource(inventory, recorded, copy))) return recorded;
    const isTaken = run === undefined && (yield* isListed(inventory, recorded));
    for (const file of yield* otherPlaces(inventory, copy, isTaken)) {
      if (yield* isSource(inventory, file, copy)) return file;
    }
    if (isTaken) return recorded;
    // The predictions may have lost their record.
    const isRelated = !provenance && (yield* areRelated(inventory, recorded, copy.path));
    return isRelated ? recorded : undefined;
  },
);

/** Returns the predictions of the first copy in a folder. */
export function* firstSourceIn(inventory: Inventory, folder: string): Decision<string | undefined> {
  const [copy] = (yield* copiesLyingIn(inventory, folder)).values();
  return copy && (yield* sourceOf(inventory, copy));
}

function* isSource(inventory: Inventory, file: string, copy: RecordedCopy): Decision<boolean> {
  const { run } = copy.record;
  if (file === copy.path) return false;
  if (run !== undefined) return (yield* provenanceOf(inventory, file))?.job_id === run;
  if ((yield* copiesLyingIn(inventory, inventory.paths.dirname(file))).has(file)) return false;
  return (yield* areRelated(inventory, file, copy.path)) === true;
}

/** Returns the copies of the predictions at `file`. */
export function* copiesOf(inventory: Inventory, file: string): Decision<RecordedCopy[]> {
  const { paths } = inventory;
  const copies = new Set<RecordedCopy>();
  for (const [folder, isLinked] of yield* copyFoldersOf(inventory, paths.dirname(file))) {
    const { byName, byRun } = yield* copiesListedIn(inventory, folder);
    const namesakes = byName.get(paths.basename(file)) ?? NO_COPIES;
    const { bySource, orphansByVideo } = yield* groupBySource(inventory, namesakes);
    const provenance = yield* provenanceOf(inventory, file);
    for (const copy of bySource.get(file) ?? []) copies.add(copy);
    for (const copy of provenance ? byRun.get(provenance.job_id) ?? [] : []) {
      if (isLinked || (yield* sourceOf(inventory, copy)) === undefined) copies.add(copy);
    }
    // The recording may have been tracked again after the first predictions were removed.
    const video = videoFingerprint(provenance);
    for (const copy of video ? orphansByVideo.get(video) ?? [] : []) {
      if (!(yield* haveOtherParts(inventory, copy.path, file))) copies.add(copy);
    }
    for (const copy of isLinked ? orphansByVideo.get(undefined) ?? [] : []) {
      if (copy.record.run !== undefined) continue;
      if (yield* areRelated(inventory, file, copy.path)) copies.add(copy);
    }
  }
  return [...copies];
}

/** Returns the copies of the same predictions near a copy, for when those are archived. */
export function* siblingsOf(
  inventory: Inventory,
  { folder, record: { run } }: RecordedCopy,
): Decision<RecordedCopy[]> {
  const siblings: RecordedCopy[] = [];
  if (run === undefined) return siblings;
  for (const near of yield* neighboursOf(inventory, folder)) {
    siblings.push(...(yield* copiesListedIn(inventory, near)).byRun.get(run) ?? []);
  }
  return siblings;
}

/** Groups a folder's copies of one file name. Thousands of recordings may be called `video.mp4`. */
const groupBySource = remembered(function* (
  inventory,
  copies: readonly RecordedCopy[],
): Decision<Record<"bySource" | "orphansByVideo", CopiesBy<string | undefined>>> {
  const sources = new Map<RecordedCopy, string | undefined>();
  for (const copy of copies) sources.set(copy, yield* sourceOf(inventory, copy));
  const bySource = Map.groupBy(copies, (copy) => sources.get(copy));
  const orphansByVideo = Map.groupBy(bySource.get(undefined) ?? [], ({ record }) => record.video);
  return { bySource, orphansByVideo };
});

/** Returns the folders that may have copies of a folder's files, and whether they are known to. */
const copyFoldersOf = remembered(
  function* (inventory, folder: string): Decision<Map<string, boolean>> {
    const linked = new Set([...yield* linkedFolders(inventory, folder), ...inventory.copyFolders]);
    const all = [...linked];
    for (const above of yield* foldersAround(inventory, folder)) {
      all.push(...yield* copyFoldersIn(inventory, above));
    }
    return new Map(all.sort().map((one) => [one, linked.has(one)]));
  },
);

const copyFoldersIn = remembered(function* (inventory, folder: string): Decision<string[]> {
  const found: string[] = [];
  for (const inner of yield* withSubfolders(inventory, folder)) {
    if ((yield* copiesListedIn(inventory, inner)).byPath.size > 0) found.push(inner);
  }
  return found;
});

/**
 * Returns the files near a copy whose paths end like that of its predictions.
 *
 * @param isTaken Whether a file is at that path. No folder was then renamed, but the study may be a copy.
 */
function* otherPlaces(
  inventory: Inventory,
  { folder, record: { source } }: RecordedCopy,
  isTaken: boolean,
): Decision<string[]> {
  const { paths } = inventory;
  const parts = source.split(/[\\/]/).filter((part) => part !== "" && part !== "..");
  const tails = parts.map((_, at) => parts.slice(at));
  const near = yield* neighboursOf(inventory, folder);
  // Beyond the folder that held both, a match would be another copy of the whole study.
  const top = paths.resolve(folder, /^(\.\.\/)+/.exec(source)?.[0] ?? "..");
  const renamed = isTaken ? [] : near.filter((base) => paths.isWithin(top, base));
  const above = paths.ancestorsOf(folder).slice(1).filter((base) => near.includes(base));
  const candidates = [
    ...above.flatMap((base) => tails.map((tail) => ({ base, tail }))),
    ...tails.flatMap((tail) => renamed.map((base) => ({ base, tail }))),
  ];
  const places: string[] = [];
  for (const { base, tail } of candidates) {
    const { files, folders } = yield* visibleIn(inventory, base);
    const names = tail.length === 1 ? files : folders;
    if (names.has(tail[0] ?? "")) places.push(paths.join(base, ...tail));
  }
  return places;
}
