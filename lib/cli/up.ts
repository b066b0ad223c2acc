/** The `up` command: runs a server, a permanent room and a worker in one process. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { integer, string } from "@optique/core/valueparser";
import type { Log } from "../base/log.ts";
import { cleanText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { logOptions } from "./option/log_option.ts";
import { rtcLayer } from "./option/rtc_option.ts";
import { workerLayer } from "./option/worker_layer.ts";
import type { HostedRoom } from "./room/hosted_room.ts";
import { startServer } from "./signal.ts";
import type { Io } from "./terminal/io.ts";
import { toggle } from "./terminal/toggle.ts";
import { serveRoom, workerOptions } from "./worker.ts";

const ALL_ADDRESSES = ["0.0.0.0", "::"];
const DIRECT_PORT_NOTE =
  "--host applies only to the server. The worker's port for members listens " +
  "on all addresses; add --no-direct to close it.";

/** The options of `up`. */
export const upParser = merge(
  object("Server and room", {
    roomName: optional(option("--room-name", string({ metavar: "NAME" }), {
      description: message`Name for a new room (default: this computer's name)`,
    })),
    port: optional(option("--port", integer({ min: 0, max: 65_535, metavar: "PORT" }), {
      description: message`Port to listen on, or 0 for a free one (default: as last time, or 8080)`,
    })),
    host: optional(option("--host", string({ metavar: "ADDRESS" }), {
      description:
        message`Address for the server to listen on; the worker still opens a port on all addresses unless you add --no-direct (default: as last time, or 0.0.0.0)`,
    })),
    publicUrl: optional(option("--public-url", string({ metavar: "URL" }), {
      description:
        message`Address to put in invites (default: as last time, or this computer's IP address)`,
    })),
    noInvite: toggle("--no-invite", message`Print no invite, to keep it out of logs`),
  }),
  workerOptions,
  logOptions,
);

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
    const { installationFolder, loadConfig } = await import("../settings/config.ts");
    const { hostRoom, lockUpFolder } = await import("./room/hosted_room.ts");
    const layer = { ...rtcLayer(flags.rtc), ...workerLayer(flags) };
    const config = await loadConfig(layer, io.env, io.err);
    using _lock = await lockUpFolder(installationFolder(io.env));
    const lifetime = { idleTimeoutMs: Infinity, timeLimitMs: Infinity, startedBy: undefined };
    return await serveRoom({ ...flags, ...lifetime }, config, io, async (log, _worker, atExit) => {
      // The server logs every connection, which would scroll the invite off the screen.
      const isQuiet = io.isErrTerminal && !flags.verbose && flags.logLevel === undefined;
      const serverLog: Log = {
        write: (level, ...rest) => {
          if (!isQuiet || level !== "info") log.write(level, ...rest);
        },
      };
      const hosted = await hostRoom(flags, io, async (place) => {
        const server = await startServer(
          { ...place, store: "sqlite", stunPort: place.port },
          serverLog,
        );
        // The worker needs the server to leave the room.
        atExit("the signaling server to stop", () => server.stop());
        return server.url;
      });
      const watch = hosted.followAddress(log);
      atExit("the new address to be saved", async () => await watch[Symbol.asyncDispose]());
      const user_invite = flags.noInvite ? null : await hosted.invite("user");
      if (!flags.json) printWelcome(hosted, user_invite, io);
      if (!flags.json && !flags.noDirect && !ALL_ADDRESSES.includes(flags.host ?? "::")) {
        io.err(DIRECT_PORT_NOTE);
      }
      const invite = flags.noInvite || !flags.json ? null : await hosted.invite("worker");
      return { room: hosted.access, info: { url: hosted.url, invite, user_invite } };
    });
  },
});

function printWelcome({ label, url }: HostedRoom, invite: string | null, io: Io): void {
  io.out(`Room ${label} is up at ${cleanText(url)}`);
  if (invite === null) return io.out("To invite someone: sleap-rtc invite --for NAME --role user");
  io.out(`
On each laptop, run \`sleap-rtc join\` and paste this invite.
Anyone who has it can run jobs here, so share it privately.

${invite}

Then, on a laptop:        sleap-rtc train labels.pkg.slp
To add a GPU computer:    sleap-rtc invite --for everyone --role worker
                          there, \`sleap-rtc join\` with it and \`sleap-rtc worker\`
To run in the background: press Ctrl-C, then \`sleap-rtc service install up\`
                          with the same options
`);
}
