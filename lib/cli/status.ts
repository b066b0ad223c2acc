/** The `status` command: shows the room, your role, its free GPUs, your jobs and what lacks a backup. */

import { merge, object } from "@optique/core/constructs";
import { defineCommand } from "./command/command.ts";
import { withRoom } from "./job/job_session.ts";
import { clientOptions, reportOptions } from "./option/client_option.ts";

const parser = merge(object(reportOptions), clientOptions);

export const statusCommand = defineCommand({
  examples: ["sleap-rtc status", "sleap-rtc status --json"],
  exits: ["serverUnreachable", "refused", "protocol", "roomFull"],
  parser,
  run: (flags, io) =>
    withRoom(flags, io, async (client, config) => {
      const { printRoomStatus } = await import("./room/room_status.ts");
      return await printRoomStatus(client, config, flags.json, io);
    }),
});
