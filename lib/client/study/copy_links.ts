/**
 * Finds the proofreading copies of predictions, and the predictions of a copy.
 *
 * A recorded path only says where to look first. A file there, or in a neighbouring folder after a
 * rename, is accepted by the run in its provenance record, or else by its poses.
 */

import { basename, dirname, join, resolve } from "node:path";
import { memoized } from "../../base/memoized.ts";
import type { Provenance } from "../../remote/run/provenance.ts";
import { ancestorsOf, isWithin } from "../../os/platform/paths.ts";
import { nameOf } from "../../sleap/runner/foreign_path.ts";
import type { FileContents } from "./file_contents.ts";
import type { StudyFolders } from "./study_folders.ts";
import type { CopyRecord } from "./study_records.ts";

/** A proofreading copy, which may no longer exist. */
export interface RecordedCopy {
  readonly path: string;
  /** The folder whose record lists it. */
  readonly folder: string;
  readonly record: CopyRecord;
}

interface FolderCopies {
  readonly byPath: ReadonlyMap<string, RecordedCopy>;
  /** By the run of their predictions, and by the file name of those. */
  readonly byRun: ReadonlyMap<string | undefined, readonly RecordedCopy[]>;
  readonly byName: ReadonlyMap<string, readonly RecordedCopy[]>;
}

export class CopyLinks {
  readonly #folders: StudyFolders;
  readonly #contents: FileContents;
  readonly #named: readonly string[];

  /** @param named Folders of copies that the user has named, and that may lie anywhere. */
  constructor(folders: StudyFolders, contents: FileContents, named: readonly string[]) {
    this.#folders = folders;
    this.#contents = contents;
    this.#named = named;
  }

