/** Starts the next run of a job from its copy: on a free worker, or when its turn comes in the queue. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { JobState } from "../../job/client/job_state.ts";
import type { StandbyAction } from "../../job/failover/standby.ts";
import { runIdOf } from "../../protocol/job/run.ts";
import { driveJob } from "../job/job_driver.ts";
import { findWorkers, placeJob, type Placement } from "../job/placement.ts";
import { rejectionBy } from "../job/rejection.ts";
import { mirrorCheckpoints } from "./checkpoint_mirror.ts";
import { CopyLink } from "./copy_link.ts";
import type { JobCopy } from "./job_copy.ts";
import { wishOf } from "../job/job_request.ts";
import { serversOf } from "../job/queue_status.ts";
import { needsOf } from "../job/worker_choice.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";

/** How long the new worker is looked for if the link breaks before the run has started. */
const REATTACH_MS = 10 * SECOND_MS;

/** How workers are reached, and who is told. */
export type RestartParts = Pick<Placement<object>, "session" | "backend" | "options">;

/** What the next run of a job asks of its worker. */
function restartRequest({ facts }: JobCopy): Placement<object>["request"] {
  const { spec, duration_ms: durationMs } = facts;
  const { min_gpu_memory_mb: minGpuMemoryMb, priority } = spec.run;
  return { spec, minGpuMemoryMb, durationMs, ...(priority && { priority }), mayWait: true };
}

/** Whether a worker of `list` could run the job once it is free, or a pool could start one. */
export function canRestart(copy: JobCopy, list: WorkerList): boolean {
  return serversOf(list, needsOf(wishOf(restartRequest(copy)))).length > 0;
}

/**
 * Starts the run, and gives its worker. Does not stay with it.
 *
 * @throws {Failure} Where no worker of the room could run it, or all refuse.
 * @throws The signal's reason, where it is aborted before the run has started.
 */
export async function restartJob(
  copy: JobCopy,
  { number, from }: Extract<StandbyAction, { type: "restart" }>,
  parts: RestartParts,
): Promise<PeerId> {
  if (from !== undefined) await salvage(copy, { from, number: number - 1 }, parts);
  const { files, resumption: resumed, facts } = copy;
  const spec = { ...facts.spec, run: { ...facts.spec.run, number, resumed } };
  const request = { ...restartRequest(copy), spec };
  const jobId = runIdOf(copy.mandate, number);
  const inputs = files.manifest;
  const candidates = await findWorkers(parts.session, request, parts.options.signal);
  const { worker } = await placeJob<{ worker: PeerId }>(candidates, inputs, {
    ...parts,
    request,
    jobId,
    former: undefined,
    async runOn(worker) {
      const started = new AbortController();
      const signal = AbortSignal.any([parts.options.signal, started.signal]);
      try {
        const end = await driveJob(worker, {
          ...parts,
          options: { ...parts.options, signal },
          jobId,
          aim: { type: "run", spec, inputs, minGpuMemoryMb: spec.run.min_gpu_memory_mb },
          state: new JobState(),
          reattachMs: REATTACH_MS,
          files,
          settled: () => Promise.resolve(started.abort()),
        });
        return end.type === "rejected" ? rejectionBy(worker, end.cause) : { worker };
      } catch (error) {
        if (started.signal.aborted) return { worker };
        if (!(error instanceof Failure) || error.kind !== "worker_lost") throw error;
        // It may have started there. If so, the room's order of runs leaves one of the two.
        return rejectionBy(worker, error);
      }
    },
  });
  copy.saw(resumed.epochs);
  return worker;
}

/** Gets the last checkpoint from a worker that has lost its run and still answers. */
async function salvage(
  copy: JobCopy,
  { from, number }: { from: PeerId; number: number },
  parts: RestartParts,
): Promise<void> {
  const runId = runIdOf(copy.mandate, number);
  try {
    await using link = await CopyLink.open(from, parts);
    await mirrorCheckpoints(link, copy, { runId });
  } catch (error) {
    parts.options.signal.throwIfAborted();
    const message = `Cannot get the latest checkpoint: ${String(error)}`;
    parts.options.log.write("info", message, { job_id: runId });
  }
}
