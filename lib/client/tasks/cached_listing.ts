/** Lists all jobs for a table, without reading the files of the settled ones again. */

import { join } from "node:path";
import { z } from "zod";
import type { JobId } from "../../base/id.ts";
import { jobFileStamps } from "../../files/job_file_index.ts";
import { cacheFormat, StampedCache } from "../../files/stamped_cache.ts";
import { sha256OfText } from "../../files/transfer/file_digest.ts";
import { isSettledJob } from "../../keeper/core/settled_job.ts";
import { isClosedTask } from "../../keeper/core/task_record.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { shownPass } from "../../protocol/member/pass.ts";
import { bindingIn } from "../../protocol/name/identity.ts";
import { SOFTWARE_VERSION } from "../../protocol/name/version.ts";
import type { JobContext } from "../connection/job_context.ts";
import { savedFlags } from "../local/saved_flags.ts";
import { measuredIds, withFlags } from "../view/flagged_view.ts";
import { type JobRow, settledRow, settledRowSchema } from "../view/job_row.ts";
import { compareJobs } from "../view/job_view.ts";
import type { JobView } from "../view/task_view.ts";
import {
  activeJobIds,
  filterJobs,
  isPartialList,
  type JobQuery,
  listJobs,
  subscribedJobs,
  workersStamp,
} from "./job_listing.ts";

/** `workers` is a digest of the room's workers, if the row depends on them. */
const entrySchema = settledRowSchema.extend({ workers: z.string().optional() });
type Entry = z.infer<typeof entrySchema>;
const FORMAT = cacheFormat("job-rows", entrySchema);

/** A query whose unreadable files are reported to the user. */
export type RowQuery = JobQuery & Required<Pick<JobQuery, "unread">>;

/**
 * Returns the rows of the jobs that {@linkcode listJobs} would return.
 *
 * @param complete Adds the flags, and whatever only workers know, to the jobs that have no saved row.
 * @throws {Failure} If the room is unreachable, or `query.job` is not in it.
 */
export async function listJobRows(
  context: JobContext,
  query: RowQuery,
  complete: (jobs: JobView[]) => Promise<JobView[]>,
): Promise<JobRow[]> {
  if (query.job !== undefined || isPartialList(query)) {
    return await complete(await listJobs(context, query));
  }
  const { keeper, options } = context;
  const cache = new StampedCache(options.jobsFolder, FORMAT, digest(options.room.roomId));
  const stamps = jobStamps(context);
  const rows = new Map<JobId, Entry>();
  for (const [id, stamp] of stamps) {
    const row = cache.get(id, stamp);
    if (row !== undefined) rows.set(id, row);
  }
  const workers = await subscribeToOthers(rows, context);
  const problems: string[] = [];
  const views = await subscribedJobs(context, (id) => !rows.has(id), (one) => problems.push(one));
  for (const problem of problems) query.unread(problem);
  for (const view of views) {
    const id = parentJobId(view.jobId);
    const stamp = stamps.get(id);
    const tasks = keeper.tasksOf(id);
    // A damaged file, which is named after its job, is reported by every list.
    if (!stamp || !isSettledJob(tasks) || problems.some((one) => one.includes(id))) continue;
    // The workers decide whether other results are available, and whether a job of another room is listed.
    const isFinal = tasks.every((task) =>
      isClosedTask(task) && keeper.store.header(task.info.id)?.room_id === options.room.roomId
    );
    const row = flaggedRow(view, context);
    if (row === undefined) continue;
    rows.set(id, row);
    const entry = isFinal ? row : { ...row, workers };
    const old = cache.get(id, stamp);
    if (JSON.stringify(entry) !== JSON.stringify(old)) cache.set(id, stamp, entry);
  }
  cache.keepOnly(stamps);
  cache.save();
  const others = views.filter(({ jobId }) => !rows.has(parentJobId(jobId)));
  return [...await complete(filterJobs(others, query)), ...filterJobs([...rows.values()], query)]
    .toSorted(compareJobs);
}

/**
 * Loads the jobs that have no cached row, and returns the digest of the room's workers. A row is stale
 * if its job is active or loaded, or if it depends on workers that have changed. Stale rows are deleted
 * from `rows`, and their jobs are loaded in another round.
 */
async function subscribeToOthers(rows: Map<JobId, Entry>, { keeper }: JobContext): Promise<string> {
  while (true) {
    const skipped = new Set(rows.keys());
    await keeper.subscribe("all", { skipped });
    const workers = digest(workersStamp(keeper));
    for (const [id, row] of rows) if ((row.workers ?? workers) !== workers) rows.delete(id);
    // A worker may know more of a job than its journal does.
    for (const id of [...activeJobIds(keeper), ...keeper.jobIds]) rows.delete(id);
    if (rows.size === skipped.size) return workers;
  }
}

/** Returns a stamp of each job's files and of who reads them, unless a file has just changed. */
function jobStamps({ keeper, store, options }: JobContext): Map<JobId, string> {
  const { peerId, membership: { pass } } = keeper.session;
  const reader = digest([SOFTWARE_VERSION, bindingIn(peerId), pass && shownPass(pass)]);
  const files = [
    ...jobFileStamps(join(options.jobsFolder, "tasks")),
    ...store.records.stamps(),
  ];
  const stamps = new Map<JobId, string>();
  for (const [id, own] of Map.groupBy(files, ([id]) => parentJobId(id))) {
    const parts = own.map(([, stamp]) => stamp);
    if (!parts.includes(undefined)) stamps.set(id, parts.join() + reader);
  }
  return stamps;
}

/** Returns `undefined` unless all the job's flags are saved. */
function flaggedRow(view: JobView, { store }: JobContext): Entry | undefined {
  const flags = savedFlags(store.records, view.jobId);
  const isComplete = measuredIds(view).every((id) => flags.has(id));
  return isComplete ? settledRow(withFlags(view, flags)) : undefined;
}

function digest(value: unknown): string {
  return sha256OfText(JSON.stringify(value)).slice(0, 16);
}
