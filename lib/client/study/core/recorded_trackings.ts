/** Lists the trackings that the records in a tree of folders describe, each with its copies. */

import { nameOf } from "../../../sleap/runner/foreign_path.ts";
import { isPredictionsFile } from "../../../sleap/runner/result_files.ts";
import { copiesListedIn, copiesLyingIn, type RecordedCopy } from "./copy_links.ts";
import type { Decision, Inventory } from "./inventory.ts";
import { videoFingerprint } from "./job_record.ts";
import { OriginIndex } from "./origin_index.ts";
import { asListed } from "./path_spelling.ts";
import { haveOtherParts } from "./pose_files.ts";
import { linkedFolders, provenanceOf } from "./record_lookup.ts";
import { resultsIn } from "./result_search.ts";
import { type FolderTree, isListed } from "./study_folders.ts";
import { nearestTo, type OpenTracking, trackingAt } from "./tracking.ts";

/**
 * Beyond the tree, it reads only the folders that a record names:
 *
 *     mice/predictions/a.slp   its folder's record names ../../checked
 *     mice/proofread/b.slp     its record names ../../usb/b.slp
 *     checked/a.slp            <- found, as a copy of a.slp
 *     usb/b.slp                <- found, as the predictions of that copy
 *     usb/c.slp                not found
 */
export function* recordedTrackings(
  inventory: Inventory,
  tree: FolderTree,
): Decision<OpenTracking[]> {
  const { paths } = inventory;
  const list = new TrackingList(inventory, tree);
  const copies = new Map<string, RecordedCopy>();
  for (const folder of tree.folders) {
    for (const file of yield* resultsIn(inventory, folder)) {
      list.add(yield* trackingAt(inventory, file));
    }
    for (const [path, copy] of (yield* copiesListedIn(inventory, folder)).byPath) {
      copies.set(path, copy);
    }
    for (const [path, copy] of yield* copiesLyingIn(inventory, folder)) copies.set(path, copy);
  }
  for (const copy of copies.values()) {
    if (!(yield* isResult(inventory, copy))) (yield* list.ownerOrNew(copy)).copies.push(copy);
  }
  const results = list.all.flatMap(({ predictions }) => predictions ?? []).map(paths.dirname);
  const named = new Set(inventory.copyFolders);
  // Predictions that are moved one by one leave their folder's record behind.
  for (const folder of new Set([...results, ...tree.folders])) {
    for (const linked of yield* linkedFolders(inventory, folder)) named.add(linked);
  }
  for (const folder of named) {
    const listed = yield* copiesListedIn(inventory, yield* asWalked(inventory, tree, folder));
    for (const copy of listed.byPath.values().filter(({ path }) => !copies.has(path))) {
      copies.set(copy.path, copy);
      if (yield* isResult(inventory, copy)) continue;
      // Predictions without any record are recognized by their copy, even after a move.
      const owner = copy.record.run === undefined && inventory.copyFolders.includes(folder)
        ? yield* list.ownerOrNew(copy)
        : (yield* list.ownerOf(copy)) ?? (yield* list.successorOf(copy));
      owner?.copies.push(copy);
    }
  }
  for (const { copies } of list.all) copies.sort((one, other) => one.path < other.path ? -1 : 1);
  return list.all;
}

/** A file has one owner. Its provenance record outranks the record of a copy at the same path. */
function* isResult(inventory: Inventory, { path }: RecordedCopy): Decision<boolean> {
  return isPredictionsFile(inventory.paths.basename(path)) &&
    (yield* provenanceOf(inventory, path)) !== undefined;
}

/** Returns the path by which the tree has a folder, if it has it under another spelling or link. */
function* asWalked(inventory: Inventory, tree: FolderTree, folder: string): Decision<string> {
  const listed = yield* asListed(inventory, tree.top, folder);
  const real = (yield* inventory.ifPresent("realPath", listed)) ?? listed;
  return tree.byRealPath.get(real) ?? listed;
}

