/** Finds and reads the job folders of a worker. */

import { dirname } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { isJobId, type JobId, type RoomId } from "../../base/id.ts";
import { CLIENTS_MAX } from "../../base/limits.ts";
import { outlastHiccup } from "../../os/disk/hiccup.ts";
import { unlessMissing } from "../../os/folder_content.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { JobOwnership, RecordedJob, VerdictEvent } from "../core/job_record.ts";
import { setAside } from "../transfer/file_destination.ts";
import { JobFolder, type Submitter } from "./job_folder.ts";
import { isOwnEntry } from "./own_entries.ts";
import { WorkerStorage } from "./worker_storage.ts";

/** Finds another worker's folder of jobs from which a finished job can be served. */
export type JobFinder = (jobId: JobId) => Promise<string | undefined>;

export interface JobArchiveOptions {
  readonly findJob?: JobFinder | undefined;
  /** The worker's current room. Its folder may also hold jobs from earlier rooms. */
  readonly roomId?: RoomId | undefined;
}

/** The jobs of one worker, including those from before its restarts. */
export class JobArchive {
  readonly roomId: RoomId | undefined;
  readonly #jobsFolder: string;
  readonly #partsFolder: string;
  readonly #findJob: JobFinder | undefined;
  /** The read-only folders of jobs that were found elsewhere, most recently requested last. */
  readonly #found = new Map<JobId, string>();

  constructor(
    jobsFolder: string,
    partsFolder: string,
    { findJob, roomId }: JobArchiveOptions = {},
  ) {
    this.roomId = roomId;
    this.#findJob = findJob;
    this.#jobsFolder = jobsFolder;
    this.#partsFolder = partsFolder;
  }

  /** Returns a job's folder, whether or not it exists. */
  folderOf(jobId: JobId): JobFolder {
    return new JobFolder(this.#found.get(jobId) ?? this.#jobsFolder, jobId);
  }

  /**
   * Keeps the complete inputs of a job that will not run, for later uploads to reuse.
   *
   * @throws {Error} If they cannot be moved.
   */
  async keepInputs(inputs: Manifest, { inputs: folder }: JobFolder): Promise<void> {
    await setAside(inputs, folder, this.#partsFolder);
  }

  /**
   * Looks up a job on disk.
   *
   * @param lateVerdict Returns its verdict, if that could not be written yet.
   */
  async record(
    jobId: JobId,
    lateVerdict: () => VerdictEvent | undefined = () => undefined,
  ): Promise<RecordedJob> {
    let ownership: JobOwnership | undefined;
    try {
      await this.#lookElsewhere(jobId);
      const folder = this.folderOf(jobId);
      const submitter = await outlastHiccup(() => folder.submitter());
      if (submitter === undefined) return await this.#missingJob(jobId);
      ownership = this.#ownership(submitter);
      // A damaged specification locks out keepers only: the submitter must still get the results.
      const spec = await outlastHiccup(() => folder.spec()).catch(() => undefined);
      const mandate = spec?.run?.mandate;
      if (mandate !== undefined) ownership = { ...ownership, mandate };
      const verdict = lateVerdict() ?? await outlastHiccup(() => folder.events.verdict());
      return { state: "found", ...ownership, verdict };
    } catch (error) {
      const why = errorMessage(error);
      return { state: "unreadable", ...ownership ?? { owner: undefined }, why };
    }
  }

  /** The folders of all jobs. */
  async all(): Promise<readonly JobFolder[]> {
    const folders: JobFolder[] = [];
    const entries = await unlessMissing(Array.fromAsync(Deno.readDir(this.#jobsFolder))) ?? [];
    for (const { name, isDirectory } of entries) {
      if (!isDirectory || !isJobId(name)) continue;
      if (await isOwnEntry("jobs", this.#jobsFolder, name)) folders.push(this.folderOf(name));
    }
    return folders;
  }

  /**
   * Removes a job that never ran, but keeps its complete inputs for reuse.
   *
   * @throws {Error} If it cannot be read, moved or removed.
   */
  async dismiss(folder: JobFolder): Promise<void> {
    const inputs = await folder.manifest();
    if (inputs !== undefined) await this.keepInputs(inputs, folder);
    await folder.remove();
  }

  async #missingJob(jobId: JobId): Promise<RecordedJob> {
    const notice = await new WorkerStorage(dirname(this.#jobsFolder)).removalNotice(jobId);
    if (notice === undefined) return { state: "absent" };
    const { reason: why, ...submitter } = notice;
    return { state: "removed", ...this.#ownership(submitter), why };
  }

  #ownership({ room_id, ...owner }: Submitter): JobOwnership {
    if (room_id === this.roomId) return { owner };
    return { owner, room: room_id === undefined ? "unrecorded" : "other" };
  }

  async #lookElsewhere(jobId: JobId): Promise<void> {
    const jobsFolder = await this.#findJob?.(jobId);
    this.#found.delete(jobId);
    if (jobsFolder !== undefined) this.#found.set(jobId, jobsFolder);
    for (const old of [...this.#found.keys()].slice(0, -CLIENTS_MAX)) this.#found.delete(old);
  }
}
