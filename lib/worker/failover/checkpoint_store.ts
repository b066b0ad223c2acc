/**
 * Moves a run's newest checkpoints out of its trainer's reach. In its own folder, the trainer could
 * replace one with a symlink to a file that it may not read.
 */

import { join } from "node:path";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import { namesIn, removeTree } from "../../os/folder_content.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import {
  CHECKPOINT_BYTES_MAX,
  CHECKPOINT_NAME,
  newestCheckpoints,
} from "../../protocol/job/checkpoint.ts";

/**
 * Maximum entries listed per folder. Higher: a trainer that writes many files stalls the worker.
 */
const ENTRIES_MAX = 100;

export class CheckpointStore {
  readonly #written: string;
  readonly #resumed: string;
  readonly #shelf: string;
  #paths: ReadonlyMap<string, string> = new Map();
  readonly #lent = new Set<ReadonlyMap<string, string>>();

  constructor(folder: Pick<JobFolder, "shelf" | "checkpoints" | "resumedCheckpoints">) {
    this.#written = folder.checkpoints;
    this.#resumed = folder.resumedCheckpoints;
    this.#shelf = folder.shelf;
  }

  /** The names of the newest checkpoints, as of the last refresh. */
  get names(): string[] {
    return [...this.#paths.keys()];
  }

  /** Calls `read` with the newest checkpoints' paths by name. None is removed until it finishes. */
  async lend(read: (paths: ReadonlyMap<string, string>) => Promise<void>): Promise<void> {
    const paths = new Map(this.#paths);
    this.#lent.add(paths);
    try {
      await read(paths);
    } finally {
      this.#lent.delete(paths);
    }
  }

  /** Collects new checkpoints and removes obsolete ones. Calls must not overlap. */
  async refresh(): Promise<void> {
    for (const name of newestCheckpoints(await checkpointsIn(this.#written))) {
      await this.#take(name);
    }
    const own = await checkpointsIn(this.#shelf);
    const newest = newestCheckpoints([...own, ...await checkpointsIn(this.#resumed)]);
    this.#paths = new Map(
      newest.map((name) => [name, join(own.includes(name) ? this.#shelf : this.#resumed, name)]),
    );
    for (const name of own) {
      const isNeeded = [this.#paths, ...this.#lent].some((paths) => paths.has(name));
      if (!isNeeded) await Deno.remove(join(this.#shelf, name));
    }
  }

  /** Removes all checkpoints, once the run will not be resumed. */
  async clear(): Promise<void> {
    this.#paths = new Map();
    for (const folder of [this.#shelf, this.#written]) await removeTree(folder);
  }

  async #take(name: string): Promise<void> {
    const unchecked = join(this.#shelf, "unchecked");
    await Deno.mkdir(this.#shelf, { recursive: true, mode: 0o700 });
    try {
      await renamePath(join(this.#written, name), unchecked);
    } catch (error) {
      // The trainer has just replaced it with the next one.
      if (error instanceof Deno.errors.NotFound) return;
      throw error;
    }
    const { isFile, size } = await Deno.lstat(unchecked);
    if (isFile && size <= CHECKPOINT_BYTES_MAX) {
      return await renamePath(unchecked, join(this.#shelf, name));
    }
    await removeTree(unchecked);
    throw new Error(`${name} must be a file of at most ${CHECKPOINT_BYTES_MAX} bytes`);
  }
}

async function checkpointsIn(folder: string): Promise<string[]> {
  return (await namesIn(folder, ENTRIES_MAX)).filter((name) => CHECKPOINT_NAME.test(name));
}
