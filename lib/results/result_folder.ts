/**
 * Stages a job's downloads in a hidden folder, and moves them into place once they are complete.
 *
 * The staging folder is created when the download starts, so a job that never finishes leaves
 * nothing behind. It is removed last, after the results and their records are in place, so it marks
 * a download that was interrupted at any step. The next client resumes from it. A lock serializes
 * clients that download the same job.
 *
 * A download makes the worker delete its copy in the end, so none may go below the mount point of a share
 * that was unmounted. The destination is compared with its mark before the download, and with itself after.
 */

import { basename, dirname, extname, join, relative, resolve } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import { Failure } from "../base/failure.ts";
import type { JobId } from "../base/id.ts";
import { type Log, SILENT_LOG } from "../base/log.ts";
import { isVisibleSync, mayExistSync, pathExistsSync } from "../os/disk/existence.ts";
import { type DiskErrorContext, explainDiskError } from "../os/disk_space.ts";
import { removeTemporary } from "../os/file_removal.ts";
import { unlessMissing } from "../os/folder_content.ts";
import { type FolderMark, markFolder, requireMounted } from "../os/mount_point.ts";
import { type FileLock, tryLockFile } from "../os/platform/file_lock.ts";
import { commonFolder, withSlashes } from "../os/platform/paths.ts";
import { isSystemError } from "../os/platform/platform.ts";
import { removePath } from "../os/platform/removing.ts";
import type { FileEntry, Manifest } from "../protocol/job/manifest.ts";
import type { Provenance } from "./provenance.ts";
import { arrangeResults, type ResultLayout } from "./result_layout.ts";
import { hasFilesAt, moveIfAbsent, requireEmpty } from "./safe_move.ts";

/** Downloaded results. */
export interface SavedResults {
  /** The deepest folder that contains all of them. */
  readonly folder: string;
  /** Paths are relative to `folder`. */
  readonly files: readonly FileEntry[];
}

/** A folder or file that is moved into place atomically. A single file has an empty `path`. */
interface Part {
  /** Its relative path in the staging folder, and at the destination unless that is taken. */
  readonly name: string;
  readonly files: readonly FileEntry[];
}

export class ResultFolder {
  /** The job's own results folder, or the root of the layout. */
  readonly path: string;
  /** Exists from the start of a download until it is finished. */
  readonly stagingFolder: string;
  /** Set if the destination saves the provenance record itself. */
  readonly saveRecord?: (record: Provenance) => Promise<void>;
  /** Called once all results are staged and checked, before any is moved into place. */
  beforeComplete?: (results: Manifest) => Promise<void>;
  readonly #jobId: JobId;
  readonly #layout: ResultLayout | undefined;
  readonly #lock: string;
  #mark: FolderMark | undefined;
  /** {@linkcode parent}, as it was when the lock was taken. */
  #locked: Deno.FileInfo | undefined;

  /**
   * @param layout Maps each result to `folder/name/…`. Without it, `path` is the job's own folder.
   * @param mark The {@linkcode parent} of the job's submission. It does not apply to another folder.
   */
  constructor(path: string, jobId: JobId, layout?: ResultLayout, mark?: FolderMark) {
    this.path = resolve(path);
    this.#jobId = jobId;
    this.#layout = layout;
    // Stage on the destination's file system, so that the final move is a rename.
    const beside = layout === undefined
      ? join(dirname(this.path), `.${basename(this.path)}.${jobId}`)
      : join(this.path, `.${jobId}`);
    this.stagingFolder = `${beside}.incomplete`;
    this.#lock = `${beside}.lock`;
    this.#mark = mark?.path === this.parent ? mark : undefined;
  }

  /**
   * Checks that the results of `jobId` can be saved at `path`. Keeps an earlier partial download.
   *
   * @throws {Failure} If the folder is not empty, not writable or not mounted.
   */
  static async prepare(
    path: string,
    jobId: JobId,
    layout?: ResultLayout,
    mark?: FolderMark,
  ): Promise<ResultFolder> {
    const folder = new ResultFolder(path, jobId, layout, mark);
    try {
      await folder.#requireMounted();
      const isMoved = pathExistsSync(folder.stagingFolder) && !pathExistsSync(folder.files);
      if (layout === undefined && !isMoved) await requireEmpty(folder.path);
      await Deno.mkdir(folder.parent, { recursive: true });
      await folder.#requireWritable();
      folder.#mark = await markFolder(folder.parent);
    } catch (cause) {
      if (cause instanceof Failure) throw cause;
      const reason = errorMessage(cause);
      throw new Failure(
        "no_place",
        `Cannot create the results folder ${folder.path}: ${reason}. Choose another --output.`,
        { cause },
      );
    }
    return folder;
  }

