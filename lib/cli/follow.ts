/**
 * The `follow` command: reattaches to a job, prints the missed output, and downloads the results.
 */

import { resolve } from "node:path";
import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { inForeground, resumeBackground } from "../downloader/launch.ts";
import { defineCommand } from "./command/command.ts";
import { detachJob } from "./detach/detached_job.ts";
import { Detachment } from "./job/detachment.ts";
import {
  lastJobArgument,
  outputOption,
  reattachMsOf,
  reattachOption,
  resolveJobId,
} from "./job/job_option.ts";
import { withRoom } from "./job/job_session.ts";
import { printJobEnd, showJob } from "./job/shown_job.ts";
import { clientOptions, eventOptions } from "./option/client_option.ts";
import { WORKER_EXITS } from "./terminal/exit_code.ts";
import { toggle } from "./terminal/toggle.ts";
import { unattended, unattendedOptions } from "./detach/unattended_option.ts";

const parser = merge(
  object("Job", {
    job: lastJobArgument,
    output: outputOption,
    fromStart: toggle("--from-start", message`Replay all output (default: only new output)`),
    reattach: reattachOption,
    ...eventOptions,
  }),
  unattendedOptions,
  clientOptions,
);

export const followCommand = defineCommand({
  examples: [
    "sleap-rtc follow",
    "sleap-rtc follow job-abcdefghijkl",
    "sleap-rtc follow job-abcdefghijkl --from-start --json",
    "sleap-rtc follow job-abcdefghijkl --output run-2",
  ],
  exits: ["jobFailed", ...WORKER_EXITS],
  parser,
  run: unattended(async (flags, io) => {
    const jobId = await resolveJobId(flags, io);
    const { detacher } = io;
    using _foreground = detacher ? undefined : await inForeground([jobId], io.env);
    if (!detacher) await resumeBackground(io.env);
    return await withRoom(flags, io, async (room) => {
      const { output, fromStart: isFromStart } = flags;
      const job = room.jobWithId(jobId);
      const downloaded = isFromStart ? undefined : await job.downloaded(output, true);
      if (downloaded !== undefined) return await printJobEnd(jobId, downloaded, flags, io);
      await job.requireFreeFolder(output, io.err);
      if (detacher !== undefined) {
        const follow = { output: output && resolve(output), from_start: isFromStart };
        return await detachJob(job, { room, detacher, follow }, flags, io);
      }
      const options = { output, isFromStart, reattachMs: reattachMsOf(flags) };
      return await showJob(job, { ...options, detachment: new Detachment(jobId) }, flags, io);
    });
  }),
});
