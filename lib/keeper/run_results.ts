/** Keeps the logs and results of finished runs among a worker's own jobs, from where it serves them. */

import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { JobId, RoomId } from "../base/id.ts";
import type { VerdictEvent } from "../files/core/job_record.ts";
import { JobArchive, type JobFinder } from "../files/jobs/job_archive.ts";
import { JobFolder } from "../files/jobs/job_folder.ts";
import { removeTree } from "../os/folder_content.ts";
import { renamePath } from "../os/platform/renaming.ts";
import type { TaskInfo } from "../protocol/job/task.ts";
import { shownPass } from "../protocol/member/pass.ts";
import { haveOneKey } from "../protocol/name/identity.ts";
import { syncTree } from "./file_linking.ts";
import type { CopyInfo } from "./job_copy.ts";

/** The finished runs on one worker. */
export class RunResults {
  readonly #archive: JobArchive;
  readonly #jobs: string;
  readonly #staging: string;
  readonly #roomId: RoomId;

  /** @param findJob Finds the runs of a pool's workers. */
  constructor(folder: string, roomId: RoomId, findJob: JobFinder | undefined) {
    this.#jobs = join(folder, "jobs");
    this.#staging = join(folder, "collected");
    this.#roomId = roomId;
    this.#archive = new JobArchive(this.#jobs, join(folder, "parts"), { findJob, roomId });
  }

  /** Removes the downloads that an earlier process has left. */
  clear(): Promise<void> {
    return removeTree(this.#staging);
  }

  /**
   * Returns a task's run that has ended, or `undefined` if this worker does not have it. Members choose
   * task IDs, so a run with that ID counts only if it has the task's owner.
   */
  async find(
    runId: JobId,
    { owner }: TaskInfo,
  ): Promise<{ folder: JobFolder; verdict: VerdictEvent } | undefined> {
    const record = await this.#archive.record(runId);
    if (record.state !== "found" || record.verdict === undefined) return undefined;
    if (!haveOneKey(record.owner.client_id, owner.client_id)) return undefined;
    return { folder: this.#archive.folderOf(runId), verdict: record.verdict };
  }

  /** Returns whether a folder for that run exists, finished or not. */
  has(runId: JobId): boolean {
    return existsSync(join(this.#jobs, runId));
  }

  /**
   * Stores a run that `fill` downloads. The run appears only when it is complete and on the disk.
   *
   * @param fill Returns whether the run is worth keeping.
   */
  async add(
    runId: JobId,
    { spec, inputs }: Pick<CopyInfo, "spec" | "inputs">,
    fill: (folder: JobFolder, partsFolder: string) => Promise<boolean>,
  ): Promise<boolean> {
    const staging = join(this.#staging, randomUUID());
    const folder = new JobFolder(staging, runId);
    const { client_id, pass } = spec.run.mandate;
    const owner = { client_id, ...(pass && { pass: shownPass(pass) }), room_id: this.#roomId };
    try {
      await folder.create(spec, owner, inputs);
      if (!await fill(folder, join(staging, "parts"))) return false;
      await Promise.all(folder.servedPaths.map(syncTree));
      await Deno.mkdir(this.#jobs, { recursive: true, mode: 0o700 });
      await renamePath(folder.path, join(this.#jobs, runId));
      return true;
    } finally {
      await removeTree(staging);
    }
  }
}
