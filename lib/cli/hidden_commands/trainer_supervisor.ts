/** The hidden `trainer-supervisor` command: starts a trainer and records its exit status. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { option } from "@optique/core/primitives";
import { path } from "@optique/run/valueparser";
import { RunFolder } from "../../files/jobs/run_folder.ts";
import { runTrainerSupervisor } from "../../worker/trainer/trainer_supervisor.ts";
import { defineCommand } from "../command/command.ts";
import { EXIT } from "../terminal/exit_code.ts";
import { toggle } from "../terminal/toggle.ts";

const parser = object({
  run: option("--run", path({ metavar: "FOLDER", type: "directory", mustExist: true }), {
    description: message`The folder with the plan of the run`,
  }),
  takesMore: toggle("--more", message`Read the folders of further runs from standard input`),
});

export const trainerSupervisorCommand = defineCommand({
  examples: [
    "sleap-rtc trainer-supervisor --run ~/.local/share/sleap-rtc/workers/WORKER/jobs/JOB/run",
  ],
  exits: [],
  parser,
  async run(flags) {
    await runTrainerSupervisor(new RunFolder(flags.run), flags.takesMore);
    return EXIT.ok;
  },
});
