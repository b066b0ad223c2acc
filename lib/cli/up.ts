/** The `up` command: runs a server, a permanent room and a worker in one process. */

import { defineCommand } from "./command/command.ts";
import { upParser } from "./worker/worker_option.ts";

export const upCommand = defineCommand({
  examples: [
    "sleap-rtc up",
    "sleap-rtc up --install-trainer",
    "sleap-rtc up --room-name 'Fly lab' --mount lab=/mnt/lab",
    "sleap-rtc up --public-url http://gpu-box.example.org:8080",
    "sleap-rtc up --runner demo",
  ],
  exits: ["serverUnreachable", "refused", "protocol", "roomFull"],
  parser: upParser,
  isLongRunning: () => true,
  async run(flags, io) {
    const { serveOwnRoom } = await import("./worker/room_host.ts");
    return await serveOwnRoom(flags, io);
  },
});
