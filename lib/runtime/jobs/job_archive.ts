/** What a worker keeps of jobs, and when all of it goes. Knows nothing of who may ask for it. */

import { join } from "node:path";
import { isJobId, type JobId } from "../../base/id.ts";
import { CLIENTS_MAX } from "../../base/limits.ts";
import { DAY_MS } from "../../base/time.ts";
import type { JobOwner, JobVerdict, RecordedJob } from "../../job/worker/job_record.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import { setAside } from "../transfer/file_destination.ts";
import { EVENTS_NAME } from "./event_log.ts";
import { JobFolder } from "./job_folder.ts";

/** Jobs that are kept. Higher: more disk; lower: results go sooner. */
const JOBS_KEPT_MAX = 50;
/** For how long a job is kept after the last word of it. */
const JOB_KEPT_MS = 7 * DAY_MS;
/** For how long a part of a file waits for its transfer to be taken up again. */
const PART_KEPT_MS = DAY_MS;

/** Finds another worker's folder of jobs from which a finished job can be served. */
export type JobFinder = (jobId: JobId) => Promise<string | undefined>;

/** The jobs of one worker, those of its earlier lives among them. */
export class JobArchive {
  readonly #jobsFolder: string;
  readonly #partsFolder: string;
  readonly #findJob: JobFinder | undefined;
  /** Where the jobs lie that were found elsewhere, the last asked for last. They are only read. */
  readonly #found = new Map<JobId, string>();

  constructor(jobsFolder: string, partsFolder: string, findJob?: JobFinder) {
    this.#findJob = findJob;
    this.#jobsFolder = jobsFolder;
    this.#partsFolder = partsFolder;
  }

  /** The folder of a job, whether it is there or not. */
  folderOf(jobId: JobId): JobFolder {
    return new JobFolder(this.#found.get(jobId) ?? this.#jobsFolder, jobId);
  }

  /**
   * What has arrived whole for a job that will not run is kept for the next.
   *
   * @throws {Error} Where it cannot be moved.
   */
  async keepInputs(inputs: Manifest, { inputs: folder }: JobFolder): Promise<void> {
    await setAside(inputs, folder, this.#partsFolder);
  }

  /**
   * What the disk tells of that job.
   *
   * @param lateVerdict Gives its last word, where that could not be written down yet.
   */
  async record(
    jobId: JobId,
    lateVerdict: () => JobVerdict | undefined = () => undefined,
  ): Promise<RecordedJob> {
    let owner: JobOwner | undefined;
    try {
      await this.#lookElsewhere(jobId);
      const folder = this.folderOf(jobId);
      owner = await folder.owner();
      if (owner === undefined) return { state: "absent" };
      return { state: "found", owner, verdict: lateVerdict() ?? await folder.events.verdict() };
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      return { state: "unreadable", owner, why };
    }
  }

  /** The folders of all jobs. */
  async all(): Promise<readonly JobFolder[]> {
    const folders: JobFolder[] = [];
    for await (const { name, isDirectory } of entriesOf(this.#jobsFolder)) {
      if (isDirectory && isJobId(name)) folders.push(this.folderOf(name));
    }
    return folders;
  }

  /**
   * Removes a job that never ran; what has arrived of it whole is kept among the parts.
   *
   * @throws {Error} Where it cannot be read, moved or removed.
   */
  async dismiss(folder: JobFolder): Promise<void> {
    const inputs = await folder.manifest();
    if (inputs !== undefined) await this.keepInputs(inputs, folder);
    await folder.remove();
  }

  /**
   * Removes jobs that are too old or too many, and parts that no transfer has come back for.
   *
   * @param held Jobs that stay in any case: many short jobs may end during one epoch of a long one.
   */
  async sweep(nowMs: number, held: readonly string[] = []): Promise<void> {
    for (const name of await this.#oldJobs(nowMs)) {
      if (!held.includes(name)) {
        await Deno.remove(join(this.#jobsFolder, name), { recursive: true });
      }
    }
    for await (const { name } of entriesOf(this.#partsFolder)) {
      const path = join(this.#partsFolder, name);
      const changedMs = await changedAtMs(path);
      if (changedMs !== undefined && nowMs - changedMs > PART_KEPT_MS) await Deno.remove(path);
    }
  }

  async #lookElsewhere(jobId: JobId): Promise<void> {
    const jobsFolder = await this.#findJob?.(jobId);
    this.#found.delete(jobId);
    if (jobsFolder !== undefined) this.#found.set(jobId, jobsFolder);
    for (const old of [...this.#found.keys()].slice(0, -CLIENTS_MAX)) this.#found.delete(old);
  }

  async #oldJobs(nowMs: number): Promise<string[]> {
    const jobs: { name: string; changedMs: number }[] = [];
    for await (const { name, isDirectory } of entriesOf(this.#jobsFolder)) {
      if (!isDirectory) continue;
      const folder = join(this.#jobsFolder, name);
      // The folder itself does not change while the trainer writes below it.
      const changedMs = await changedAtMs(join(folder, EVENTS_NAME)) ?? await changedAtMs(folder);
      jobs.push({ name, changedMs: changedMs ?? nowMs });
    }
    const newestFirst = jobs.toSorted((one, other) => other.changedMs - one.changedMs);
    const isOld = ({ changedMs }: { changedMs: number }, place: number) =>
      place >= JOBS_KEPT_MAX || nowMs - changedMs > JOB_KEPT_MS;
    return newestFirst.filter(isOld).map(({ name }) => name);
  }
}

/** What a folder has; nothing, where it is not there yet. */
async function* entriesOf(folder: string): AsyncGenerator<Deno.DirEntry> {
  try {
    yield* Deno.readDir(folder);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}

async function changedAtMs(path: string): Promise<number | undefined> {
  try {
    return (await Deno.stat(path)).mtime?.getTime();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}
