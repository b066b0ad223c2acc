/**
 * Knows the state of a study from its folders: which recordings it has, which of each one's files
 * counts, and whether each export was made from it. Every command, both APIs and the dashboard ask here.
 *
 * 1. Content identifies a recording and a file. A path only says where to look, and a date decides nothing.
 * 2. Of two trackings or corrected versions that differ, neither counts, unless the user has chosen one,
 *    or a record shows that one was copied from the other.
 * 3. An export is current only if it has the bytes that a job made from the poses that count.
 */

import { basename, dirname, resolve } from "node:path";
import type { JobId } from "../../base/id.ts";
import { memoized } from "../../base/memoized.ts";
import type { Provenance } from "../../remote/run/provenance.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { Proofreading, VideoExport } from "../../sleap/quality/core/proofreading.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import { foreignPathOf } from "../../sleap/runner/foreign_path.ts";
import { ExportPlace } from "../local/export_place.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import type { SeenResults } from "../local/seen_results.ts";
import { CopyLinks, type RecordedCopy } from "./copy_links.ts";
import type { TrackedVideo } from "./core/recording_groups.ts";
import { chooseVersion, type Version } from "./core/version_choice.ts";
import { FileContents } from "./file_contents.ts";
import { RecordingSearch } from "./recording_search.ts";
import { SavedAs } from "./saved_as.ts";
import { downloadedDigest, StudyFolders, taskOf } from "./study_folders.ts";
import { StudyTables } from "./study_tables.ts";
import { judgeExports, type PlacedExport } from "./video_exports.ts";

/** One tracking of a recording, with its recorded files. These may no longer exist. */
export interface Family {
  /** Where its predictions belong. Absent if only copies were found. */
  readonly predictions: string | undefined;
  readonly tracking: Provenance | undefined;
  readonly copies: readonly RecordedCopy[];
}

/** An existing `.slp` file of a recording. */
export interface VideoFile extends FamilyVersion {
  /** Whether it is known to differ from the predictions. */
  readonly isCorrected: boolean;
  /** Whether it has the poses that count. */
  readonly counts: boolean;
  /** Whether the user has chosen another version. */
  readonly isRejected: boolean;
}

interface FamilyVersion extends Version {
  readonly sha256: string;
  readonly family: Family;
}

/** Everything that a study's folders say about one recording. As a `Family`, it is the first of them. */
export interface VideoState extends Proofreading, Family {
  readonly families: readonly Family[];
  readonly files: readonly VideoFile[];
  /** Those that `track` has saved. */
  readonly exports: readonly PlacedExport[];
  /** Those that `export` has written. */
  readonly tables: readonly VideoExport[];
  /** The files that would count, had the corrected or chosen one not been moved away. */
  readonly superseded: readonly string[];
}

/** One recording of a study. */
export interface StudyRecording {
  readonly video: TrackedVideo;
  readonly state: VideoState;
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
  readonly search: RecordingSearch;
  readonly seen: SeenResults;
  readonly #savedAs: SavedAs;
  readonly #tables: StudyTables;
  readonly #exportPlaces: ReadonlyMap<string, readonly ExportPlace[]>;

  constructor(known: KnownPredictions, { copyFolders = [], exportPlaces = [] }: StudyHints = {}) {
    this.contents = new FileContents(known);
    this.links = new CopyLinks(this.folders, this.contents, copyFolders);
    this.search = new RecordingSearch(this.folders, this.contents, this.links);
    this.seen = known.seen;
    this.#savedAs = new SavedAs(this.folders, this.contents, this.links);
    this.#tables = new StudyTables(this.folders, this.contents, this.search);
    this.#exportPlaces = Map.groupBy(exportPlaces, ({ predictions }) => predictions);
  }

