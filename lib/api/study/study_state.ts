/**
 * Knows the state of a study from its folders alone: which of each video's files counts, and whether
 * each export was made from it. Every command, both APIs and the dashboard ask here.
 *
 * 1. Content identifies a file. A path only says where to look, and a date decides nothing.
 * 2. Of two corrected versions that differ, neither counts, unless a record shows that one was
 *    copied from the other.
 * 3. An export is current only if it has the bytes that a job made from the poses that count.
 */

import { basename, dirname, resolve } from "node:path";
import { memoized } from "../../base/memoized.ts";
import type { Provenance } from "../../client/job/provenance.ts";
import type { Proofreading } from "../../sleap/quality/proofreading.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import { ExportPlace } from "../local/export_place.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import { CopyLinks, type RecordedCopy } from "./copy_links.ts";
import { chooseVersion, type Version } from "./core/version_choice.ts";
import { FileContents } from "./file_contents.ts";
import { SavedAs } from "./saved_as.ts";
import { downloadedDigest, StudyFolders } from "./study_folders.ts";
import { judgeExports, type PlacedExport } from "./video_exports.ts";

/** An existing `.slp` file of a video. */
export interface VideoFile extends Version {
  readonly sha256: string;
  /** Whether it is known to differ from the predictions. */
  readonly isCorrected: boolean;
  /** Whether it has the poses that count. */
  readonly counts: boolean;
}

/** Everything that a study's folders say about one video. */
export interface VideoState extends Proofreading, Family {
  readonly files: readonly VideoFile[];
  readonly exports: readonly PlacedExport[];
  /** The files whose records say that the corrections are in a file that is no longer here. */
  readonly superseded: readonly string[];
}

/** The recorded files of a video, which may no longer exist. */
interface Family {
  /** Where its predictions belong. Absent if only copies were found. */
  readonly predictions: string | undefined;
  readonly tracking: Provenance | undefined;
  readonly copies: readonly RecordedCopy[];
}

/** What a command knows beyond the folders' records. */
export interface StudyHints {
  readonly copyFolders?: readonly string[];
  readonly exportPlaces?: readonly ExportPlace[];
}

/** A snapshot, which reads each file at most once. Take a new one after the files have changed. */
export class StudyState implements AsyncDisposable {
  readonly folders = new StudyFolders();
  readonly contents: FileContents;
  readonly links: CopyLinks;
  readonly #savedAs: SavedAs;
  readonly #exportPlaces: ReadonlyMap<string, readonly ExportPlace[]>;

  constructor(known: KnownPredictions, { copyFolders = [], exportPlaces = [] }: StudyHints = {}) {
    this.contents = new FileContents(known);
    this.links = new CopyLinks(this.folders, this.contents, copyFolders);
    this.#savedAs = new SavedAs(this.folders, this.contents, this.links);
    this.#exportPlaces = Map.groupBy(exportPlaces, ({ predictions }) => predictions);
  }

