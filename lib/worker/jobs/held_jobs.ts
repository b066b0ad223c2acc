/**
 * Manages the folders of the jobs that hold slots, from lease to verdict: creates them, appends to
 * their event logs, and removes those of jobs that never ran.
 */

import type { QuotaRelief } from "../../base/disk_shortage.ts";
import type { JobId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { JobOwner, ReportedOutput } from "../../files/core/job_record.ts";
import type { EventLog } from "../../files/jobs/event_log.ts";
import type { JobArchive } from "../../files/jobs/job_archive.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import type { BackgroundTasks } from "../../os/background_tasks.ts";
import { isFullDisk, shortageOf } from "../../os/disk_space.ts";
import { removeTree } from "../../os/folder_content.ts";
import { pause } from "../../os/pause.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { JobEvent } from "../../protocol/link/job_message.ts";

/** Retry interval for writing a job's final events, for example while the disk is full. */
const FLUSH_EVERY_MS = SECOND_MS;

/** A job that holds a slot. */
export interface HeldJob {
  readonly folder: JobFolder;
  readonly inputs: Manifest;
  /** Resolves when the folder exists, and rejects if it cannot be created. */
  readonly ready: Promise<void>;
}

export class HeldJobs {
  readonly #archive: JobArchive;
  readonly #tasks: BackgroundTasks;
  readonly #held = new Map<JobId, HeldJob>();
  /** Event logs of finished jobs that still have unwritten events. */
  readonly #late = new Map<JobId, EventLog>();
  readonly #stopped = new AbortController();
  readonly #relieveQuota: QuotaRelief;

  constructor(archive: JobArchive, tasks: BackgroundTasks, relieveQuota: QuotaRelief) {
    this.#relieveQuota = relieveQuota;
    this.#archive = archive;
    this.#tasks = tasks;
  }

  get jobIds(): readonly JobId[] {
    return [...this.#held.keys()];
  }

  /** Returns a job's folder, whether or not it holds a slot. */
  folderOf(jobId: JobId): JobFolder {
    return this.#held.get(jobId)?.folder ?? this.#archive.folderOf(jobId);
  }

  /** Creates a leased job's folder once `foldersFree` resolves. */
  prepare(
    job: {
      readonly owner: JobOwner;
      readonly jobId: JobId;
      readonly spec: JobSpec;
      readonly inputs: Manifest;
    },
    foldersFree: Promise<void>,
  ): void {
    const { owner, jobId, spec, inputs } = job;
    const folder = this.#archive.folderOf(jobId);
    const submitter = { ...owner, room_id: this.#archive.roomId };
    const create = async (): Promise<void> => {
      try {
        await folder.create(spec, submitter, inputs);
      } catch (error) {
        // A folder without its owner would count as a running job forever.
        if (isFullDisk(error)) await removeTree(folder.path);
        throw error;
      }
    };
    // The folder of an earlier reservation of the same job may still be being removed.
    const ready = foldersFree.then(create).catch(async (error: unknown) => {
      if (shortageOf(error) !== "quota" || !await this.#relieveQuota()) throw error;
      await create();
    });
    this.#held.set(jobId, { folder, inputs, ready });
    this.#tasks.begin("Cannot create a job's folder", jobId, () => ready);
  }

  /** Registers a job that was recovered after a restart. */
  takeUp(jobId: JobId): void {
    const folder = this.#archive.folderOf(jobId);
    this.#held.set(jobId, { folder, inputs: { files: [] }, ready: Promise.resolve() });
  }

  /** @throws {Error} If the job holds no slot. */
  get(jobId: JobId): HeldJob {
    const held = this.#held.get(jobId);
    if (held === undefined) throw new Error(`${jobId} was started before it was prepared`);
    return held;
  }

  /**
   * Appends an event and the position in the trainer's output. A write error must not end the run
   * or hide the event, so it is only logged, and the write is retried with the next event.
   */
  note(event: JobEvent, reported: ReportedOutput | undefined): void {
    try {
      this.#held.get(event.job_id)?.folder.events.append(event, reported);
    } catch (error) {
      this.#tasks.warn("Cannot write a job's event log", error, event.job_id);
    }
  }

  /** Returns a job's events that are not on disk yet, in order. */
  unwritten(jobId: JobId): readonly JobEvent[] {
    return (this.#held.get(jobId)?.folder.events ?? this.#late.get(jobId))?.unwritten ?? [];
  }

  /**
   * Releases a finished job and keeps its folder. Unwritten events are retried in the background.
   */
  release(jobId: JobId): void {
    const events = this.#held.get(jobId)?.folder.events;
    this.#held.delete(jobId);
    if (events === undefined || events.unwritten.length === 0) return;
    this.#late.set(jobId, events);
    this.#tasks.begin("Cannot save a job's final events", jobId, async () => {
      while (!isFlushed(events) && !this.#stopped.signal.aborted) {
        await pause(FLUSH_EVERY_MS, this.#stopped.signal);
      }
      events.flush();
      this.#late.delete(jobId);
    });
  }

  /** Stops retrying failed writes. */
  stop(): void {
    this.#stopped.abort();
  }

  /**
   * Removes the folder of a job that will not run, once `foldersFree` resolves. Complete inputs are
   * kept with the partial uploads for reuse.
   */
  async discard(jobId: JobId, foldersFree: Promise<void>): Promise<void> {
    const held = this.#held.get(jobId);
    this.#held.delete(jobId);
    if (held === undefined) return;
    // If we could not create the folder, it may be another job's and must not be removed.
    const isOurs = await held.ready.then(() => true, () => false);
    await foldersFree;
    if (!isOurs) return;
    await this.#archive.keepInputs(held.inputs, held.folder);
    await held.folder.remove();
  }
}

function isFlushed(events: EventLog): boolean {
  try {
    events.flush();
    return true;
  } catch {
    // The failure was logged when the event was appended. The caller retries.
    return false;
  }
}
