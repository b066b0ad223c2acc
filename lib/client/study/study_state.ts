/** Gives the commands that concern a few files the same decision that `export` makes for a whole study. */

import { dirname, resolve } from "node:path";
import { memoized } from "../../base/memoized.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import {
  type ExportNames,
  jobResultOf,
  proofreadingOf,
  recordingFinder,
  type RecordingState,
  type RecordingView,
  recordingViewOf,
} from "./core/recording_state.ts";
import { newRun, recordedPaths } from "./core/runs.ts";
import type { DecidedStudy, StudyRecording } from "./core/study.ts";
import { videoRecordings } from "./core/trackings.ts";
import { unreadFile } from "./pose_reading.ts";
import { judgeExports, judgeTables } from "./saved_exports.ts";
import { ifPresent, StudyDisk } from "./study_disk.ts";
import { markedHome, mayBeStudy, maySearch, walkFolders } from "./study_folders.ts";
import { reachOf } from "./study_home.ts";
import { readStudy } from "./study_scan.ts";

/** The folders that any command but `export` searches. Higher: every job ends later. */
const NEARBY_FOLDERS_MAX = 2_000;

/** What a command knows beyond the folders' records. */
interface StudyHints {
  /** Folders of copies that the user has named, and that may lie anywhere. */
  readonly copyFolders?: readonly string[];
  readonly exportPlaces?: readonly ExportNames[];
  /** Whether to look for the video of every recording, and not only for those that have copies. */
  readonly findsVideos?: boolean;
}

interface NearbyStudy {
  readonly study: DecidedStudy;
  readonly find: ReturnType<typeof recordingFinder>;
  readonly findByVideo: ReturnType<typeof videoRecordings>;
  /** The files that were taken to be unchanged, without a read. */
  readonly assumed: ReadonlySet<string>;
}

/** A snapshot, which scans each study once. Take a new one after the files have changed. */
export class StudyState implements AsyncDisposable {
  readonly disk: StudyDisk;
  readonly #hints: StudyHints;
  /** By the file that is exported. */
  readonly #exportPlaces: ReadonlyMap<string, readonly ExportNames[]>;
  /** By the top of the folders that were searched. */
  readonly #studies = new Map<string, Promise<NearbyStudy>>();
  readonly #verified = new Map<string, Promise<NearbyStudy>>();

  constructor(known: KnownPredictions, hints: StudyHints = {}) {
    this.disk = new StudyDisk(known);
    this.#hints = hints;
    this.#exportPlaces = Map.groupBy(hints.exportPlaces ?? [], ({ predictions }) => predictions);
  }

