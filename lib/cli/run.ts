/** The `run` command: runs one of a worker's custom commands on files and downloads its output. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple } from "@optique/core/modifiers";
import { argument } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { defineCommand } from "./command/command.ts";
import { describedJob, submissionOptions } from "./job/job_submission.ts";
import { sendJob } from "./job_dispatch.ts";
import { clientOptions } from "./option/client_option.ts";
import { WORKER_EXITS } from "./terminal/exit_code.ts";
import { unattended, unattendedOptions } from "./detach/unattended_option.ts";

const parser = merge(
  object("Program", {
    command: argument(string({ metavar: "NAME" }), {
      description: message`Command name, as set in the worker's settings`,
    }),
    files: multiple(
      argument(path({ metavar: "FILE", type: "file" }), {
        description: message`One or more files to pass to the command`,
      }),
      { min: 1 },
    ),
    ...submissionOptions,
  }),
  unattendedOptions,
  clientOptions,
);

export const runCommand = defineCommand({
  examples: [
    "sleap-rtc run to-csv predictions.slp",
    "sleap-rtc run to-nwb day1.slp day2.slp --output nwb --worker gpu-box",
  ],
  exits: ["jobFailed", "badInput", ...WORKER_EXITS],
  parser,
  run: unattended((flags, io) => sendJob(describedJob("run", flags), flags, io)),
});
