/** The `worker` command: shares this computer's GPUs with a room until it is stopped. */

import { merge } from "@optique/core/constructs";
import { defineCommand } from "./command/command.ts";
import { legacyOption } from "./legacy/option.ts";
import { workerParser } from "./worker/worker_option.ts";

export const workerCommand = defineCommand({
  examples: [
    "sleap-rtc worker",
    "sleap-rtc worker --invite-file lab.invite --name gpu-box --tag a5000",
    "sleap-rtc worker --runner demo --gpu-memory 8000 --json",
    "sleap-rtc worker --gpu 0 --gpu 2 --drain-timeout 3600",
    "sleap-rtc worker --leave-jobs",
    "sleap-rtc worker --mount lab=/mnt/lab --map /home/ann/videos=lab:videos",
  ],
  exits: ["serverUnreachable", "refused", "protocol", "roomFull"],
  parser: merge(workerParser, legacyOption("worker")),
  isLongRunning: () => true,
  async run(flags, io) {
    const { serveConfiguredRoom } = await import("./worker/worker_process.ts");
    return await serveConfiguredRoom(flags, io);
  },
});