  /** Returns the study around a folder. Files that have their recorded size count as unchanged. */
  async around(folder: string): Promise<DecidedStudy> {
    return (await this.#scan(folder, true)).study;
  }

  /** Returns the state of the recording that a file belongs to, whichever of its versions that is. */
  async recording(file: string): Promise<RecordingState> {
    const { view, study } = await this.#find(resolve(file));
    return await this.#withExports(view, study, view.last?.name);
  }

  /** Returns the state of a video as the job that made or exported `file` reports it. */
  video(file: string): Promise<RecordingState> {
    return this.#video(resolve(file));
  }

  /**
   * Returns the recordings of a video in the studies around `folders`.
   *
   * @param stem The prefix that its results would get.
   */
  async recordingsOf(
    path: string,
    stem: string,
    folders: readonly string[],
  ): Promise<StudyRecording[]> {
    const found = new Set<StudyRecording>();
    for (const folder of folders) {
      for (const one of await this.#findByVideo({ path, stem }, folder)) found.add(one);
    }
    return [...found];
  }

  /** Returns the same text for all files of one recording. */
  async recordingKey(file: string): Promise<string> {
    const { runs, files } = (await this.#find(resolve(file))).view;
    return [...runs.flatMap(recordedPaths), ...files.map(({ path }) => path)].sort()[0] ?? file;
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
    await this.disk[Symbol.asyncDispose]();
  }

  readonly #video = memoized(async (file: string): Promise<RecordingState> => {
    const { view, study } = await this.#find(file);
    // Two results that one command exports would otherwise both look current.
    const areBothExported = view.files.some(({ run, path }) =>
      run !== view.run && this.#exportPlaces.has(path)
    );
    const own = areBothExported ? view : jobResultOf(view, study);
    return await this.#withExports(own, study, view.last?.name);
  });

  async #withExports(
    view: RecordingView,
    study: DecidedStudy,
    name: string | undefined,
  ): Promise<RecordingState> {
    const places = view.files.flatMap(({ path }) => this.#exportPlaces.get(path) ?? []);
    return {
      ...view,
      exports: await judgeExports(this.disk, view, places),
      tables: await judgeTables(this.disk, view, study, name),
    };
  }

  /** Reads the files of the recording itself. If one has changed, the study is scanned without assumptions. */
  async #find(file: string, assumes = true): Promise<{ view: RecordingView; study: DecidedStudy }> {
    const { study, find, assumed } = await this.#scan(dirname(file), assumes);
    const view = find(file) ?? find(await this.disk.spelled(study.scan.home, file));
    if (view === undefined) return { view: await this.#loneFile(file), study };
    return await this.#areAsAssumed([view], assumed)
      ? { view, study }
      : await this.#find(file, false);
  }

  async #findByVideo(
    video: { readonly path: string; readonly stem: string },
    folder: string,
    assumes = true,
  ): Promise<StudyRecording[]> {
    const { study: { scan, recordings }, findByVideo, assumed } = await this.#scan(folder, assumes);
    if (recordings.length === 0) return [];
    // The scan has identified each of the study's videos that may have been tracked.
    const fingerprint = scan.videos.has(video.path)
      ? scan.videos.get(video.path)
      : await ifPresent(this.disk.fingerprint(video.path));
    const found = fingerprint === undefined ? [] : findByVideo({ ...video, fingerprint });
    return await this.#areAsAssumed(found, assumed)
      ? found
      : await this.#findByVideo(video, folder, false);
  }

  async #areAsAssumed(
    recordings: readonly StudyRecording[],
    assumed: ReadonlySet<string>,
  ): Promise<boolean> {
    for (const { path, sha256 } of recordings.flatMap(({ files }) => files)) {
      if (assumed.has(path) && await ifPresent(this.disk.sha256(path)) !== sha256) return false;
    }
    return true;
  }

  /** A labels project can be exported too, although it belongs to no recording. */
  async #loneFile(path: string): Promise<RecordingView> {
    const sha256 = await ifPresent(this.disk.sha256(path));
    const run = newRun(path);
    const traits = { run, isCorrected: false, isExpected: true, isAside: false };
    const file = sha256 === undefined ? undefined : { ...unreadFile(path, sha256), ...traits };
    const loss = { type: "lost", path, sha256, isCorrected: false, left: undefined } as const;
    return recordingViewOf({
      video: { path: "", place: undefined },
      runs: [run],
      sharesVideo: false,
      last: undefined,
      files: file ? [file] : [],
      verdict: file ? { type: "counts", file } : loss,
    }, run);
  }

  async #scan(folder: string, assumes: boolean): Promise<NearbyStudy> {
    const place = await this.#placeOf(folder);
    const verified = this.#verified.get(place.key);
    return await (verified ?? (assumes ? this.#studies : this.#verified).getOrInsertComputed(
      place.key,
      async () => {
        const assumed = new Set<string>();
        const study = await readStudy(this.disk, place, {
          ...this.#hints,
          isThorough: false,
          assumed: assumes ? assumed : undefined,
        });
        return {
          study,
          find: recordingFinder(study),
          findByVideo: videoRecordings(study),
          assumed,
        };
      },
    ));
  }

  readonly #placeOf = memoized(async (folder: string) => {
    const disk = this.disk;
    const marked = await markedHome(disk, folder);
    const home = marked ?? await reachOf(disk, folder);
    const tree = await (marked ? mayBeStudy : maySearch)(disk, home)
      ? await this.#nearbyTree(home)
      : undefined;
    if (tree?.folders.includes(await disk.spelled(home, folder))) return { home, tree, key: home };
    const alone = await walkFolders(disk, folder, { max: 1, followsLinks: false });
    return { home, tree: alone, key: `only ${folder}` };
  });

  /** Links are left out, because they may lead to a share that has nothing to do with these results. */
  readonly #nearbyTree = memoized((home: string) =>
    walkFolders(this.disk, home, { max: NEARBY_FOLDERS_MAX, followsLinks: false })
  );
}