class TrackingList {
  readonly all: OpenTracking[] = [];
  readonly #inventory: Inventory;
  readonly #tree: FolderTree;
  readonly #origins: OriginIndex<OpenTracking>;
  readonly #byPath = new Map<string | undefined, OpenTracking>();
  readonly #byRun = new Map<string, OpenTracking[]>();
  readonly #byVideo = new Map<string, OpenTracking[]>();

  constructor(inventory: Inventory, tree: FolderTree) {
    this.#inventory = inventory;
    this.#tree = tree;
    this.#origins = new OriginIndex(inventory, this.all);
  }

  add(tracking: OpenTracking, run = tracking.provenance?.job_id): OpenTracking {
    const video = videoFingerprint(tracking.provenance);
    this.all.push(tracking);
    this.#byPath.set(tracking.predictions, tracking);
    if (run) this.#byRun.set(run, [...this.#byRun.get(run) ?? [], tracking]);
    if (video) this.#byVideo.set(video, [...this.#byVideo.get(video) ?? [], tracking]);
    return tracking;
  }

  /** A copy stands for its tracking if the predictions are archived. */
  *ownerOrNew(copy: RecordedCopy): Decision<OpenTracking> {
    return (yield* this.ownerOf(copy)) ?? (yield* this.#atSourceOf(copy)) ??
      (yield* this.successorOf(copy)) ??
      this.add(yield* trackingAt(this.#inventory, undefined), copy.record.run);
  }

  /** Version 0.3.0 has recorded no run, and a path that may lead to the disk that the study was copied from. */
  *ownerOf(copy: RecordedCopy): Decision<OpenTracking | undefined> {
    const { run } = copy.record;
    const same = run === undefined ? [] : this.#byRun.get(run) ?? [];
    const source = this.#inventory.paths.resolve(copy.folder, copy.record.source);
    if (same.length > 0) return nearestTo(this.#inventory, same, source);
    const isInTree = this.#inventory.paths.isWithin(this.#tree.top, source);
    const named = isInTree && run === undefined ? yield* this.#atSourceOf(copy) : undefined;
    const found = yield* this.#origins.trackingOf(copy.path);
    if (named !== undefined) {
      // Duplicates of one file have the same origin, and only their names tell them apart.
      const isTwin = found !== undefined && nameOf(found.predictions ?? "") === nameOf(source);
      return isTwin ? nearestTo(this.#inventory, [named, found], copy.path) : named;
    }
    return run === undefined || found?.provenance === undefined ? found : undefined;
  }

  /** The video may have been tracked again after the copy's predictions were removed. */
  *successorOf(copy: RecordedCopy): Decision<OpenTracking | undefined> {
    const { path, record: { video, run } } = copy;
    if (run !== undefined && (yield* this.#sourceOf(copy))) return undefined;
    for (const later of video === undefined ? [] : this.#byVideo.get(video) ?? []) {
      if (!(yield* haveOtherParts(this.#inventory, path, later.predictions ?? ""))) return later;
    }
    return undefined;
  }

  *#atSourceOf(copy: RecordedCopy): Decision<OpenTracking | undefined> {
    const tracking = yield* this.#sourceOf(copy);
    return tracking && (this.#byPath.get(tracking.predictions) ?? this.add(tracking));
  }

  /** Returns the tracking at the path that a copy's record names, if that is still the copy's own. */
  *#sourceOf({ path, folder, record }: RecordedCopy): Decision<OpenTracking | undefined> {
    const inventory = this.#inventory;
    const { paths } = inventory;
    const recorded = paths.resolve(folder, record.source);
    const walked = yield* asWalked(inventory, this.#tree, paths.dirname(recorded));
    const source = paths.join(walked, paths.basename(recorded));
    if (source === path) return undefined;
    const known = this.#byPath.get(source);
    const tracking = known ?? (yield* trackingAt(inventory, source));
    const isThere = record.run === undefined
      ? known !== undefined || (yield* isListed(inventory, source))
      : tracking.provenance?.job_id === record.run;
    return isThere ? tracking : undefined;
  }
}
