/** The hidden `service-host` command: runs a Windows task's command without a window, with a log. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { hostService } from "../../os/hosted_service.ts";
import { selfCommand } from "../../os/self_command.ts";
import { defineCommand } from "../command/command.ts";

const parser = object({
  logFile: option("--log-file", path({ metavar: "FILE" }), {
    description: message`File for the command's output`,
  }),
  args: multiple(argument(string({ metavar: "COMMAND" }), {
    description: message`After --: the command and its options`,
  })),
});

export const serviceHostCommand = defineCommand({
  examples: ["sleap-rtc service-host --log-file worker.log -- worker"],
  exits: [],
  parser,
  run({ logFile, args }) {
    const { executable, leading } = selfCommand();
    return hostService([executable, ...leading, ...args], logFile);
  },
});
