/** The `rerun` command: resubmits a job with its original options. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { defineCommand } from "./command/command.ts";
import { jobArgument, resolveJobId } from "./job/job_option.ts";
import { withRoom } from "./job/job_session.ts";
import { submissionOptions } from "./job/job_submission.ts";
import { sendJob } from "./job_dispatch.ts";
import { clientOptions } from "./option/client_option.ts";
import { WORKER_EXITS } from "./terminal/exit_code.ts";
import { toggle } from "./terminal/toggle.ts";
import { unattended, unattendedOptions } from "./detach/unattended_option.ts";

const { mounts, dryRun, reattach, rtc, json } = submissionOptions;

const parser = merge(
  object("Job", {
    job: jobArgument,
    failed: toggle(
      "--failed",
      message`Submit only what failed, was cancelled or was never submitted`,
    ),
    models: multiple(option("--model", string({ metavar: "NAME" }), {
      description: message`Train only this model of a pair, by name or number; may be repeated`,
    })),
    output: optional(option("--output", path({ metavar: "FOLDER", type: "directory" }), {
      description:
        message`New folder for the results (default: the job's own, or a numbered one if that is taken)`,
    })),
    mounts,
    dryRun,
    reattach,
    rtc,
    json,
  }),
  unattendedOptions,
  clientOptions,
);

export const rerunCommand = defineCommand({
  examples: [
    "sleap-rtc rerun job-abcdefghijkl",
    "sleap-rtc rerun job-abcdefghijkl --failed --detach",
    "sleap-rtc rerun job-abcdefghijkl --model centered_instance",
  ],
  exits: ["jobFailed", "badInput", ...WORKER_EXITS],
  parser,
  run: unattended(async (flags, io) => {
    const jobId = await resolveJobId(flags, io);
    const description = await withRoom(
      { ...flags, keepsRights: true },
      io,
      (room) => room.jobWithId(jobId).rerunDescription(flags),
    );
    const reattach = Math.max(description.reattach, flags.reattach);
    return await sendJob({ ...description, reattach }, { ...flags, isRerun: true }, io);
  }),
});