  /**
   * Returns the folder of the study that `folder` belongs to, and each of its recordings once.
   *
   * @throws {UsageError} If the study cannot be searched completely.
   */
  async recordings(folder: string): Promise<{ home: string; recordings: StudyRecording[] }> {
    const { home, groups } = await this.search.survey(folder);
    const recordings: StudyRecording[] = [];
    const listed = new Set<RecordedCopy>();
    const add = async (video: TrackedVideo, families: readonly Family[]) => {
      const paths = families.flatMap(({ predictions, copies }) => {
        copies.forEach((copy) => listed.add(copy));
        return [...predictions ? [predictions] : [], ...copies.map(({ path }) => path)];
      });
      if (!paths.some((path) => isWithin(home, path))) return;
      recordings.push({ video, state: await this.#judge(families) });
    };
    for (const group of groups) {
      const families: Family[] = [];
      for (const { predictions } of group) families.push(await this.#familyOf(predictions));
      const { video } = group.find(({ video }) => video.place) ?? group[0] ?? {};
      if (video !== undefined) await add(video, families);
    }
    // A copy stands for its recording if the predictions are archived.
    for (const inner of this.search.foldersBelow(home)) {
      for (const copy of this.links.lyingIn(inner).values()) {
        if (listed.has(copy) || await this.links.sourceOf(copy) !== undefined) continue;
        const family = await this.#familyOf(copy.path);
        const [file] = (await this.#judge([family])).files;
        const tracking = file && await this.search.tracking(file.path);
        if (tracking !== undefined) await add(tracking.video, [family]);
      }
    }
    return { home, recordings };
  }

  /** Returns the state of the recording that a file belongs to, whichever of its versions that is. */
  readonly recording = memoized(async (file: string): Promise<VideoState> =>
    await this.#judge(await this.#familiesOf(file))
  );

  /**
   * Like {@linkcode recording}, for the results of one job. People compare models by tracking a video
   * twice, and each job's results stand for themselves until a file is corrected or chosen, or one command
   * exports both.
   */
  readonly video = memoized(async (file: string): Promise<VideoState> => {
    const [own, ...others] = await this.#familiesOf(file);
    if (own === undefined || others.length === 0) return await this.recording(file);
    const isExported = others.some(({ predictions = "", copies }) =>
      [predictions, ...copies.map(({ path }) => path)].some((path) => this.#exportPlaces.has(path))
    );
    const alone = await Promise.all([own, ...others].map((family) => this.#judge([family])));
    const isPlain = alone.every(({ state, files, superseded }) =>
      (state === "untouched" || state === "unrecorded") && superseded.length === 0 &&
      !files.some(({ isRejected }) => isRejected)
    );
    return isPlain && !isExported && alone[0] ? alone[0] : await this.recording(file);
  });

  /** Returns the same text for all files of one recording. */
  async recordingKey(file: string): Promise<string> {
    const families = await this.#familiesOf(file);
    return families.map(({ predictions, copies }) => predictions ?? copies[0]?.path).sort().join();
  }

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

  /** Returns the family of a file, and then those of its recording's other trackings. */
  readonly #familiesOf = memoized(async (file: string): Promise<Family[]> => {
    const own = await this.#familyOf(resolve(file));
    const others = own.predictions ? (await this.search.trackingsOf(own.predictions)).slice(1) : [];
    return [own, ...await Promise.all(others.map(this.#familyOf))];
  });

  readonly #familyOf = memoized(async (path: string): Promise<Family> => {
    const recorded = (await this.#savedAs.in(dirname(path))).originals.get(path) ?? path;
    const copy = this.links.lyingIn(dirname(path)).get(recorded);
    const predictions = copy ? await this.links.sourceOf(copy) : recorded;
    const tracking = predictions ? await this.folders.tracking(predictions) : undefined;
    const others = predictions
      ? await this.links.copiesOf(predictions)
      : copy && this.links.siblingsOf(copy);
    const copies = [...new Set([...others ?? [], ...copy ? [copy] : []])]
      .sort((one, other) => one.path < other.path ? -1 : 1);
    return { predictions, tracking, copies };
  });

  async #judge(families: readonly Family[]): Promise<VideoState> {
    const members = await this.#members(families);
    const { versions, posesOf } = await this.#readVersions(families, members);
    const uncorrected = new Set(families.flatMap(uncorrectedDigests).map(posesOf));
    const rejections = [...members.keys()].flatMap((path) => this.folders.rejection(path) ?? []);
    const isRejected = ({ path, poses }: Version) =>
      rejections.some((one) => one.poses === poses) &&
      !rejections.some(({ chosen }) => chosen === path);
    const open = versions.filter((one) => !isRejected(one));
    const { state, chosen } = chooseVersion(open, uncorrected);
    const winner = state === "conflict" ? undefined : chosen[0];
    const moved = open.length === 0
      ? versions.flatMap(({ path }) =>
        rejections.slice(0, 1).map(({ chosen }) => ({ path, file: chosen, sha256: undefined }))
      )
      : open.filter(({ poses }) => poses === winner?.poses)
        .flatMap((version) => this.#movedCorrection(version, members) ?? []);
    const [away] = moved;
    const counts = (sha256: string) =>
      away ? sha256 === away.sha256 : posesOf(sha256) === winner?.poses;
    const isCorrected = (sha256: string) =>
      uncorrected.size === 0 ? undefined : !uncorrected.has(posesOf(sha256));
    const hasLabels = async () =>
      winner !== undefined && await this.contents.hasLabels(winner.path);
    const paths = new Set([...members.keys(), ...moved.map(({ file }) => file)]);
    const places = [...paths].flatMap((path) => this.#placesOf(path));
    const [{ predictions, tracking, copies } = NO_FAMILY] = families;
    return {
      ...{ predictions, tracking, copies, families },
      state: away ? "corrected" : versions.length === 0 ? "unrecorded" : state,
      file: away ? null : winner?.path ?? null,
      versions: away ? [away.file] : winner ? [] : chosen.map(({ path }) => path),
      files: versions.map((one) => ({
        ...one,
        counts: counts(one.sha256),
        isCorrected: isCorrected(one.sha256) === true,
        isRejected: isRejected(one),
      })),
      exports: await judgeExports(places, { counts, isCorrected, hasLabels }, this),
      tables: await this.#tables.of(
        [...members.keys()],
        ({ input, poses }) => counts(input) || !away && poses === winner?.poses,
      ),
      superseded: moved.map(({ path }) => path),
    };
  }

  /** Returns each path of a recording, with its family and the copy that it is or descends from. */
  async #members(families: readonly Family[]): Promise<Members> {
    const members = new Map<string, { family: Family; copy: RecordedCopy | undefined }>();
    for (const family of families) {
      const { predictions, copies, tracking } = family;
      if (predictions) members.set(predictions, { family, copy: undefined });
      for (const copy of copies) {
        // A copy whose predictions are archived may be listed for several trackings.
        if (!members.has(copy.path) || copy.record.run === tracking?.job_id) {
          members.set(copy.path, { family, copy });
        }
      }
    }
    for (const [path, origin] of [...members]) {
      const { versions } = await this.#savedAs.in(dirname(path));
      for (const version of versions.get(path) ?? []) members.set(version, origin);
    }
    return members;
  }

  async #readVersions(families: readonly Family[], members: Members) {
    const known = new Map<string | undefined, string>();
    for (const { record: { base, sha256 } } of families.flatMap(({ copies }) => copies)) {
      if (base !== undefined) known.set(base.sha256, base.poses).set(sha256, base.poses);
    }
    const posesOf = (sha256: string) => known.get(sha256) ?? sha256;
    const versions: FamilyVersion[] = [];
    for (const [path, { family, copy }] of members) {
      const sha256 = await this.contents.sha256(path);
      if (sha256 === undefined) continue;
      // A video's only file has nothing to be compared with, so its poses are not read.
      const isAlone = members.size === 1 && !copy && !this.folders.correction(path) &&
        !this.folders.rejection(path);
      const poses = known.get(sha256) ??
        (isAlone ? sha256 : await this.contents.poses(path) ?? sha256);
      known.set(sha256, poses);
      const ancestors = families.flatMap(({ predictions, copies }) =>
        copies.flatMap((other) => {
          const { base, source } = other.record;
          if (base === undefined) return [];
          const copied = base.file === source ? predictions : resolve(other.folder, base.file);
          return other === copy || copied === path ? [base.poses, ...base.ancestors] : [];
        })
      );
      const isReplaced = isTrackerInput(family, families) ||
        copy !== undefined && await this.#isOfOtherPredictions({ path, poses }, copy, family);
      const { predictions = "", tracking } = family;
      const origin = downloadedDigest(tracking, predictions) ?? predictions;
      versions.push({
        path,
        sha256,
        poses,
        ancestors,
        family,
        tracking: isReplaced ? undefined : origin,
      });
    }
    const keyed = versions.map((one) => ({
      ...one,
      tracking: one.tracking && posesOf(one.tracking),
    }));
    return { versions: keyed, posesOf };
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

  /** Returns the file with a version's corrections, if that is no longer among the recording's files. */
  #movedCorrection({ path, poses, sha256, family }: FamilyVersion, members: Members) {
    const record = this.folders.correction(path);
    if (record === undefined) {
      // Predictions that were downloaded once more have no record of what happened to the first ones.
      const task = taskOf(family.tracking);
      const isNew = members.size === 1 && sha256 === downloadedDigest(family.tracking, path);
      const seen = task && isNew ? this.#sightings(parentJobId(task))[task] : undefined;
      return seen?.corrected && seen.predictions !== path
        ? { path, file: seen.corrected.file, sha256: seen.corrected.sha256 }
        : undefined;
    }
    if (record.poses !== poses) return undefined;
    const file = resolve(dirname(path), record.corrected_in);
    const isReplaced = members.get(file)?.copy?.record.lacks_corrections;
    return this.folders.has(file) && !isReplaced
      ? undefined
      : { path, file, sha256: record.sha256 };
  }

  readonly #sightings = memoized((job: JobId) => this.seen.read(job));

  #placesOf(file: string): ExportPlace[] {
    const stems = this.folders.record(dirname(file)).exports[basename(file)] ?? [];
    return [
      new ExportPlace(file),
      ...this.#exportPlaces.get(file) ?? [],
      ...stems.map((stem) => new ExportPlace(file, resolve(dirname(file), stem))),
    ];
  }
}

type Members = ReadonlyMap<
  string,
  { readonly family: Family; readonly copy: RecordedCopy | undefined }
>;

const NO_FAMILY: Family = { predictions: undefined, tracking: undefined, copies: [] };

/** Returns whether predictions without tracks were only a step towards another of the trackings. */
function isTrackerInput({ predictions = "", tracking }: Family, all: readonly Family[]): boolean {
  const sha256 = downloadedDigest(tracking, predictions);
  return sha256 !== undefined && tracking?.request.options["tracking"] !== true &&
    all.some((other) => other.tracking?.request.inputs.files[0]?.sha256 === sha256);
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
export function proofreadingOf(video: VideoState): Proofreading {
  const { state, file, versions, exports, tables, tracking, copies } = video;
  const input = copies.length > 0 ? tracking?.request.inputs.files[0]?.path : undefined;
  const recording = input && foreignPathOf(input).parts.slice(-2).join("/");
  return {
    ...{ state, file, versions },
    exports: [...exports.map(({ file, state }) => ({ file, state })), ...tables],
    ...recording && { recording },
  };
}
