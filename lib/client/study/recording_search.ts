/** Finds the folder of a study, the results in it, and the video that each was made from. */

import { basename, dirname, isAbsolute, join, resolve } from "node:path";
import { memoized } from "../../base/memoized.ts";
import { badInput } from "../../base/usage_error.ts";
import type { Provenance } from "../../remote/run/provenance.ts";
import { ancestorsOf, commonFolder, isWithin } from "../../os/platform/paths.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { foreignPathOf, nameOf, sharedTail } from "../../sleap/runner/foreign_path.ts";
import { isPredictionsFile, QUALITY_NAME } from "../../sleap/runner/result_files.ts";
import type { CopyLinks } from "./copy_links.ts";
import { type Groupable, groupByRecording, type TrackedVideo } from "./core/recording_groups.ts";
import type { FileContents } from "./file_contents.ts";
import { fileInfo, type StudyFolders, taskOf } from "./study_folders.ts";
import { TABLES_FOLDER, TABLES_RECORD } from "./study_records.ts";

/** Folders that are searched for other trackings of one video. Higher: every job ends later. */
const NEARBY_FOLDERS_MAX = 2_000;
const STUDY_FOLDERS_MAX = 100_000;
const SLP = /\.slp$/i;
/** The name of the results of one input in its own folder. It says nothing about their video. */
const UNNAMED = "predictions";

/** One result of `track` on a whole video. The file itself may no longer exist. */
export interface FoundTracking extends Groupable {
  readonly predictions: string;
  /** Absent if another computer has submitted the job. */
  readonly record: Provenance | undefined;
}

export class RecordingSearch {
  /** The results that cover several videos, and so belong to no one recording. */
  readonly mixed = new Set<string>();
  /** The folders that a survey could not read. */
  readonly unreadable = new Set<string>();
  readonly #folders: StudyFolders;
  readonly #contents: FileContents;
  readonly #links: CopyLinks;

  constructor(folders: StudyFolders, contents: FileContents, links: CopyLinks) {
    this.#folders = folders;
    this.#contents = contents;
    this.#links = links;
  }

  /**
   * Returns the predictions of the same recording, `predictions` first. Only results that are named
   * after the same video are compared, so that a job does not read the records of a whole study.
   */
  async trackingsOf(predictions: string): Promise<string[]> {
    const key = await this.#nameKey(predictions);
    const namesakes = await this.#namesakesIn(await this.#reachOf(dirname(predictions)));
    const others = (await namesakes(key)).get(predictions) ?? [];
    return [predictions, ...others.filter((one) => one !== predictions)];
  }

