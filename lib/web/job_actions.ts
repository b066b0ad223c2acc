/** Stops, cancels, reruns and downloads a job for the page. */

import type { Room } from "../api/room.ts";
import type { JobId } from "../base/id.ts";
import { count } from "../text/amount.ts";
import { UsageError } from "../base/usage_error.ts";
import type { PageAction, PageOutcome } from "./page/job_model.ts";

/**
 * Performs an action, and resolves when it is complete.
 *
 * @throws {UsageError} If the job cannot be run again from here.
 * @throws {Failure} If the room refuses, or cannot be reached.
 */
export async function performAction(
  action: PageAction,
  id: JobId,
  room: Room,
): Promise<PageOutcome> {
  const job = room.jobWithId(id);
  switch (action) {
    case "stop":
      await job.stop();
      return { message: "Stopped. Its results so far are kept." };
    case "cancel":
      await job.cancel();
      return { message: "Cancelled" };
    case "download": {
      const { folder, files } = await job.download();
      const place = folder === undefined ? "" : ` to ${folder}`;
      return { message: `Downloaded ${count(files.length, "file")}${place}` };
    }
    case "rerun":
    case "rerun-failed":
      return await rerun(id, action === "rerun-failed", room);
    default:
      return action satisfies never;
  }
}

async function rerun(
  id: JobId,
  failed: boolean,
  room: Room,
): Promise<PageOutcome> {
  const description = await room.jobWithId(id).rerunDescription({ failed });
  try {
    const { id: newJobId, handOver, rejected } = await room.submit(description);
    const notes = [
      ...handOver.safe < handOver.tasks ? ["Keep the dashboard running until it has started."] : [],
      ...rejected.map(({ input, reason }) => `${input} was left out: ${reason}`),
    ];
    return { message: ["Submitted.", ...notes].join(" "), newJobId };
  } catch (cause) {
    // The dashboard has dropped the permission to run programs.
    if (!(cause instanceof Deno.errors.NotCapable)) throw cause;
    throw new UsageError(
      `This job needs Python to pack its frames. Run \`sleap-rtc rerun ${id}\` in a terminal.`,
      { cause },
    );
  }
}
