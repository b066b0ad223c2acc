/** A worker's life: it takes its folder, recovers its jobs, joins the room, serves and leaves. */

import { dropScratch, isAllocationFolder } from "./allocation_folder.ts";
import { JobHost } from "./job_host.ts";
import { watchMaintenance } from "./maintenance_watch.ts";
import { PublishedEntry } from "./published_entry.ts";
import { RoomService } from "./room_service.ts";
import { takeFolder, type WorkerBase } from "./worker_base.ts";
import type { WorkerOptions } from "./worker_options.ts";
import { WorkerShutdown } from "./worker_shutdown.ts";

/**
 * Runs a worker until `signal` is aborted.
 *
 * @throws {Failure} If the server refuses it, or another worker is using its folder.
 */
export async function runWorker(options: WorkerOptions): Promise<void> {
  const serving = new AbortController();
  await using base = await takeFolder(options);
  // Recover before joining the room, so that no recovered job's slot is leased to another.
  await using jobs = await JobHost.recover(options, base, serving.signal);
  const entry = new PublishedEntry(options, base.backend.name, jobs);
  const shutdown = new WorkerShutdown(options, { base, jobs }, serving.signal);
  using room = await RoomService.join(options, { base, jobs, entry, shutdown });

  const watching = watchMaintenance(options, { base, jobs, entry, shutdown }, serving.signal);
  try {
    await shutdown.wait();
  } finally {
    serving.abort();
    await shutdown.reportLastCopies(watching);
    const { leavesJobs } = shutdown;
    // Stop the jobs before leaving, so that their clients get the verdicts.
    await jobs.stop(leavesJobs ? "leave_job" : "end_job");
    await room.leave();
    await releaseFolder(options, base, leavesJobs);
  }
}

/** A trainer that keeps running needs the folder's cache and its claim. */
async function releaseFolder(
  { waits }: WorkerOptions,
  { folder, renewals, log }: WorkerBase,
  leavesJobs: boolean,
): Promise<void> {
  if (isAllocationFolder(folder.path) && !leavesJobs) {
    await waits.step("its cache to be removed", dropScratch(folder.path, log));
  }
  renewals[Symbol.dispose]();
  if (!leavesJobs) await waits.step("its folder to be released", folder.claim.release(log));
}
