/** The hidden `job-stages` command: runs the stages of a multi-stage job on a worker. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { integer } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { runStages } from "../../worker/trainer/job_stages.ts";
import { defineCommand } from "../command/command.ts";
import { toggle } from "../terminal/toggle.ts";

const parser = object({
  plan: option("--plan", path({ metavar: "FILE" }), {
    description: message`File with the job's stages, written by the worker`,
  }),
  isRetry: toggle(
    "--retry",
    message`Start with half the batch size, because the GPU ran out of memory`,
  ),
  failedWith: optional(option("--failed-with", integer({ metavar: "CODE" }), {
    description: message`Continue after the first stage has ended with this exit code`,
  })),
});

export const jobStagesCommand = defineCommand({
  examples: ["sleap-rtc job-stages --plan stages.json"],
  exits: ["jobFailed", "terminated"],
  parser,
  async run({ plan, isRetry, failedWith }, io) {
    return await runStages(plan, io, { isRetry, failedWith });
  },
});
