/** Downloads one video's results to their place in a batch. Any number of commands may do so at once. */

import { basename, dirname, join } from "node:path";
import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import { removeIfEmpty } from "../../os/file_removal.ts";
import { PROVENANCE_NAME } from "../../sleap/runner/result_files.ts";
import { ResultFolder, type SavedResults } from "../../results/result_folder.ts";
import { hasFilesAt, moveIfAbsent } from "../../results/safe_move.ts";
import { removeTree } from "../../os/folder_content.ts";
import type { FolderMark } from "../../os/mount_point.ts";
import { flushNames } from "../../os/platform/flushing.ts";
import type { FileEntry, Manifest } from "../../protocol/job/manifest.ts";
import { PREDICTIONS_NAME } from "../../sleap/runner/training_field.ts";
import type { VideoPlace } from "../local/video_place.ts";

/** Files are moved under the download lock, so a second command finds all of them or none. */
export class VideoFolder extends ResultFolder {
  readonly #place: VideoPlace;
  readonly #runId: JobId;

  constructor(place: VideoPlace, runId: JobId, mark?: FolderMark) {
    super(place.folder, runId, undefined, mark);
    this.#place = place;
    this.#runId = runId;
  }

  override get isShared(): boolean {
    return true;
  }

  override async find(results: Manifest): Promise<SavedResults | undefined> {
    const placed = await this.#placeFiles(results, undefined);
    if (placed !== undefined || !await hasFilesAt(this.path, results.files)) return placed;
    // The task was downloaded by itself, into a folder of its own.
    const moved = await this.#placeFiles(results, this.path);
    await removeTree(join(this.path, PROVENANCE_NAME));
    await removeIfEmpty(this.path);
    return moved;
  }

  override async complete(results: Manifest): Promise<SavedResults> {
    await this.requireSameDisk();
    const placed = await this.#placeFiles(results, this.files);
    if (placed === undefined) {
      throw new Failure(
        "no_place",
        `The results were downloaded to ${this.files}, but their names next to ${this.#place.predictions} are taken`,
      );
    }
    return placed;
  }

  /** Finds each file in its place, or moves it there from the folder `from`. No file is ever replaced. */
  async #placeFiles(
    { files }: Manifest,
    from: string | undefined,
  ): Promise<SavedResults | undefined> {
    const isLast = ({ path }: FileEntry) => Number(path === PREDICTIONS_NAME);
    const placed = new Map<FileEntry, string>();
    for (const file of files.toSorted((one, other) => isLast(one) - isLast(other))) {
      const wanted = this.#place.pathOf(file.path);
      for (const path of [wanted, wanted.replace(/(\.\w+)?$/, `.${this.#runId}$1`)]) {
        if (placed.has(file)) break;
        const isThere = await hasFilesAt(path, [{ ...file, path: "" }]) ||
          (from !== undefined &&
            await moveIfAbsent(join(from, file.path), path, { flushesName: false }));
        if (isThere) placed.set(file, basename(path));
      }
      if (!placed.has(file)) return undefined;
    }
    if (from !== undefined) await flushNames(dirname(this.path));
    const named = files.map((file) => ({ ...file, path: placed.get(file) ?? file.path }));
    return { folder: dirname(this.path), files: named };
  }
}
