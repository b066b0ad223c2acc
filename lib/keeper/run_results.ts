/** Keeps the logs and results of finished runs among a worker's own jobs, from where it serves them. */

import { randomUUID } from "node:crypto";
import { statSync } from "node:fs";
import { dirname, join } from "node:path";
import { isWorkerLoss } from "../base/failure.ts";
import type { JobId, RoomId } from "../base/id.ts";
import type { VerdictEvent } from "../files/core/job_record.ts";
import { JobArchive, type JobFinder } from "../files/jobs/job_archive.ts";
import { JobFolder } from "../files/jobs/job_folder.ts";
import { COLLECTED_PARTS_SUFFIX, removeOwnEntries } from "../files/jobs/own_entries.ts";
import { WorkerStorage } from "../files/jobs/worker_storage.ts";
import { sha256OfText } from "../files/transfer/file_digest.ts";
import { pathExistsSync } from "../os/disk/existence.ts";
import { removeTree } from "../os/folder_content.ts";
import { renamePath } from "../os/platform/renaming.ts";
import { runNumberOf } from "../protocol/job/run.ts";
import type { CopyState, Run, TaskInfo } from "../protocol/job/task.ts";
import { shownPass } from "../protocol/member/pass.ts";
import { haveOneKey } from "../protocol/name/identity.ts";
import type { Task } from "./core/task_record.ts";
import { syncTree } from "./file_linking.ts";
import { hasDigest } from "./input_check.ts";
import type { CopyInfo } from "./job_copy.ts";
import { runEndOf } from "./task_order.ts";

/** Where a pool finds the runs of its workers. */
export interface PooledRuns {
  readonly findJob?: JobFinder | undefined;
  readonly seatFolders?: readonly string[] | undefined;
}

/** The finished runs on one worker. */
export class RunResults {
  readonly #archive: JobArchive;
  readonly #jobs: string;
  readonly #staging: string;
  readonly #roomId: RoomId;
  /** This worker's folder, and then those of a pool's workers. */
  readonly #storages: readonly WorkerStorage[];

  constructor(folder: string, roomId: RoomId, { findJob, seatFolders = [] }: PooledRuns = {}) {
    this.#storages = [folder, ...seatFolders].map((one) => new WorkerStorage(one));
    this.#jobs = join(folder, "jobs");
    this.#staging = join(folder, "collected");
    this.#roomId = roomId;
    this.#archive = new JobArchive(this.#jobs, join(folder, "parts"), { findJob, roomId });
  }

  /** Removes the downloads that an earlier process has left. */
  clear(): Promise<void> {
    return removeOwnEntries(dirname(this.#staging), "collected");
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

  /**
   * Returns what has become of the files of a run that has ended like that. It reads no result, because
   * a transfer verifies the content. The answer is `undefined` if the run's verdict cannot be read.
   */
  copyState(runId: JobId, end: Run["end"]): CopyState | undefined {
    for (const { folder } of this.#storages) {
      const found = inspect(new JobFolder(join(folder, "jobs"), runId), end);
      if (found === "whole") return "stored";
      if (found === "unreadable") return undefined;
    }
    return this.#storages.some((storage) => storage.hasRemoved(runId)) ? "removed" : "lost";
  }

  /**
   * Reads a run's results, and renames each that fails its checksum, so that the copy counts as lost.
   * Returns the paths of those that are damaged or missing.
   */
  async setAsideDamaged(runId: JobId, info: TaskInfo, signal: AbortSignal): Promise<string[]> {
    const found = await this.find(runId, info);
    if (found?.verdict.type !== "job_done") return [];
    const damaged: string[] = [];
    for (const entry of found.verdict.results.files) {
      const path = join(found.folder.output, entry.path);
      const isPresent = pathExistsSync(path);
      if (isPresent && await hasDigest(path, entry, signal)) continue;
      // The worker's operator may still be able to save a part of it.
      if (isPresent) await renamePath(path, `${path}.damaged`);
      damaged.push(path);
    }
    return damaged;
  }

  /**
   * Returns whether a copy of a task's run may take the run's folder. That replaces only what no
   * download could use: an incomplete result, or one that the record does not list. A wiped worker makes
   * such a result if it repeats a run that it has forgotten.
   */
  async canAdd(runId: JobId, { info, record }: Task): Promise<boolean> {
    const folder = new JobFolder(this.#jobs, runId);
    if (!pathExistsSync(folder.path)) return true;
    const verdict = (await this.find(runId, info))?.verdict;
    const namesakes = record.runs.filter(({ number }) => number === runNumberOf(runId));
    return verdict?.type === "job_done" &&
      namesakes.every(({ end }) =>
        end?.digest !== undefined && inspect(folder, end) === "unusable"
      );
  }

  /**
   * Stores a run that `fill` downloads. The run appears only when it is complete and on the disk.
   * Call it only after {@linkcode canAdd}. If its worker is lost, its parts stay for the next call.
   *
   * @param signal Is aborted if the run is no longer needed.
   * @param fill Returns whether the run is worth keeping.
   */
  async add(
    runId: JobId,
    { spec, inputs }: Pick<CopyInfo, "spec" | "inputs">,
    signal: AbortSignal,
    fill: (folder: JobFolder, partsFolder: string) => Promise<boolean>,
  ): Promise<boolean> {
    const staging = join(this.#staging, randomUUID());
    const folder = new JobFolder(staging, runId);
    const target = join(this.#jobs, runId);
    const isReplacing = pathExistsSync(target);
    const { client_id, pass } = spec.run.mandate;
    const owner = { client_id, ...(pass && { pass: shownPass(pass) }), room_id: this.#roomId };
    const parts = join(
      this.#staging,
      sha256OfText(`${client_id} ${runId}`) + COLLECTED_PARTS_SUFFIX,
    );
    let mayResume = false;
    try {
      await folder.create(spec, owner, inputs);
      if (!await fill(folder, parts)) return false;
      await syncTree(folder.output);
      await Deno.mkdir(this.#jobs, { recursive: true, mode: 0o700 });
      if (isReplacing) await renamePath(target, join(staging, "replaced"));
      await renamePath(folder.path, target);
      return true;
    } catch (error) {
      mayResume = isWorkerLoss(error) && !signal.aborted;
      throw error;
    } finally {
      await removeTree(staging);
      if (!mayResume) await removeTree(parts);
    }
  }
}

/** Compares a folder with a run's end. An `unusable` one lacks a result, or holds another run. */
function inspect(
  folder: JobFolder,
  end: Run["end"],
): "absent" | "unreadable" | "unusable" | "whole" {
  const sizeOf = (path: string) => statSync(path, { throwIfNoEntry: false })?.size ?? -1;
  try {
    const verdict = folder.events.verdictSync();
    // A run has no verdict on disk while it runs, or while the disk is full.
    if (verdict === undefined) return sizeOf(folder.path) < 0 ? "absent" : "unreadable";
    const { state, digest } = runEndOf(verdict, 0);
    if (state !== end?.state || digest !== (end.digest ?? digest)) return "unusable";
    const files = verdict.type === "job_done" ? verdict.results.files : [];
    // Earlier releases flush the verdict first, so a power cut can have left a result empty or short.
    const isCut = files.some(({ path, bytes }) => sizeOf(join(folder.output, path)) < bytes);
    return isCut ? "unusable" : "whole";
  } catch {
    // An error of the disk may pass, so it proves no loss. A download reports it.
    return "unreadable";
  }
}
