/** Implements `dashboard --share`, and the commands that print and revoke its link. */

import { isIPv6 } from "node:net";
import { hostname } from "node:os";
import { jobsFolderIn } from "../../settings/setting.ts";
import { Room } from "../../api/room.ts";
import { UsageError } from "../../base/usage_error.ts";
import { lanAddresses } from "../../net/room/lan_address.ts";
import { jsonText } from "../../text/terminal_text.ts";
import { installationFolder, loadConfig, roomAccessOf } from "../../settings/config.ts";
import { loadPageFiles } from "../../web/page_files.ts";
import { PageServer } from "../../web/page_server.ts";
import { SharedLink } from "../../web/shared_link.ts";
import { withRoom } from "../job/job_session.ts";
import { listeningHost } from "../setup/listening_host.ts";
import { roomLayer } from "../option/room_option.ts";
import { tlsOf } from "../option/signal_option.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { publicOrigin, SHARED_PORT, type ShareFlags } from "./share_option.ts";
import { runDashboard, type TopWebFlags } from "./top_web.ts";

/**
 * Serves the dashboard to other devices, and returns the exit code.
 *
 * @throws {UsageError} If the address or the certificate cannot be used.
 * @throws {Failure} If the server is unreachable at startup, or denies access.
 */
export async function shareDashboard(flags: TopWebFlags & ShareFlags, io: Io): Promise<number> {
  const { host = "0.0.0.0", port = SHARED_PORT } = flags;
  const tls = await tlsOf(flags);
  const origin = publicOrigin(flags) ??
    `${tls ? "https" : "http"}://${reachableName(host)}:${port}`;
  const listening = await listeningHost(host, origin, (sentence) => io.err(`Warning: ${sentence}`));
  return await withRoom({ ...flags, keepsRights: true }, io, async ({ options }) => {
    const link = new SharedLink(installationFolder(io.env), options.room.roomId);
    const sharing = { hostname: listening, tls, token: () => link.token() };
    await using server = new PageServer(await loadPageFiles(), port, sharing);
    await link.publish(origin);
    // A folder of its own keeps this computer's jobs and models off the page.
    await using room = new Room({
      ...options,
      jobsFolder: jobsFolderIn(link.folder),
      listsAsMember: true,
    });
    if (flags.json) io.out(jsonText({ event: "ready", url: link.url() }));
    else if (io.isTerminal) io.out(`Anyone with this link can view the dashboard:\n${link.url()}`);
    // A service's log is no place for the token.
    else io.out(`Serving ${origin}. To get its link, run: sleap-rtc dashboard --link`);
    const ready = () => io.reportService?.({ phase: { type: "ready" } });
    return await runDashboard(server, room, { mayAct: false }, ready);
  });
}

/**
 * Prints the link, after replacing it if asked to. Returns the exit code.
 *
 * @throws {UsageError} If this room's dashboard was never shared from here.
 */
export async function printLink(flags: TopWebFlags & ShareFlags, io: Io): Promise<number> {
  const { roomId } = roomAccessOf(await loadConfig(await roomLayer(flags, io), io.env, io.err));
  const link = new SharedLink(installationFolder(io.env), roomId);
  if (link.url() === undefined) {
    throw new UsageError(
      "This account has not shared this room's dashboard. Run `sleap-rtc dashboard --share` or " +
        "`sleap-rtc service install dashboard` first.",
    );
  }
  if (flags.revokeLink) {
    await link.revoke();
    io.err("The old link no longer works. This is the new one:");
  }
  const url = link.url() ?? "";
  io.out(flags.json ? jsonText({ url }) : url);
  return EXIT.ok;
}

function reachableName(host: string): string {
  const name = ["0.0.0.0", "::"].includes(host) ? lanAddresses()[0] ?? hostname() : host;
  return isIPv6(name) ? `[${name}]` : name;
}
