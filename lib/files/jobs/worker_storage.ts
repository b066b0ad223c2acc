/** Classifies and removes the job data in a worker's folder. Safe to use while the worker runs. */

import { join } from "node:path";
import { z } from "zod";
import { isJobId, type JobId } from "../../base/id.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { isHiccup } from "../../os/disk/hiccup.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { datedEntries, namesIn, removeTree } from "../../os/folder_content.ts";
import { readJsonFile } from "../../os/json_file.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import { KEEP_DAYS_DEFAULT, type Retained } from "../core/retention.ts";
import { JobFolder, submitterSchema } from "./job_folder.ts";
import { isOwnEntry } from "./own_entries.ts";

const SETTINGS_NAME = "retention.json";
const settingsSchema = z.object({ keep_days: z.int().min(1) });
const noticeSchema = submitterSchema.extend({ reason: z.string() });
/** Marks a job folder whose removal has begun. */
const TRASH_SUFFIX = ".trash";

/** A file or folder under the retention rule. */
export interface StoredItem extends Retained {
  readonly path: string;
  /** Set if the item is a job's folder. */
  readonly job?: JobFolder;
}

/** The stored job data of one worker. */
export class WorkerStorage {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  /** For how many days the worker that last used this folder keeps unfetched results. */
  async keepDays(): Promise<number> {
    const path = join(this.folder, SETTINGS_NAME);
    const saved = await readJsonFile(path, settingsSchema, `retention settings in ${path}`);
    return saved?.keep_days ?? KEEP_DAYS_DEFAULT;
  }

  /** Records the worker's setting, so that `clean` applies the same one. */
  async saveKeepDays(days: number): Promise<void> {
    // If `sudo sleap-rtc clean` made this folder, the worker could not read it.
    await Deno.mkdir(join(this.folder, "removed"), { recursive: true, mode: 0o700 });
    await writeWhole(join(this.folder, SETTINGS_NAME), JSON.stringify({ keep_days: days }));
  }

  /** Lists jobs, partial uploads and removal notices. */
  async items(): Promise<StoredItem[]> {
    const items: StoredItem[] = [];
    const jobs = join(this.folder, "jobs");
    for (const { name, path, sinceMs: folderMs } of await datedEntries(jobs)) {
      if (!await isOwnEntry("jobs", jobs, name)) continue;
      if (name.endsWith(TRASH_SUFFIX)) items.push({ path, retention: "temporary", sinceMs: 0 });
      else if (isJobId(name)) {
        const job = new JobFolder(jobs, name);
        const sinceMs = await job.lastEventMs() ?? folderMs;
        const retained = await classify(job, sinceMs).catch((error: unknown): Retained => (
          // A job that cannot be read now may be running. A damaged one may still hold a model.
          { retention: isHiccup(error) ? "live" : "unfetched", sinceMs }
        ));
        items.push({ path, job, ...retained });
      }
    }
    for (const [name, retention] of [["parts", "temporary"], ["removed", "history"]] as const) {
      const folder = join(this.folder, name);
      for (const entry of await datedEntries(folder)) {
        if (await isOwnEntry(name, folder, entry.name)) items.push({ ...entry, retention });
      }
    }
    return items;
  }

  /** Removes an item. The owner of unfetched results is told `reason` when they ask for them. */
  async remove({ path, job, retention }: StoredItem, reason: string): Promise<void> {
    if (job === undefined) return await removeTree(path);
    // A job with a damaged owner file has nobody to tell.
    const owner = await job.submitter().catch(() => undefined);
    try {
      // Renamed first, so that a crash cannot leave half a job.
      await renamePath(path, path + TRASH_SUFFIX);
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return;
      throw error;
    }
    await removeTree(path + TRASH_SUFFIX);
    if (retention !== "unfetched" || owner === undefined) return;
    await Deno.mkdir(join(this.folder, "removed"), { recursive: true, mode: 0o700 });
    const notice = { ...owner, reason };
    await writeWhole(this.#noticePath(job.jobId), JSON.stringify(notice));
  }

  /** Whose unfetched results were removed, and why; `undefined` if there is no such notice. */
  async removalNotice(jobId: JobId): Promise<z.infer<typeof noticeSchema> | undefined> {
    const path = this.#noticePath(jobId);
    return await readJsonFile(path, noticeSchema, `a removal notice in ${path}`);
  }

  /** Returns whether a job's unfetched results were removed on purpose, or are being removed. */
  hasRemoved(jobId: JobId): boolean {
    return isVisibleSync(join(this.folder, "jobs", jobId + TRASH_SUFFIX)) ||
      isVisibleSync(this.#noticePath(jobId));
  }

  #noticePath(jobId: JobId): string {
    return join(this.folder, "removed", `${jobId}.json`);
  }
}

async function classify(job: JobFolder, sinceMs: number): Promise<Retained> {
  const verdict = await job.events.verdict();
  if (verdict === undefined || await job.run.leftover() !== undefined) {
    return { retention: "live", sinceMs };
  }
  if (verdict.type === "job_cancelled") return { retention: "spare", sinceMs };
  const fetchedMs = await job.fetchedMs();
  // Checkpoints are not part of a download, and a lost run resumes from them.
  const hasCheckpoint = verdict.type === "job_lost" &&
    [...await namesIn(job.shelf, 1), ...await namesIn(job.checkpoints, 1)].length > 0;
  return fetchedMs === undefined || hasCheckpoint
    ? { retention: "unfetched", sinceMs }
    : { retention: "spare", sinceMs: fetchedMs };
}