  /** Describes {@linkcode parent}, once it is prepared. */
  get mark(): FolderMark | undefined {
    return this.#mark;
  }

  async #requireMounted(): Promise<void> {
    if (this.#mark !== undefined) await requireMounted(this.#mark, this.#retryAdvice);
  }

  get #retryAdvice(): string {
    return `The results stay on the worker. Download them with \`sleap-rtc results ${this.#jobId}\`, ` +
      "and add --output for another folder.";
  }

  /** @throws {Failure} If the destination is no longer the folder in which the download began. */
  async requireSameDisk(): Promise<void> {
    if (!await this.#hasChangedDisk()) return;
    throw new Failure(
      "no_place",
      `${this.parent} was unmounted or replaced during the download. Mount it. ${this.#retryAdvice}`,
    );
  }

  /** The open lock file keeps the folder's inode number from changing. */
  async #hasChangedDisk(): Promise<boolean> {
    return this.#locked !== undefined && !await isAt(this.#locked, this.parent);
  }

  /** Checks that the staging folder can be created. */
  async #requireWritable(): Promise<void> {
    try {
      await Deno.mkdir(this.stagingFolder);
      await removePath(this.stagingFolder);
    } catch (error) {
      // A folder that a sync client keeps open is used for the download, and removed after it.
      if (isSystemError(error, "busy") && isVisibleSync(this.stagingFolder)) return;
      if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
    }
  }

  /** The folder that must exist for a download. It is created when the job is submitted. */
  get parent(): string {
    return dirname(this.stagingFolder);
  }

  /** The context for disk errors. The worker keeps the results, so the download can be retried. */
  get diskErrorContext(): DiskErrorContext {
    const next = `run \`sleap-rtc results ${this.#jobId}\``;
    return { kind: "no_place", folder: this.path, next };
  }

  /** Whether the results go among other files instead of into a folder of their own. */
  get isShared(): boolean {
    return this.#layout !== undefined;
  }

  /** The staging folder for complete files. */
  get files(): string {
    return join(this.stagingFolder, "files");
  }

  /** The staging folder for partial files. */
  get parts(): string {
    return join(this.stagingFolder, "parts");
  }

  /**
   * Takes the job's download lock until it is disposed of. Returns `undefined` if another client
   * holds it.
   *
   * @throws {Failure} If the destination is not mounted, or the lock file cannot be written.
   */
  async tryLock(log: Log = SILENT_LOG): Promise<AsyncDisposable | undefined> {
    const lock = await this.#tryLock();
    if (lock === undefined) return undefined;
    // The previous holder may have deleted the file after we opened it, which voids our lock.
    const opened = await lock.file.stat();
    if (!await isAt(opened, this.#lock)) {
      lock[Symbol.dispose]();
      return undefined;
    }
    return {
      [Symbol.asyncDispose]: async () => {
        using _held = lock;
        if (await isAt(await lock.file.stat(), this.#lock)) await removeTemporary(this.#lock, log);
        // A partial download would make the mount point look like a folder that is in use.
        else if (await this.#hasChangedDisk()) await removeTemporary(this.stagingFolder, log);
      },
    };
  }

  async #tryLock(): Promise<FileLock | undefined> {
    try {
      await this.#requireMounted();
      await Deno.mkdir(this.parent, { recursive: true });
      this.#locked = await Deno.stat(this.parent);
      return await tryLockFile(this.#lock, { isOptional: true });
    } catch (error) {
      if (error instanceof Failure) throw error;
      throw await explainDiskError(error, this.path, this.diskErrorContext);
    }
  }

  /** Returns the manifest with the paths that the results have in {@linkcode files}. */
  arranged({ files }: Manifest): Manifest {
    return { files: arrangeResults(files, this.#layout ?? []) };
  }

  /** Returns the results if all of them are already in place, such as from another client. */
  async find(results: Manifest): Promise<SavedResults | undefined> {
    const places = new Map<Part, string>();
    for (const part of this.#partsOf(results)) {
      const place = await this.#findPart(part);
      if (place === undefined) return undefined;
      places.set(part, place);
    }
    return places.size === 0 ? undefined : savedResultsOf(places, this.path);
  }

  /** Returns where downloaded results are now, even if some were edited or deleted since. */
  locate(results: Manifest): SavedResults {
    const places = new Map<Part, string>();
    for (const part of this.#partsOf(results)) {
      // If the name with the job's ID exists, the plain one was another job's.
      const place = this.#placesFor(part).findLast((path) => pathExistsSync(path));
      if (place !== undefined) places.set(part, place);
    }
    const { folder, files } = savedResultsOf(places, this.path);
    return { folder, files: files.filter(({ path }) => mayExistSync(join(folder, path))) };
  }

  /**
   * Moves each staged part into place atomically, replacing at most an empty folder. If two jobs
   * want the same name, the first gets it, and the second's name includes its job ID.
   *
   * @throws {Failure} If a part cannot be moved. It then stays in the staging folder.
   */
  async complete(results: Manifest): Promise<SavedResults> {
    await this.requireSameDisk();
    const places = new Map<Part, string>();
    try {
      for (const part of this.#partsOf(results)) {
        places.set(part, await this.#findPart(part) ?? await this.#movePart(part));
      }
    } catch (cause) {
      const reason = errorMessage(cause);
      throw new Failure(
        "no_place",
        `The results were downloaded to ${this.files}, but cannot be moved to ${this.path}: ` +
          `${reason}`,
        { cause },
      );
    }
    return savedResultsOf(places, this.path);
  }

  /**
   * Ends the download, once the results and their records are saved. The lock's file goes first, because
   * after a crash only the staging folder brings a client back here.
   */
  async finish(log: Log = SILENT_LOG): Promise<void> {
    await removeTemporary(this.#lock, log);
    await removeTemporary(this.stagingFolder, log);
  }

  /**
   * Removes what interrupted downloads of the task's other runs have left, because nobody will resume
   * them. A download that another command still holds is left to that command.
   */
  async discardRuns(runIds: readonly JobId[], log: Log = SILENT_LOG): Promise<void> {
    for (const runId of runIds.filter((id) => id !== this.#jobId)) {
      const other = new ResultFolder(this.path, runId, this.#layout);
      await using lock = await other.tryLock(log);
      if (lock !== undefined) await other.finish(log);
    }
  }

  #partsOf(results: Manifest): Part[] {
    const { files } = this.arranged(results);
    if (this.#layout === undefined) return [{ name: "", files }];
    const parts = Map.groupBy(files, ({ path }) => path.split("/", 2).join("/"));
    return [...parts].map(([name, all]) => ({
      name,
      files: all.map((file) => ({ ...file, path: file.path.slice(name.length + 1) })),
    }));
  }

  async #findPart(part: Part): Promise<string | undefined> {
    for (const place of this.#placesFor(part)) {
      if (await hasFilesAt(place, part.files)) return place;
    }
    return undefined;
  }

  async #movePart(part: Part): Promise<string> {
    const from = join(this.files, part.name);
    for (const place of this.#placesFor(part)) {
      await Deno.mkdir(dirname(place), { recursive: true });
      if (await moveIfAbsent(from, place)) return place;
    }
    throw new Error("another file or folder is already there");
  }

  /** Returns the candidate destinations: the part's own name, then that name with the job ID. */
  #placesFor({ name, files }: Part): string[] {
    const place = join(this.path, name);
    const ending = files.some(({ path }) => path === "") ? extname(place) : "";
    const stem = place.slice(0, place.length - ending.length);
    return [place, `${stem}.${this.#jobId}${ending}`];
  }
}

/** Returns the common folder of all parts, and their files relative to it. */
function savedResultsOf(places: ReadonlyMap<Part, string>, root: string): SavedResults {
  const folders = [...places].map(([{ files }, place]) =>
    files.some(({ path }) => path === "") ? dirname(place) : place
  );
  const folder = commonFolder(folders) ?? root;
  const files = [...places].flatMap(([part, place]) =>
    part.files.map((file) => ({
      ...file,
      path: withSlashes(relative(folder, join(place, file.path))),
    }))
  );
  return { folder, files };
}

/** Returns whether `path` still refers to that file or folder. */
async function isAt({ dev, ino }: Deno.FileInfo, path: string): Promise<boolean> {
  const named = await unlessMissing(Deno.stat(path));
  return named?.dev === dev && named.ino === ino;
}
