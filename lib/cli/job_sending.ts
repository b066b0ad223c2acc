/** Submits a job, and follows or detaches it. */

import type { Planner } from "../api/planner.ts";
import { inForeground } from "../downloader/launch.ts";
import type { JobDescription } from "../planning/job_description.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import { detachJob } from "./detach/detached_job.ts";
import { Detachment } from "./job/detachment.ts";
import { reattachMsOf } from "./job/job_option.ts";
import { openPlanner, sendPlanned } from "./job/job_planning.ts";
import type { SubmissionFlags } from "./job/job_submission.ts";
import { printJobEnd, showJob } from "./job/shown_job.ts";
import { withAcceptedVideos } from "./job/video_question.ts";
import type { Io } from "./terminal/io.ts";

/**
 * Plans a job, submits or dry-runs it, and returns the exit code.
 *
 * @throws {UsageError} If an option or input is invalid.
 * @throws {Failure} If the job does not produce complete results.
 */
export async function planAndSendJob(
  description: JobDescription,
  flags: SubmissionFlags,
  io: Io,
): Promise<number> {
  const planner = await openPlanner(flags, io);
  const send = (accepted: readonly PathMap[]) =>
    sendJob({ ...description, maps: [...description.maps, ...accepted] }, planner, flags, io);
  return await withAcceptedVideos(send, io, !flags.json);
}

async function sendJob(
  description: JobDescription,
  planner: Planner,
  flags: SubmissionFlags,
  io: Io,
): Promise<number> {
  await using plan = await planner.job(description);
  const shown = {
    ...flags,
    verbose: flags.verbose || (!plan.isBatch && plan.job.isOutputShown === true),
  };
  return await sendPlanned(plan, flags, io, async (prepared, room) => {
    const job = room.newJob(prepared);
    const continued = prepared.continues;
    const saved = continued && await job.downloaded(undefined, true);
    if (saved) return await printJobEnd(job.id, saved, shown, io);
    const { detacher } = io;
    if (detacher !== undefined) {
      const isOutputShown = shown.verbose;
      return await detachJob(job, { room, detacher, isOutputShown }, shown, io);
    }
    const earlier = prepared.videos?.flatMap(({ earlier }) => earlier?.id ?? []) ??
      (continued ? [continued] : []);
    using _foreground = earlier.length > 0 ? await inForeground(earlier, io.env) : undefined;
    const isPrediction = description.kind === "track";
    const detachment = new Detachment(continued);
    const replayed = continued && { isFromStart: true, reattachMs: reattachMsOf(description) };
    return await showJob(job, { detachment, isPrediction, ...replayed }, shown, io);
  });
}