  /** Returns the copies that a folder's records list. */
  readonly listedIn = memoized((folder: string): FolderCopies => {
    const copies = Object.entries(this.#folders.copies(folder))
      .map(([name, record]) => ({ path: join(folder, name), folder, record }));
    return {
      byPath: new Map(copies.map((copy) => [copy.path, copy])),
      byRun: Map.groupBy(copies, ({ record }) => record.run),
      byName: Map.groupBy(copies, ({ record }) => nameOf(record.source)),
    };
  });

  /** Returns the copies that belong directly in a folder, by their paths. */
  readonly lyingIn = memoized((folder: string): ReadonlyMap<string, RecordedCopy> =>
    new Map(
      ancestorsOf(folder).toReversed().flatMap((above) => this.#byFolder(above).get(folder) ?? []),
    )
  );

  readonly #byFolder = memoized((folder: string) =>
    Map.groupBy(this.listedIn(folder).byPath, ([path]) => dirname(path))
  );

  /** Returns where a copy's predictions are, or were if their record is still there. */
  readonly sourceOf = memoized(
    async ({ path, folder, record }: RecordedCopy): Promise<string | undefined> => {
      const recorded = resolve(folder, record.source);
      const isSource = async (file: string) =>
        record.run === undefined
          ? file !== path && !this.lyingIn(dirname(file)).has(file) &&
            await this.#contents.areRelated(file, path)
          : (await this.#folders.tracking(file))?.job_id === record.run;
      const tracking = await this.#folders.tracking(recorded);
      if (record.video !== undefined && videoFingerprint(tracking) === record.video) {
        return recorded;
      }
      // An absolute path may lead back to the disk that the study was copied from.
      const isPortable = record.run !== undefined || record.base !== undefined;
      if (isPortable && await isSource(recorded)) return recorded;
      const isTaken = record.run === undefined && this.#folders.has(recorded);
      for (const file of this.#otherPlaces(folder, record.source, isTaken)) {
        if (await isSource(file)) return file;
      }
      return isTaken ? recorded : undefined;
    },
  );

  /** Returns the copies of the predictions at `file`. */
  async copiesOf(file: string): Promise<RecordedCopy[]> {
    const copies = new Set<RecordedCopy>();
    for (const [folder, isLinked] of this.#copyFolders(dirname(file))) {
      const { bySource, lost } = await this.#located(folder)(basename(file));
      const tracking = await this.#folders.tracking(file);
      const [run, video] = [tracking?.job_id, videoFingerprint(tracking)];
      for (const copy of bySource.get(file) ?? []) copies.add(copy);
      for (const copy of run ? this.listedIn(folder).byRun.get(run) ?? [] : []) {
        if (isLinked || await this.sourceOf(copy) === undefined) copies.add(copy);
      }
      // The recording may have been tracked again after the first predictions were removed.
      for (const copy of video ? lost.get(video) ?? [] : []) copies.add(copy);
      for (const copy of isLinked ? lost.get(undefined) ?? [] : []) {
        if (copy.record.run !== undefined) continue;
        if (await this.#contents.areRelated(file, copy.path)) copies.add(copy);
      }
    }
    return [...copies];
  }

  /** Returns the copies of the same predictions near a copy, for when those are archived. */
  siblingsOf({ folder, record: { run } }: RecordedCopy): RecordedCopy[] {
    return run === undefined ? [] : this.#folders.neighbours(folder)
      .flatMap((near) => this.listedIn(near).byRun.get(run) ?? []);
  }

  /** Groups a folder's copies of one file name. Thousands of recordings may be called `video.mp4`. */
  readonly #located = memoized((folder: string) =>
    memoized(async (name: string) => {
      const sources = new Map<RecordedCopy, string | undefined>();
      for (const copy of this.listedIn(folder).byName.get(name) ?? []) {
        sources.set(copy, await this.sourceOf(copy));
      }
      const bySource = Map.groupBy(sources.keys(), (copy) => sources.get(copy));
      const lost = Map.groupBy(bySource.get(undefined) ?? [], ({ record }) => record.video);
      return { bySource, lost };
    })
  );

  /** Returns the folders that may have copies of a folder's files, and whether they are known to. */
  readonly #copyFolders = memoized((folder: string): [string, boolean][] => {
    const recorded = this.#folders.record(folder).copy_folders.map((path) => resolve(folder, path));
    const linked = new Set([...recorded, ...this.#named]);
    return [...linked.union(new Set(this.#folders.neighbours(folder)))].sort()
      .filter((one) => this.listedIn(one).byPath.size > 0)
      .map((one) => [one, linked.has(one)]);
  });

  /**
   * Yields the files near `folder` whose paths end like `source`.
   *
   * @param isTaken Whether a file is at `source`. No folder was then renamed, but the study may be a copy.
   */
  *#otherPlaces(folder: string, source: string, isTaken: boolean): Generator<string, void> {
    const parts = source.split(/[\\/]/).filter((part) => part !== "" && part !== "..");
    const tails = parts.map((_, at) => parts.slice(at));
    const near = this.#folders.neighbours(folder);
    // Beyond the folder that held both, a match would be another copy of the whole study.
    const top = resolve(folder, /^(\.\.\/)+/.exec(source)?.[0] ?? "..");
    const renamed = isTaken ? [] : near.filter((base) => isWithin(top, base));
    const places = [
      ...ancestorsOf(folder).slice(1).filter((base) => near.includes(base))
        .flatMap((base) => tails.map((tail) => ({ base, tail }))),
      ...tails.flatMap((tail) => renamed.map((base) => ({ base, tail }))),
    ];
    for (const { base, tail } of places) {
      const { files, folders } = this.#folders.list(base);
      if ((tail.length === 1 ? files : folders).has(tail[0] ?? "")) yield join(base, ...tail);
    }
  }
}

/** Identifies the recording of predictions, or the poses that were tracked without it. */
export function videoFingerprint(record: Provenance | undefined): string | undefined {
  return (record?.request.videos.files[0] ?? record?.request.inputs.files[0])?.fingerprint;
}