  /** Returns the state of the video that a file belongs to, whichever of its versions that is. */
  readonly video = memoized(async (file: string): Promise<VideoState> => {
    const path = resolve(file);
    const recorded = (await this.#savedAs.in(dirname(path))).originals.get(path) ?? path;
    const copy = this.links.lyingIn(dirname(path)).get(recorded);
    const predictions = copy ? await this.links.sourceOf(copy) : recorded;
    const tracking = predictions ? await this.folders.tracking(predictions) : undefined;
    const others = predictions
      ? await this.links.copiesOf(predictions)
      : copy && this.links.siblingsOf(copy);
    const copies = [...new Set([...others ?? [], ...copy ? [copy] : []])]
      .sort((one, other) => one.path < other.path ? -1 : 1);
    return await this.#judge({ predictions, tracking, copies });
  });

  /** Adds the state of each video whose predictions are on this computer. */
  async addTo(rows: readonly VideoQuality[]): Promise<VideoQuality[]> {
    const all: VideoQuality[] = [];
    for (const row of rows) {
      const video = row.predictions && await this.video(row.predictions);
      all.push(video ? { ...row, proofreading: proofreadingOf(video) } : row);
    }
    return all;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.contents[Symbol.asyncDispose]();
  }

  async #judge(family: Family): Promise<VideoState> {
    const members = await this.#members(family);
    const { versions, posesOf } = await this.#readVersions(family, members);
    const uncorrected = new Set(uncorrectedDigests(family).map(posesOf));
    const { state, chosen } = chooseVersion(versions, uncorrected);
    const winner = state === "conflict" ? undefined : chosen[0];
    const moved = versions.filter(({ poses }) => poses === winner?.poses)
      .flatMap((version) => this.#movedCorrection(version, family) ?? []);
    const [away] = moved;
    const counts = (sha256: string) =>
      away ? sha256 === away.sha256 : posesOf(sha256) === winner?.poses;
    const isCorrected = (sha256: string) =>
      uncorrected.size === 0 ? undefined : !uncorrected.has(posesOf(sha256));
    const hasLabels = async () =>
      winner !== undefined && await this.contents.hasLabels(winner.path);
    const paths = new Set([...members.keys(), ...moved.map(({ file }) => file)]);
    const places = [...paths].flatMap((path) => this.#placesOf(path));
    return {
      ...family,
      state: away ? "corrected" : versions.length === 0 ? "unrecorded" : state,
      file: away ? null : winner?.path ?? null,
      versions: away ? [away.file] : winner ? [] : chosen.map(({ path }) => path),
      files: versions.map((one) => (
        {
          ...one,
          counts: counts(one.sha256),
          isCorrected: isCorrected(one.sha256) === true,
        }
      )),
      exports: await judgeExports(places, { counts, isCorrected, hasLabels }, this),
      superseded: moved.map(({ path }) => path),
    };
  }

  /** Returns each path of a video, with the copy that it is or descends from. */
  async #members({ predictions, copies }: Family): Promise<Map<string, RecordedCopy | undefined>> {
    const members = new Map<string, RecordedCopy | undefined>(
      predictions ? [[predictions, undefined]] : [],
    );
    for (const copy of copies) members.set(copy.path, copy);
    for (const [path, copy] of [...members]) {
      const { versions } = await this.#savedAs.in(dirname(path));
      for (const version of versions.get(path) ?? []) members.set(version, copy);
    }
    return members;
  }

  async #readVersions(family: Family, members: ReadonlyMap<string, RecordedCopy | undefined>) {
    const known = new Map<string | undefined, string>();
    for (const { record: { base, sha256 } } of family.copies) {
      if (base !== undefined) known.set(base.sha256, base.poses).set(sha256, base.poses);
    }
    const versions: (Version & { readonly sha256: string })[] = [];
    for (const [path, copy] of members) {
      const sha256 = await this.contents.sha256(path);
      if (sha256 === undefined) continue;
      // A video's only file has nothing to be compared with, so its poses are not read.
      const isAlone = members.size === 1 && !copy && !this.folders.correction(path);
      const poses = known.get(sha256) ??
        (isAlone ? sha256 : await this.contents.poses(path) ?? sha256);
      known.set(sha256, poses);
      const ancestors = family.copies.flatMap((other) => {
        const { base, source } = other.record;
        if (base === undefined) return [];
        const copied = base.file === source ? family.predictions : resolve(other.folder, base.file);
        return other === copy || copied === path ? [base.poses, ...base.ancestors] : [];
      });
      const isOfOtherPredictions = copy !== undefined &&
        await this.#isOfOtherPredictions({ path, poses }, copy, family);
      versions.push({ path, sha256, poses, ancestors, isOfOtherPredictions });
    }
    return { versions, posesOf: (sha256: string) => known.get(sha256) ?? sha256 };
  }

  async #isOfOtherPredictions(
    { path, poses }: Pick<Version, "path" | "poses">,
    { record: { run, base } }: RecordedCopy,
    { predictions, tracking }: Family,
  ): Promise<boolean> {
    if (predictions === undefined) return false;
    if (run !== undefined && run !== tracking?.job_id) {
      return await this.contents.poses(predictions) !== base?.poses;
    }
    if (poses === base?.poses || await this.contents.areRelated(path, predictions) !== false) {
      return false;
    }
    // A script may move every pose of a recorded copy. Another video's file may also have replaced it.
    return base === undefined ||
      await this.contents.videoName(path) !== await this.contents.videoName(predictions);
  }

  #movedCorrection({ path, poses }: Version, { copies }: Family) {
    const record = this.folders.correction(path);
    if (record?.poses !== poses) return undefined;
    const file = resolve(dirname(path), record.corrected_in);
    const isReplaced = copies.some((copy) => copy.path === file && copy.record.lacks_corrections);
    return this.folders.has(file) && !isReplaced
      ? undefined
      : { path, file, sha256: record.sha256 };
  }

  #placesOf(file: string): ExportPlace[] {
    const stems = this.folders.record(dirname(file)).exports[basename(file)] ?? [];
    return [
      new ExportPlace(file),
      ...this.#exportPlaces.get(file) ?? [],
      ...stems.map((stem) => new ExportPlace(file, resolve(dirname(file), stem))),
    ];
  }
}

/** Returns the digests of the video's files that are known to have had no corrections. */
function uncorrectedDigests({ predictions, tracking, copies }: Family): string[] {
  return [
    predictions && downloadedDigest(tracking, predictions),
    ...copies.flatMap(({ record: { base, origin_sha256 } }) => [
      origin_sha256,
      base?.is_corrected === false ? base.sha256 : undefined,
    ]),
  ].filter((sha256) => sha256 !== undefined);
}

/** Returns the part of a video's state that programs get. */
export function proofreadingOf({ state, file, versions, exports }: VideoState): Proofreading {
  return { state, file, versions, exports: exports.map(({ file, state }) => ({ file, state })) };
}