  /**
   * Returns the study that `folder` belongs to, and the trackings of each recording in or near it.
   *
   * @throws {UsageError} If the study cannot be searched completely.
   */
  async survey(folder: string): Promise<{ home: string; groups: FoundTracking[][] }> {
    const marked = this.#folders.has(join(folder, TABLES_RECORD)) ||
        this.#folders.list(folder).folders.has(TABLES_FOLDER)
      ? folder
      : this.exportedAround(folder)[0];
    const reaches = [marked ?? folder, this.#withProject(marked ?? folder)];
    for (const inner of this.foldersBelow(marked ?? folder)) {
      if (await this.#hasStudyFiles(inner)) reaches.push(await this.#reachOf(inner));
    }
    const reach = outermost(reaches);
    const results = new Set<string>();
    for (const inner of this.foldersBelow(reach)) {
      for (const file of await this.#resultsIn(inner)) results.add(file);
      // The predictions may be on another disk than their copies.
      for (const copy of this.#links.lyingIn(inner).values()) {
        const source = await this.#links.sourceOf(copy);
        if (source !== undefined) results.add(source);
      }
    }
    return { home: marked ?? reach, groups: await this.#group([...results]) };
  }

  /** @throws {UsageError} If they cannot be listed completely. */
  readonly foldersBelow = memoized((top: string): string[] => {
    const found = this.#folders.below(top, { max: STUDY_FOLDERS_MAX, followsLinks: true });
    found.unreadable.forEach((folder) => this.unreadable.add(folder));
    if (found.isComplete) return found.folders;
    throw badInput(`${top} has too many subfolders. Name the folder of one study.`);
  });

  /** Returns the folders at or above `folder` that have been exported, the nearest first. */
  readonly exportedAround = memoized((folder: string): string[] =>
    ancestorsOf(folder).filter((one) =>
      (one === folder || this.#folders.maySearch(one)) && this.#isExported(one)
    )
  );

  readonly #isExported = memoized((folder: string) => !!fileInfo(join(folder, TABLES_RECORD)));

  /** Returns `undefined` for results that are not those of one whole video. */
  readonly tracking = memoized(async (predictions: string): Promise<FoundTracking | undefined> => {
    const record = await this.#folders.tracking(predictions);
    const { kind, frame_filter: filter } = record?.request.options ?? {};
    if (kindTraits(kind).trains || filter !== undefined) return undefined;
    const video = await this.#videoOf(predictions, record);
    const task = taskOf(record);
    const [folder, job] = [dirname(predictions), task && parentJobId(task)];
    return video && { predictions, record, video, folder, job, task };
  });

  /**
   * Returns where a recorded file is now. A study that was copied has its own, so the end of the path is
   * looked for near `folder` first. The content must match, if it is known.
   */
  async locate(
    { path, fingerprint }: { readonly path: string; readonly fingerprint?: string | undefined },
    folder: string,
  ): Promise<string | undefined> {
    const { parts } = foreignPathOf(path);
    const bases = [...new Set([...this.#folders.around(folder), ...this.exportedAround(folder)])];
    const near = bases.flatMap((base) => {
      const { files, folders } = this.#folders.list(base);
      return parts.flatMap((first, at) =>
        first !== ".." && (at === parts.length - 1 ? files : folders).has(first)
          ? join(base, ...parts.slice(at))
          : []
      );
    });
    if (fingerprint === undefined) {
      // A relative path was typed in an unknown folder, which need not be the current one.
      return [path, ...near].find((one) => isAbsolute(one) && fileInfo(one));
    }
    for (const one of new Set([...near, path])) {
      // A fingerprint begins with the size, which settles most candidates without a read.
      if (fileInfo(one)?.size !== parseInt(fingerprint)) continue;
      if (one === path || await this.#contents.fingerprint(one) === fingerprint) return one;
    }
    return undefined;
  }

  async #videoOf(file: string, record: Provenance | undefined): Promise<TrackedVideo | undefined> {
    const { inputs, videos, options = {} } = record?.request ?? {};
    const [input, folder] = [inputs?.files[0], dirname(file)];
    const isOfLabels = input === undefined || SLP.test(input.path);
    const named = isOfLabels ? await this.#contents.videoFiles(file) : undefined;
    const index = typeof options["video_index"] === "number" ? options["video_index"] : undefined;
    if (index === undefined && named !== undefined && named.length > 1) {
      return void this.mixed.add(file);
    }
    const stored = named && (named[index ?? 0] ?? named[0]);
    // The frames of a package are a selection.
    if (named !== undefined && (stored === undefined || SLP.test(stored))) return undefined;
    const read = isOfLabels ? videos?.files[0] : input;
    if (read !== undefined) {
      const place = await this.locate(read, folder);
      return { recorded: read.path, place, fingerprint: read.fingerprint };
    }
    const isRelative = stored !== undefined && foreignPathOf(stored).root === "";
    const recorded = isRelative ? join(dirname(input?.path ?? file), stored) : stored;
    if (recorded === undefined) {
      return { recorded: input?.path ?? file, place: undefined, fingerprint: undefined };
    }
    const place = await this.locate({ path: recorded }, folder);
    return { recorded, place, fingerprint: place && await this.#contents.fingerprint(place) };
  }

  async #group(files: readonly string[]): Promise<FoundTracking[][]> {
    const trackings: FoundTracking[] = [];
    for (const file of files.toSorted()) {
      const tracking = await this.tracking(file);
      if (tracking !== undefined) trackings.push(tracking);
    }
    return groupByRecording(trackings);
  }

  /** For each name, maps the results in `reach` to those of the same recording. */
  readonly #namesakesIn = memoized(async (reach: string) => {
    const max = this.#folders.maySearch(reach) ? NEARBY_FOLDERS_MAX : 1;
    const keys = new Map<string, string>();
    for (const folder of this.#folders.below(reach, { max, followsLinks: false }).folders) {
      for (const file of await this.#resultsIn(folder)) keys.set(file, await this.#nameKey(file));
    }
    const byKey = Map.groupBy(keys.keys(), (file) => keys.get(file));
    return memoized(async (key: string) => {
      const files = byKey.get(key) ?? [];
      const groups = (files.length > 1 ? await this.#group(files) : [])
        .map((group) => group.map(({ predictions }) => predictions));
      return new Map(groups.flatMap((group) => group.map((file) => [file, group])));
    });
  });

  async #nameKey(file: string): Promise<string> {
    const keyOf = (path: string) => nameOf(path).replace(/\..*/s, "").normalize();
    if (keyOf(file) !== UNNAMED) return keyOf(file);
    return keyOf((await this.#folders.tracking(file))?.request.inputs.files[0]?.path ?? file);
  }

  /** Only the computer that submitted a job writes a provenance record, but all save its measurements. */
  readonly #resultsIn = memoized(async (folder: string): Promise<string[]> => {
    const measured = [...this.#folders.list(folder).files].filter((name) =>
      name.endsWith(QUALITY_NAME)
    ).map((name) => join(folder, `${name.slice(0, -QUALITY_NAME.length)}predictions.slp`));
    const recorded = await this.#folders.recordedIn(folder);
    return [
      ...new Set([
        ...recorded.filter((file) => isPredictionsFile(basename(file))),
        ...measured.filter((file) => this.#folders.has(file)),
      ]),
    ];
  });

  async #hasStudyFiles(folder: string): Promise<boolean> {
    return (await this.#resultsIn(folder)).length + this.#links.lyingIn(folder).size > 0;
  }

  /** Returns the folder that holds a folder of results or copies, with everything that belongs to them. */
  readonly #reachOf = memoized(async (folder: string): Promise<string> => {
    const [copy] = this.#links.lyingIn(folder).values();
    const source = copy && await this.#links.sourceOf(copy);
    const results = source ? dirname(source) : folder;
    const linked = this.#folders.record(results).copy_folders.map((one) => resolve(results, one));
    const around = this.#folders.around(folder);
    const shared = [
      results,
      await this.#withInputs(results),
      ...copy ? [copy.folder] : [],
      ...linked,
    ]
      .flatMap((other) => commonFolder([folder, other]) ?? [])
      .filter((one) => around.includes(one) && this.#folders.maySearch(one));
    const own = this.#withProject(outermost([folder, ...shared]));
    return outermost([own, ...this.exportedAround(folder)]);
  });

  /** Returns the folder that holds both results and their inputs, if those lie side by side. */
  async #withInputs(folder: string): Promise<string> {
    const [first] = await this.#resultsIn(folder);
    const [input] = first && (await this.#folders.tracking(first))?.request.inputs.files || [];
    const place = input && await this.locate(input, folder);
    const common = place && commonFolder([folder, dirname(place)]);
    if (!place || !common) return folder;
    // `--recursive` repeats the videos' subfolders below the output folder.
    const [inputs = [], own = []] = [dirname(place), folder].map((one) => foreignPathOf(one).parts);
    return ancestorsOf(folder).indexOf(common) <= 1 + sharedTail(inputs, own) ? common : folder;
  }

  /** A project further up may be that of a whole lab. */
  #withProject(folder: string): string {
    const above = dirname(folder);
    const isInProject = !this.#isProject(folder) && this.#folders.maySearch(above) &&
      this.#isProject(above);
    return isInProject ? above : folder;
  }

  readonly #isProject = memoized((folder: string): boolean => {
    const { files, folders } = this.#folders.list(folder);
    const names = [...files].filter((name) => SLP.test(name) && !/\.pkg\.slp$/i.test(name));
    // A file that lies among predictions is a version of those, and not the project's labels.
    return folders.has("models") || names.length > 0 && !names.some(isPredictionsFile);
  });
}

/** @param folders Each is above or below all others. */
function outermost(folders: readonly string[]): string {
  return folders.reduce((one, other) => isWithin(other, one) ? other : one);
}
