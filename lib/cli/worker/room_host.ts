/** Runs a worker together with the server of its room, for `up`. */

import type { Log } from "../../base/log.ts";
import { installationFolder, loadConfig } from "../../settings/config.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { rtcLayer } from "../option/rtc_option.ts";
import { workerLayer } from "../option/worker_layer.ts";
import { type HostedRoom, hostRoom, lockUpFolder } from "../room/hosted_room.ts";
import { startServer } from "../setup/server_start.ts";
import type { Io } from "../terminal/io.ts";
import type { UpFlags } from "./worker_option.ts";
import { serveRoom } from "./worker_process.ts";

/** The keys that `up --json` adds to a worker's ready line. */
export interface HostedRoomJson {
  readonly url: string;
  readonly invite: string | null;
  readonly user_invite: string | null;
}

const ALL_ADDRESSES = ["0.0.0.0", "::"];
const DIRECT_PORT_NOTE =
  "--host applies only to the server. The worker's port for members listens " +
  "on all addresses; add --no-direct to close it.";

export async function serveOwnRoom(flags: UpFlags, io: Io): Promise<number> {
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
    // Other output usually ends in a log, which other accounts can read.
    const showsInvite = !flags.noInvite && (flags.json || io.isTerminal);
    const user_invite = showsInvite ? await hosted.invite("user") : null;
    if (!flags.json) printWelcome(hosted, user_invite, io);
    if (!flags.json && !flags.noDirect && !ALL_ADDRESSES.includes(flags.host ?? "::")) {
      io.err(DIRECT_PORT_NOTE);
    }
    const invite = showsInvite && flags.json ? await hosted.invite("worker") : null;
    return {
      room: hosted.access,
      info: { url: hosted.url, invite, user_invite } satisfies HostedRoomJson,
    };
  });
}

/** Prints the room's address and the next steps. `invite` is the shared one, if it may be shown. */
export function printWelcome(
  { label, url }: Pick<HostedRoom, "label" | "url">,
  invite: string | null,
  io: Io,
): void {
  io.out(`Room ${label} is up at ${cleanText(url)}`);
  if (invite === null) return io.out("To invite someone: sleap-rtc invite --for NAME");
  io.out(`
Give each person an invite. In another terminal on this computer, run:
                          sleap-rtc invite --for NAME --output NAME.invite
Then, on their laptop:    sleap-rtc join NAME.invite
                          sleap-rtc train labels.pkg.slp
To add a GPU computer:    sleap-rtc invite --for everyone --role worker
                          there, \`sleap-rtc join\` with it and \`sleap-rtc worker\`
To run in the background: press Ctrl-C, then \`sleap-rtc service install up\`
                          with the same options

For a quick trial, run \`sleap-rtc join\` and paste this shared invite instead.
Anyone who has it can run jobs here, and you cannot revoke it for one person.

${invite}
`);
}
