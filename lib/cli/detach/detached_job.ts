/** Hands a job over to the room while the user watches, and leaves its download to the background process. */

import type { Job } from "../../api/job.ts";
import type { Room } from "../../api/room.ts";
import type { BatchVideoView } from "../../client/view/job_event.ts";
import type { FollowResult } from "../../client/view/follow_result.ts";
import type { JobId } from "../../base/id.ts";
import { count } from "../../text/amount.ts";
import type { TaskState } from "../../protocol/job/task.ts";
import { jsonText } from "../../text/terminal_text.ts";
import { roomHints } from "../command/room_hint.ts";
import { Detachment } from "../job/detachment.ts";
import { type DisplayFlags, JobScreens } from "../job/job_screens.ts";
import { printJobEnd } from "../job/shown_job.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Detacher, DownloadSubject, Io } from "../terminal/io.ts";
import { failureLines } from "../view/video_list.ts";

/** Extra work for the background process, besides downloading. */
export type DetachedWork = Pick<DownloadSubject, "follow" | "isOutputShown">;

/**
 * Detaches a new or existing job and returns the exit code.
 *
 * @throws {Failure} If the room rejects the job, or every video of a batch.
 */
export async function detachJob(
  job: Job,
  { room, detacher, ...work }: DetachedWork & { readonly room: Room; readonly detacher: Detacher },
  flags: DisplayFlags,
  io: Io,
): Promise<number> {
  const isNew = work.follow === undefined;
  const screens = new JobScreens(detacher.screens, flags, isNew ? new Detachment() : undefined);
  let end: FollowResult;
  try {
    const { jobId, handOver, batch } = await job.detach(screens).finally(() => screens.close());
    const { videos = [], taskIds } = batch ?? {};
    if (jobId !== undefined && handOver !== undefined) {
      const tasks = taskIds &&
        { task_ids: [...taskIds], unsubmitted: reportUnsubmitted(videos, taskIds, io) };
      await detacher.leave({ job_id: jobId, handOver, ...work, ...tasks }, room.options);
      return EXIT.ok;
    }
    end = batch?.end ?? { type: "videos", jobId, videos };
  } catch (error) {
    const state = isNew && !screens.isBatch ? await job.recordedState() : undefined;
    if (state === undefined || state === "failed") screens.printError(error, io);
    else reportIncompleteDetach(job.id, state, flags, io);
    throw error;
  }
  return await printJobEnd(job.id, end, flags, io);
}

/** Reports the videos that have neither predictions nor a task, and returns their number. */
function reportUnsubmitted(
  videos: readonly BatchVideoView[],
  taskIds: readonly JobId[],
  io: Io,
): number {
  const open = videos.filter(({ state }) => state !== "succeeded");
  const unsubmitted = open.length - taskIds.length;
  for (const line of failureLines(open)) io.err(line);
  if (unsubmitted > 0) {
    io.err(
      `${unsubmitted} of ${count(open.length, "video")} could not be submitted. ` +
        "To retry, run the same command with --resume.",
    );
  }
  return unsubmitted;
}

/** Reports a job that reached the room, but whose pending download was not recorded. */
function reportIncompleteDetach(id: JobId, state: TaskState, flags: DisplayFlags, io: Io): void {
  const { out, err } = roomHints(io, flags);
  if (state === "cancelled") {
    if (flags.json) out(jsonText({ event: "left_queue", job_id: id }));
    return err("The job was removed from the queue.");
  }
  const standing = state === "queued" ? "waiting" : "running";
  if (flags.json) out(jsonText({ event: "detached", job_id: id, standing }));
  err(`The job was submitted, but nothing will download its results: sleap-rtc follow ${id}`);
  err(`To cancel it: sleap-rtc cancel ${id}`);
}
