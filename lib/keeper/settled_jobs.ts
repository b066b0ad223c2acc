/** Finds the settled jobs in a client's folder, without reading their journals again. */

import { join } from "node:path";
import { z } from "zod";
import type { JobId } from "../base/id.ts";
import { SILENT_LOG } from "../base/log.ts";
import { cacheFormat, StampedCache } from "../files/stamped_cache.ts";
import { indexJobFiles, jobFileStamps } from "../files/job_file_index.ts";
import { isSettledJob, latestStartMs } from "./core/settled_job.ts";
import { TaskStore } from "./task_store.ts";

const FORMAT = cacheFormat("settled", z.number().or(z.literal("open")));

/** Returns each settled job with its {@linkcode latestStartMs}. */
export async function settledJobs(jobsFolder: string): Promise<Map<JobId, number>> {
  // An unreadable journal counts as unsettled. The keeper reports the error when it loads the job.
  const index = await indexJobFiles({
    stamps: jobFileStamps(join(jobsFolder, "tasks")),
    cache: new StampedCache(jobsFolder, FORMAT),
    summarize(id) {
      const tasks = new TaskStore(jobsFolder, SILENT_LOG).read(id);
      return isSettledJob(tasks) ? latestStartMs(id, tasks) : "open" as const;
    },
  }, () => {});
  const settled = new Map<JobId, number>();
  for (const [id, startMs] of index) if (startMs !== "open") settled.set(id, startMs);
  return settled;
}
