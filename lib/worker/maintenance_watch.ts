/** Keeps jobs off a worker that is drained, or whose program or trainer was replaced. */

import type { JobHost } from "./job_host.ts";
import { MaintenanceNote } from "./maintenance_note.ts";
import type { PublishedEntry } from "./published_entry.ts";
import type { WorkerBase } from "./worker_base.ts";
import type { WorkerOptions } from "./worker_options.ts";
import type { WorkerShutdown } from "./worker_shutdown.ts";

interface MaintainedParts {
  readonly base: Pick<WorkerBase, "log" | "upgradeNotice">;
  readonly jobs: JobHost;
  readonly entry: Pick<PublishedEntry, "setNeedsRestart">;
  readonly shutdown: Pick<WorkerShutdown, "departure">;
}

/**
 * Runs until `ended` is aborted. Standbys are kept only while the worker accepts jobs and all its GPUs
 * work, because PyTorch keeps NVML open, which would prevent a reset.
 */
export async function watchMaintenance(
  { folder, keepsStandbys, signal }: WorkerOptions,
  { base, jobs, entry, shutdown: { departure } }: MaintainedParts,
  ended: AbortSignal,
): Promise<void> {
  const { selfTest, changes } = jobs.trainer;
  let isInMaintenance = false;
  const acceptsJobs = () => !isInMaintenance && !signal.aborted && !selfTest.watch?.isInDoubt;
  if (keepsStandbys) jobs.service.keepStandbys(() => acceptsJobs() && !jobs.slots.hasFailedGpu);
  const changed = (reason: string | undefined, isDrained: boolean) => {
    const message = reason ?? "The worker is accepting jobs again";
    base.log.write("info", message, { event: "maintenance" });
    isInMaintenance = reason !== undefined;
    entry.setNeedsRestart(isInMaintenance && !isDrained);
    jobs.service.maintain(reason);
    jobs.slots.setDrained(isDrained);
    departure.setDrained(isDrained);
  };
  const restartReason = async () => await base.upgradeNotice() ?? changes.notice;
  const watching = new MaintenanceNote(folder).watch(ended, changed, restartReason);
  jobs.watchDisks();
  await Promise.all([watching, departure.report(ended)]);
}
