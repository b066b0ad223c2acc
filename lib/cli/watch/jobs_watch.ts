/**
 * Implements `jobs --watch`: redraws the table on a terminal, and otherwise prints it on each
 * change.
 */

import { stripVTControlCharacters } from "node:util";
import type { Room } from "../../api/room.ts";
import type { JobQuery } from "../../client/tasks/job_listing.ts";
import { stateLabel } from "../../client/view/state_label.ts";
import type { JobView } from "../../client/view/task_view.ts";
import { MINUTE_MS } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { cleanText, wrapText } from "../../text/terminal_text.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { LiveArea } from "../terminal/live_area.ts";

/** Which jobs to show, and how to format them. */
export interface JobsWatchOptions {
  readonly json: boolean;
  readonly query: JobQuery;
  lines(jobs: readonly JobView[]): readonly string[];
}

/**
 * Shows the jobs until the room's signal is aborted, and returns the exit code, which is 0 after
 * Ctrl-C.
 *
 * @throws {Failure} If the server is unreachable or denies access.
 */
export async function watchJobs(display: JobsWatchOptions, room: Room, io: Io): Promise<number> {
  const { signal } = room.options;
  let shown: readonly string[] = [];
  const area = io.isTerminal && !display.json
    ? new LiveArea(io, systemClock, () => shown)
    : undefined;
  const note = (text: string) => area ? area.print(cleanText(text)) : io.err(cleanText(text));
  const skipped = new Set<string>();
  const unread = (reason: string) => {
    if (!skipped.has(reason)) note(`Skipped one job: ${reason}`);
    skipped.add(reason);
  };
  let printed = "";
  try {
    for await (const listed of room.watch({ ...display.query, unread }, note)) {
      const jobs = await room.complete(listed);
      const state = JSON.stringify(jobs.map((job) => {
        const { jobId, worker, position, counts, keepers, tasks, flags, flaggedTasks } = job;
        const epochs = display.json ? job.epochs : tasks.map((task) => task.epochs);
        const quality = [flags, flaggedTasks];
        // A log gets the progress once a minute.
        const progress = job.progress && [job.progress.phase, Math.floor(Date.now() / MINUTE_MS)];
        return [
          jobId,
          stateLabel(job),
          worker,
          position,
          epochs,
          counts,
          keepers,
          quality,
          progress,
        ];
      }));
      if (area !== undefined) {
        // The table fits the screen, but the sentences below it may need wrapping.
        shown = display.lines(jobs).flatMap((line) =>
          stripVTControlCharacters(line).length <= io.columns
            ? line
            : wrapText(cleanText(line), io.columns - 1)
        );
        area.update();
      } else if (state !== printed) {
        for (const line of display.lines(jobs)) io.out(line);
      }
      printed = state;
    }
  } finally {
    area?.close();
  }
  return signal.reason === "SIGTERM" ? EXIT.terminated : EXIT.ok;
}
