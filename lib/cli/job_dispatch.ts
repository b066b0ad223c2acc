/** Submits a job and follows or detaches it, for `train`, `track`, `run` and `rerun`. */

import type { JobDescription } from "../planning/job_description.ts";
import { Detachment } from "./job/detachment.ts";
import { planContext, sendPlanned, type SubmissionFlags } from "./job/job_submission.ts";
import type { Io } from "./terminal/io.ts";

/**
 * Plans a job, submits or dry-runs it, and returns the exit code.
 *
 * @throws {UsageError} If an option or input is invalid.
 * @throws {Failure} If the job does not produce complete results.
 */
export async function sendJob(
  description: JobDescription,
  flags: SubmissionFlags,
  io: Io,
): Promise<number> {
  const { planJob } = await import("../planning/job_plan.ts");
  await using plan = await planJob(description, await planContext(flags, io));
  const shown = {
    ...flags,
    verbose: flags.verbose || (!plan.isBatch && plan.job.isOutputShown === true),
  };
  return await sendPlanned(plan, flags, io, async (prepared, room) => {
    const job = room.newJob(prepared);
    const { detacher } = io;
    if (detacher !== undefined) {
      const { detachJob } = await import("./detach/detached_job.ts");
      const isOutputShown = shown.verbose;
      return await detachJob(job, { room, detacher, isOutputShown }, shown, io);
    }
    const { inForeground } = await import("../downloader/launch.ts");
    const { showJob } = await import("./job/shown_job.ts");
    const earlier = prepared.videos?.flatMap(({ earlier }) => earlier?.id ?? []) ?? [];
    using _foreground = earlier.length > 0 ? await inForeground(earlier, io.env) : undefined;
    const isPrediction = description.kind === "track";
    return await showJob(job, { detachment: new Detachment(), isPrediction }, shown, io);
  });
}
