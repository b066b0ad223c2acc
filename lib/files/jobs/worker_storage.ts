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
import type { Retained } from "../core/retention.ts";
import { JobFolder, submitterSchema } from "./job_folder.ts";
import { COLLECTED_PARTS_SUFFIX, isOwnEntry, ownEntries } from "./own_entries.ts";

const noticeSchema = submitterSchema.extend({ reason: z.string() });
/** Marks a job folder whose removal has begun. */
const TRASH_SUFFIX = ".trash";

/** A file or folder under the retention rule. */
export interface StoredItem extends Retained {
  readonly path: string;
  /** Set if the item is a job's folder. */
  readonly job?: JobFolder;
  /** Set for a lost run that is kept for its checkpoint. */
  readonly hasOnlyCheckpoint?: true;
}

/** The stored job data of one worker. */
export class WorkerStorage {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  /** Creates the folder for removal notices. If `sudo sleap-rtc clean` did, the worker could not read it. */
  async prepare(): Promise<void> {
    await Deno.mkdir(join(this.folder, "removed"), { recursive: true, mode: 0o700 });
  }

  /** Lists jobs, partial uploads and copies, and removal notices. */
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
    for (const folder of await ownEntries(this.folder, "collected")) {
      if (!folder.endsWith(COLLECTED_PARTS_SUFFIX)) continue;
      for (const entry of await datedEntries(folder)) {
        items.push({ ...entry, retention: "temporary" });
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
    if (retention !== "unfetched" && retention !== "record" || owner === undefined) return;
    await this.prepare();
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

async function classify(job: JobFolder, sinceMs: number): Promise<Omit<StoredItem, "path">> {
  const verdict = await job.events.verdict();
  if (verdict === undefined || await job.run.leftover() !== undefined) {
    return { retention: "live", sinceMs };
  }
  if (verdict.type === "job_cancelled") return { retention: "spare", sinceMs };
  const fetchedMs = await job.fetchedMs();
  // Checkpoints are not part of a download, and a lost run resumes from them.
  const hasCheckpoint = verdict.type === "job_lost" && await hasFiles(job.shelf, job.checkpoints);
  if (hasCheckpoint) return { retention: "unfetched", sinceMs, hasOnlyCheckpoint: true };
  if (fetchedMs !== undefined && !await job.hasOmitted()) {
    return { retention: "spare", sinceMs: fetchedMs };
  }
  const hasResults = verdict.type === "job_done" ||
    await hasFiles(job.output, job.shelf, job.checkpoints);
  return { retention: hasResults ? "unfetched" : "record", sinceMs };
}

async function hasFiles(...folders: readonly string[]): Promise<boolean> {
  for (const folder of folders) if ((await namesIn(folder, 1)).length > 0) return true;
  return false;
}
